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

- given: a opens, b opens, c opens, north completes v1, c is visited, north names v2
  rules:
    - rule: The status says where the claim was lost
      when: a verifies, a loses a claim with v2
      expect: { north says: /volume claim was deleted .* lost at a/ }
    - rule: The pause keeps the version from drives
      when: a verifies, a loses a claim with v2
      expect: { c gets by drive: v1 }
    - rule: A loss during that pause needs a decision of its own
      when: a verifies, b verifies, a loses a claim with v2, b loses a claim with v2, resume north
      expect: { north says: /lost at b/ }

- given: a opens, north completes v1, north names v2, the hub restarts, a loses a claim with v2
  rules:
    - rule: A hub that has just started does not judge the loss yet
      expect: { north is: rolling }
    - rule: It pauses the run when its sites are back
      when: all sites have reconnected
      expect: { north is: paused }
