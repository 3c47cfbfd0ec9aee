# `skerry revert` takes all rollouts back to one version, whatever has happened since.

- given: a opens, b opens, north completes v1, north completes v2, north completes v3
  rules:
    - rule: The default target is the newest version that completed before the present one
      when: skerry revert
      expect: { a gets: v2, b gets: v2, a was promised: 1.2.0, north stable: v2 }
    - rule: A repetition changes nothing, however much later it comes
      when: skerry revert, sites follow, 1d pass, skerry revert
      expect: { reverted runs: nothing, a gets: nothing, a runs: v2 }
    - rule: Only a named version goes further
      when: skerry revert, sites follow, skerry revert --to v1
      expect: { a gets: v1, north stable: v1 }
    - rule: The default does not come back from a named version
      when: skerry revert --to v1, sites follow, skerry revert
      expect: { reverted runs: nothing, a gets: nothing, a runs: v1 }
    - rule: The present version as the target reverts nothing
      when: skerry revert --to v3
      expect: { reverted runs: nothing, north is: completed }
    - rule: After a revert in Git, the default is the version that the file names
      when: north names v2, sites follow, skerry revert
      expect: { reverted runs: nothing, a runs: v2, a gets: nothing }
    - rule: A named version goes further than a revert in Git
      when: north names v2, sites follow, skerry revert --to v1, sites follow
      expect: { a runs: v1, b runs: v1, north is: reverted }
    - rule: An aborted rollback goes on
      when: b leaves, revert north, abort north, skerry revert, b returns
      expect: { b gets: v2 }
    - rule: New values in the rollout file are not a version of their own
      when: north completes v3+5, skerry revert
      expect: { a gets: v2 }
    - rule: A version that was reverted before is no target
      when: skerry revert, sites follow, north completes v4, skerry revert
      expect: { a gets: v2 }
    - rule: A pinned site is named
      when: a is pinned, sites follow, skerry revert --to v1
      expect: { a was promised: /pinned it; end the pin/, b gets: v1 }
    - rule: The preview says what a site waits for
      when: a leaves, b is held, skerry revert
      expect: { a was promised: 1.2.0 connection, b was promised: 1.2.0 hold }

- given: a opens, b opens, north completes v1, north names v2 soaking, a commits
  rules:
    - rule: After two releases, one revert brings the first wave back to the stable version
      when: north names v3 soaking, a commits, skerry revert
      expect: { a gets: v1, a was promised: 1.1.0, b was promised: 1.1.0, b gets: nothing }
    - rule: A site leaves a version whose successor has not reached it
      when: pause north, the fleet is paused, north names v3 soaking, skerry revert
      expect: { a gets: v1 }
    - rule: A site leaves a version whose rollback was aborted before the next release
      when: a leaves, revert north, abort north, north names v3 nightly, skerry revert, a returns
      expect: { a gets: v1 }
    - rule: A site goes back as far as its floor allows, and the preview names the way out
      when: v3 has the floor v2, north names v3 soaking, a commits, skerry revert
      expect: { a was promised: "/^1.2.0 .*its floor.*new version. With `floor: 30d`/", a gets: v2 }
    - rule: A site keeps a password that reached it during the run
      when: a has a new secret, a commits, skerry revert
      expect: { a gets: v1#2, a was promised: 1.1.0 }
    - rule: A later wave keeps a password that was changed after the release, and came with the version
      when: b has a new secret, promote north --wave lab, b commits, skerry revert
      expect: { b gets: v1#2 }
    - rule: A revert delivers no password that the site has not had
      when: abort north, a has a new secret, skerry revert
      expect: { a gets: v1 }

- given: a opens, b opens, north completes v1
  rules:
    - rule: A site keeps the values of later runs for site records
      when: >-
        north completes v2, a has a new secret, start north --records-only, sites follow, a has a new secret,
        start north --records-only, sites follow, skerry revert
      expect: { a gets: v1#3, b gets: v1, reverted runs: north-2 }
    - rule: A rotation that is under way goes on after the revert
      when: >-
        north completes v2 canary, a has a new secret, b has a new secret, start north --records-only, a commits,
        skerry revert, sites follow
      expect: { a runs: v1#2, b runs: v1#2, north is: completed }
    - rule: Values that were released with the version leave with it, and the preview says so
      when: a has a new secret, north completes v2, skerry revert
      expect: { a gets: v1, a was promised: 1.1.0 older values }
    - rule: A password with --no-return stays, even if it was released with the version
      when: a has a new secret with --no-return, north completes v2, skerry revert
      expect: { a gets: v1#2 }
    - rule: A site that refuses the values that it should keep gets its older record, and stays with it
      when: >-
        north completes v2, a has a new secret, a is redeployed, a commits, skerry revert, a is blocked by content,
        a accepts
      expect: { a gets: v1 }
    - rule: A site that had missed the target goes back to its own version, and then catches up
      when: b leaves, north completes v2, north names v3 nightly, b returns, b installs v3 by USB, skerry revert
      expect: { b was promised: 1.1.0 then 1.2.0, b gets: v1 }
    - rule: A new value does not cost a site the version that it had before it skipped one
      when: >-
        v3 has the floor v2, north completes v3, a has a new secret, start north --records-only, sites follow,
        skerry revert
      expect: { a gets: v1#2 }
    - rule: A first version is stopped, although no site can roll back
      when: skerry revert
      expect: { north is: reverted, a was promised: /did not run pos before/ }

- given: a opens, b opens in the south, north completes v1, south completes v1, north completes v2
  rules:
    - rule: One request covers all rollouts
      when: south completes v2, skerry revert
      expect: { reverted runs: north-2 south-2, a gets: v1, b gets: v1 }
    - rule: A rollout that has no later version is left alone
      when: skerry revert
      expect: { reverted runs: north-2, south is: completed }
    - rule: The hub does not guess if the rollouts differ
      when: south completes v2, north completes v3, skerry revert
      expect: { refusal: "choices: 1.2.0 1.1.0", a gets: nothing, b gets: nothing }
    - rule: The first version of a new rollout does not take the others back
      when: c opens in the west, west names v3, skerry revert
      expect: { refusal: "choices: 1.2.0 1.1.0" }
    - rule: A limited role reverts only its own rollout, and stops the version in no other
      when: south completes v2, skerry revert as customer
      expect: { a gets: v1, b gets: nothing, south is stopped: 'no' }
    - rule: A limited role's repetition changes nothing
      when: north completes v3, skerry revert --to v1 as customer, skerry revert --to v1 as customer
      expect: { reverted runs: nothing }
    - rule: A role without limits widens that revert
      when: south completes v2, skerry revert as customer, skerry revert
      expect: { reverted runs: north-2 south-2, b gets: v1 }

- given: a opens, b opens, north completes v1, north completes v2, a has a new secret, start north --records-only,
    sites follow, north names v3 soaking, abort north
  rules:
    - rule: The revert of an earlier run leaves a site the value that a later run has brought
      when: revert north-2, sites follow
      expect: { a runs: v1#2 }
    - rule: So does a further revert of the aborted version
      when: revert north-2, sites follow, skerry revert, sites follow
      expect: { a runs: v1#2 }
