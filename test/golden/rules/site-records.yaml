# New site records go through the waves, and change no program.

- given: a opens, b opens, north completes v1, north names v2 canary, a commits, abort north, a has a new secret,
    b has a new secret
  rules:
    - rule: New records go through the waves with the version that each site runs
      when: start north --records-only
      expect: { a is assigned: v2#2, b gets: nothing, b is: pending }
    - rule: The next wave gets its records with its own version
      when: start north --records-only, a commits
      expect: { b is assigned: v1#2, a is: succeeded }
    - rule: The run follows a site while it updates
      when: start north --records-only, a begins
      expect: { a is: applying, a is assigned: v2#2 }
    - rule: The run lifts no stop, and changes neither the stable version nor the candidate
      when: start north --records-only, sites follow
      expect: { north is: completed, north is stopped: 'yes', north stable: v1, north candidate: v2, a is behind: 'no' }
    - rule: The run does not need the file
      when: north loses its file, start north --records-only
      expect: { a gets: v2#2 }
    - rule: A new site gets the stable version meanwhile
      when: start north --records-only, c opens
      expect: { c gets: v1 }
    - rule: A site that runs nothing is left out
      when: c has a record, start north --records-only
      expect: { c is: ineligible }
    - rule: A site with an unknown version is left out
      when: b installs an unknown v3 by USB, start north --records-only
      expect: { b is: ineligible }
    - rule: A revert of the run takes back only the records
      when: start north --records-only, sites follow, revert north
      expect: { a gets: v2, b gets: v1, north stable: v1 }
    - rule: A pin after the run takes back only the record
      when: start north --records-only, sites follow, a is pinned
      expect: { a gets: v2 }
    - rule: A pin before the run has reached the site takes back the version
      when: the fleet is paused, start north --records-only, a is pinned
      expect: { a gets: v1 }
    - rule: Start without the flag lifts the stop
      when: start north --records-only, sites follow, start north, a accepts
      expect: { b gets: v2#2 }

- given: a opens, b opens, north completes v1, north completes v2, a has a new secret
  rules:
    - rule: A newer record takes effect only with a new run
      expect: { a gets: nothing }
    - rule: Start brings the newer record
      when: start north
      expect: { a gets: v2#2 }
    - rule: An abort of that run does not stop the version
      when: start north, abort north
      expect: { north stable: v2, north is stopped: 'no' }
    - rule: A revert of that run takes back only the record
      when: start north, sites follow, revert north
      expect: { a gets: v2, b gets: nothing, b is assigned by: north-3, north stable: v2, north is stopped: 'no' }
    - rule: A site that has only accepted the record is told to keep the older one
      when: start north, a accepts, revert north
      expect: { a is assigned by: north-3 rollback }
    - rule: A site that has not accepted the record needs no rollback
      when: start north, revert north
      expect: { north is: reverted }
    - rule: A site that refuses its older record stays
      when: start north, sites follow, revert north, a is blocked by record, a accepts
      expect: { a has reason: /does not accept its older site record/ }
    - rule: A person can redeploy the newer record after that revert
      when: start north, sites follow, revert north, a commits, a is redeployed, a commits
      expect: { a runs: v2#2, a gets: nothing }
    - rule: A site that has another version by now is not rolled back to the older record
      when: start north, sites follow, a installs v3 by USB, revert north
      expect: { a gets: nothing }
    - rule: A site that joined later has no older record
      when: start north, sites follow, c opens, c commits, revert north
      expect: { c is assigned by: north-3 }
    - rule: An edit of the file continues a run that brings only records
      when: start north, a commits, north names v2 canary, revert north
      expect: { b gets: nothing, north stable: v2 }
    - rule: A step back reverts the version of that run
      when: start north, sites follow, the fleet is paused, north names v1
      expect: { b gets: v1 }
    - rule: RevertWave takes back only the records of the wave that failed
      when: b has a new secret, north names v2 canary revertWave, a commits, b fails
      expect: { a gets: nothing, b is assigned by: north-3 rollback }
    - rule: A pin after that run takes back only the record
      when: start north, sites follow, a is pinned, a commits
      expect: { a runs: v2, a gets: nothing }
    - rule: A pin takes back the version at a site whose record did not change
      when: start north, sites follow, b is pinned
      expect: { b gets: v1 }
    - rule: A pin takes back the version if the older record is forbidden
      when: a has a new secret with --no-return, start north, sites follow, a is pinned
      expect: { a gets: v1#3 }
    - rule: A pin after an edit of the file takes back the version
      when: north completes v2 everywhere, a is pinned
      expect: { a gets: /^v1/ }
    - rule: A site rolls back before it gets its new record
      when: revert north, start north --records-only
      expect: { a gets: v1, a is: deferred }
    - rule: A site finishes its rollback before it gets its new record
      when: revert north, a begins, start north --records-only
      expect: { a gets: nothing, a is: deferred }
    - rule: The site gets its new record after the rollback
      when: revert north, start north --records-only, a commits
      expect: { a gets: v1#2 }
    - rule: A site that cannot roll back gets its new record with the reverted version
      when: a runs till, revert north, start north --records-only
      expect: { a gets: v2#2, a is behind: no-rollback }
    - rule: A site catches up before it gets its new record
      when: c installs v1 by USB, start north --records-only
      expect: { c gets: v2, c is: deferred }
    - rule: A stop of the stable version does not block new records
      when: c opens in the south, south names v2, abort south, start north --records-only
      expect: { a gets: v2#2 }
    - rule: A run of new records ends no pin
      when: a is pinned, a commits, start north --records-only, sites follow
      expect: { a runs: v1#2, a is behind: pinned }
    - rule: A site reaches its pin before it gets its new record
      when: a is pinned, start north --records-only
      expect: { a gets: v1 }
    - rule: A pinned site keeps the new record afterwards
      when: a is pinned, a commits, start north --records-only, sites follow, north names v2
      expect: { a is assigned: v1#2 back }
    - rule: A pinned site keeps the new record during a pause
      when: a is pinned, a commits, start north --records-only, a commits, pause north
      expect: { a gets: nothing }
    - rule: A revert takes the new record from a pinned site, too
      when: a is pinned, a commits, start north --records-only, sites follow, revert north
      expect: { a gets: v1 }
    - rule: A pin takes back the version at a site whose record came before the run of new records
      when: the fleet is paused, start north --records-only, a installs v2 by USB, a is pinned
      expect: { a gets: v1 }
    - rule: A site with another version is not listed in the revert of the records
      when: start north, sites follow, a is held, a installs v3 by USB
      expect: { north previews: sites=0 }
    - rule: A redeploy does not take a site back to an older record
      when: b moves west, b has a new secret, b is redeployed, b commits, b has a new secret, b installs v2 by USB
      expect: { b gets: nothing }
    - rule: A pinned site that has lost its disk waits for its pin
      when: a is pinned, a loses its disk, start north --records-only
      expect: { a gets: v1#2 }
    - rule: A revert of new records leaves a site the record with which it got its first version
      when: c has a record, c is held, start north --records-only, c has a new secret, c is released, c opens,
        c commits, c accepts, revert north
      expect: { c gets: nothing }
    - rule: A revert of new records takes back only the last of two rotations
      when: start north --records-only, sites follow, a has a new secret, start north --records-only, sites follow,
        revert north
      expect: { a gets: v2#2 }
    - rule: A site that is redeployed after a revert of new records keeps the newest record
      when: start north, sites follow, revert north, sites follow, a is redeployed, a commits
      expect: { a runs: v2#2, a gets: nothing }
    - rule: A revert of new records leaves a site alone that has installed another version since
      when: start north --records-only, sites follow, revert north, a installs v3 by USB
      expect: { a gets: nothing }
    - rule: An edit of the file does not forget the records from before the run
      when: start north, a commits, north names v2 canary, revert north
      expect: { a gets: v2 }
    - rule: A site that moves in with the stable version does not get untried values
      when: c opens in the south, south completes v2, c has a new secret, north names v3, revert north, c moves north
      expect: { c gets: nothing }
    - rule: A revert of new records keeps the record with which a site has caught up meanwhile
      when: b is held, north completes v3, b has a new secret with --no-return, start north --records-only,
        b is released, sites follow, revert north
      expect: { b runs: v3#2, b gets: nothing, b has reason: nothing }

- given: a opens, b opens, north completes v1
  rules:
    - rule: A revert of a start without newer records reverts the version
      when: north completes v2, start north, revert north
      expect: { a gets: v1 }
    - rule: New values send a run back to the first wave that has older ones
      when: north names v2 canary, a commits, a has a new secret
      expect: { a gets: v2#2, b gets: nothing, news: /wave lab gets them first/ }
    - rule: An update with older values keeps its slot during a pause
      when: north names v2, a begins, b verifies, pause north, a has a new secret, b has a new secret
      expect: { a is: applying, b is: verifying }
    - rule: A site that has committed older values is pending again
      when: north names v2, a commits, pause north, a has a new secret
      expect: { a is: pending }
    - rule: New values of a site outside the run change nothing
      when: north names v2 canary, a commits, c opens in the south, c has a new secret
      expect: { b gets: v2 }
    - rule: New values do not bring back a skipped site
      when: north names v2 canary, a commits, skip north --site a, a has a new secret
      expect: { a is: skipped }
    - rule: A redeploy works while the site waits for its wave
      when: north names v2 soaking, b has a new secret, b is redeployed
      expect: { b is assigned: v1#2 }
    - rule: A pause of the candidate does not forbid a redeploy of the stable version
      when: north names v2 soaking, pause north, b has a new secret, b is redeployed
      expect: { b gets: v1#2 }
    - rule: A redeploy is refused while the fleet is paused
      when: the fleet is paused, b has a new secret, b is redeployed
      expect: { refusal: /fleet is paused/ }
    - rule: A redeploy is refused after a restore
      when: the hub is restored, b has a new secret, b is redeployed
      expect: { refusal: /is paused/ }
    - rule: A redeploy works at a site that keeps an aborted version
      when: north names v2, b commits, abort north, b has a new secret, b is redeployed
      expect: { b gets: v2#2 }
    - rule: A redeploy works at a site that no rollout selects
      when: b moves west, b has a new secret, b is redeployed
      expect: { b gets: v1#2 }
    - rule: A pause of the fleet also applies to that site
      when: b moves west, the fleet is paused, b has a new secret, b is redeployed
      expect: { refusal: /no longer gives/ }
    - rule: A restore also applies to that site
      when: b moves west, the hub is restored, b has a new secret, b is redeployed
      expect: { refusal: /no longer gives/ }
    - rule: A site without an assignment has nothing to redeploy
      when: c opens in the west, c is redeployed
      expect: { refusal: nothing to do }
    - rule: A newer record is no reason for a retry
      when: b has a new secret, b is retried
      expect: { refusal: nothing to do }

- given: a has a record, b has a record, the hub is restored, north names v2, the restore ends, a installs v1 by USB,
    a installs v2 by USB
  rules:
    - rule: If a new hub finds its version everywhere, a revert takes back only the newer records
      when: a has a new secret, resume north, a commits, revert north
      expect: { a gets: v2, north is stopped: 'no' }
    - rule: A deleted site does not change that
      when: a has a new secret, b is deleted, resume north, a commits, revert north
      expect: { a gets: v2 }
    - rule: If one site runs another version, the revert takes back the version
      when: b installs v1 by USB, a has a new secret, resume north, a commits, revert north
      expect: { a gets: /^v1/ }
    - rule: Without newer records, the revert takes back the version
      when: resume north, a accepts, revert north
      expect: { a gets: v1 }

- given: a installs v1 by USB, north names v2 soaking, a commits
  rules:
    - rule: A restore does not turn a completed run into one of records
      when: promote north --wave lab, the hub is restored, the restore ends, a has a new secret, resume north,
        revert north
      expect: { north is stopped: 'yes' }
    - rule: A restore does not turn a later run into one of records
      when: north names v3 soaking, a commits, the hub is restored, the restore ends, a has a new secret, resume north,
        revert north
      expect: { north is stopped: 'yes' }

- given: a opens, b opens, north completes v1, a has a new secret, b has a new secret, start north --records-only
  rules:
    - rule: A release does not bring reverted values back
      when: sites follow, revert north, sites follow, north names v2
      expect: { a gets: v2, b gets: v2 }
    - rule: That also holds before the sites have rolled back
      when: sites follow, revert north, north names v2
      expect: { a is assigned: v2 }
    - rule: Such a run completes, and the next release leaves the values out too
      when: sites follow, revert north, sites follow, north completes v2, north names v3
      expect: { north stable: v2, a gets: v3 }
    - rule: A late site does not get reverted values either
      when: sites follow, revert north, sites follow, b is held, north completes v2, b is released
      expect: { b gets: v2 }
    - rule: A site keeps the values that an aborted run has brought
      when: a commits, abort north, north names v2
      expect: { a gets: v2#2 }
    - rule: A value that a person sets after the revert goes with the release
      when: sites follow, revert north, sites follow, a has a new secret, north names v2
      expect: { a gets: v2#3, b gets: v2 }
    - rule: A value that a person sets during the next run reopens its wave
      when: sites follow, revert north, sites follow, north names v2, a commits, a has a new secret
      expect: { a gets: v2#3 }
    - rule: A person can deliver reverted values after all
      when: sites follow, revert north, sites follow, north completes v2, start north --records-only
      expect: { a gets: v2#2 }
    - rule: A redeploy gives one site the reverted values, and it keeps them
      when: sites follow, revert north, sites follow, north completes v2, a is redeployed, a commits, north names v3
      expect: { a gets: v3#2, b gets: v3 }
    - rule: A retry does not bring reverted values
      when: sites follow, revert north, sites follow, north names v2, b commits, a fails, retry north
      expect: { a is assigned: /^v2(?!#)/ }
    - rule: A value that a pin has taken back stays away from that site
      when: sites follow, a is pinned, a commits, north names v2
      expect: { a gets: v2, b gets: v2#2 }

- given: a opens, b opens, north completes v1
  rules:
    - rule: A value that left with its version stays away
      when: a has a new secret, north completes v2, revert north, sites follow, north names v3
      expect: { a gets: v3 }
    - rule: A value with --no-return is never held back
      when: a has a new secret with --no-return, north names v2 canary, revert north, north names v3
      expect: { a gets: v3#2 }

- given: a opens, b opens, north completes v1, north names v2 soaking, b leaves, b has a new secret, b is redeployed
  rules:
    - rule: An offline site can get only its newest record, so a redeploy ends with the next change of its values
      when: b has a new secret, b returns, sites follow
      expect: { b runs: v1 }
    - rule: After another change of its record, the redeploy names the newest one
      when: b has a new record, b returns, sites follow
      expect: { b runs: v1#3 }
