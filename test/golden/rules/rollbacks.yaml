# After a revert, each site rolls back to its last known good version, or says why it may not.

- given: a opens, b opens, north completes v1, north completes v2
  rules:
    - rule: Each site rolls back to what it had committed before
      when: revert north
      expect: { a is assigned: v1 back, a is assigned by: north-2 rollback, north allows: abort, a reports every: 60s }
    - rule: The run is reverted when all sites have rolled back
      when: revert north, sites follow
      expect:
        north is: reverted
        north has reached: completed failed reverted
        a is: reverted
        a reports every: nothing
    - rule: A second revert is refused during the rollback
      when: revert north, revert north
      expect: { refusal: /is reverting already/ }
    - rule: A second revert is refused after the rollback
      when: revert north, sites follow, revert north
      expect: { refusal: /is reverted already/ }
    - rule: The preview counts the sites that would roll back
      expect: { north previews: sites=2 }
    - rule: The preview counts a site that has rolled back by itself separately
      when: north names v3, a commits, b fails
      expect: { north previews: sites=1 alreadyBack=1 }
    - rule: A site that has only accepted the version does not count as rolled back
      when: north names v3, a accepts
      expect: { north previews: sites=1 }
    - rule: A site that has rolled back by itself to the reverted version still has to leave it
      when: north names v3, b fails
      expect: { north-2 previews: sites=2 }
    - rule: A site that has accepted the version is told to stay, and no other site is touched
      when: north names v3, a accepts, revert north
      expect: { a is assigned by: north-3 rollback, b is assigned by: north-2 repeat }
    - rule: A site that took the version unreported rolls back when a report shows it
      when: north names v3, b leaves, b commits, revert north, b returns
      expect: { b gets: v2 }
    - rule: A site skips an earlier version that was reverted for it
      when: revert north, north completes v3, revert north
      expect: { a gets: v1 }
    - rule: A superseded run can be reverted
      when: north names v3 soaking, revert north-2
      expect: { b gets: v1, a gets: v3, news: north-2 reverted }
    - rule: An aborted run can be reverted
      when: north names v3, a commits, abort north, revert north
      expect: { north is: reverting, a gets: v2 }
    - rule: A superseded run stays aborted when it is reverted
      when: north names v3, b commits, abort north, north names v4 soaking, revert north-3
      expect: { north-3 is: aborted, b gets: v2 }
    - rule: A rollback continues until a newer run admits the site
      when: revert north, north names v3 soaking
      expect: { a gets: v3, b gets: v1 }
    - rule: An abort of that newer run does not halt the rollback
      when: revert north, north names v3 soaking, abort north
      expect: { b gets: v1 }
    - rule: A site that is rolling back continues while it waits for a slot of the fix
      when: revert north, north names v3 one-by-one
      expect: { a gets: v1, b gets: v1 }
    - rule: A site stops rolling back when a person starts the version again
      when: revert north, north names v2 soaking, start north
      expect: { refusal: /edit of another line/, b gets: nothing }
    - rule: A hold delays a rollback
      when: b is held, revert north
      expect: { b gets: nothing, b is: held, b is behind: held }
    - rule: A rollback that only a newer hub would start waits for a person
      when: b waits after an upgrade for v1 of north-2, revert north
      expect: { b gets: nothing, b is behind: upgrade }
    - rule: A site whose record has dropped the bundle is not rolled back
      when: b drops the bundle, revert north
      expect: { b gets: nothing }
    - rule: A site that has begun its rollback may finish it
      when: revert north, a begins
      expect: { a is assigned: v1 back, a is: applying }
    - rule: A rollback that the site gives up is a failure
      when: revert north, a fails
      expect: { a is: failed, news: /failed/ }
    - rule: After an aborted rollback, sites stay on the reverted version
      when: revert north, abort north
      expect: { a gets: nothing, a is behind: no-rollback, a has reason: /rollback was aborted/ }
    - rule: A site that had only accepted the version needs no person after that abort
      when: north names v3, a accepts, a is held, b commits, revert north, abort north
      expect: { a has reason: nothing }
    - rule: A second revert continues an aborted rollback
      when: revert north, abort north, revert north
      expect: { a gets: v1 }
    - rule: A revert from before a restore waits for a person
      when: revert north, the hub is restored, a accepts
      expect: { a gets: nothing, north is: paused, north allows: resume revert abort }
    - rule: That revert waits until its own rollout is resumed
      when: revert north, the hub is restored, the restore ends, a accepts
      expect: { a gets: nothing }
    - rule: The rollback continues after that resume
      when: revert north, the hub is restored, the restore ends, a accepts, resume north
      expect: { a gets: v1, north is: reverting }
    - rule: A revert that has brought all sites back is not paused by a restore
      when: revert north, a commits, b commits, the hub is restored
      expect: { north is: reverted }
    - rule: A restored hub rolls a site back only after a new report
      when: the hub is restored, a accepts, revert north
      expect: { a gets: v1, b gets: nothing, b is: offline, north is: reverting }
    - rule: A site without a previous version stays
      when: c opens, c commits, revert north
      expect: { c is behind: no-rollback, c has reason: /did not run pos before/ }
    - rule: A site stays if all of its versions were reverted
      when: c opens, c commits, revert north, north completes v3, revert north
      expect: { c has reason: /each version that it ran before was reverted/ }
    - rule: A site stays if the hub does not know its previous version
      when: b installs an unknown v3 by USB, north completes v4, revert north
      expect: { b has reason: /does not know/ }
    - rule: A site stays if the hub does not know its previous values
      when: b installs v3+5 by USB, north completes v4, revert north
      expect: { b has reason: /does not know/ }
    - rule: The hub may know these values from another version
      when: b installs v3+5 by USB, north completes v4+5, revert north
      expect: { b gets: v3+5 }
    - rule: A site that has only accepted the version needs no known version
      when: b installs an unknown v3 by USB, north names v4, b accepts, revert north
      expect: { b has reason: nothing }
    - rule: A site stays if its previous version is below the floor
      when: v3 has the floor v3, north completes v3, revert north
      expect: { a gets: nothing, a has code: floor }
    - rule: A site stays if another bundle requires the version
      when: b runs till, revert north
      expect: { b gets: nothing, b has reason: /revert till first/ }
    - rule: A site stays if its previous version requires a bundle that it lacks
      when: v3 requires base, b installs v3 by USB, north completes v4, revert north
      expect: { b has reason: /needs base.*release a fix/ }
    - rule: A site may always return to the content that it has committed
      when: v3 requires base, b installs v3 by USB, north names v4, b begins, revert north
      expect: { b gets: v3 }
    - rule: A replaced machine gets a reverted version only if another bundle requires it
      when: b runs till, revert north, a loses its disk, b loses its disk
      expect: { a gets: v1, b gets: v2 }
    - rule: A replaced machine whose only version was reverted gets the stable version
      when: c opens, c commits, revert north, c loses its disk
      expect: { c gets: v1 }
    - rule: If the floor leaves only a version that was also reverted, a person's revert goes there
      when: v3 has the floor v2, revert north, north completes v3, revert north
      expect: { a gets: v2 }
    - rule: An automatic rollback does not go to such a version
      when: v3 has the floor v2, revert north, north names v3 revertAll, a commits, b fails
      expect: { a gets: nothing, a has code: floor }
    - rule: A site stays if the floor forbids that version, too
      when: v3 has the floor v3, revert north, north completes v3, revert north
      expect: { a has reason: /^1.1.0 is older/ }
    - rule: A required bundle is no reason to go to a reverted version
      when: b runs till, revert north, north completes v3, revert north
      expect: { b gets: nothing }
    - rule: A site rolls back with the record of that time
      when: a has a new secret, north completes v3, revert north
      expect: { a gets: v2 }
    - rule: A site that has lost that record gets its newest one
      when: a has a new secret, north completes v3, revert north, a is blocked by record
      expect: { a gets: v2#2 }
    - rule: A site that may not use that record gets its newest one
      when: a has a new secret, north completes v3, revert north, a is blocked by below-floor
      expect: { a gets: v2#2 }
    - rule: That site gets a still newer record while it has not begun
      when: a has a new secret, north completes v3, revert north, a has a new secret, a is blocked by record,
        a has a new secret
      expect: { a gets: v2#4 }
    - rule: That site keeps the record that it runs
      when: a has a new secret, north completes v3, revert north, a is blocked by record, a has a new record
      expect: { a gets: v2#2 }
    - rule: A site keeps only the records of its last two commits
      when: a has a new secret, north completes v3, a has a new secret, north completes v4, the fleet is paused,
        north names v2
      expect: { a gets: v2#3 }
    - rule: A site may keep a forbidden record with which it still runs
      when: north completes v3, a has a new secret with --no-return, revert north
      expect: { a gets: v2 }
    - rule: Sites that have just updated use none of the rollback's slots
      when: north names v3 canary one-a-minute, a commits, revert north
      expect: { a gets: v2 }
    - rule: A rollback follows the pace of the reverted run
      when: north completes v3 canary one-by-one, revert north
      expect: { a gets: v2, b gets: nothing, b is behind: rolling-back }
    - rule: A site without a connection soon counts as offline in a paced rollback
      when: north completes v3 one-by-one, b leaves, revert north, a commits, 4m pass, 2m pass
      expect: { b is: offline }
    - rule: Each site that has rolled back lets the ramp grow
      when: c opens, c commits, north completes v3 canary ramped, revert north, a commits
      expect: { b gets: v2, c gets: v2 }
    - rule: RevertWave rolls back only the wave that failed
      when: c opens, c commits, north names v3 canary revertWave, a commits, b commits, c fails
      expect: { a gets: nothing, b gets: v2, a reports every: nothing }
    - rule: A person's revert covers the sites that revertWave has left
      when: north names v3 canary revertWave, a commits, b fails, revert north
      expect: { a gets: v2 }
    - rule: RevertAll leaves a site alone that had the version before
      when: a installs v3 by USB, north names v3 revertAll, a accepts, b fails
      expect: { a gets: nothing }
    - rule: RevertAll covers a site that got the version before an edit of the file
      when: north names v3, a commits, north names v3 revertAll, b fails
      expect: { a gets: v2 }
    - rule: RevertAll covers a site that got the version from an unfinished run
      when: north names v3, a commits, north names v3+5 nightly, north names v3 revertAll, b fails
      expect: { a gets: v2 }
    - rule: RevertAll covers a site that has kept the version since an earlier revert
      when: north completes v3 revertAll, revert north, b commits, start north, b fails
      expect: { a gets: v2 }
    - rule: After a wider selector, revertAll covers only the new sites
      when: c opens in the south, c installs v1 by USB, d opens in the south, north names v2 everywhere revertAll,
        c commits, d fails
      expect: { a gets: nothing, c gets: v1 }
    - rule: After a wider selector, a person's revert covers all sites
      when: a has a new record, north names v2 everywhere, revert north
      expect: { a gets: v1 }
    - rule: After a narrower selector, a revert covers the sites that are no longer selected
      when: north completes v2 only-a, revert north
      expect: { b gets: v1 }
    - rule: A site that only waits for a slot of the fix need not roll back first
      when: north completes v3 canary one-by-one, revert north, north names v4 one-by-one
      expect: { b is behind: pace }
    - rule: A site that took the version before a revert needs a slot to roll back
      when: north names v3 canary one-a-minute, a commits, 1m pass, b commits, revert north, a commits
      expect: { b gets: nothing }
    - rule: A second revert does not free the slots of the first
      when: north names v3 canary one-a-minute, a commits, 1m pass, b commits, revert north, a commits, abort north,
        revert north
      expect: { b gets: nothing }
    - rule: The reason why a site stays follows the facts
      when: b runs till, revert north, abort north, a runs till
      expect: { a has reason: /revert till first/ }
    - rule: A site that has begun its rollback finishes it after an abort
      when: revert north, a begins, abort north, a commits
      expect: { a is: reverted }
    - rule: An abort does not roll a site back to what it ran before
      when: north names v3, a commits, abort north
      expect: { a gets: nothing, a is behind: 'no' }
    - rule: A site that has rolled back need not report any more
      when: revert north, a commits, b begins, 10m pass
      expect: { a is: reverted }
    - rule: A site that revertWave leaves alone need not report any more
      when: north names v3 canary revertWave, a commits, b fails, b leaves, 4m pass
      expect: { a is: succeeded }
    - rule: RevertWave does not take the version back for a site that moves on
      when: north names v3 canary revertWave, a commits, b fails, b accepts, north completes v4, revert north
      expect: { a gets: v3 }
    - rule: A site that reports a reverted version long afterwards still rolls back
      when: north names v3 revertAll, b leaves, b commits, a fails, a accepts, north completes v4 only-a,
        north completes v5 only-a, b returns
      expect: { archive: /north-3/, b gets: v2 }
    - rule: A site that revertWave had left is not rolled back long afterwards
      when: north names v3 canary revertWave, a commits, b fails, b accepts, a is held, north completes v4,
        north completes v5
      expect: { archive: /north-3/, a is behind: held }
    - rule: A site may return to its committed content even if the floor has risen
      when: v3 has the floor v3, north names v3, a begins, revert north
      expect: { a gets: v2 }
    - rule: A site that has begun a rollback with a newer record loses it to --no-return
      when: a has a new secret, north completes v3, revert north, a has a new secret, a is blocked by record,
        a has a new secret with --no-return
      expect: { a gets: v2#4 }
    - rule: A refused record of the reverted version does not change the record of the rollback
      when: a has a new secret, start north, a is blocked by record, revert north
      expect: { a has reason: nothing }
    - rule: The rollback does not fall back to a version below the good one
      when: v4 has noReturn, north completes v3, north completes v4, revert north
      expect: { a gets: v3 }
    - rule: A person's revert crosses a migration if the floor leaves nothing else
      when: v3 has the floor v2, v3 has noReturn, revert north, north completes v3, revert north
      expect: { a gets: v2 }
    - rule: A revert ignores versions that the hub does not know below the good one
      when: v4 has the floor v3, b installs an unknown v3 by USB, north completes v4, revert north
      expect: { b is behind: no-rollback }
    - rule: A site rolls back to a version that has left the fleet repository
      when: north completes v3, the repository is emptied, revert north
      expect: { a gets: v2 }
    - rule: The hub knows a migration of a version that has left the fleet repository
      when: v3 has noReturn, north completes v3, the repository is emptied
      expect: { north previews: sites=2 migrated=2 }
    - rule: A rollback to a USB version continues when that version leaves the fleet repository
      when: b installs v3 by USB, north completes v4, revert north, the repository is emptied
      expect: { b is behind: rolling-back }
    - rule: A site whose record has dropped the bundle needs no person
      when: b drops the bundle, revert north
      expect: { north previews: sites=1 }
    - rule: A site that reports the reverted version joins the rollback, even if it was not in the plan
      when: north names v3 only-a, a commits, b installs v3 by USB, revert north
      expect: { b gets: v2, b is: notified }
    - rule: A site that has only accepted the version is not listed as unable to roll back
      when: b installs an unknown v3 by USB, north names v4, b accepts
      expect: { north previews: sites=0 }
    - rule: A person's revert after a finished automatic one is not announced again
      when: north names v3 revertAll, a fails, a accepts, revert north
      expect: { news: nothing, north is: reverted }
    - rule: A pause of a person is not shown for a revert from before a restore
      when: north names v3, a commits, pause north, revert north, the hub is restored
      expect: { north says: /was restored/ }
    - rule: A site that is offline keeps its rollback when a newer run comes
      when: b leaves, revert north, 6m pass, north names v3 soaking
      expect: { b is in north-2: offline }
    - rule: A restore also halts the revert of a superseded run after an abort
      when: revert north, north names v3 soaking, abort north, the hub is restored, b accepts
      expect: { b gets: nothing }
    - rule: A held site may not start a rollback again that it had begun unreported
      when: revert north, a leaves, a begins, a is held, a returns
      expect: { a is assigned: v1 back ended }
    - rule: A site that finishes the reverted version during a hold may not start it again
      when: north names v3, a begins, revert north, a is held
      expect: { a is assigned: v3 ended reverted }
    - rule: RevertAll still leaves a site alone that had the version before an unfinished run
      when: a installs v3 by USB, north names v3, north names v3+5 nightly, north names v3 revertAll, b fails
      expect: { a gets: nothing }
    - rule: RevertAll covers such a site once the version has been reverted
      when: a installs v3 by USB, north names v3 revertAll, a accepts, a is held, revert north, start north,
        a is released, b fails
      expect: { a gets: v2 }
    - rule: A second failure of a wider selector still covers only the new sites
      when: c opens in the south, north names v2 everywhere revertAll, c fails, start north, c fails
      expect: { a gets: nothing, north is: reverted }
    - rule: A refusal of a newer run's record does not change the record of a rollback
      when: a has a new record, north names v3, a is blocked by record, revert north
      expect: { a is assigned: v2 back }
    - rule: A rollback that waits after an upgrade keeps no other site waiting
      when: b waits after an upgrade for v1 of north-2, revert north
      expect: { a gets: v1, b is: deferred, north allows: /resume/ }
    - rule: A site that had only accepted the version needs nobody when the rollback is aborted
      when: north names v3, b commits, a accepts, a is held, revert north, abort north
      expect: { a is behind: 'no', a has reason: nothing }
    - rule: A site that is installing a version with a floor may roll back to what it has committed
      when: v3 has the floor v3, north names v3, a verifies, revert north
      expect: { a gets: v2 }
    - rule: A retry of one site ignores the pace
      when: north completes v3 one-by-one tolerant, c opens, c fails, d opens, d begins, c is retried
      expect: { c gets: v3 }
    - rule: A retry of one site does not wait for the sites of a hub that has just started
      when: c opens, c fails, the hub restarts, c is retried
      expect: { c gets: v2 }
    - rule: Failures revert nothing until the sites of a hub that has just started are back
      when: north names v3 revertAll, the hub restarts, a fails, b fails
      expect: { north is: rolling }
    - rule: A site that has rolled back and catches up counts as rolled back
      when: b is held, north completes v3, north names v4, b is released, b commits, revert north, b commits
      expect: { b gets: v3, b is: reverted }
    - rule: An emergency run asks no offline site to prepare
      when: b leaves, north names v3 emergency prepared one-by-one, approve north as bob, approve north as eve, 10m pass
      expect: { b is: offline, b prepares: nothing }
    - rule: An empty machine gets its last known good version after a revert
      when: revert north, b loses its disk
      expect: { b gets: v1 }
    - rule: A held, empty machine still has to roll back
      when: b is held, b loses its disk, revert north, a commits
      expect: { b gets: nothing, b rolls back to: v1, b is: held }
    - rule: A held, empty machine whose site never had the reverted version need not roll back
      when: b is held, b loses its disk, north names v3, revert north
      expect: { b rolls back to: nothing }
    - rule: No rollback starts until the sites of a hub that has just started are back
      when: the hub restarts, revert north
      expect: { a gets: nothing }
    - rule: A site that is redeployed ignores the pace
      when: north completes v3 one-by-one, c opens, c begins, a has a new secret, the hub restarts, a is redeployed
      expect: { a gets: v3#2 }

- given: a opens, b opens, north completes v1, v2 has noReturn
  rules:
    - rule: The preview warns about migrated data
      when: north names v2, a commits, b begins
      expect: { north previews: sites=2 migrated=1 }
    - rule: A person's revert rolls back a site with migrated data
      when: north completes v2, revert north
      expect: { a gets: v1 }
    - rule: An automatic rollback leaves a site with migrated data
      when: north names v2 revertAll, a commits, b fails
      expect: { a gets: nothing, a has reason: /only if a person/ }
    - rule: An automatic rollback lets no site go down that may commit the migration meanwhile
      when: north names v2 revertAll, a begins, b fails
      expect: { a is assigned: v1 }
    - rule: A person's revert then allows it
      when: north names v2 revertAll, a begins, b fails, revert north
      expect: { a is assigned: v1 back }
    - rule: A person's revert takes priority over a later automatic one
      when: north names v2, a commits, north names v2 revertAll, b fails, revert north-2
      expect: { a gets: v1 }
    - rule: Other values of the same content migrate nothing
      when: north completes v2, north names v2+5 revertAll, a commits, b fails
      expect: { a is assigned: v2 }
    - rule: A person's revert prefers a reverted version to crossing a migration
      when: north completes v2, revert north, north completes v3, revert north
      expect: { a gets: v2 }
    - rule: If both cross a migration, the site goes to the good version
      when: v3 has noReturn, north completes v2, revert north, north completes v3, revert north
      expect: { a gets: v1 }
    - rule: A pin warns about migrated data
      when: north completes v2, a is pinned
      expect: { news: /warning/ }

- given: a installs v1 by USB, north completes v2+5
  rules:
    - rule: A site rolls back to a version without values that no run has had
      when: revert north
      expect: { a gets: v1 }

- given: a opens, b opens, north completes v1, a has a new secret, north completes v2
  rules:
    - rule: The preview of a revert counts the sites that get older values back
      expect: { north previews: sites=2 olderValues=1 }
    - rule: The revert of one site warns of them
      when: a is pinned
      expect: { news: /may have an old password/ }
    - rule: A new record with the same values needs no such warning
      when: b has a new record, north completes v3
      expect: { north previews: sites=2 }
    - rule: Neither does a new secret that the site has not got yet
      when: north completes v3, b has a new secret
      expect: { north previews: sites=2 }

# A revert that moves no site says what the sites keep, and which run has brought that.
- given: a opens, b opens, d opens in the south, south completes v5, north completes v1, north completes v2
  rules:
    - rule: The preview names the version that the run's own sites keep
      when: north names v3 nightly
      expect: { north would keep: 1.2.0=2 north-2 }
    - rule: It leaves out a site that runs nothing
      when: c opens, north names v3 nightly
      expect: { north would keep: 1.2.0=2 north-2 }
    - rule: It names none if a site would roll back
      when: north names v3, a commits
      expect: { north would keep: nothing }
    - rule: It names none if a site has rolled back by itself
      when: north names v3, a fails
      expect: { north would keep: nothing }
    - rule: It names none after the revert
      when: north names v3 nightly, revert north
      expect: { north would keep: nothing }
    - rule: It names none for a run of new records
      when: a has a new secret, a is held, start north --records-only
      expect: { north would keep: nothing }
    - rule: It does not offer the same run for a revert
      expect: { south would keep: 1.5.0=1 }
    - rule: It does not offer the first version, which no revert can leave
      when: south names v5+5 nightly
      expect: { south would keep: 1.5.0=1 }
    - rule: It does not offer a run that is reverted already
      when: south completes v5+5, d is held, revert south, south names v5+6
      expect: { south would keep: 1.5.0=1 }
    - rule: It does not offer a return
      when: north completes v1, north names v3 nightly
      expect: { north would keep: 1.1.0=2 }
    - rule: It does not offer a run that has brought only records
      when: a has a new secret, start north, sites follow, north names v3 nightly
      expect: { north would keep: 1.2.0=2 }

- given: a opens, b opens, north completes v1, north completes v2
  rules:
    - rule: A machine that is replaced before a revert gets the good version, and is not held
      when: b loses its disk, revert north
      expect: { b gets: v1, b is behind: updating }
    - rule: A hold ends the assignment of a reverted update that the site has begun
      when: north names v3, a begins, revert north, a is held
      expect: { a is assigned: v3 ended reverted }
    - rule: A site that has moved away still rolls back after a later run was aborted
      when: revert north, b moves south, north names v4 nightly, north names v1, abort north
      expect: { b gets: v1 }

- given: a opens, b opens, gone names v4 only-a, north completes v4
  rules:
    - rule: A revert also covers a site of the run that got the version from another rollout
      when: revert north
      expect: { a is behind: no-rollback }

- given: a opens, north completes v1, c opens, north names v3, c commits, revert north
  rules:
    - rule: A machine that could not roll back gets the stable version once it is replaced
      when: c loses its disk
      expect: { c gets: v1 }
