# The rules also hold for a site that has moved, was held, or has missed several runs.

- given: a opens, b opens, c opens in the south, north completes v1, south completes v1
  rules:
    - rule: A lifted stop stays lifted for the sites of a rollout that has ended
      when: north names v2 soaking, a commits, revert north, start north, each of ab moves west, north loses its file
      expect: { rollouts: south, a gets: nothing }
    - rule: A held site still rolls back after another rollout has completed and reverted the version
      when: north completes v2, a is held, revert north, south completes v2, revert south, a is released
      expect: { a gets: v1 }
    - rule: A site that has moved still rolls back after a third rollout has completed the version
      when: d opens in the west, west completes v1, north completes v2, a is held, revert north, south completes v2,
        a moves west, a is released
      expect: { a gets: v1, a is assigned by: north-2 rollback }
    - rule: The revert of one part of a split file still holds after the version has completed elsewhere
      when: north completes v2, b is held,
        in one commit north loses its file and east names v2 only-a and west names v2 only-b, a accepts, revert west,
        south completes v2, b is released
      expect: { b gets: v1 }
    - rule: A revert never leads up to a reverted version, even if that version has migrated the data
      when: v4 has noReturn, north completes v4, north completes v3, revert north
      expect: { a gets: v1 }
    - rule: The revert of new records leaves a site alone that has since got another version
      when: a has a new secret, start north, a commits, a is held, a installs v3 by USB, revert north, a is released
      expect: { a gets: nothing }
    - rule: A redeploy brings the newest record although its run was reverted
      when: a has a new secret, start north, a commits, revert north, a commits, a is redeployed, a commits
      expect: { a runs: v1#2, a gets: nothing }
    - rule: A pinned site takes part in the revert of new records
      when: north completes v2, a is pinned, a commits, a has a new secret, start north --records-only, a commits,
        revert north
      expect: { a gets: v1 }
    - rule: A stop for all rollouts needs no warning about a local stop
      when: north names v2, south names v2, revert south
      expect: { north is stopped: 'yes', north is stopped elsewhere: 'no' }
    - rule: The warning about a local stop ends when that stop is lifted
      when: north names v2, south names v2, revert south as customer, start south
      expect: { north is stopped elsewhere: 'no' }
    - rule: A revert of values in Git causes no warning in other rollouts
      when: south completes v1+5, north names v1+5, south names v1
      expect: { north is stopped elsewhere: 'no' }
    - rule: An aborted rollout stays stopped when its version completes elsewhere
      when: north names v2, abort north, south completes v2
      expect: { north is stopped: 'yes', a gets: nothing }
    - rule: An empty machine that accepts a version and never starts it times out
      when: d opens, north names v2, d accepts, 29m pass, d accepts, 61s pass
      expect: { d is: timedOut, d has code: assignment }
    - rule: A site with an owner may finish an update that it has begun
      when: a has an owner, north names v2, a is approved, a begins, a has an owner
      expect: { a is: applying }
    - rule: A site with a stopped workload needs a fresh report like any other
      when: north names v2, a commits it untested without Pods, 10m pass
      expect: { a is: verifying }

- given: a opens, b opens, c opens, north completes v1, c leaves, north completes v2, v3 is from v2
  rules:
    - rule: A version that another rollout has stopped is no step
      when: north completes v3, d opens in the south, south names v2, abort south, c returns
      expect: { c gets: nothing, c is behind: no-step }
    - rule: The stable version of a deleted file is a step for its successor
      when: in one commit north loses its file and east names v3 northern, c returns
      expect: { c gets: v2 }
    - rule: A site that has accepted its step does not count as offline
      when: north names v3, c returns, c begins, 10m pass
      expect: { c is: deferred }
    - rule: A failed step needs a retry
      when: north completes v3, c returns, c fails
      expect: { c gets: nothing, c is behind: step-failed }

- given: a opens, c opens, north completes v1, c is visited
  rules:
    - rule: A drive rolls back an unfinished update with an irreversible phase
      when: v2 has noReturn, north names v2 revertAll, c begins its drive, a fails
      expect: { c gets by drive: v1 back, c goes back by drive from: any version }
    - rule: A drive has no rollback if an earlier drive may have migrated the data, and no person has reverted that
      when: v2 has noReturn, north names v2 revertAll, c is sent a drive, a fails, north names v3, c is sent a drive,
        revert north
      expect: { c gets by drive: v1 }
    - rule: A later run takes a reverted record back, although a drive has brought it
      when: 5m pass, c has a new secret, start north --records-only, c is sent a drive, revert north, north names v2
      expect: { c gets by drive: v2 back }
    - rule: A hold keeps a newer record from a drive, although an earlier drive had it
      when: c has a new secret, north completes v2, c is sent a drive, c is held
      expect: { c gets by drive: v1 }
    - rule: A site that connects again cannot get an earlier record that it has missed
      when: 5m pass, c has a new secret, north completes v2, 5m pass, c has a new secret, c returns
      expect: { c gets: v2 }
    - rule: A site that connects after a run with only drives does not get untested values
      when: north names v2 only-c, 5m pass, c has a new secret, c returns
      expect: { c gets: v2 }
    - rule: A new machine gets the steps from the completed version of its first drive
      when: d is visited, d is sent a drive, north completes v2, v3 is from v2, north completes v3
      expect: { d gets by drive: v2 v3 }
    - rule: A drive respects a bundle that is required, also after a rollback
      when: a runs base, c runs base, v2 requires base, north completes v2, north completes v3, c adopts its drive,
        revert north
      expect: { c gets by drive: v2 back }
