# What an edited or renamed file does to a stop: docs/reference/rollout-rules.md#stopped-versions

- given: a opens, b opens, north completes v1, north names v2, abort north
  rules:
    - rule: Raising the version undoes a revert in Git that started no run
      when: north completes v3, the hub refuses that north names v2, sites follow, north names v3 soaking
      expect: { a gets: v3, b gets: nothing }
    - rule: Raising the version lifts the stop of a version that such a revert has passed
      when: north completes v3, north completes v4, the hub refuses that north names v2, sites follow, north names v3
      expect: { a gets: v3, north is blocked by: nothing }
    - rule: A person's revert stays if the change to the lower version started no run
      when: north names v3, revert north, north completes v4, north completes v5, the hub refuses that north names v2,
        north names v3
      expect: { refusal: /1.3.0 was reverted.*starts no run/ }
    - rule: A run of site records does not let an edit of another line lift the stop
      when: start north --records-only, north names v2 canary
      expect: { refusal: /1.2.0 was aborted/, a gets: nothing }
    - rule: A new name with other values does not start stopped content
      when: in one commit north loses its file and east names v2+5 northern
      expect: { refusal: /1.2.0 was aborted/, a gets: nothing }
    - rule: An existing file lifts a stop by raising its version while it replaces a deleted file
      when: c opens in the south, south completes v1, in one commit north loses its file and south names v2 everywhere
      expect: { south is blocked by: nothing, c gets: v2 }
    - rule: A file that has never started a run lifts a stop by raising its version
      when: c opens in the south, b moves south, v1.1 has only a in its scope, the hub refuses that south names v1.1
        everywhere three-waves, south names v2
      expect: { c gets: v2 }

- given: a opens, b opens, north completes v1
  rules:
    - rule: A file is refused if all sites that a wave names are outside the scope
      when: v2 has only a in its scope, north names v2 three-waves
      expect: { refusal: /scope/, a gets: nothing }
    - rule: Deleting a file that has never started a run changes nothing
      when: v2 has only a in its scope, the hub refuses that east names v2 northern three-waves, east loses its file
      expect: { rollouts: north }
    - rule: A restored file goes on although another rollout has started since
      when: north loses its file, each of ab moves south, south completes v2, north gets its file back, c opens
      expect: { rollouts: north south, c gets: v1 }
    - rule: A file that gets its old name back lifts no stop
      when: north is renamed east, east names v2 northern, abort east, east is renamed north
      expect: { a gets: nothing, north is: aborted }
    - rule: An edit of another line does not start a version that was reverted after it had completed
      when: north completes v2, revert north, north names v2 canary
      expect: { refusal: /an edit of another line/, a gets: v1 }
    - rule: A new name with a change that is no revert starts only one run
      when: north completes hotfix, in one commit north loses its file and east names spring northern
      expect: { a gets: spring, a is assigned by: /^east-1/ }
    - rule: A revert in Git of values alone does not stop them in other rollouts
      when: north completes v1+5, north completes v1+6, north completes v1, c opens in the south, south names v1+5
      expect: { c gets: v1+5 }
    - rule: A revert in Git of the content stops its values everywhere
      when: north completes v2, north completes v2+5, north completes v2, north names v1, c opens in the south, south
        names v2+5
      expect: { south is blocked by: stopped }
    - rule: A file may go back to content whose other values were reverted
      when: north completes v2, north names v2+5, revert north, north completes v3, north names v2
      expect: { a gets: v2 }
    - rule: An existing file replaces a deleted file whose only version was reverted
      when: c opens in the south, south names v2, revert south, in one commit south loses its file and north names v1
        everywhere
      expect: { north inherits: south, c gets: v1 }
    - rule: An existing file that replaces a reverted rollout keeps its own version
      when: c opens in the south, south completes v1, south names v2, revert south, in one commit south loses its file
        and north names v1 everywhere
      expect: { north-2 is: rolling, north stable: v1 }
    - rule: A late part of a split file inherits the pause of a version that has not completed
      when: north names v2, pause north, each of ab moves west, north loses its file, c opens, east names v2 northern
      expect: { east is blocked by: person, c gets: v1 }
    - rule: A successor that has begun is not paused when the old file is deleted
      when: north names v2 after-south, pause north, east names v2 northern soaking, north loses its file
      expect: { east is blocked by: nothing, a gets: v2 }
    - rule: An aborted successor takes no pause from the file that is deleted later
      when: north names v2, pause north, east names v2 northern, abort east, north loses its file
      expect: { east is: aborted, east has paused for: nothing }
    - rule: A successor that was added first takes over the abort of the old file
      when: north names v2, abort north, east names v2 northern, north loses its file
      expect: { east is: aborted, east stable: v1 }
    - rule: A revert in Git covers the sites that revertAll has left on the version
      when: north completes v2, c opens in the south, c installs v1 by USB, north names v2 everywhere revertAll,
        each of ab accepts, c fails, the fleet is paused, north names v1 everywhere
      expect: { a gets: v1 }
