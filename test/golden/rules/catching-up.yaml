# A site that no run admits gets the stable version of its rollout.

- given: a opens, b opens, c opens, north completes v1, c leaves, north completes v2
  rules:
    - rule: A site that returns gets the version that has completed meanwhile
      when: c returns
      expect: { c gets: v2, c is behind: updating }
    - rule: A late site catches up after the candidate was reverted
      when: north names v3 soaking, revert north, c returns
      expect: { c is assigned: v2, c is assigned by: north-2, c is behind: updating, c is in north-2: notified }
    - rule: The stable run follows a site that catches up
      when: north names v3 soaking, revert north, c returns, c begins
      expect: { c is in north-2: applying, c is assigned: v2 }
    - rule: A site that has caught up is not behind any more
      when: north names v3 soaking, revert north, c returns, c commits
      expect: { c is in north-2: succeeded, c is behind: 'no' }
    - rule: A late site waits while a candidate is under way
      when: north names v3 soaking, c returns
      expect: { c gets: nothing, c is behind: candidate }
    - rule: A late site waits while the candidate is paused
      when: north names v3 soaking, pause north, c returns
      expect: { c gets: nothing, c is behind: candidate }
    - rule: A late site waits after the candidate was aborted
      when: north names v3 soaking, abort north, c returns
      expect: { c gets: nothing, c is behind: aborted }
    - rule: A late site waits after the rollback of the candidate was aborted
      when: north names v3 soaking, a commits, revert north, abort north, c returns
      expect: { c gets: nothing, c is behind: aborted }
    - rule: A new candidate withdraws the stable version from a site that has not begun it
      when: north names v3, revert north, c returns, north names v4 soaking
      expect: { c gets: nothing, c is in north-2: pending }
    - rule: A site that has begun to catch up finishes although a candidate comes
      when: c returns, c begins, north names v3 soaking
      expect: { c is assigned: v2, c is in north-2: applying }
    - rule: A site rolls back from the candidate first, and then catches up
      when: north names v3, c returns, c commits, revert north, c commits
      expect: { c runs: v1, c gets: v2, c is: reverted }
    - rule: Catching up waits for the window of today's file
      when: north names v3 nightly, revert north, c returns
      expect: { c gets: nothing, c is behind: window, c is in north-2: deferred }
    - rule: A late site starts when the window opens
      when: north names v3 nightly, revert north, c returns, 14h pass
      expect: { c is assigned: v2 notAfter }
    - rule: Catching up follows the pace
      when: north names v3 one-by-one, revert north, d opens, c returns
      expect: { d gets: v2, c gets: nothing, c is behind: pace }
    - rule: The next late site starts when a slot is free
      when: north names v3 one-by-one, revert north, d opens, c returns, d commits
      expect: { c gets: v2 }
    - rule: A late site without a connection takes no slot, and soon counts as offline
      when: north names v3 one-by-one, revert north, 6m pass
      expect: { c gets: nothing, c is behind: offline }
    - rule: A late site prepares the stable version first
      when: north names v3 prepared, revert north, c returns
      expect: { c prepares: v2, c gets: nothing, c is behind: not-ready }
    - rule: A late site starts once it is ready
      when: north names v3 prepared, revert north, c returns, c is ready
      expect: { c prepares: nothing, c gets: v2 }
    - rule: A late site prepares the stable version while the candidate rolls back
      when: north names v3 prepared, a is ready, promote north, a commits, revert north, c returns
      expect: { north is: reverting, c prepares: v2 }
    - rule: A site that does not catch up prepares nothing
      when: north names v3 prepared, abort north, c returns
      expect: { c prepares: nothing }
    - rule: A pause of the fleet keeps a late site waiting
      when: north names v3, revert north, the fleet is paused, c returns
      expect: { c gets: nothing, c is behind: paused }
    - rule: A freeze keeps a late site waiting
      when: the fleet is frozen, c returns
      expect: { c gets: nothing, c is behind: paused, north says: /fleet is paused/ }
    - rule: A restore keeps a late site waiting
      when: north names v3, revert north, the hub is restored, c returns
      expect: { c gets: nothing, c is behind: restore }
    - rule: After a restore, a late site waits until its own rollout is resumed
      when: north names v3, revert north, the hub is restored, the restore ends, c returns
      expect: { c gets: nothing, c is behind: restore }
    - rule: A late site catches up after that resume
      when: north names v3, revert north, the hub is restored, the restore ends, c returns, resume north
      expect: { c gets: v2 }
    - rule: A hold keeps a late site waiting
      when: north names v3, revert north, c is held, c returns
      expect: { c gets: nothing, c is behind: held }
    - rule: A site does not catch up to a version that it has given up
      when: c returns, c fails, north names v3, revert north
      expect: { c gets: nothing, c is behind: failed }
    - rule: The hub remembers that failure after the site has given up the candidate, too
      when: c returns, c fails, north names v3, c fails, revert north, c accepts
      expect: { c is assigned: v1 back, c is behind: failed }
    - rule: A failure of the candidate does not keep a site from the stable version
      when: north names v3, c returns, c fails, revert north, c accepts
      expect: { c gets: v2 }
    - rule: A person can retry the stable version at a site that has given it up
      when: c returns, c fails, north names v3, revert north, c is retried
      expect: { c is assigned: v2 retry }
    - rule: That retry is refused while the fleet is paused
      when: c returns, c fails, north names v3, revert north, the fleet is paused, c is retried
      expect: { refusal: /fleet is paused/ }
    - rule: A site never goes down to catch up
      when: north names v3, c returns, c commits, north names v4 soaking, revert north
      expect: { c gets: nothing, c is behind: ahead }
    - rule: A site keeps the values of a later run
      when: north names v2+5, c returns, c commits, north names v3 soaking, revert north
      expect: { c gets: nothing, c is behind: ahead }
    - rule: It also keeps them if it took them without a report
      when: north names v2+5, b leaves, b commits, north names v3 soaking, revert north, b returns
      expect: { b gets: nothing, b is behind: ahead }
    - rule: A site catches up to values that it has missed
      when: c returns, c commits, c leaves, north completes v2+5, north names v3, revert north, c returns
      expect: { c gets: v2+5 }
    - rule: A late site keeps its record if newer values have not passed the waves
      when: c has a new secret, c returns
      expect: { c gets: v2 }
    - rule: A late site uses its newest record if --no-return forbids the older one
      when: c has a new secret with --no-return, c returns
      expect: { c gets: v2#2 }
    - rule: A late site uses the newest record whose values have completed
      when: c has a new secret, north completes v3, north names v4, revert north, c returns
      expect: { c gets: v3#2 }
    - rule: A late site uses a newer record that has the same values
      when: c has a new record, c returns
      expect: { c gets: v2#2 }
    - rule: A redeploy gives a late site its newest record
      when: c has a new secret, c returns, c is redeployed
      expect: { c gets: v2#2 }
    - rule: A retry of the run gives a late site its newest record
      when: c returns, c fails, c has a new secret, retry north
      expect: { c gets: v2#2 }
    - rule: A site keeps the record with which it took the version unreported
      when: c commits, the fleet is paused, c has a new record, the fleet resumes, north names v3, revert north,
        c returns
      expect: { c runs: v2, c gets: nothing }
    - rule: A replaced machine gets its own last known good version first
      when: north names v3, revert north, c loses its disk, c returns
      expect: { c gets: v1, c is behind: updating }
    - rule: The replaced machine then catches up
      when: north names v3, revert north, c loses its disk, c returns, c commits
      expect: { c gets: v2 }
    - rule: A replaced machine finishes its installation before it catches up
      when: north names v3, revert north, c loses its disk, c returns, c begins
      expect: { c gets: nothing }
    - rule: A site that only a newer hub would move waits for a person
      when: c waits after an upgrade for v2 of north-2, c returns
      expect: { c gets: nothing, c is behind: upgrade }
    - rule: That wait does not apply to another run
      when: c waits after an upgrade for v2 of north-1, c returns
      expect: { c gets: v2 }
    - rule: That wait does not apply to another version
      when: c waits after an upgrade for v3 of north-2, c returns
      expect: { c gets: v2 }
    - rule: A site that took a completed version unreported keeps its record
      when: c commits, the fleet is paused, c has a new record, c returns, the fleet resumes
      expect: { c runs: v2, c gets: nothing }
    - rule: A redeploy gives that site its newest record
      when: c commits, the fleet is paused, c has a new record, c returns, the fleet resumes, c is redeployed
      expect: { c gets: v2#2 }
    - rule: A late site on another version takes its newer record after a pause
      when: the fleet is paused, c has a new record, c returns, the fleet resumes
      expect: { c gets: v2#2 }
    - rule: A site that is catching up keeps the record with which it began
      when: c returns, c begins, c has a new secret
      expect: { c is assigned: v2, c is: applying }
    - rule: A late site that is behind a completed run says why while new records go round
      when: c is held, start north --records-only
      expect: { c is behind: held }
    - rule: Another rollout's pause after a restore does not keep a late site waiting
      when: north names v3, revert north, d opens in the south, south names v1, the hub is restored, the restore ends,
        c returns, resume north
      expect: { c gets: v2 }
    - rule: A late site follows a new window at once
      when: north names v3 nightly, revert north, 14h pass, c returns, north names v4 at-noon, revert north
      expect: { c gets: nothing }
    - rule: A site that has begun to catch up is followed during a pause
      when: north names v3, revert north, c returns, c begins, the fleet is paused
      expect: { c is in north-2: applying }
    - rule: The stable run stops following a site that the candidate admits
      when: c returns, c begins, north names v3
      expect: { c is in north-2: pending, c gets: v3 }
    - rule: A site that has accepted the stable version but not begun waits for a new candidate
      when: c returns, c accepts, north names v3 soaking
      expect: { c is in north-2: pending }
    - rule: A site that gave up the stable version prepares it no more
      when: north names v3 prepared, revert north, c returns, c is ready, c fails, north names v4 prepared, abort north
      expect: { c prepares: nothing }
    - rule: A site that has given up both versions does not catch up after a resume
      when: c returns, c fails, north names v3, c fails, revert north, c accepts, resume the catching up of north,
        c is retried
      expect: { c is assigned: v2 retry }
    - rule: A site that has given up the version is named as failed during a pause
      when: c returns, c fails, the fleet is paused
      expect: { c is behind: failed }
    - rule: A reverted run of new records does not complete their values
      when: c has a new secret, start north --records-only, 5m pass, sites follow, revert north, c returns
      expect: { c gets: v2 }
    - rule: A site that has given up the stable version keeps that failure in its run
      when: c returns, c fails, north names v3, c fails, revert north, c accepts, resume the catching up of north
      expect: { c gets: nothing, c is in north-2: reverted }
    - rule: A site that has given up the stable version is not asked to prepare it
      when: north names v3 prepared, revert north, c returns, c is not ready, c installs v4 by USB
      expect: { c prepares: nothing }
    - rule: A site catches up to the new values that an edit of the file has brought
      when: c returns, c commits, c leaves, c has a new secret, north completes v2 everywhere, north names v3,
        revert north, c returns
      expect: { c gets: v2#2 }
    - rule: A retry of a stable version that is stopped names the stable run
      when: c returns, c fails, north names v3, revert north, d opens in the south, south names v2, abort south,
        c is retried
      expect: { refusal: /north-2 is stopped/ }
    - rule: A person can end the wait after an upgrade with resume
      when: c waits after an upgrade for v2 of north-2
      expect: { north allows: resume revert start, c is: deferred }
    - rule: Resume is not offered for a site that is behind for another reason
      when: c is held
      expect: { north allows: revert start }
    - rule: A stop is named before the wait after an upgrade
      when: c waits after an upgrade for v2 of north-2, d opens in the south, south names v2, abort south
      expect: { c is behind: stopped }
    - rule: A new site waits after an upgrade even if the stable version is stopped
      when: d opens in the south, south names v2, abort south, e waits after an upgrade for v2 of north-2, e opens
      expect: { e gets: nothing, e is behind: upgrade }
    - rule: The wait after an upgrade is named at a site that runs the stable version
      when: a waits after an upgrade for v3 of north-3, north names v3
      expect: { a gets: nothing, a is behind: upgrade }
    - rule: A site that took a superseded stable version unreported and is still updating finishes it
      when: c begins, north names v3 soaking, c returns
      expect: { c gets: nothing, c is behind: 'no' }
    - rule: A site waits after an upgrade before it catches up to a superseded run
      when: north names v3, revert north, c waits after an upgrade for v2 of north-2, c returns
      expect: { c gets: nothing, c is behind: upgrade }
    - rule: The wait after an upgrade does not keep a site from a later release
      when: c waits after an upgrade for v2 of north-2, c returns, north names v3
      expect: { c gets: v3 }
    - rule: The wait after an upgrade is named before a pause of the fleet
      when: the fleet is paused, c waits after an upgrade for v2 of north-2, c returns
      expect: { c is behind: upgrade }
    - rule: The wait after an upgrade keeps no other site waiting
      when: c waits after an upgrade for v2 of north-2, c returns, d opens
      expect: { c gets: nothing, d gets: v2 }
    - rule: A new site waits after an upgrade while a candidate soaks
      when: north names v3 soaking, d waits after an upgrade for v2 of north-2, d opens
      expect: { d gets: nothing, d is behind: upgrade }
    - rule: A superseded run does not offer to end the wait after an upgrade
      when: north names v3, revert north, c waits after an upgrade for v2 of north-2, c returns
      expect: { north allows: /resume/, north-2 allows: revert }
    - rule: A site that would catch up only to a newer record is named after an upgrade
      when: b leaves, b has a new secret, start north, 5m pass, c returns, sites follow, north names v3, revert north,
        b waits after an upgrade for v2 of north-3, b returns
      expect: { b gets: nothing, b is behind: upgrade }
    - rule: Sites that once had the stable version follow the window when they catch up again
      when: north names v3 nightly, revert north, a installs v1 by USB, b installs v1 by USB
      expect: { a gets: nothing, b gets: nothing }
    - rule: Sites that once had the stable version follow the pace when they catch up again
      when: c returns, c commits, d opens in the south, south completes v2+5, a moves south, b moves south,
        sites follow, north names v3 one-by-one, revert north, sites follow, a moves north, b moves north
      expect: { a gets: v2, b gets: nothing, b is behind: pace }
    - rule: A new site gets the stable version whose run was aborted after a restore
      when: the hub is restored, abort north, the restore ends, d opens
      expect: { d gets: v2 }
    - rule: A site does not catch up to a version that it gave up before another one failed there
      when: c returns, c fails, north names v3, c fails, revert north, c accepts
      expect: { c gets: nothing, c is behind: failed }
    - rule: Redeploy does not retry a stable version that the site has given up
      when: c returns, c fails, north names v3, c fails, revert north, c accepts, c has a new record, c is redeployed
      expect: { c gets: v1#2 }
    - rule: A site that is still installing its first version is not a new site for the window
      when: north names v2 at-noon, 5m pass, sites follow, 3h pass, d begins an unknown v4
      expect: { d gets: nothing }
    - rule: A late site gets values that have passed the waves, even if the version of that time was reverted
      when: north completes v3, c has a new secret, start north --records-only, 5m pass, sites follow, revert north-3,
        c returns
      expect: { c gets: v2#2 }
    - rule: The stable run keeps the result of a site that has moved on to the candidate
      when: north names v3 soaking, a commits
      expect: { a is in north-2: succeeded }
    - rule: A site that is catching up when a candidate comes is still counted in the stable run
      when: c returns, c begins, north names v3 soaking, c commits
      expect: { c is in north-2: succeeded }

- given: a opens, b opens, c opens, d opens, north completes v1, c leaves, d leaves, north completes v2, c returns
  rules:
    - rule: Failures beyond the limit pause the catching up
      when: c fails
      expect:
        north stable: v2 paused
        north is: completed
        d gets: nothing
        d is behind: failures
        c is behind: failed
        news: /no further site catches up/
        north allows: resume retry revert start
    - rule: A refusal counts as such a failure
      when: c refuses
      expect: { north stable: v2 paused, c is behind: failed }
    - rule: The pause is announced only once
      when: c fails, e opens
      expect: { news: nothing }
    - rule: A site that has begun continues during that pause
      when: d returns, d begins, c fails
      expect: { d is assigned: v2 }
    - rule: A site that runs nothing gets the stable version during that pause
      when: c fails, e opens
      expect: { e gets: v2 }
    - rule: A person can resume the catching up
      when: c fails, resume the catching up of north
      expect: { north stable: v2, d gets: v2 }
    - rule: There is nothing to resume without failures
      when: resume the catching up of north
      expect: { refusal: /not paused/, north allows: revert start }
    - rule: Failures within the limit do not pause the catching up
      when: north names v3 tolerant, revert north, d returns, d commits, c fails
      expect: { north stable: v2 }
    - rule: Sites that have not finished do not lower the share of failures
      when: north names v3 tolerant, revert north, d returns, d begins, c fails
      expect: { north stable: v2 paused, c is assigned: v2 ended }
    - rule: Only the newest run offers to resume the catching up
      when: c fails, north names v3, pause north
      expect: { north-2 allows: revert, north allows: resume pause promote skip revert abort }

- given: a opens, b opens, north completes v1
  rules:
    - rule: A site that opens during a soak gets the stable version
      when: north names v2 soaking, c opens
      expect: { c gets: v1, c is behind: updating }
    - rule: A new site gets the stable version while the candidate is paused
      when: north names v2, pause north, c opens
      expect: { c gets: v1 }
    - rule: A new site gets the stable version after an abort
      when: north names v2, abort north, c opens
      expect: { c gets: v1 }
    - rule: A restore keeps a new site waiting after an abort
      when: north names v2, abort north, the hub is restored, c opens
      expect: { c gets: nothing, c is behind: restore }
    - rule: A run that was aborted after a restore needs no resume of its own
      when: north names v2, the hub is restored, abort north, the restore ends, c opens
      expect: { c gets: v1 }
    - rule: Only a site that runs nothing ignores the window
      when: north names v2 nightly, c opens
      expect: { c is assigned: v1, a gets: nothing }
    - rule: A site that runs nothing still waits for the window of a candidate
      when: c opens in the south, north names v2 everywhere nightly
      expect: { c gets: nothing, c is behind: window }
    - rule: A new site does not prepare the stable version while it prepares the candidate
      when: north names v2 prepared, c opens
      expect: { c gets: v1, c prepares: v2 }
    - rule: A new site prepares the stable version after an abort
      when: north names v2 prepared, abort north, c opens
      expect: { c gets: nothing, c prepares: v1 }
    - rule: A pause of the fleet keeps a new site waiting
      when: the fleet is paused, c opens
      expect: { c gets: nothing, c is behind: paused }
    - rule: A new site uses its newest record
      when: north names v2 soaking, c has a new secret, c opens
      expect: { c gets: v1#2 }
    - rule: A late site gets nothing if the file ignores late sites
      when: north completes v2 ignoring-late, c opens
      expect: { c gets: nothing, c is behind: late }
    - rule: That also holds while a candidate soaks
      when: north names v2 soaking ignoring-late, c opens
      expect: { c gets: nothing, c is behind: late }
    - rule: A failure of the stable version does not count against the candidate
      when: north names v2 soaking, c opens, c fails
      expect: { north is: rolling, c is in north-1: failed, c is: pending }
    - rule: A site does not catch up to a version for which a person skipped it
      when: north names v2, skip north --site b, a commits, north names v3 soaking, revert north
      expect: { b gets: nothing, b is behind: skipped }
    - rule: A site does not catch up to a version that it gave up in an earlier run
      when: north names v2, b fails, b is held, north completes v2+5, north completes v2, north names v3, revert north
      expect: { b is behind: failed }
    - rule: A signed delay applies to a late site
      when: v2 delays c by an hour, north completes v2, north names v3 soaking, c opens
      expect: { c gets: nothing, c is behind: deferred, c has code in north-2: rushed }
    - rule: The late site starts when its delay has passed
      when: v2 delays c by an hour, north completes v2, north names v3, revert north, c opens, 1h pass
      expect: { c gets: v2 }
    - rule: A late site waits for a bundle that the version requires
      when: v2 requires base, a runs base, north completes v2, north names v3, revert north
      expect: { b gets: nothing, b is behind: deferred }
    - rule: The late site starts when it has that bundle
      when: v2 requires base, a runs base, north completes v2, north names v3, revert north, b runs base
      expect: { b gets: v2 }
    - rule: A site with a lower version from a USB drive catches up
      when: north completes v2, north names v3, revert north, c installs v1 by USB
      expect: { c gets: v2 }
    - rule: A site with a higher version from a USB drive stays
      when: north names v2, revert north, c installs v3 by USB
      expect: { c gets: nothing, c is behind: ahead, c is in north-1: absent }
    - rule: A site catches up to new values of its record that have completed
      when: b leaves, b has a new secret, start north, 5m pass, a accepts, north names v2, revert north, b returns
      expect: { b gets: v1#2 }
    - rule: A newer record reaches no site that has the stable version
      when: north names v2, revert north, b has a new secret
      expect: { b gets: nothing }
    - rule: A site that falls ill later keeps its result in the stable run
      when: north names v2 soaking, b falls ill
      expect: { b is in north-1: succeeded }
    - rule: A site that has missed new values waits for a candidate
      when: b leaves, b has a new secret, start north, 5m pass, a accepts, north names v2 soaking, b returns
      expect: { b gets: nothing }
    - rule: A site that has missed new values does not get still newer ones
      when: b leaves, b has a new secret, start north, 5m pass, a accepts, north names v2, revert north,
        b has a new secret, b returns
      expect: { b gets: nothing, b is assigned by: north-2 repeat }
    - rule: A site that missed a run for a newer record gets that record
      when: b is held, b has a new record, start north, a accepts, b is released
      expect: { b gets: v1#2 }
    - rule: A site that a run of new records has skipped does not catch up to its values
      when: b has a new secret, start north --records-only, skip north --site b, a accepts
      expect: { b gets: nothing }
    - rule: A new site gets the stable version while the candidate uses all of its slots
      when: north names v2 one-a-minute soaking, c opens, 1m pass
      expect: { c gets: v1 }
    - rule: A new site waits for a slot that the candidate uses
      when: north names v2 one-by-one soaking, c opens
      expect: { c gets: nothing }
    - rule: A site that gave up the candidate is still assigned it, whatever it has missed
      when: b leaves, north completes v2, north names v3, b returns, b fails
      expect: { b is assigned: v3 ended }
    - rule: A site catches up from the version of an earlier rollout that still selects it
      when: kiosk completes v2 only-a, a is held, north completes v3, north names v4, revert north, a is released
      expect: { a gets: v3 }
    - rule: A site that had the version before a run that it missed gets that run's record
      when: b has a new record, b is held, north completes v1 everywhere, b is released
      expect: { b gets: v1#2 }
    - rule: A late site with another version does not keep its old record
      when: b is held, north completes v2, b has a new record, b is released
      expect: { b gets: v2#2 }
    - rule: A late site with a USB version keeps its record until a person redeploys
      when: b is held, north completes v2, b installs v2 by USB, b has a new record, b is released
      expect: { b gets: nothing }

- given: a opens, b opens, north completes v1, north names v2 prepared one-by-one
  rules:
    - rule: A new site waits for the slot of a site that prepares the candidate
      when: c opens
      expect: { c gets: nothing }
    - rule: It gets the stable version if the run is paused meanwhile
      when: pause north, c opens
      expect: { c gets: v1 }
    - rule: A site whose turn comes as the run pauses has no deadline before it is asked
      when: a is not ready, 2h pass, skip north --site a, resume north
      expect: { north is: preparing, b prepares: v2, b is: preparing }
    - rule: A site that was held before its turn is still shown as held during a pause
      when: b is held, pause north
      expect: { b is: held }

- given: a opens, c opens, north completes v1, c is held, revert north, north completes v2
  rules:
    - rule: A site that cannot roll back gets the fix, although a rotation has followed the fix
      when: c has a new secret, start north --records-only, c is released
      expect: { c gets: v2 }
    - rule: It gets the new record after the fix
      when: c has a new secret, start north --records-only, c is released, c commits
      expect: { c gets: v2#2 }
    - rule: It also gets the fix if a later version was reverted
      when: north names v3, revert north, c is released
      expect: { c gets: v2, c is behind: updating }
    - rule: Like any late site, it waits while a candidate is under way
      when: north names v3 soaking, c is released
      expect: { c is behind: no-rollback }

- given: a opens, c opens, north completes v1
  rules:
    - rule: A site that cannot roll back is told of the revert
      when: revert north
      expect: { c is assigned: v1 reverted, a is assigned: v1 reverted }
    - rule: The version is no longer reverted when a person starts it again
      when: revert north, start north
      expect: { c is assigned: v1 }
    - rule: The revert of a rotation does not call the version reverted
      when: c has a new secret with --no-return, start north --records-only, c commits, revert north
      expect: { c is assigned: v1#2 }

- given: each of abcde opens, north completes v1, each of bcde is held, north names v2 revertAll-of-five, sites follow, promote north --wave rest, each of bcd is released
  rules:
    - rule: With a limit of 40 % of five sites, two late sites may fail
      when: c fails, b fails, e is released
      expect: { e gets: v2 }
    - rule: The third failure pauses the catching up
      when: c fails, b fails, d fails, e is released
      expect: { e gets: nothing }
