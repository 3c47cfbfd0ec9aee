# A USB drive has what the hub would assign to the site now. The visitor chooses the moment.

- given: a opens, b opens, north completes v1, c is visited
  rules:
    - rule: A new machine gets the stable version by drive
      expect: { c gets by drive: v1, c has the drive note: nothing }
    - rule: The hub assigns nothing to a site whose newest report came on a drive
      expect: { c gets: nothing, c is behind: drive }
    - rule: A site that has never reported counts as an empty machine
      when: d has a record
      expect: { d gets by drive: v1 }
    - rule: A visited site that moves to a rollout gets its stable version by drive
      when: d opens in the west, d is visited, d moves north
      expect: { d gets by drive: v1, d is: ineligible }
    - rule: It gets the stable version also while a newer one soaks
      when: north names v2 soaking, d opens in the west, d is visited, d moves north
      expect: { d gets by drive: v1, d has the drive note: 'not 1.2.0: its wave has not begun' }
    - rule: It then gets the newer version with the last wave
      when: north names v2 canary, d opens in the west, d is visited, d moves north, a commits
      expect: { d gets by drive: v2 }
    - rule: 'With `late: ignore`, it gets nothing, like any other site'
      when: north completes v2 ignoring-late, d opens in the west, d is visited, d moves north
      expect: { d gets by drive: nothing }
    - rule: A drive has nothing for a site that no rollout selects
      when: d opens in the west, d is visited
      expect: { d gets by drive: no entry, d is behind: 'no' }
    - rule: A drive has no bundle that the site record does not list
      when: c drops the bundle
      expect: { c gets by drive: no entry }
    - rule: A new machine that is held gets nothing, and the command says why
      when: c is held
      expect: { c gets by drive: nothing, c has the drive note: 'not 1.1.0: the site is held' }
    - rule: An imported report makes a site ineligible in a run
      when: c adopts its drive, north names v2
      expect: { c is: ineligible, c has reason: it is updated by USB drive, c gets: nothing }
    - rule: A site that connects and reports is an ordinary site again
      when: c adopts its drive, north completes v2, c returns
      expect: { c gets: v2 }

- given: a opens, b opens, c opens, north completes v1, c is visited
  rules:
    - rule: A drive has the version that the site runs already
      expect: { c gets by drive: v1, c has the drive note: nothing }
    - rule: It has that version also if no rollout selects the site any more
      when: c moves west
      expect: { c gets by drive: v1, c has the drive note: nothing }
    - rule: A replaced machine gets that version back by drive, also without a rollout
      when: c returns, c moves west, c loses its disk, c is visited
      expect: { c gets by drive: v1 }
    - rule: A replaced machine gets it back while a newer version soaks
      when: north names v2 soaking, c returns, c loses its disk, c is visited
      expect: { c gets by drive: v1 }
    - rule: A drive cannot have a version that the hub does not know
      when: d opens in the west, d installs an unknown v5 by USB, d is visited
      expect: { d gets by drive: nothing }
    - rule: A drive has a version again that a person has started after its revert
      when: north names v2, revert north, start north
      expect: { c gets by drive: v2 }
    - rule: A stopped stable version is not on the drive of an empty machine
      when: d opens in the south, south names v1, abort south, e is visited
      expect: { e gets by drive: nothing, e has the drive note: 1.1.0 is stopped }
    - rule: A revert of values in another rollout does not keep them from the drive
      when: north completes v1+5, d opens in the south, south completes v1, south completes v1+5, south names v1
      expect: { c gets by drive: v1+5 }
    - rule: A drive does not have the values that its own rollout has aborted
      when: north names v1+5, c adopts its drive, abort north
      expect: { c gets by drive: nothing }
    - rule: The command says why a site cannot roll back
      when: d is visited, d begins its drive, revert north
      expect: { d gets by drive: nothing, d has the drive note: /^the site cannot roll back/ }
    - rule: A drive has the version of a wave that has begun
      when: north names v2
      expect: { c gets by drive: v2, c has the drive note: nothing }
    - rule: A drive has the values of the rollout file
      when: north names v1+5
      expect: { c gets by drive: v1+5 }
    - rule: Waves apply to a drive
      when: north names v2 soaking
      expect: { c gets by drive: v1, c has the drive note: 'not 1.2.0: its wave has not begun' }
    - rule: Pauses apply to a drive
      when: north names v2, pause north
      expect: { c gets by drive: v1, c has the drive note: 'not 1.2.0: its run is paused or stopped' }
    - rule: A pause after failures applies to a drive
      when: north names v2, a fails
      expect: { c gets by drive: v1 }
    - rule: Holds of the hub apply to a drive
      when: north names v2, c is held
      expect: { c gets by drive: v1, c has the drive note: 'not 1.2.0: the site is held' }
    - rule: A hold needs no note if the site has the version
      when: c is held
      expect: { c gets by drive: v1, c has the drive note: nothing }
    - rule: Windows do not apply to a drive
      when: north names v2 nightly
      expect: { a gets: nothing, c gets by drive: v2 }
    - rule: The pace does not apply to a drive
      when: north names v2 one-by-one
      expect: { b gets: nothing, c gets by drive: v2 }
    - rule: A first wave that has only sites with drives pauses the others, but its drives get the version
      when: a is visited, north names v2 canary
      expect: { north is: paused, a gets by drive: v2, b gets: nothing }
    - rule: A last wave that has only sites with drives needs no person
      when: b is visited, north names v2 canary, a commits
      expect: { north is: completed, c gets by drive: v2 }
    - rule: A run that has only sites with drives completes
      when: north names v2 only-c prepared
      expect: { north is: completed, c gets by drive: v2 }
    - rule: Its drives get a new password without another run
      when: north names v2 only-c, c adopts its drive, 5m pass, c has a new secret
      expect: { north is: completed, c gets by drive: v2#2, c has the drive note: nothing }
    - rule: The revert of a later version keeps that password
      when: north names v2 only-c, 5m pass, c has a new secret, c is sent a drive, north names v3 only-c, c is sent a drive, revert north
      expect: { c gets by drive: v2#2 back }
    - rule: A new password needs a run once a person has promoted the last wave of such a run
      when: d opens in the south, d is visited, north names v2 after-south, south names v2, d adopts its drive, promote south --wave rest, 5m pass, d has a new secret
      expect: { south is: completed, d gets by drive: v2 }
    - rule: Its sites can climb
      when: north names v2 only-c, v3 is from v2, north names v3 only-c
      expect: { c gets by drive: v2 v3 }
    - rule: Its later waves wait for a person, without a pause
      when: a is visited, b is visited, north names v2 canary
      expect: { north is: /^rolling/, a gets by drive: v2, c gets by drive: v1 }
    - rule: It completes when a person has promoted the first wave
      when: a is visited, b is visited, north names v2 canary, promote north --wave lab
      expect: { north is: completed, c gets by drive: v2 }
    - rule: It proves nothing to a rollout that waits for it
      when: d opens in the south, d is visited, north names v2 after-south, south names v2
      expect: { south is: /^rolling/, d gets by drive: v2, a gets: nothing }
    - rule: A site that has reported a reverted version is behind
      when: north names v2, c adopts its drive, revert north
      expect: { c is behind: /^drive/ }
    - rule: A rollback that waits for an owner is no hold
      when: north completes v2, a has an owner, revert north, a waits for its owner's approval
      expect: { a is behind: /^owner/ }
    - rule: A drive does not have a version that was aborted, although the site runs it
      when: north names v2, c adopts its drive, abort north
      expect: { c gets by drive: nothing, c has the drive note: 1.2.0 is stopped }
    - rule: A drive does not repeat a version that the site had not committed
      when: north names v2, c begins its drive, pause north
      expect: { c gets by drive: nothing }
    - rule: A drive takes a site back from a reverted version
      when: north names v2, c adopts its drive, revert north
      expect: { c gets by drive: v1 back, c has the drive note: a rollback }
    - rule: A drive takes a site back if the file goes back
      when: north completes v2, c adopts its drive, north names v1
      expect: { c gets by drive: v1 back }
    - rule: A drive has the steps from the version that the site last reported
      when: north completes v2, v3 is from v2, north completes v3
      expect: { c gets by drive: v2 v3 }
    - rule: It has no step that the site has taken
      when: north completes v2, c adopts its drive, v3 is from v2, north completes v3
      expect: { c gets by drive: v3 }
    - rule: A new secret needs a run, and the command names it
      when: c has a new secret
      expect: { c gets by drive: v1, c has the drive note: /^not its newest values.*--records-only/ }
    - rule: That run puts the new record on the drive
      when: c has a new secret, start north --records-only
      expect: { c gets by drive: v1#2, c has the drive note: nothing }
    - rule: The command says what keeps the new record from the drive
      when: c has a new secret, start north --records-only, c is held
      expect: { c gets by drive: v1, c has the drive note: 'not its newest values: the site is held' }

- given: a opens, b opens, c opens, north completes v1, north completes v2
  rules:
    - rule: A drive takes back a site that a person has reverted
      when: c is pinned, c is visited
      expect: { c gets by drive: v1 back, c has the drive note: 'not 1.2.0: the site was reverted' }
    - rule: A drive does not have a version that the run has seen fail at the site
      when: north names v3 tolerant, a commits, b commits, c fails
      expect: { c gets by drive: v2, c has the drive note: 'not 1.3.0: it failed at this site' }
    - rule: An imported report is only history, so its failure leaves one more try
      when: north names v3 tolerant, a commits, b commits, c fails, c is visited
      expect: { c gets by drive: v3 }
    - rule: The command says why a site stays on a version that was reverted
      when: v3 has the floor v3, north names v3, c commits, c is visited, revert north
      expect: { c gets by drive: nothing, c has the drive note: 1.3.0 is stopped }
    - rule: A rollback has no steps, although its version has `from`
      when: v3 is from v2, north completes v3, north names v4, c commits, c is visited, revert north
      expect: { c gets by drive: v3 back }

- given: a opens, b opens, c opens, north completes v1, north names v2, c commits, abort north, north completes v3
  rules:
    - rule: A drive has the same rollback as an assignment, even to a version that was aborted
      when: revert north
      expect: { c gets: v2, c gets by drive: v2 back }
    - rule: The same holds for a site that a person has reverted
      when: c is pinned
      expect: { c gets: v2, c gets by drive: v2 back }

# The hub cannot know whether a drive has arrived until a report comes back.
- given: a opens, b opens, c opens, north completes v1, c is visited, north completes v2
  rules:
    - rule: A drive takes a site back from a reverted version that it may have got
      when: c is sent a drive, revert north
      expect: { c gets by drive: v1 back, c has the drive note: 'a rollback, if the site still needs it' }
    - rule: A later report does not change that, because the drive may still be in the post
      when: c is sent a drive, revert north, c is visited
      expect: { c gets by drive: v1 back }
    - rule: A drive has no rollback if no drive had the reverted version
      when: revert north
      expect: { c gets by drive: v1 }
    - rule: A drive has no rollback for a held site
      when: c is sent a drive, c is held, revert north
      expect: { c gets by drive: v1 }
    - rule: A drive with a fix needs no rollback
      when: c is sent a drive, revert north, north completes v3
      expect: { c gets by drive: v3 }
    - rule: A rollback by drive keeps a password that an earlier drive has brought
      when: c has a new secret, start north --records-only, sites follow, c is sent a drive, north completes v3, c is sent a drive, c has a new secret, revert north
      expect: { c gets by drive: v2#2 back }
    - rule: One drive rolls a site back and lets it catch up
      when: north completes v3, c adopts its drive, revert north
      expect: { c gets by drive: v2 back }
    - rule: A site that must leave a reverted version gets the steps to the stable one
      when: c adopts its drive, north names v1, north completes v3, v4 is from v3, north completes v4, north names v5 soaking
      expect: { c gets by drive: v3 v4 back }
    - rule: A drive has the stable version while a candidate soaks
      when: north names v3 soaking
      expect: { c gets by drive: v2, c has the drive note: 'not 1.3.0: its wave has not begun' }
    - rule: One drive brings a missed version and a new password
      when: c has a new secret, start north --records-only
      expect: { c gets by drive: v2#2, c has the drive note: nothing }
    - rule: A pin ends when a drive has a later version
      when: c returns, c commits, c is pinned, c is visited, north completes v3, c adopts its drive, north names v4 soaking
      expect: { c gets by drive: v3 }

# The site has missed record 2, which has passed the waves.
- given: a opens, b opens, c opens, north completes v1, c is visited, 5m pass, c has a new secret, north completes v2, 5m pass
  rules:
    - rule: A drive has the record that has passed the waves, and not a newer one
      when: c has a new secret
      expect: { c gets by drive: v2#2, c has the drive note: /^not its newest values/ }
    - rule: A drive has no record that `--no-return` forbids
      when: c has a new secret with --no-return
      expect: { c gets by drive: v2#3 }
    - rule: A rollback by drive goes to the record that the site has missed
      when: c has a new secret, north completes v3, c adopts its drive, revert north
      expect: { c gets by drive: v2#2 back }
    - rule: A reverted rotation is undone, although it came together with a version
      when: c has a new secret, start north --records-only, c is sent a drive, c adopts its drive, revert north
      expect: { c gets by drive: v2#2 back }
    - rule: After two reverted versions in a row, a drive has the newest record, as connected sites do
      when: a has a new secret, a has a new secret, c has a new secret, north completes v4, 5m pass, north completes v3, 5m pass, revert north
      expect: { a gets: v2#3, c gets by drive: v2#3 }
    - rule: A held site keeps the reverted record
      when: c has a new secret, start north --records-only, c is sent a drive, c adopts its drive, c is held, revert north
      expect: { c gets by drive: v2#3 }

- given: a opens, b opens, north completes v1, a is visited, b is visited
  rules:
    - rule: A run that has only sites with drives counts those that have reported its version
      when: north names v2, a adopts its drive
      expect: { north says: /ready for USB drives.* 1 of 2 sites/ }
    - rule: It does not count a site that was still updating
      when: north names v2, a begins its drive
      expect: { north says: / 0 of 2 sites/ }
    - rule: It does not count a retired site
      when: north names v2, a adopts its drive, b is retired
      expect: { north says: / 1 of 1 site/ }
    - rule: A run of new records counts the sites that have reported their new values
      when: a has a new secret, b has a new secret, start north --records-only, a adopts its drive
      expect: { north says: / 1 of 2 sites/ }
    - rule: A wave that waits for a person says that it is open for drives
      when: north names v2 canary
      expect: { north says: /is open for USB drives/ }
    - rule: A later wave without any site is no reason to wait
      when: north names v2 canary, skip north --site b
      expect: { north is: completed }
    - rule: A rollout that waits for a third one is no reason to wait
      when: d opens in the south, e opens in the west, west completes v1, south completes v1 after-west, north names v2
      expect: { north is: completed }
    - rule: No rollout waits for new records
      when: d opens in the south, south completes v1, d is visited, north names v1 after-south, d has a new secret, start south --records-only
      expect: { south is: completed }
    - rule: A connected site that may not run the version is no site with drives
      when: c opens, c commits, north names v2, c drops the bundle
      expect: { north is: paused }

- given: a opens, c opens, north completes v1
  rules:
    - rule: A drive takes back a rotation that began while the site was connected
      when: north names v2, c commits, c has a new secret, start north --records-only, c adopts its drive, revert north
      expect: { c gets by drive: v2 back }
    - rule: A pin takes such a rotation back too
      when: c has a new secret, start north --records-only, c adopts its drive, c is pinned, the fleet is paused
      expect: { c gets by drive: v1 back }
    - rule: A visited site that still has the reverted version has not rolled back
      when: north names v2, c is approved, c commits, revert north, c is visited
      expect: { c is: ineligible }
    - rule: A drive may lead down after a step back in Git, because the site may have the later version
      when: c is visited, north names v3 soaking, north completes v2
      expect: { c gets by drive: v2 back }

# The hub decides the version first, and then the site record.
- given: a opens, c opens, north completes v1, c is visited
  rules:
    - rule: A rotation does not keep the fix from a site that cannot roll back
      when: revert north, north completes v2, c has a new secret, start north --records-only
      expect: { c gets by drive: v2#2 }
    - rule: After a rotation by drive, a pin keeps the version and takes back the record
      when: north completes v2, c adopts its drive, c has a new secret, start north --records-only, c adopts its drive, c is pinned
      expect: { c gets by drive: v2 back }
    - rule: It does so too if one drive has brought the version and the record
      when: north completes v2, c has a new secret, start north --records-only, c adopts its drive, c is pinned
      expect: { c gets by drive: v2 back }
    - rule: It takes back only the last rotation, although the report of the one before was lost
      when: c has a new secret, north completes v2, c is sent a drive, c has a new secret, start north --records-only, c adopts its drive, c is pinned
      expect: { c gets by drive: v2#2 back }
    - rule: A pin takes back the version of a site that the rotation has not reached
      when: north completes v2, c adopts its drive, c has a new secret, start north --records-only, c is pinned
      expect: { c gets by drive: v1#2 back }
    - rule: A reverted password leaves the site, also after a later release and another reverted rotation
      when: >-
        north completes v2, each of ac has a new secret, start north --records-only, sites follow,
        c adopts its drive without a report, revert north, sites follow, north completes v3,
        each of ac has a new secret, start north --records-only, sites follow, revert north, sites follow
      expect: { a runs: v3, c gets by drive: v3 back }
