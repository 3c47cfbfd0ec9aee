# With `prepare.approveTakeover`, a site whose first version would change it waits for a person.

- given: a opens, b opens, north names v1 guarded, a would change 0 values, b would change 1 value
  rules:
    - rule: A site whose dry run needs an approval is not said to be updating
      expect: { b is behind: deferred }
    - rule: Only a site where nothing would change is taken over by itself
      expect: { a gets: v1, b gets: nothing, b is: deferred, north allows: pause approve promote skip revert abort }
    - rule: A site keeps its assignment when it stops reporting its dry run
      when: a accepts
      expect: { a gets: v1 }
    - rule: The run does not complete while a takeover waits
      when: a commits
      expect: { north status: approval }
    - rule: A run names the sites that need an approval
      expect: { north asks to approve: b }
    - rule: A reverted run needs no approval
      when: revert north
      expect: { north asks to approve: nothing }
    - rule: Neither does a run that a newer one has replaced
      when: north names v2 guarded
      expect: { north-1 asks to approve: nothing }
    - rule: A site that has lost its disk is no takeover, even if a new version is under way
      when: a commits, north names v2 guarded, a loses its disk, a would change 1 value
      expect: { north asks to approve: nothing }
    - rule: An approval allows the takeover
      when: approve north as bob
      expect: { b gets: v1 }
    - rule: The approval of a wave allows no takeover
      when: approve north --wave rest as bob
      expect: { b gets: nothing }
    - rule: Promoting the run allows no takeover
      when: promote north --wave rest
      expect: { b gets: nothing }
    - rule: Site retry allows no takeover
      when: b is retried
      expect: { b gets: nothing, refusal: nothing to do }
    - rule: A retry repeats the dry run of a site that had not begun
      when: a refuses, retry north, a would change 1 value
      expect: { a gets: nothing, a is: deferred }
    - rule: Such a site goes on if still nothing would change
      when: a refuses, retry north, a would change 0 values
      expect: { a gets: v1 }
    - rule: A corrected site needs no approval
      when: b has a new record, b would change 0 values
      expect: { b gets: v1#2 }
    - rule: The run completes without a skipped site
      when: a commits, skip north --site b
      expect: { north is: completed, b gets: nothing }
    - rule: An approval for a site that does not wait is refused
      when: approve north --site a as bob
      expect: { refusal: no takeover of a waits for an approval in north-1 }

- given: a opens, b opens, north names v1 guarded nightly, a would change 1 value, b would change 1 value
  rules:
    - rule: The run asks for the approval before the window opens
      expect: { north status: approval }
    - rule: An approved site still waits for its window
      when: approve north as bob
      expect: { a gets: nothing, north status: quorum }
    - rule: An approval can be for one site
      when: approve north --site a as bob, 14h pass
      expect: { a gets: v1, b gets: nothing }
    - rule: An approval ends when the site would change in another way
      when: approve north as bob, b would change 2 values, 14h pass
      expect: { a gets: v1, b gets: nothing }

- given: a opens, north names v1 guarded, a would change 1 value, approve north as bob, a commits
  rules:
    - rule: A late site needs an approval of its own
      when: b opens, b would change 1 value
      expect: { north is: completed, b gets: nothing, north allows: approve revert start }
    - rule: A completed run takes that approval
      when: b opens, b would change 1 value, approve north as bob
      expect: { b gets: v1 }
    - rule: A site that runs the bundle needs no approval for later versions
      when: north names v2 guarded, a would change 1 value
      expect: { a gets: v2 }
    - rule: A late site does not catch up without a dry run while a candidate soaks
      when: north names v2 guarded soaking, a is ready, a commits, b opens
      expect: { b gets: nothing }
    - rule: A late site does not get a stopped version without a dry run
      when: revert north, b opens
      expect: { b gets: nothing }

- given: a opens, north names v1 prepared, a would change 1 value
  rules:
    - rule: A file without the key needs no approval
      expect: { a gets: v1 }

- given: a opens, b opens, north names v1 guarded, a would change 0 values, b would change 1 value
  rules:
    - rule: A run that is aborted asks for no approval
      when: abort north
      expect: { north allows: revert start }
    - rule: Neither does a run that is reverted
      when: revert north
      expect: { north allows: /^(?!.*approve)/ }
    - rule: Neither does a run that is superseded
      when: north names v2 guarded
      expect: { north-1 allows: /^(?!.*approve)/ }
    - rule: A site that had begun its takeover is retried without a new dry run
      when: a fails, retry north
      expect: { a gets: v1 }
    - rule: A replaced machine needs no approval for what its site ran
      when: a commits, a loses its disk
      expect: { a gets: v1 }
    - rule: Another command does not count as an approval of takeovers
      when: skip north --site a
      expect: { a is: skipped }

- given: a opens, north names v1 guarded emergency, approve north as bob, approve north as eve
  rules:
    - rule: An emergency run takes sites over without a dry run
      expect: { a gets: v1 }

- given: a opens, b opens, north names v1 guarded, a would change 1 value
  rules:
    - rule: A run that is aborted asks for no approval
      when: abort north
      expect: { north asks to approve: nothing }
    - rule: Neither does a run that is reverted
      when: revert north
      expect: { north asks to approve: nothing }

- given: a opens, b opens, north names v1 guarded, b would change 1 value
  rules:
    - rule: A run that still waits for a dry run does not ask for the approval yet
      expect: { north status: preparing }
    - rule: Neither does a run whose other sites are updating
      when: a would change 0 values
      expect: { north status: moving }
    - rule: A wave that lacks its quorum for want of approvals asks for them
      when: a would change 0 values, a refuses, retry north, a would change 1 value
      expect: { north status: approval }

- given: a opens, b opens, north names v1 guarded soaking
  rules:
    - rule: An early wave that lacks its quorum asks for the approval first
      when: a would change 1 value, b would change 0 values
      expect: { north is held by: takeovers quorum }
    - rule: An early wave that has its quorum does not ask yet
      when: a would change 0 values, b would change 1 value, a commits
      expect: { north is held by: soaking }

# Whatever the file says, a site waits by itself before a version replaces its own values.

- given: a opens, b opens, north names v1, a commits, b is blocked by takeover
  rules:
    - rule: The site is no failure, however long it waits, and the run asks for an approval
      when: 3h pass, a accepts, b is blocked by takeover
      expect: { b is: deferred, north status: approval, north asks to approve: b, b may replace: nothing }
    - rule: The site is behind because of the approval, and not because its update is slow
      expect: { b is behind: takeover }
    - rule: After the approval, the site is updating
      when: approve north, b is blocked by takeover
      expect: { b is behind: updating }
    - rule: The person who started the run may approve
      when: approve north
      expect: { b gets: v1, b may replace: its values, north asks to approve: nothing }
    - rule: The approval leaves the assignment when the site has begun
      when: approve north --site b, b begins
      expect: { b may replace: nothing, b is: applying }
    - rule: The run completes after the approval
      when: approve north, b commits
      expect: { north is: completed }
    - rule: An agreement at the site needs no approval
      when: b commits
      expect: { north is: completed }
    - rule: A retry needs no second approval
      when: approve north, b fails, retry north, b is blocked by takeover
      expect: { b may replace: its values }
    - rule: The next version needs an approval of its own
      when: approve north, north names v2, b is blocked by takeover
      expect: { b may replace: nothing, north asks to approve: b }
    - rule: Promoting the run allows no takeover
      when: promote north --wave rest, b is blocked by takeover
      expect: { b may replace: nothing, north asks to approve: b }
    - rule: A paused run takes the approval, and starts nothing
      when: pause north, b is blocked by ended, approve north
      expect: { b gets: nothing, north asks to approve: nothing }
    - rule: An aborted run asks for no approval
      when: abort north
      expect: { north asks to approve: nothing }

- given: a opens, b opens, north completes v1, north names v2 nightly, 14h pass, a commits, b is blocked by takeover
  rules:
    - rule: The wait is still shown when the window has closed
      when: 10h pass, b accepts
      expect: { b gets: nothing, north asks to approve: b }
    - rule: An approval by day counts in the next night
      when: 10h pass, b accepts, approve north, 14h pass, a accepts, b is blocked by takeover
      expect: { b gets: v2, b may replace: its values }

- given: a opens, north names v1 guarded, a would change 1 value
  rules:
    - rule: The approval of a dry run also ends the wait of the site
      when: approve north as bob, a is blocked by takeover
      expect: { a may replace: its values, north asks to approve: nothing }

- given: a opens, b opens, north names v1 one-by-one, a is blocked by takeover, b is blocked by takeover
  rules:
    - rule: Approved sites start at the pace of the run
      when: approve north
      expect: { a may replace: its values, b may replace: nothing, b gets: nothing }
    - rule: The next site starts when a slot is free
      when: approve north, b accepts, a commits, b is blocked by takeover
      expect: { b may replace: its values }
