# A site with an owner first gets a version only to prepare, and runs it when the owner allows that.

- given: a opens, b opens, c opens, north completes v1, c has an owner
  rules:
    - rule: The hub asks for nothing while the site has the version
      expect: { c prepares: nothing, c is behind: 'no' }
    - rule: The site first gets the version only to prepare, and is held meanwhile
      when: north names v2
      expect: { c prepares: v2, c gets: nothing, c is: held, c has reason: /once the site has the version/ }
    - rule: It gets nothing to prepare before its wave
      when: north names v2 soaking
      expect: { c prepares: nothing }
    - rule: It prepares the version outside the windows of the rollout
      when: north names v2 nightly
      expect: { c prepares: v2 }
    - rule: It prepares the version without a slot of the pace, and takes none
      when: north names v2 one-by-one, a commits
      expect: { c prepares: v2, b gets: v2 }
    - rule: The run says that the site waits for an approval
      when: north names v2, c waits for its owner's approval
      expect: { c gets: nothing, c has reason: it waits for its owner's approval }
    - rule: The run says that the site waits for its owner's window
      when: north names v2, c waits for its owner's window
      expect: { c gets: nothing, c has reason: it waits for its owner's window }
    - rule: The run completes without the site, which has no deadline
      when: north names v2, c waits for its owner's approval, a commits, b commits, 2h pass
      expect: { north is: completed, c is: held, c is behind: owner, c prepares: v2 }
    - rule: An approved site gets the version
      when: north names v2, c is approved
      expect: { c gets: v2, c prepares: nothing }
    - rule: The windows of the rollout apply after the approval
      when: north names v2 nightly, c is approved
      expect: { c gets: nothing, c is: deferred, c prepares: v2 }
    - rule: A pause applies after the approval
      when: north names v2, c is approved, pause north
      expect: { c gets: nothing }
    - rule: A pause takes the offer away
      when: north names v2, c waits for its owner's approval, a commits, pause north, b accepts, c accepts
      expect: { c prepares: nothing }
    - rule: A version that has failed at the site is not offered again
      when: north names v2 tolerant, a commits, b commits, c is approved, c begins, c fails, 1h pass, c accepts
      expect: { c prepares: nothing }
    - rule: A new machine with an owner is asked to prepare too, and answers that it may start
      when: d has an owner
      expect: { d prepares: v1, d gets: nothing }
    - rule: A site that has rolled back by itself confirms a revert without its owner
      when: north names v2, c is approved, c fails, revert north, c accepts
      expect: { c is: reverted, c prepares: nothing, north is: reverted }
    - rule: An approval is not for another version
      when: north names v2, c is approved, north names v3
      expect: { c gets: nothing, c prepares: v3 }
    - rule: An approval is not for other values
      when: north names v2, c is approved, north names v2+5
      expect: { c gets: nothing, c prepares: v2+5 }
    - rule: The site must first say what a new record changes
      when: north names v2 nightly, c is approved, c has a new secret, 14h pass, c says hello
      expect: { c gets: nothing, c prepares: v2#2 }
    - rule: An approval is not for another bundle
      when: north names v2, c is approved for another bundle
      expect: { c gets: nothing }
    - rule: An update that has begun goes on when the owner's window closes
      when: north names v2, c is approved, c begins, c waits for its owner's window
      expect: { c is assigned: v2, c is: applying }
    - rule: With `prepare`, an approved site also needs its dry run
      when: north names v2 half-prepared, a is ready, b is ready, c is approved
      expect: { a gets: v2, c gets: nothing }
    - rule: It gets the version when both are there
      when: north names v2 half-prepared, a is ready, b is ready, c is approved, c is ready
      expect: { c gets: v2 }
    - rule: A dry run that has failed is not enough
      when: north names v2 half-prepared, a is ready, b is ready, c is approved, c is not ready
      expect: { c gets: nothing }
    - rule: A retry is offered as a retry
      when: north names v2, c is approved, c begins, c waits for its owner's hold, c fails, retry north
      expect: { c prepares: v2 retry }
    - rule: A rollback is offered as a way back
      when: north names v2, c is approved, c commits, revert north
      expect: { c prepares: v1 back, c gets: nothing }
    - rule: A rollback waits for the owner's hold
      when: north names v2, c is approved, c commits, revert north, c waits for its owner's hold
      expect: { c gets: nothing }
    - rule: It starts when the site reports that it may
      when: north names v2, c is approved, c commits, revert north, c is approved
      expect: { c gets: v1 }
    - rule: A drive has the version, because the site asks its owner itself
      when: north names v2, c is visited
      expect: { c gets by drive: v2 }
    - rule: A drive has a rollback for the same reason
      when: north names v2, c is approved, c commits, revert north, c is visited
      expect: { c gets by drive: v1 back }

- given: a opens, b opens, c opens, north completes v1, c has an owner, north completes v2, v3 is from v2
  rules:
    - rule: The owner is asked about the version at the end of the steps
      when: north names v3
      expect: { c prepares: v3, c gets: nothing }
    - rule: An approval covers the steps to its version
      when: north names v3, c is approved
      expect: { c gets: v2 }
    - rule: The version follows its step without another approval
      when: north names v3, c is approved, c commits
      expect: { c gets: v3 }
    - rule: The approval of another bundle covers no step
      when: north names v3, c is approved for another bundle
      expect: { c gets: nothing }
    - rule: With `prepare`, an approved site takes its step before its dry run
      when: north names v3 half-prepared, a is ready, b is ready, c is approved
      expect: { c gets: v2 }
    - rule: A site that has no way to the version is offered nothing
      when: v5 is from v4, north names v5, c accepts
      expect: { c prepares: nothing, c gets: nothing }
    - rule: A step waits for the owner's window
      when: north names v3, c waits for its owner's window
      expect: { c gets: nothing }
