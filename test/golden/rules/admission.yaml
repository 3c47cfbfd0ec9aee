# A run admits a site while nothing blocks the run, and while wave, window and pace allow it.

- given: a opens, b opens, north completes v1
  rules:
    - rule: A run gives its version to the sites of the open wave
      when: north names v2 canary
      expect:
        a is assigned: v2
        b is assigned: v1
        north allows: pause promote skip revert abort
        north has reached: nothing
    - rule: A site waits for its window
      when: north names v2 nightly
      expect: { a gets: nothing, a is: deferred }
    - rule: A site that has begun is not bound to the end of its window
      when: north names v2 nightly, 14h pass, a begins
      expect: { a is assigned: v2, b is assigned: v2 notAfter }
    - rule: Site retry ignores the window
      when: north names v2 nightly tolerant, 14h pass, a commits, b fails, 3h pass, b is retried
      expect: { b is assigned: v2 retry }
    - rule: A site waits for its signed delay
      when: c opens, c commits, v2 delays c by an hour, north names v2
      expect: { c is: deferred, north says: /c .waiting for its signed delay/ }
    - rule: The site starts when that delay has passed
      when: c opens, c commits, v2 delays c by an hour, north names v2, 1h pass
      expect: { c gets: v2 }
    - rule: A site waits for a required bundle
      when: v2 requires base, north names v2
      expect: { a is: deferred, north says: /waiting for another bundle/ }
    - rule: A site whose nodes are all cordoned waits without a deadline
      when: north names v2 canary, a is blocked by not-before, 1h pass
      expect: { a is: deferred, north says: /a .waiting for a node to be uncordoned/ }
    - rule: A site that has the content waits for nothing that the content requires
      when: v2 requires base, a installs v2 by USB, north names v2+5
      expect: { a gets: v2+5 }
    - rule: A site that has given the version up does not get it again
      when: north names v2 tolerant, a commits, b fails, b has a new record
      expect: { b is assigned: v2 ended, b is: reverted }
    - rule: Retry lets failed sites try again, and ends the gate's pause before a person's
      when: north names v2, b fails, pause north, retry north
      expect: { north is blocked by: person, b is: pending }
    - rule: A site that refused the version can be retried
      when: north names v2 tolerant, a commits, b refuses, b is retried
      expect: { b is assigned: v2 retry, b is: notified }
    - rule: A site that will not start the version can be retried
      when: north names v2 tolerant, a commits, b is blocked by from, b is retried
      expect: { b is assigned: v2 retry }
    - rule: A site is not retried with a version that is stopped
      when: north names v2, b gets stuck, c opens in the south, south names v2, abort south, b is retried
      expect: { refusal: /north-2 is/ }
    - rule: A retry of a completed run is refused while the fleet is paused
      when: north names v2 tolerant, a commits, b fails, the fleet is paused, retry north
      expect: { refusal: /fleet is paused/ }
    - rule: A site that failed keeps its failure during the pause
      when: north names v2, b refuses
      expect: { b is: failed, b is assigned: v2 ended, north has reached: failed }
    - rule: A site keeps its assignment while another bundle has one of the objects
      when: north names v2, b has a conflict
      expect: { b is: deferred, b is assigned: v2 }
    - rule: Such a site keeps its wave from passing, even if the wave has its quorum
      when: north names v2 half-present, a commits, b has a conflict
      expect: { north is: rolling, north says: /cannot pass.*another bundle.*\bb\b/ }
    - rule: A wave that allows a failure also passes without such a site
      when: north names v2 half-present tolerant, b has a conflict, a commits
      expect: { north is: completed }
    - rule: Such a site goes on without a person when the conflict has ended
      when: north names v2, a commits, b has a conflict, b commits
      expect: { b is: succeeded, north is: completed }
    - rule: A stuck site is not asked to start its version again
      when: north names v2, b gets stuck, b accepts
      expect: { b is assigned: v2 ended }
    - rule: A site whose first version failed is not asked to start it again
      when: c opens in the south, south names v2, c fails, c accepts
      expect: { c is assigned: v2 ended, c is in south: failed }
    - rule: After an abort, a site that failed is assigned what it runs
      when: north names v2, b fails, abort north
      expect: { b is assigned: v1 back ended }
    - rule: A pause withdraws the version from a site that has not begun
      when: north names v2, a begins, b accepts, pause north
      expect: { b gets: nothing, north says: /a .applying. may still finish/, north has reached: nothing }
    - rule: An update that began unreported counts for the paused run
      when: north names v2, b leaves, b begins, pause north, b returns
      expect: { b is assigned by: north-2 }
    - rule: Such an update does not count for a superseded run
      when: north names v2, b leaves, b begins, north names v3 soaking, b returns
      expect: { b is assigned by: north-2 repeat }
    - rule: A pause withdraws new values, too
      when: north names v1+5, pause north
      expect: { b is assigned: v1 ended }
    - rule: A repeated pause changes nothing
      when: north names v2, pause north, pause north
      expect: { north is blocked by: person, news: nothing }
    - rule: A second person's pause is recorded
      when: north names v2, pause north, pause north as bob
      expect: { north is blocked by: person person, news: north-2 paused }
    - rule: A pause during a pause of the fleet is announced once
      when: north names v2, the fleet is paused, pause north
      expect: { news: 'north-2 paused by ada: test' }
    - rule: Resume ends only the first kind of pause
      when: north names v2, the fleet is paused, the fleet is frozen, resume north
      expect: { north is blocked by: freeze }
    - rule: A run can be paused again after a resume
      when: north names v2, pause north, resume north, pause north
      expect: { north is blocked by: person }
    - rule: Another version ends a person's pause
      when: north names v2, pause north, north names v3
      expect: { north is blocked by: nothing }
    - rule: Other values end a gate's pause, but not a person's
      when: north names v2, b fails, pause north, north names v2+5
      expect: { north is blocked by: person }
    - rule: An edit of another line ends no pause
      when: north names v2, b fails, north names v2 canary
      expect: { north is blocked by: gate }
    - rule: The pause of a reverted run is not inherited
      when: north names v1+5, pause north, revert north, north names v1+6
      expect: { north is blocked by: nothing }
    - rule: The pause of an aborted run is not inherited
      when: north names v1+5, pause north, abort north, north names v1+6
      expect: { north is blocked by: nothing }
    - rule: Start inherits no pause
      when: north names v2, pause north, c opens in the south, south names v2, abort south, start north
      expect: { north is blocked by: nothing }
    - rule: A deleted file pauses a run
      when: north names v2, north loses its file
      expect: { north is blocked by: file, north says: /was deleted/ }
    - rule: An emergency run needs two approvals
      when: north names v2 emergency, approve north
      expect: { a gets: nothing, north allows: pause approve skip revert abort }
    - rule: An emergency run ignores a freeze and the window
      when: the fleet is frozen, north names v2 emergency nightly, approve north, approve north as bob
      expect: { a is assigned: v2 emergency }
    - rule: Approvals count for one wave only
      when: north names v2 emergency approved, approve north, approve north as bob, a commits
      expect: { north status: approval }
    - rule: The same person may approve the next wave, too
      when: north names v2 emergency approved, approve north, approve north as bob, a commits, approve north --wave lab
      expect: { b gets: v2 }
    - rule: An edit of another line keeps a site skipped
      when: north names v2, skip north --site b, north names v2 everywhere
      expect: { b is: skipped, a gets: v2 }
    - rule: Another version brings a skipped site back
      when: north names v2, skip north --site b, north names v3
      expect: { b gets: v3 }
    - rule: Start brings a skipped site back
      when: north names v2, skip north --site b, a commits, start north
      expect: { b gets: v2 }
    - rule: A skipped site stays skipped when it leaves the fleet
      when: north names v2, skip north --site b, b is deleted
      expect: { b is: skipped }
    - rule: A restore pauses a completed run
      when: the hub is restored, pause north
      expect: { north is: paused, refusal: /was completed when this hub was restored/ }
    - rule: A restore pauses a reverted run whose sites are not back yet
      when: north names v2, a commits, revert north, the hub is restored, pause north
      expect: { refusal: /was reverted when this hub was restored/ }
    - rule: A restored hub does not trust its last report of a site
      when: the hub is restored
      expect: { a is assigned: v1 ended }
    - rule: A restored hub gives a replaced machine nothing
      when: the hub is restored, a loses its disk
      expect: { a gets: nothing, a is behind: restore }
    - rule: That machine waits even if a candidate is under way
      when: north names v2 canary, the hub is restored, b loses its disk
      expect: { b gets: nothing, b is behind: restore }
    - rule: It waits until its own rollout is resumed
      when: the hub is restored, the restore ends, a loses its disk
      expect: { a gets: nothing, a is behind: restore }
    - rule: It needs no such resume if the last run was aborted
      when: north names v2 canary, the hub is restored, abort north, the restore ends, b loses its disk
      expect: { b gets: v1, b is behind: updating }
    - rule: It needs no resume at all if a person has since reverted what its site ran
      when: north completes v2, the hub is restored, revert north, a loses its disk
      expect: { a gets: v1 }
    - rule: A revert from before the restore does not end its wait
      when: north completes v2, revert north, the hub is restored, a loses its disk
      expect: { a gets: nothing }
    - rule: A site that still has its disk is behind for its own reason
      when: b leaves, north completes v2, north names v3 soaking, b returns, the hub is restored
      expect: { b is behind: candidate }
    - rule: A new site is not such a machine
      when: north names v2 canary, the hub is restored, abort north, the restore ends, c opens
      expect: { c gets: v1 }
    - rule: A restored hub does not judge failures
      when: north names v2 revertAll, a begins, the hub is restored, a fails
      expect: { north is blocked by: restore }
    - rule: A replaced machine gets its version during a pause of the fleet
      when: the fleet is paused, a loses its disk
      expect: { a gets: v1, a is behind: updating }
    - rule: A replaced machine does not get a version that the hub does not know
      when: north names v2 soaking, b leaves, b installs an unknown v3 by USB, b returns, b loses its disk
      expect: { b gets: nothing }
    - rule: A pause of the fleet is not mentioned if no site waits
      when: the fleet is paused
      expect: { north says: /updated.$/ }
    - rule: No run begins while a hub that has restarted waits for its sites
      when: the hub restarts, north names v2
      expect: { north is: planned, north says: /just started.*1 of 2 sites is back. b is missing/ }
    - rule: No gate passes meanwhile
      when: north names v2 canary, the hub restarts, a commits
      expect: { b gets: nothing, north status: quorum }
    - rule: No failure is judged meanwhile
      when: north names v2, the hub restarts, a fails
      expect: { north is: rolling, b gets: v2 }
    - rule: No site gets anything new meanwhile
      when: the hub restarts, c opens
      expect: { c gets: nothing }
    - rule: Sites start when the others have reconnected
      when: the hub restarts, c opens, all sites have reconnected
      expect: { c gets: v1 }
    - rule: A site keeps its slot meanwhile
      when: north names v2 canary one-by-one, the hub restarts
      expect: { a gets: v2 }
    - rule: A site with a slot gets no newer record meanwhile
      when: north names v2 canary one-by-one, the hub restarts, a has a new record
      expect: { a gets: nothing }
    - rule: A site with a slot otherwise gets its newer record at once
      when: north names v2 canary one-a-minute, a has a new record
      expect: { a gets: v2#2 }
    - rule: A disconnected site takes no slot
      when: a leaves, north names v2 one-by-one
      expect: { a is: pending, a gets: nothing, b gets: v2 }
    - rule: That site counts as offline five minutes after its wave has opened
      when: a leaves, 1h pass, north names v2 one-by-one, 4m pass
      expect: { a is: pending }
    - rule: A site that stays disconnected becomes offline
      when: a leaves, north names v2 one-by-one, b begins, 5m pass
      expect: { a is: offline }
    - rule: A site that falls silent before it accepts loses its slot
      when: north names v2 canary one-by-one, 5m pass
      expect: { a is: offline, a gets: nothing }
    - rule: That site takes a new slot when it returns
      when: north names v2 canary one-by-one, 5m pass, a returns
      expect: { a gets: v2 }
    - rule: A site that has accepted keeps its slot
      when: north names v2 canary one-by-one, a accepts, 6m pass
      expect: { a gets: v2 }
    - rule: A site that downloads images keeps its slot
      when: north names v2 canary one-by-one, a downloads, 6m pass
      expect: { a gets: v2 }
    - rule: Site retry ignores the pace
      when: north completes v2 one-by-one, c opens, c fails, d opens, c is retried
      expect: { c gets: v2, d gets: v2 }
    - rule: Rollouts do not share their slots
      when: c opens in the south, south names v2, north names v2 canary one-by-one
      expect: { a gets: v2 }
    - rule: Too many offline sites pause a run that prepares
      when: b leaves, north names v2 prepared none-offline
      expect: { north is blocked by: gate }
    - rule: Too many offline sites revert nothing
      when: north names v2 none-offline revertAll, b leaves
      expect: { north is: paused, north has reached: nothing }
    - rule: Offline sites add no pause to a paused run
      when: north names v2 none-offline, pause north, b leaves
      expect: { north is blocked by: person }
    - rule: An ineligible site does not count as offline
      when: north names v2 none-offline, b drops the bundle, b leaves
      expect: { north is: rolling }
    - rule: A run pauses if no site of its only wave can count
      when: north names v2, skip north --site a, skip north --site b
      expect: { north is: paused }
    - rule: A run pauses if no site of a middle wave can count
      when: c opens, north names v2 three-waves, skip north --site b, a commits
      expect: { north is: paused }
    - rule: An empty wave adds no pause to a paused run
      when: north names v2 canary, pause north, skip north --site a
      expect: { north is blocked by: person }
    - rule: RevertAll acts before minSample if the wave has failed for certain
      when: north names v2 revertAll-of-five, a fails
      expect: { north is: reverting }
    - rule: The run only pauses if the failures may still stay within the limit
      when: c opens, north names v2 revertAll-of-five, a fails
      expect: { north is: paused, north has reached: failed }
    - rule: A wave without available sites waits for its quorum, and not for its soak
      when: a is held, north names v2 soaking
      expect: { north status: quorum }
    - rule: A site that has begun needs no slot after a pause
      when: north names v2 one-a-minute canary, a leaves, a begins, pause north, a returns, resume north
      expect: { a is assigned: v2 }
    - rule: A site that updates unreported gets the run's newest record
      when: north names v2, a leaves, a commits, pause north, a has a new record, a returns, resume north
      expect: { a gets: v2#2 }
    - rule: A pause is announced once
      when: north names v2, pause north
      expect: { news: 'north-2 paused by ada: test' }
    - rule: A wave that can no longer pass pauses the run during a person's pause, too
      when: c opens, north names v2 revertAll-of-five, a begins, pause north, a fails
      expect: { north is blocked by: person gate }
    - rule: A person's pause is shown while the run also waits for another rollout
      when: north names v2 after-south, pause north
      expect: { north is: paused }
    - rule: A deleted site is ineligible because of its record
      when: north names v2 prepared, b is not ready, b is deleted
      expect: { b has code: record }
    - rule: A deleted site that had failed because of its record is ineligible
      when: north names v2, b is blocked by retired, b is deleted
      expect: { b is: ineligible }
    - rule: A site that refused keeps its failure until it has seen its assignment again
      when: north names v2 tolerant, a commits, b refuses, resume the catching up of north, the fleet is paused,
        the fleet resumes
      expect: { b is: failed }
    - rule: A site that refused is notified again when it gets a newer record
      when: north names v2 tolerant, a commits, b refuses, resume the catching up of north, b has a new record
      expect: { b is: notified }
    - rule: A stuck site gets a retry with a redeploy
      when: north names v2 tolerant, a commits, b gets stuck, b has a new record, b is redeployed
      expect: { b is assigned: v2#2 retry }
    - rule: The refusal of a retry names the stop
      when: north names v2 tolerant, a commits, b fails, c opens in the south, south names v2, abort south, b is retried
      expect: { refusal: /north-2 is stopped/ }
    - rule: A site that is ahead by now cannot be retried
      when: north names v2 tolerant, a commits, b fails, b installs v3 by USB, b is retried
      expect: { refusal: /no longer gives/ }
    - rule: Promote may open the first wave of a paused run that waits for after
      when: north names v2 after-south, pause north, promote north
      expect: { a gets: v2 }
    - rule: A redeploy needs no slot in the pace
      when: north completes v2 one-by-one, c opens, b has a new secret, b is redeployed
      expect: { b gets: v2#2 }
    - rule: A site whose first installation failed can be retried after a newer record
      when: c opens, c fails, c has a new record, c is retried
      expect: { c is assigned: v1#2 retry }
    - rule: A restore does not pause a run that has ended
      when: north names v2, abort north, the hub is restored
      expect: { north is blocked by: stopped }
    - rule: A superseded run is blocked by nothing
      when: north names v2, north names v3, the fleet is paused
      expect: { north-2 is blocked by: nothing }
    - rule: An aborted run has no open wave
      when: north names v2 canary, abort north, revert north --wave lab
      expect: { refusal: /no wave is open/ }
    - rule: A site that disconnects during a pause is offline five minutes later
      when: north names v2 one-by-one soaking, pause north, a leaves, resume north, 4m pass, 1m pass
      expect: { a is: offline }

- given: a opens, b opens, north completes v1, the mirror lacks v2
  rules:
    - rule: A run waits while the mirror lacks its version
      when: north names v2
      expect: { north is blocked by: mirror, a gets: nothing }
    - rule: No command ends that wait
      when: north names v2, resume north
      expect: { refusal: /waits for the hub's mirror/, a gets: nothing }
    - rule: A version that the mirror has does not wait
      when: north names v3
      expect: { a gets: v3 }

- given: a opens, b opens, north completes v1, north completes v2
  rules:
    - rule: A return does not wait for the mirror
      when: the mirror lacks v1, north names v1
      expect: { north is blocked by: nothing }
    - rule: Neither does a run that only brings site records
      when: the mirror lacks v2, a has a new secret, start north --records-only
      expect: { north is blocked by: nothing, a gets: v2#2 }
    - rule: A new site is behind while the mirror lacks the stable version
      when: the mirror lacks v2, c opens
      expect: { c gets: nothing, c is behind: mirror }

- given: a opens, b opens, a installs v3 by USB, a installs v1 by USB
  rules:
    - rule: An empty machine may go below the marks of a version that its site had left
      when: a loses its disk, north names v2
      expect: { a is assigned: v2 back, b is assigned: v2 }
    - rule: It may not go below the version that its site ran last
      when: a installs v4 by USB, a loses its disk, north names v2
      expect: { a is assigned: v2 }
    - rule: It needs no such permission above these marks
      when: a loses its disk, north names v4
      expect: { a is assigned: v4 }

- given: a opens, b opens, north completes v1, north names v2 pausing-for-crashes, a commits, the hub blames v2 for crashes
  rules:
    - rule: Crashes pause a run that asks for it, and count as a failure
      expect: { north is blocked by: crashes, b gets: nothing, north has reached: /failed/ }
    - rule: A resume ends that pause
      when: resume north
      expect: { north is blocked by: nothing, b gets: v2 }
    - rule: A file that no longer asks for it ends the pause
      when: north names v2
      expect: { north is blocked by: nothing, b gets: v2 }

- given: a opens, b opens, north completes v1
  rules:
    - rule: Site retry says that the mirror lacks the version
      when: north names v2 tolerant, a commits, b fails, the mirror lacks v2, b is retried
      expect: { refusal: /north-2 is paused .*mirror/ }
    - rule: No window is open while the hub suspects its clock
      when: the hub suspects its clock, north names v2 at-noon
      expect: { a gets: nothing, a is: deferred }
    - rule: A rollout without windows goes on meanwhile
      when: the hub suspects its clock, north names v2
      expect: { a gets: v2 }
    - rule: A site that its first installation has left without a version can be retried
      when: c opens, c fails, c has a new record, c is redeployed
      expect: { c is assigned: v1#2 retry }

- given: a opens, b opens, north completes v1
  rules:
    - rule: A run that needs an approval says so right after a start of the hub
      when: north names v2 approved, a commits, the hub restarts
      expect: { north status: approval }
    - rule: A run whose wave has not passed waits for its sites then
      when: north names v2 approved, the hub restarts
      expect: { north says: /The hub has just started/ }
    - rule: A wave that passes only after that start is judged when the sites are back
      when: north names v2 approved, the hub restarts, a commits
      expect: { north says: /The hub has just started/ }
    - rule: A run whose wave lacks its quorum needs no approval yet
      when: a is held, north names v2 approved, the hub restarts
      expect: { north says: /The hub has just started/ }
