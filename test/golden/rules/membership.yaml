# A site belongs to a rollout by its labels of today.

- given: a opens, b opens, c opens in the south, d opens in the south, north completes v1, south completes v1
  rules:
    - rule: A site that moves joins the other rollout as a late site
      when: south completes v2, b moves south
      expect: { b gets: v2, b is assigned by: south-2 }
    - rule: A rollout has no claim on a site that it no longer selects
      when: north names v2, b moves south
      expect: { b gets: nothing, b is: ineligible }
    - rule: A site that moves with a higher version is ahead, stays, and is named
      when: north completes v2, b moves south
      expect: { b gets: nothing, b is behind: ahead, b is in south: ahead }
    - rule: A site that moves gets the values of its new rollout
      when: south completes v1+5, south names v2, revert south, north completes v1+6, b moves south
      expect: { b gets: v1+5 }
    - rule: A site that moves waits for the candidate of its new rollout
      when: south completes v2, south names v3, b moves south
      expect: { b gets: nothing, b is behind: candidate }
    - rule: A site that moves uses its newest record
      when: south completes v2, b has a new secret, b moves south
      expect: { b gets: v2#2 }
    - rule: A move alone does not bring new values to a site that has the version
      when: b has a new secret, b moves south
      expect: { b gets: nothing }
    - rule: The version number says whether a site is ahead of a hotfix
      when: north completes v3, south completes v2.1, b moves south
      expect: { b gets: nothing, b is behind: ahead }
    - rule: A site with a hotfix goes up to a version that was published before it
      when: north completes v3, south completes v2.1, c moves north
      expect: { c is assigned: v3 back }
    - rule: A revert covers a site that took the version and has moved since
      when: north completes v2, b moves south, revert north
      expect: { b gets: v1 }
    - rule: A revert covers a site that no rollout selects any more
      when: north completes v2, b moves west, revert north
      expect: { b gets: v1 }
    - rule: A revert does not cover a site that took the version from another rollout
      when: south completes v2, north completes v2, revert north, sites follow, c moves north
      expect: { c gets: nothing, c is behind: 'no' }
    - rule: A revert does not cover a site that moved away before it took the version
      when: north names v2 soaking, b moves south, south completes v2, revert north
      expect: { b gets: nothing }
    - rule: A rollout does not take a site down from a version that it never named
      when: north completes v2, b moves south, south names v3, south names v1
      expect: { b gets: nothing }
    - rule: A site that no rollout selects keeps what it runs
      when: b moves west, north completes v2
      expect: { b is assigned: v1, b is behind: 'no' }
    - rule: A run does not wait for another run because of a site that has moved
      when: south names v2, pause south, d moves north, north names v3
      expect: { north is: rolling, d gets: v3 }
    - rule: A failure at a site that no rollout selects any more does not count
      when: north names v2, b fails, b moves west
      expect: { b is: ineligible }
    - rule: A site that moves with a version that both rollouts have had is ahead
      when: south names v2, south completes v1, north completes v2, b moves south
      expect: { b gets: nothing, b is behind: ahead }
    - rule: A revert covers a site that has moved to a rollout with the same version
      when: south completes v2, north completes v2, b moves south, b accepts, revert north
      expect: { b gets: v1 }
    - rule: A revert of the new rollout does not cover a site that brought the version along
      when: north completes v2, south names v2 nightly, b moves south, revert south
      expect: { b gets: nothing }
    - rule: A revert covers a site that moved in and then took the version
      when: south completes v2, b moves south, b commits, revert south
      expect: { b gets: v1 }
    - rule: A revert does not cover a site of another rollout that has the version from a USB drive
      when: north completes v2, c installs v2 by USB, revert north
      expect: { c gets: nothing }
    - rule: A revert covers a site of its own that has the version from a USB drive
      when: e installs v1 by USB, e is held, north completes v2, e installs v2 by USB, revert north, e is released
      expect: { e gets: v1 }
    - rule: A revert in one rollout leaves the version completed in another
      when: south completes v2, north completes v2, revert north, e opens in the west, west names v2 after-south
      expect: { west is blocked by: stopped }
    - rule: A site that takes a version again from its new rollout follows that rollout's revert
      when: north completes v2, north completes v1, b moves south, b accepts, south completes v2, b moves west,
        revert south
      expect: { b gets: v1 }
    - rule: A site that moved before it took a version follows the revert of its new rollout
      when: north names v2, south completes v2, b moves south, b commits, abort north, b moves west, revert south
      expect: { b gets: v1 }
    - rule: A site that moves remembers which of its earlier versions was reverted
      when: north completes v2, south completes v3, b moves south, b commits, revert north, revert south
      expect: { b gets: v1 }
    - rule: A replaced machine gets back the higher version that its site had from another rollout
      when: north completes v2, b moves south, b loses its disk
      expect: { b gets: v2 }
    - rule: A replaced machine does not get back a higher version that the other rollout has reverted
      when: north completes v3, south completes v2, b moves south, revert north, b loses its disk
      expect: { b gets: v2 }
    - rule: A replaced machine is not ahead with a lower version from another rollout
      when: south completes v2, b moves south, b loses its disk
      expect: { b gets: v2 }
    - rule: A file steps back at a site that got the same version from another rollout first
      when: north completes v2, b moves south, south completes v2, south names v1
      expect: { b is assigned by: south-3, b gets: v1 }
    - rule: A site that has moved catches up to the values of its new rollout after a revert
      when: south completes v1+5, south names v1+6, north completes v1+6, south completes v2, b moves south, b commits,
        revert south, sites follow
      expect: { b runs: v1+5 }
    - rule: A step back reaches a site that has rolled back to the values of its earlier rollout
      when: north completes v2+5, south completes v2, b moves south, b commits, the fleet is paused, south names v1,
        sites follow, the fleet resumes, sites follow
      expect: { b runs: v1 }
    - rule: A site stays ahead if it has rolled back to other content of its earlier rollout
      when: north completes v2+5, south completes v3, b moves south, b commits, the fleet is paused, south names v1,
        sites follow, the fleet resumes, sites follow
      expect: { b runs: v2+5, b is behind: ahead }
    - rule: A site that moves back is no longer ahead
      when: north completes v2, b moves south, b moves north
      expect: { b gets: nothing, b is behind: 'no', b is: succeeded }
    - rule: A site that has moved follows the revert of a version that it took unreported
      when: b leaves, north names v2, b commits, b moves south, revert north, b returns
      expect: { b gets: v1 }
    - rule: A rollback in the new rollout does not change from which rollout a site took its version
      when: north completes v2, south completes v3, b moves south, b commits, revert south, sites follow, revert north
      expect: { b gets: v1 }
    - rule: A site that has moved twice follows the revert of the rollout from which it took the version
      when: south completes v2, north completes v2, b moves south, b accepts, b moves west, revert south
      expect: { b gets: nothing }
    - rule: An abort does not roll back a site that has moved away
      when: north completes v2, b moves west, north names v2 soaking, abort north
      expect: { b gets: nothing }
    - rule: A step back covers a site that took a passed version and has moved since
      when: north completes v2, b moves west, north completes v3, north names v1
      expect: { b gets: v1 }
    - rule: A site that has moved rolls back even if another rollout has completed the version again
      when: north completes v2, b moves west, b is held, revert north, south completes v2, b is released
      expect: { b gets: v1 }
    - rule: A site that has moved gets nothing from a rollout that ignores late sites
      when: south completes v2 ignoring-late, b moves south
      expect: { b gets: nothing, b is behind: late }
    - rule: A site that has moved waits for the window of its new rollout
      when: south completes v2, south names v3 nightly, revert south, b moves south
      expect: { b gets: nothing, b is behind: window }
    - rule: A revert does not cover a site that was only ahead of its run
      when: north completes v2, north completes v3, south completes v2, b moves south, revert south, revert north
      expect: { b gets: v2 }
    - rule: A site that moves back gets the values of its rollout, although it has had them before
      when: south completes v1+5, b moves south, b commits, b moves north
      expect: { b gets: v1 }
    - rule: A site that leaves a planned run is ineligible
      when: north names v2 after-south, b moves west
      expect: { b is: ineligible }
    - rule: A site that has moved is not rolled back by the abort of a run that it was never in
      when: north completes v2, b moves west, south names v3, revert south, north names v2 soaking, abort north
      expect: { b gets: nothing }

- given: a opens, b opens, north completes v1
  rules:
    - rule: Of two rollouts that select a site, the one that began last has it
      when: kiosk completes v2 only-a
      expect: { a runs: v2, a is behind: 'no', a is: succeeded }
    - rule: A new run of the first rollout takes the site back
      when: kiosk completes v2 only-a, north names v3
      expect: { a gets: v3 }
    - rule: A site keeps a higher version of the other rollout
      when: kiosk completes v3 only-a, north names v2
      expect: { a is assigned by: kiosk-1, a is: ahead, a is behind: 'no' }
    - rule: A deleted file keeps its sites
      when: kiosk completes v1+5 only-a, kiosk loses its file
      expect: { a gets: nothing, kiosk is blocked by: nothing }
    - rule: Another run that begins takes the sites of a deleted file
      when: kiosk completes v1+5 only-a, kiosk loses its file, north names v2
      expect: { a gets: v2 }
    - rule: A rollout that ignores late sites leaves a new site to the other rollout
      when: kiosk completes v2 everywhere ignoring-late, c opens
      expect: { c gets: v1, a is assigned by: kiosk-1 }
    - rule: A new site belongs to the rollout that began last
      when: kiosk completes v2 everywhere, c opens
      expect: { c gets: v2 }
    - rule: A rollout that was aborted without a stable version leaves a new site to the other rollout
      when: kiosk names v2 everywhere, abort kiosk, c opens
      expect: { c gets: v1 }
    - rule: A rollout that was aborted gives a new site its own stable version
      when: kiosk completes v2 everywhere, kiosk names v3 everywhere, abort kiosk, c opens
      expect: { c gets: v2 }
    - rule: A site keeps the values that an aborted rollout has given it
      when: kiosk names v1+5 everywhere, a commits, abort kiosk
      expect: { a gets: nothing }
    - rule: A rollout leaves a skipped site to the other rollout
      when: kiosk names v2 everywhere, skip kiosk --site b
      expect: { b is assigned by: north-1, b is behind: 'no' }
    - rule: A site does not catch up to leave what a later run of another rollout has given it
      when: kiosk completes v1+5 only-a, north names v2 nightly, revert north
      expect: { a gets: nothing, a is behind: ahead }
    - rule: A site catches up from what an earlier run of another rollout has given it
      when: kiosk completes v2 only-a, a leaves, north completes v3, north names v4, revert north, a returns
      expect: { a gets: v3 }
    - rule: A second run for the same sites waits for the first
      when: north names v2, kiosk names v3 only-a
      expect: { kiosk is blocked by: queued, a gets: v2, kiosk says: /same sites\. They share a\.$/ }
    - rule: A run that prepares makes the second run wait, too
      when: north names v2 prepared, kiosk names v3 only-a
      expect: { kiosk is blocked by: queued }
    - rule: A run for other sites does not wait
      when: north names v2, c opens in the south, south names v3
      expect: { south is: rolling }
    - rule: Waiting runs begin in the order in which they were started
      when: north names v2, zebra names v3 only-a, kiosk names v4 only-a, abort north
      expect: { zebra is: rolling, kiosk is: planned }
    - rule: A run from a newer commit inherits the place of the run that it supersedes
      when: north names v2, kiosk names v3 only-a, north names v4
      expect: { north is: rolling, kiosk is: planned }
    - rule: A run does not inherit the place of an aborted run
      when: north names v2, zebra names v3 only-a, kiosk names v4 only-a, abort zebra, zebra names v5 only-a,
        abort north
      expect: { kiosk is: rolling }
    - rule: A run does not inherit the place of a completed run
      when: zebra names v2 only-a, kiosk names v3 only-a, north names v4, abort zebra
      expect: { kiosk is: rolling }
    - rule: A run that was paused before it began lets others pass
      when: north names v2, zebra names v3 only-a, pause zebra, kiosk names v4 only-a, abort north
      expect: { kiosk is: rolling }
    - rule: A site with a higher version from a USB drive is ahead
      when: b installs v3 by USB, north names v2
      expect: { b is: ahead, b gets: nothing }
    - rule: A site is ahead with a later version that the hub does not know
      when: b installs an unknown v3 by USB, north names v2
      expect: { b is: ahead }
    - rule: A site is updated from an earlier version that the hub does not know
      when: b installs an unknown v2 by USB, north names v3
      expect: { b gets: v3 }
    - rule: A site is ahead with another rollout's version from a USB drive
      when: c opens in the south, south completes v3, b installs v3 by USB, north names v4, north names v2
      expect: { b is: ahead }
    - rule: A rollout takes a site down from a USB version below its own highest version
      when: b installs v3 by USB, north names v4, north names v2
      expect: { b gets: v2 }
    - rule: A site that is ahead is shown as ahead before its wave opens
      when: b installs v3 by USB, north names v2 soaking
      expect: { b is: ahead }
    - rule: A rollout that has not begun leaves a new site to the other rollout
      when: north names v2 ignoring-late, kiosk names v3 everywhere after-south, c opens
      expect: { c is behind: late }
    - rule: A superseded run that never began holds up no other run
      when: zebra names v2 only-a after-south, zebra names v3 only-a after-south, c opens in the south,
        south completes v2, north names v4
      expect: { north is: rolling }
    - rule: A run does not wait for a run that ignores their only common site
      when: north names v2 ignoring-late, c opens, kiosk names v3 only-c
      expect: { kiosk is: rolling }
    - rule: A new site does not join a run that has not begun
      when: north names v2 after-south, c opens
      expect: { c is: absent }
    - rule: A site that is installing its first, unknown version is not ahead
      when: c begins an unknown v3
      expect: { c gets: v1 }
    - rule: A site is assigned the version of another of its rollouts that it has from a USB drive
      when: kiosk completes v2 only-a, north completes v3, the fleet is paused, a installs v2 by USB
      expect: { a is assigned by: kiosk-1 repeat }
    - rule: A site is ahead no longer when the hub learns the number of its version
      when: b installs an unknown v2.1 by USB, north names v3, v2.1 has noReturn
      expect: { b gets: v3 }
    - rule: A revert covers a site that two rollouts with the same version select
      when: north completes v2, kiosk completes v2 only-a, revert north
      expect: { a gets: v1 }

- given: a installs v1 by USB, north names v2 nightly, a installs v2 by USB
  rules:
    - rule: A revert covers a site of the run that was never assigned anything
      when: revert north
      expect: { a gets: v1 }

- given: a opens, c opens in the south, kiosk completes v1 only-a, south completes v1, kiosk names v2 only-a soaking,
    a commits, south completes v3, a moves south
  rules:
    - rule: A run that is under way keeps a site that it has updated
      expect: { a gets: nothing }
    - rule: The rollout that began last gets the site when that run has ended
      when: promote kiosk --wave lab
      expect: { a gets: v3 }

- given: a opens, b opens, c opens in the south
  rules:
    - rule: A version from a USB drive is not assigned by a rollout that does not select the site
      when: south completes v1, north completes v2, c installs v2 by USB
      expect: { c is assigned: nothing }
    - rule: A site that moves to a rollout with its own version keeps its password
      when: south completes v2, c has a new secret, north completes v2, c moves north
      expect: { c gets: nothing }
    - rule: A step back does not take down a site that brings the version along later
      when: north completes v1, south names v2, south completes v1, north completes v2, b moves south
      expect: { b gets: nothing, b is behind: ahead }
