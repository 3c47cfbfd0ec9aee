# What a site does next about one bundle. Versions are v1, v2 ...; each allows a downgrade to the version before it, except v5!,
# which allows none.
#   assigned  the version that the hub assigned, with options: back, retry, ended (its run was stopped), record 2, expired, this boot,
#             other boot, tomorrow (not before), early (not after tomorrow), late (not after now)
#   adopts    the newest version on disk of a site without a hub
#   disk      the version on disk: ready (default), missing, refused, paced, elsewhere (meant for other sites), unfit (cannot be rendered)
#   from      the oldest version that can be upgraded; the default is any
#   lacks     a requirement between bundles that is not met
#   claimed   another bundle has an object of the version: firm, or passing (it will release it)
#   site      state and version that run (or nothing); committed, previous, highest and failed versions; record: newer, none (no valid
#             one), retired; marks: unread (none on disk, and the backup is not read yet); passed: the version with a complete
#             irreversible phase and no commit since
#   move      the progress of the update: applied, refused, health, healthyFor, lasts; broken: an object of the current phase has failed;
#             passed: an irreversible phase is complete; asks: a Job was deleted before its end.
#             A version must be healthy for 60 s, and its deadline is 600 s. All updates are upgrades
#   held      for how long the site has been held; unknown: the cluster has not answered yet
#   atMost    how long the version may be postponed; the default is 24h
#   clock     synced (default), or unknown: then only the creation times of documents count
#   does      the decision; a refusal has its code

# Assignments
- case: nothing is assigned, and nothing runs
  does: stay, nothing-assigned
- case: the first version
  assigned: v1
  does: start v1, assigned
- case: not fetched yet
  assigned: v1
  disk: missing
  does: stay, not-on-disk
- case: refused when it was fetched
  assigned: v1
  disk: refused
  does: stay, not-on-disk
- case: the signed pace lets the site start later
  assigned: v1
  disk: paced
  does: "stay, rushed: refused, rushed"
- case: the next version
  assigned: v2
  site: { runs: committed v1 }
  does: start v2, assigned
- case: a later version
  assigned: v4
  site: { runs: committed v1 }
  does: start v4, assigned
- case: the running version
  assigned: v2
  site: { runs: committed v2 }
  does: stay, settled
- case: nothing is assigned, and a version runs
  site: { runs: committed v2 }
  does: stay, settled
- case: its run was stopped, and the site has lost its disk
  assigned: v2 ended
  does: stay, ended
- case: its run was stopped before it started
  assigned: v2 ended
  site: { runs: committed v1 }
  does: stay, ended
- case: its run was stopped during the update, which continues
  assigned: v2 ended
  site: { runs: verifying v2, committed: v1 }
  move: { applied: true, health: healthy, healthyFor: 60s, lasts: 100s }
  does: commit
- case: its run was stopped, and the version failed before
  assigned: v2 retry ended
  site: { runs: reverted v1, committed: v1, failed: [v2] }
  does: stay, ended
- case: its run was stopped, and the version runs
  assigned: v2 ended
  site: { runs: committed v2 }
  does: stay, settled
- case: the same version for a newer record of the site
  assigned: v2 record 2
  site: { runs: committed v2, record: newer }
  does: start v2, assigned
- case: assigned with a record that the site does not have yet
  assigned: v2 record 2
  site: { runs: committed v1 }
  does: "stay, record: refused, record"

# Time
- case: an expired assignment starts nothing
  assigned: v2 expired
  site: { runs: committed v1 }
  does: "stay, expired: refused, assignment"
- case: an expired assignment ends nothing
  assigned: v2 expired
  site: { runs: committed v2 }
  does: stay, settled
- case: no clock, and the assignment does not name this start of the agent
  assigned: v2
  clock: unknown
  site: { runs: committed v1 }
  does: "stay, no-clock"
- case: no clock, and the assignment names an earlier start
  assigned: v2 other boot
  clock: unknown
  site: { runs: committed v1 }
  does: "stay, no-clock"
- case: no clock, and the assignment names this start
  assigned: v2 this boot
  clock: unknown
  site: { runs: committed v1 }
  does: start v2, assigned
- case: no clock, the assignment names this start, and has expired by the untrusted clock
  assigned: v2 this boot expired
  clock: unknown
  site: { runs: committed v1 }
  does: start v2, assigned
- case: a synced clock, and an expired assignment that names this start
  assigned: v2 this boot expired
  site: { runs: committed v1 }
  does: "stay, expired: refused, assignment"

- case: the time to start has not ended
  assigned: v2 early
  site: { runs: committed v1 }
  does: start v2, assigned
- case: the time to start ends now
  assigned: v2 late
  site: { runs: committed v1 }
  does: stay, ended
- case: the time to start has ended for a first version
  assigned: v2 late
  does: stay, ended
- case: the time to start has ended for a newer record
  assigned: v2 record 2 late
  site: { runs: committed v2, record: newer }
  does: stay, ended
- case: the time to start has ended during the update, which continues
  assigned: v2 late
  site: { runs: verifying v2, committed: v1 }
  move: { applied: true, health: healthy, healthyFor: 60s, lasts: 100s }
  does: commit
- case: the time to start has ended, but the site returns to its committed version
  assigned: v1 back late
  site: { runs: verifying v2, committed: v1 }
  does: start v1, assigned
- case: the time to start has ended, but the site had committed the version before it lost its disk
  assigned: v2 late
  site: { runs: nothing, highest: v2 }
  does: start v2, assigned
- case: the time to start has ended, and the site had committed an older version before it lost its disk
  assigned: v2 late
  site: { runs: nothing, highest: v1 }
  does: stay, ended
- case: without a clock, the site cannot tell that the time to start has ended
  assigned: v2 late this boot
  clock: unknown
  site: { runs: committed v1 }
  does: start v2, assigned
- case: without a clock, the time to start has ended by the time of documents
  assigned: v2 late this boot
  clock: unknown, later than all of it
  site: { runs: committed v1 }
  does: stay, ended

- case: not before tomorrow
  assigned: v2 tomorrow
  site: { runs: committed v1 }
  does: stay, not-before
- case: not before tomorrow, without a clock
  assigned: v2 tomorrow this boot
  clock: unknown
  site: { runs: committed v1 }
  does: stay, not-before
- case: no clock, the assignment names this start, and has expired by the time of documents
  assigned: v2 this boot
  clock: unknown, later than all of it
  site: { runs: committed v1 }
  does: "stay, expired: refused, assignment"

# Failed versions
- case: it failed here
  assigned: v2
  site: { runs: reverted v1, committed: v1, failed: [v2] }
  does: stay, failed-before
- case: it failed here, and is retried
  assigned: v2 retry
  site: { runs: reverted v1, committed: v1, failed: [v2] }
  does: start v2, retry
- case: another version failed here
  assigned: v3
  site: { runs: reverted v1, committed: v1, failed: [v2] }
  does: start v3, assigned
- case: it failed here with another record
  assigned: v2 record 2
  site: { runs: reverted v1, committed: v1, failed: [v2], record: newer }
  does: start v2, assigned
- case: the first version failed here
  assigned: v1
  site: { runs: failed v1, committed: none, failed: [v1] }
  does: stay, failed-before
- case: the first version failed here, and is retried
  assigned: v1 retry
  site: { runs: failed v1, committed: none, failed: [v1] }
  does: start v1, retry

# Downgrades
- case: a downgrade without back, the site is ahead of its hub
  assigned: v2
  site: { runs: committed v3 }
  does: stay, ahead
- case: a downgrade to the previous version
  assigned: v2 back
  site: { runs: committed v3 }
  does: start v2, assigned
- case: a downgrade below the floor
  assigned: v1 back
  site: { runs: committed v3 }
  does: "stay, below-floor: refused, floor"
- case: a downgrade below the floor, to the previous version of the site
  assigned: v1 back
  site: { runs: committed v3, previous: v1 }
  does: start v1, assigned
- case: a downgrade to the previous version without back
  assigned: v1
  site: { runs: committed v3, previous: v1 }
  does: stay, ahead
- case: the running version forbids a downgrade to the previous one
  assigned: v4 back
  site: { runs: committed v5!, previous: v4 }
  does: "stay, below-floor: refused, floor"
- case: the running version forbids downgrades
  assigned: v3 back
  site: { runs: committed v5! }
  does: "stay, below-floor: refused, floor"
- case: a site stays at a version after a downgrade
  assigned: v2
  site: { runs: committed v2, highest: v3 }
  does: stay, settled
- case: an upgrade after a downgrade
  assigned: v3
  site: { runs: committed v2, highest: v3, previous: v3 }
  does: start v3, assigned
- case: a newer record after a downgrade
  assigned: v2 record 2
  site: { runs: committed v2, highest: v3, record: newer }
  does: start v2, assigned
- case: a return to the committed version during an update
  assigned: v3
  site: { runs: applying v4, committed: v3 }
  does: start v3, assigned

- case: a downgrade without back to a version that is not on disk
  assigned: v1
  disk: missing
  site: { runs: committed v3 }
  does: stay, ahead
- case: a downgrade below the floor to a version that is not on disk
  assigned: v1 back
  disk: refused
  site: { runs: committed v3 }
  does: "stay, below-floor: refused, floor"
- case: an upgrade to an older version than the highest committed one
  assigned: v2
  site: { runs: committed v1, highest: v3, previous: v3 }
  does: "stay, rollback: refused, rollback"
- case: an aborted update raises no version marks
  assigned: v2
  site: { runs: applying v4, committed: v1 }
  does: start v2, assigned
- case: a failed update raises no version marks
  assigned: v2
  site: { runs: reverted v1, committed: v1, failed: [v3] }
  does: start v2, assigned

# After a disk loss, with the version marks of the backup
- case: the highest committed version
  assigned: v3
  site: { runs: nothing, highest: v3 }
  does: start v3, assigned
- case: an older version without back
  assigned: v2
  site: { runs: nothing, highest: v3 }
  does: "stay, rollback: refused, rollback"
- case: an older version with back
  assigned: v2 back
  site: { runs: nothing, highest: v3 }
  does: start v2, assigned
- case: a version below the floor with back
  assigned: v1 back
  site: { runs: nothing, highest: v3 }
  does: "stay, below-floor: refused, floor"
- case: an old copy of the disk, whose assignment has expired
  assigned: v2 expired
  site: { runs: nothing, highest: v3 }
  does: "stay, rollback: refused, rollback"
- case: the version marks are unknown
  assigned: v3
  site: { runs: nothing, marks: unread }
  does: stay, marks-unread
- case: the version marks are unknown during an update
  assigned: v3
  site: { runs: applying v3, committed: none, marks: unread }
  move: { applied: true, lasts: 10s }
  does: verify

# Requirements
- case: the committed version can be upgraded
  assigned: v4
  from: v2
  site: { runs: committed v2 }
  does: start v4, assigned
- case: the committed version is too old for the upgrade
  assigned: v4
  from: v3
  site: { runs: committed v2 }
  does: "stay, from: refused, requires"
- case: the version that was committed before a disk loss is too old for the upgrade
  assigned: v4
  from: v3
  site: { runs: nothing, highest: v2 }
  does: "stay, from: refused, requires"
- case: the version that was committed before a disk loss can be upgraded
  assigned: v4
  from: v3
  site: { runs: nothing, highest: v3 }
  does: start v4, assigned
- case: an upgrade limit for a first install
  assigned: v4
  from: v3
  does: start v4, assigned
- case: the version that is being applied does not count as committed
  assigned: v4
  from: v3
  site: { runs: applying v3, committed: v2 }
  does: stay, moving
- case: a required bundle is missing
  assigned: v2
  lacks: needs base 2.0.0 or newer, no version of it is committed here
  site: { runs: committed v1 }
  does: "stay, requires: refused, requires"
- case: a downgrade would break another bundle
  assigned: v2 back
  lacks: till is committed here and needs pos v3 or newer
  site: { runs: committed v3 }
  does: "stay, requires: refused, requires"
- case: a return to the committed version ignores requirements
  assigned: v3
  lacks: needs base 2.0.0 or newer, no version of it is committed here
  site: { runs: applying v4, committed: v3 }
  does: start v3, assigned
- case: it cannot be rendered with the assigned values
  assigned: v2
  disk: unfit
  site: { runs: committed v1 }
  does: "stay, content: refused, variable"
- case: its scope does not match the new labels of the site
  assigned: v2
  disk: elsewhere
  site: { runs: committed v1, record: newer }
  does: "stay, scope: refused, scope"

# The site record
- case: the record is not valid under the new root
  assigned: v2
  site: { runs: committed v1, record: none }
  does: "stay, record: refused, record"
- case: the record is not valid, and the version runs on
  assigned: v1
  site: { runs: committed v1, record: none }
  does: stay, settled
- case: the record is not valid, and an update continues
  assigned: v2
  site: { runs: verifying v2, committed: v1, record: none }
  move: { applied: true, health: healthy, healthyFor: 60s, lasts: 100s }
  does: commit
- case: a new version for a retired site
  assigned: v2
  site: { runs: committed v1, record: retired }
  does: "stay, retired: refused, record"
- case: a retired site keeps its version
  assigned: v1
  site: { runs: committed v1, record: retired }
  does: stay, settled
- case: a retired site returns to its committed version
  assigned: v1
  site: { runs: applying v2, committed: v1, record: retired }
  does: start v1, assigned
- case: a newer record alone changes nothing
  assigned: v2
  site: { runs: committed v2, record: newer }
  does: stay, settled

# Adoption, without a hub
- case: a first version
  adopts: v2
  does: start v2, adopted
- case: a newer version
  adopts: v3
  site: { runs: committed v2 }
  does: start v3, adopted
- case: the version that runs
  adopts: v3
  site: { runs: committed v3 }
  does: stay, settled
- case: a version that failed here
  adopts: v3
  site: { runs: reverted v2, committed: v2, failed: [v3] }
  does: stay, failed-before
- case: an older version is not adopted
  adopts: v2
  site: { runs: committed v3 }
  does: stay, ahead
- case: an older version is not adopted after a disk loss
  adopts: v2
  site: { runs: nothing, highest: v3 }
  does: "stay, rollback: refused, rollback"
- case: the signed pace applies to adoption
  adopts: v3
  disk: paced
  site: { runs: committed v2 }
  does: "stay, rushed: refused, rushed"
- case: adoption needs no clock
  adopts: v3
  clock: unknown
  site: { runs: committed v2 }
  does: start v3, adopted

# Updates
- case: the version is being applied
  assigned: v2
  site: { runs: applying v2, committed: v1 }
  move: { lasts: 10s }
  does: stay, moving
- case: all objects are applied
  assigned: v2
  site: { runs: applying v2, committed: v1 }
  move: { applied: true, lasts: 10s }
  does: verify
- case: an object is refused permanently
  assigned: v2
  site: { runs: applying v2, committed: v1 }
  move: { refused: true, lasts: 10s }
  does: give up, kube
- case: not applied before the deadline
  assigned: v2
  site: { runs: applying v2, committed: v1 }
  move: { lasts: 600s }
  does: give up, kube
- case: applied at the last moment
  assigned: v2
  site: { runs: applying v2, committed: v1 }
  move: { applied: true, lasts: 600s }
  does: verify
- case: not healthy for long enough yet
  assigned: v2
  site: { runs: verifying v2, committed: v1 }
  move: { applied: true, health: healthy, healthyFor: 59s, lasts: 100s }
  does: stay, moving
- case: healthy for long enough
  assigned: v2
  site: { runs: verifying v2, committed: v1 }
  move: { applied: true, health: healthy, healthyFor: 60s, lasts: 100s }
  does: commit
- case: healthy for long enough at the deadline
  assigned: v2
  site: { runs: verifying v2, committed: v1 }
  move: { applied: true, health: healthy, healthyFor: 60s, lasts: 600s }
  does: commit
- case: not healthy for long enough at the deadline
  assigned: v2
  site: { runs: verifying v2, committed: v1 }
  move: { applied: true, health: healthy, healthyFor: 59s, lasts: 600s }
  does: give up, unhealthy
- case: not healthy yet
  assigned: v2
  site: { runs: verifying v2, committed: v1 }
  move: { applied: true, health: progressing, lasts: 100s }
  does: stay, moving
- case: not healthy before the deadline
  assigned: v2
  site: { runs: verifying v2, committed: v1 }
  move: { applied: true, health: progressing, lasts: 600s }
  does: give up, unhealthy
- case: failed before the deadline
  assigned: v2
  site: { runs: verifying v2, committed: v1 }
  move: { applied: true, health: failed, lasts: 10s }
  does: give up, unhealthy
- case: an edited object cannot be healed during verification
  assigned: v2
  site: { runs: verifying v2, committed: v1 }
  move: { refused: true, health: progressing, lasts: 10s }
  does: give up, kube
- case: the assignment has expired during the update
  assigned: v2 expired
  site: { runs: verifying v2, committed: v1 }
  move: { applied: true, health: healthy, healthyFor: 60s, lasts: 100s }
  does: commit
- case: a newer version is assigned while it is applied
  assigned: v3
  site: { runs: applying v2, committed: v1 }
  move: { lasts: 10s }
  does: start v3, assigned
- case: a newer version is assigned while it is verified
  assigned: v3
  site: { runs: verifying v2, committed: v1 }
  move: { applied: true, health: healthy, healthyFor: 60s, lasts: 100s }
  does: start v3, assigned
- case: a newer version is assigned that is not on disk yet
  assigned: v3
  disk: missing
  site: { runs: verifying v2, committed: v1 }
  move: { applied: true, health: healthy, healthyFor: 60s, lasts: 100s }
  does: commit

# Rollbacks
- case: the rollback is in progress
  assigned: v2
  site: { runs: reverting v1, committed: v1, failed: [v2] }
  move: { applied: true, health: progressing, lasts: 100s }
  does: stay, moving
- case: the rollback is healthy for long enough
  assigned: v2
  site: { runs: reverting v1, committed: v1, failed: [v2] }
  move: { applied: true, health: healthy, healthyFor: 60s, lasts: 100s }
  does: commit
- case: an object is refused during the rollback
  assigned: v2
  site: { runs: reverting v1, committed: v1, failed: [v2] }
  move: { refused: true, lasts: 100s }
  does: stay, moving
- case: the rollback is unhealthy
  assigned: v2
  site: { runs: reverting v1, committed: v1, failed: [v2] }
  move: { applied: true, health: failed, lasts: 100s }
  does: stay, moving
- case: the rollback is not complete before the deadline
  assigned: v2
  site: { runs: reverting v1, committed: v1, failed: [v2] }
  move: { applied: true, health: failed, lasts: 600s }
  does: give up, unhealthy
- case: a fixed version during the rollback
  assigned: v3
  site: { runs: reverting v1, committed: v1, failed: [v2] }
  move: { lasts: 100s }
  does: start v3, assigned
- case: stuck, and not healthy
  assigned: v2
  site: { runs: stuck v1, committed: v1, failed: [v2] }
  move: { applied: true, health: progressing, lasts: 9000s }
  does: stay, failed-before
- case: stuck, and not healthy, where no time is required
  site: { runs: stuck v1, committed: v1 }
  move: { applied: true, health: progressing, hold: 0s, lasts: 9000s }
  does: stay, settled
- case: stuck, and now healthy
  assigned: v2
  site: { runs: stuck v1, committed: v1, failed: [v2] }
  move: { applied: true, health: healthy, healthyFor: 60s, lasts: 9000s }
  does: commit
- case: stuck, and a fixed version is assigned
  assigned: v3
  site: { runs: stuck v1, committed: v1, failed: [v2] }
  move: { applied: true, health: failed, lasts: 9000s }
  does: start v3, assigned
- case: committed, and unhealthy later, no automatic rollback
  assigned: v2
  site: { runs: committed v2 }
  move: { applied: true, health: failed, lasts: 9000s }
  does: stay, settled

# Maintenance holds
- case: held, and a new version is assigned
  assigned: v2
  site: { runs: committed v1 }
  held: 2h
  does: stay, held
- case: held, and the first version is assigned
  assigned: v1
  held: 2h
  does: stay, held
- case: held for the allowed time
  assigned: v2
  site: { runs: committed v1 }
  held: 24h
  does: start v2, assigned
- case: held, and the version cannot be postponed
  assigned: v2
  site: { runs: committed v1 }
  held: 0s
  atMost: 0s
  does: start v2, assigned
- case: held for longer than the version allows
  assigned: v2
  site: { runs: committed v1 }
  held: 2h
  atMost: 2h
  does: start v2, assigned
- case: the hold is unknown
  assigned: v2
  site: { runs: committed v1 }
  held: unknown
  does: stay, held
- case: held, and the assigned version runs
  assigned: v1
  site: { runs: committed v1 }
  held: 2h
  does: stay, settled
- case: held during an update
  assigned: v2
  site: { runs: applying v2, committed: v1 }
  held: 2h
  move: { applied: true, lasts: 10s }
  does: verify
- case: held, and an update is committed
  assigned: v2
  site: { runs: verifying v2, committed: v1 }
  held: 2h
  move: { applied: true, health: healthy, healthyFor: 60s, lasts: 100s }
  does: commit
- case: held, and an update fails
  assigned: v2
  site: { runs: verifying v2, committed: v1 }
  held: 2h
  move: { applied: true, health: failed, lasts: 10s }
  does: give up, unhealthy
- case: held during a rollback
  assigned: v2
  site: { runs: reverting v1, committed: v1, failed: [v2] }
  held: 2h
  move: { applied: true, health: healthy, healthyFor: 60s, lasts: 100s }
  does: commit
- case: held, and a newer version is assigned during an update
  assigned: v3
  site: { runs: applying v2, committed: v1 }
  held: 2h
  move: { lasts: 10s }
  does: stay, moving
- case: held, and the committed version is assigned during an update
  assigned: v1
  site: { runs: applying v2, committed: v1 }
  held: 2h
  does: start v1, assigned
- case: held, and a downgrade is assigned
  assigned: v2 back
  site: { runs: committed v3 }
  held: 2h
  does: stay, held
- case: held, and a retry is assigned
  assigned: v2 retry
  site: { runs: reverted v1, committed: v1, failed: [v2] }
  held: 2h
  does: stay, held
- case: held, and a new version could be adopted
  adopts: v3
  site: { runs: committed v2 }
  held: 2h
  does: stay, held
- case: held, and the version is refused
  assigned: v2
  disk: elsewhere
  site: { runs: committed v1, record: newer }
  held: 2h
  does: "stay, scope: refused, scope"
- case: held and retired
  assigned: v2
  site: { runs: committed v1, record: retired }
  held: 2h
  does: "stay, retired: refused, record"

# Objects of other bundles
- case: an object of it belongs to another bundle
  assigned: v2
  claimed: firm
  site: { runs: committed v1 }
  does: "stay, claimed: refused, claimed"
- case: an object of it belongs to a bundle that will release it
  assigned: v2
  claimed: passing
  site: { runs: committed v1 }
  does: stay, claimed
- case: a return to the committed version ignores claims
  assigned: v1
  claimed: firm
  site: { runs: applying v2, committed: v1 }
  does: start v1, assigned

# Phases
- case: an object of the current phase has failed
  assigned: v2
  site: { runs: applying v2, committed: v1 }
  move: { broken: true, lasts: 10s }
  does: give up, unhealthy
- case: a failed phase during a rollback
  assigned: v2
  site: { runs: reverting v1, committed: v1, failed: [v2] }
  move: { broken: true, asks: true, refused: true, lasts: 10s }
  does: stay, moving
- case: an irreversible phase is complete
  assigned: v2
  site: { runs: applying v2, committed: v1 }
  move: { passed: true, lasts: 10s }
  does: pass
- case: an irreversible phase is complete, and a later object has failed
  assigned: v2
  site: { runs: applying v2, committed: v1 }
  move: { passed: true, refused: true, lasts: 600s }
  does: pass
- case: the last irreversible phase is complete
  assigned: v2
  site: { runs: verifying v2, committed: v1 }
  move: { applied: true, passed: true, health: healthy, healthyFor: 60s, lasts: 100s }
  does: pass
- case: an irreversible phase is complete and stored
  assigned: v2
  site: { runs: applying v2, committed: v1, passed: v2 }
  move: { passed: true, lasts: 10s }
  does: stay, moving
- case: after it, the version is committed
  assigned: v2
  site: { runs: verifying v2, committed: v1, passed: v2 }
  move: { applied: true, passed: true, health: healthy, healthyFor: 60s, lasts: 100s }
  does: commit
- case: after it, the update fails without a rollback
  assigned: v2
  site: { runs: verifying v2, committed: v1, passed: v2 }
  move: { applied: true, passed: true, health: failed, lasts: 100s }
  does: give up, unhealthy
- case: stuck after it, and not healthy
  assigned: v2
  site: { runs: stuck v2, committed: v1, failed: [v2], passed: v2 }
  move: { passed: true, lasts: 600s }
  does: stay, failed-before
- case: stuck after it, and now healthy
  assigned: v2
  site: { runs: stuck v2, committed: v1, failed: [v2], passed: v2 }
  move: { applied: true, passed: true, health: healthy, healthyFor: 60s, lasts: 700s }
  does: commit
- case: stuck after it, and retried
  assigned: v2 retry
  site: { runs: stuck v2, committed: v1, failed: [v2], passed: v2 }
  move: { passed: true, lasts: 700s }
  does: start v2, retry
- case: stuck after it, and a fixed version is assigned
  assigned: v3
  site: { runs: stuck v2, committed: v1, failed: [v2], passed: v2 }
  move: { passed: true, lasts: 700s }
  does: start v3, assigned
- case: stuck after it, and the committed version is assigned
  assigned: v1
  site: { runs: stuck v2, committed: v1, failed: [v2], passed: v2 }
  does: "stay, no-return: refused, floor"
- case: stuck after it, and the committed version is assigned with back
  assigned: v1 back
  site: { runs: stuck v2, committed: v1, failed: [v2], passed: v2 }
  does: "stay, no-return: refused, floor"
- case: stuck after it, and a person adopts the committed version
  adopts: v1
  site: { runs: stuck v2, committed: v1, failed: [v2], passed: v2 }
  does: start v1, adopted
- case: the fixed version fails, too
  assigned: v2 back
  site: { runs: stuck v3, committed: v1, failed: [v3], passed: v2 }
  does: start v2, assigned

# Jobs
- case: a Job was deleted before its end
  assigned: v2
  site: { runs: applying v2, committed: v1 }
  move: { asks: true, lasts: 10s }
  does: give up, not-found, and ask
- case: a Job was deleted during verification
  assigned: v2
  site: { runs: verifying v2, committed: v1 }
  move: { asks: true, health: failed, lasts: 600s }
  does: give up, not-found, and ask
- case: stuck because of the deleted Job
  assigned: v2
  site: { runs: stuck v2, committed: v1, failed: [v2] }
  move: { asks: true, lasts: 600s }
  does: stay, failed-before
- case: stuck because of the deleted Job, and retried
  assigned: v2 retry
  site: { runs: stuck v2, committed: v1, failed: [v2] }
  move: { asks: true, lasts: 600s }
  does: start v2, retry
- case: stuck because of the deleted Job, and the committed version is assigned
  assigned: v1
  site: { runs: stuck v2, committed: v1, failed: [v2] }
  move: { asks: true }
  does: start v1, assigned

# Restarts: the new process measures time and health from zero
- case: restarted while applying
  assigned: v2
  site: { runs: applying v2, committed: v1 }
  move: { lasts: 0s }
  does: stay, moving
- case: restarted just before the commit
  assigned: v2
  site: { runs: verifying v2, committed: v1 }
  move: { applied: true, health: healthy, healthyFor: 0s, lasts: 0s }
  does: stay, moving
- case: restarted during a rollback
  assigned: v2
  site: { runs: reverting v1, committed: v1, failed: [v2] }
  move: { lasts: 0s }
  does: stay, moving
- case: restarted during an update, without hub and sources
  site: { runs: verifying v2, committed: v1 }
  move: { applied: true, health: healthy, healthyFor: 60s, lasts: 60s }
  does: commit
- case: restarted during an update, without a clock
  assigned: v2
  clock: unknown
  site: { runs: applying v2, committed: v1 }
  move: { applied: true, lasts: 1s }
  does: verify
- case: restarted after a failed update
  assigned: v2
  site: { runs: reverted v1, committed: v1, failed: [v2] }
  move: { lasts: 0s }
  does: stay, failed-before
- case: restarted during the first install, which fails
  assigned: v1
  site: { runs: applying v1, committed: none }
  move: { refused: true, lasts: 5s }
  does: give up, kube

# After weeks offline
- case: the version runs on
  assigned: v2 expired
  site: { runs: committed v2 }
  does: stay, settled
- case: the old assignment has expired
  assigned: v3 expired
  site: { runs: committed v2 }
  does: "stay, expired: refused, assignment"
- case: without a clock, the old assignment names an earlier start
  assigned: v3 other boot
  clock: unknown
  site: { runs: committed v2 }
  does: "stay, no-clock"
- case: several versions behind
  assigned: v5!
  site: { runs: committed v1 }
  does: start v5!, assigned
- case: too old for the newest version
  assigned: v5!
  from: v3
  site: { runs: committed v1 }
  does: "stay, from: refused, requires"
- case: the fleet has returned to the version that runs here
  assigned: v1 back
  site: { runs: committed v1 }
  does: stay, settled
- case: an update was committed offline
  assigned: v2 expired
  site: { runs: verifying v2, committed: v1 }
  move: { applied: true, health: progressing, lasts: 600s }
  does: give up, unhealthy
- case: the site was retired
  assigned: v3
  site: { runs: committed v2, record: retired }
  does: "stay, retired: refused, record"

# Removal of a bundle, by v4
- case: the version that removes the bundle
  assigned: v4
  site: { runs: committed v3 }
  does: start v4, assigned
- case: all objects are deleted
  assigned: v4
  site: { runs: committed v4 }
  does: stay, settled
- case: nothing is assigned after the removal
  site: { runs: committed v4 }
  does: stay, settled
- case: nothing is assigned, and the bundle stays
  site: { runs: committed v3 }
  does: stay, settled
- case: another bundle needs the removed one
  assigned: v4
  lacks: till is committed here and needs pos v3 or newer
  site: { runs: committed v3 }
  does: "stay, requires: refused, requires"
- case: the removal is not complete before the deadline
  assigned: v4
  site: { runs: applying v4, committed: v3 }
  move: { lasts: 600s }
  does: give up, kube
- case: a later version after the removal
  assigned: v5!
  site: { runs: committed v4 }
  does: start v5!, assigned
- case: the previous version after the removal
  assigned: v3 back
  site: { runs: committed v4, previous: v3 }
  does: start v3, assigned
