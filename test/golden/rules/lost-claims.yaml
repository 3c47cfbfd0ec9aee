- given: a opens, b opens, c opens, north completes v1
  rules:
    - rule: A claim that is lost before its wave has passed pauses the run
      when: north names v2 canary, a verifies, a loses a claim with v2, a commits
      expect: { north is: paused, a is: succeeded, b gets: nothing }
    - rule: A person can accept the loss
      when: north names v2 canary, a verifies, a loses a claim with v2, a commits, resume north
      expect: { north is: rolling, b gets: v2 }
    - rule: The loss at another site pauses the run again
      when: north names v2, a commits, b commits, a loses a claim with v2, resume north, b loses a claim with v2
      expect: { north is: paused }
    - rule: A loss after the wave has passed pauses nothing
      when: north names v2 canary, a commits, a loses a claim with v2
      expect: { north is: rolling }
    - rule: Neither does a loss with the version before
      when: north names v2 canary, a loses a claim with v1
      expect: { north is: rolling }
    - rule: Nor an old loss, when the version runs again with new records
      when: a has a new record, start north, a loses a claim with v1
      expect: { north is: rolling }
