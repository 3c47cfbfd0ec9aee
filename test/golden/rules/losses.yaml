- given: each of abc opens, north completes v1
  rules:
    - rule: A loss pauses the run, and the site keeps the version
      when: north names v2 canary, a has lost web, a commits
      expect: { north is: paused, a is: succeeded, a runs: v2, b gets: nothing }
    - rule: The status names the losses and their sites
      when: north names v2 canary, a has lost web and till, a commits
      expect:
        north says: 'Paused because after the update to the version in wave "lab", Service shop/web no longer selects any Pod. Also, Service shop/till no longer selects any Pod. That happened at a.'
    - rule: The person is asked before the soak
      when: north names v2 soaking, a has lost web, a commits
      expect: { north is: paused }
    - rule: A loss is no failure, so it reverts nothing
      when: north names v2 canary revertAll, a has lost web, a commits
      expect: { north is: paused, a gets: nothing }
    - rule: Resume accepts the same loss at all sites
      when: north names v2 three-waves, each of abc has lost web, a commits, resume north, sites follow
      expect: { north is: completed }
    - rule: Another loss in a later wave pauses the run again
      when: north names v2 three-waves, a has lost web, a commits, resume north, b has lost web and till, b commits
      expect: { north says: /wave "early". Service shop.till no longer selects any Pod. That happened at b/, c gets: nothing }
    - rule: A loss that arrives during the pause needs a decision of its own
      when: north names v2, a verifies, b verifies, a has lost web, a commits, b has lost till, b commits, resume north
      expect: { north says: /"rest". Service shop.till no longer selects any Pod. That happened at b/ }
    - rule: The status names only the loss that is left when another one has ended
      when: north names v2 canary, a has lost web and till, a commits, a no longer has its first loss
      expect: { north says: /"lab". Service shop.till no longer selects any Pod. That happened at a/ }
    - rule: A pause whose loss has ended names the next loss, so that one resume accepts it
      when: north names v2, a verifies, b verifies, a has lost web, a commits, a no longer has its losses, b has lost till, b commits, resume north, sites follow
      expect: { north is: completed }
    - rule: An edit of the file is no answer
      when: north names v2 canary, a has lost web, a commits, north names v2 three-waves, a accepts
      expect: { north is: paused, b gets: nothing }
    - rule: An edit of the file does not ask again
      when: north names v2 three-waves, each of abc has lost web, a commits, resume north, north names v2 canary, sites follow
      expect: { north is: completed }
    - rule: New site records pause for a loss too
      when: each of abc has a new record, start north --records-only, a has lost web, a commits
      expect: { north is: paused }
    - rule: An emergency run does not pause
      when: north names v2 canary emergency, approve north, approve north as bob, each of abc has lost web, sites follow
      expect: { north is: completed }
    - rule: A rollback run does not pause
      when: north completes v2, north names v1 canary, each of abc has lost web, sites follow
      expect: { north is: completed }

- given: each of abc opens, north completes v1, north names v2 three-waves, a has lost web, a commits
  rules:
    - rule: A revert does not pause
      when: revert north, sites follow
      expect: { north is: reverted, a runs: v1 }
    - rule: The next version still reaches the site
      when: north names v3 canary, a accepts
      expect: { a gets: v3, north is: rolling }
    - rule: It inherits the loss while that lasts
      when: north names v3 canary, a commits
      expect: { north is: paused, b gets: nothing }
    - rule: A fix passes
      when: north names v3 canary, a has lost nothing, sites follow
      expect: { north is: completed }
    - rule: It does not inherit an accepted loss
      when: resume north, north names v3 canary, each of bc has lost web, sites follow
      expect: { north is: completed }
    - rule: The status no longer names a loss that has ended, and a person decides
      when: a no longer has its losses
      expect: { north says: /caused a loss in wave "lab". which has ended since/, b gets: nothing }
    - rule: A loss has not ended just because its site has begun another update
      when: a begins an unknown v3
      expect: { north says: /Service shop.web no longer selects any Pod/ }
    - rule: Nor because its site was deleted
      when: a is deleted
      expect: { north says: /Service shop.web no longer selects any Pod/ }
    - rule: Resume does not accept a loss that has ended
      when: a no longer has its losses, resume north, b has lost web, b commits
      expect: { north says: /wave "early". Service shop.web no longer selects any Pod/, c gets: nothing }
    - rule: An accepted loss of one site is no excuse for another site in the next version
      when: resume north, sites follow, north names v3 three-waves, a commits, b has lost web, b commits
      expect: { north says: /wave "early". Service shop.web no longer selects any Pod. That happened at b/, c gets: nothing }
    - rule: That also holds if the run has not completed
      when: resume north, b commits, north names v3 three-waves, a commits, b has lost web, b commits
      expect: { north is: paused, c gets: nothing }
    - rule: The site itself stays excused
      when: resume north, sites follow, north completes v3, north names v4 three-waves, sites follow
      expect: { north is: completed }
    - rule: A revert takes the acceptance back
      when: resume north, revert north, north names v3 canary, a commits
      expect: { north is: paused }

- given: each of abc opens, north completes v1, c is held, north names v2 canary, each of ab has lost web, a commits, resume north, sites follow
  rules:
    - rule: The losses of the stable version pause nothing, also at a site that has missed it
      when: north names v3 canary, c is released, c has lost web, sites follow
      expect: { north is: completed, c runs: v3 }
    - rule: They do not pause new site records either
      when: each of abc has a new record, start north --records-only, sites follow
      expect: { north is: completed }
    - rule: A loss that has ended is a mistake when it comes back
      when: each of ab has lost nothing, north completes v3, north names v4 canary, a has lost web, a commits
      expect: { north is: paused }

- given: v1 has Pods, v2 has no Pods, v3 has Pods, each of abc opens, north completes v1, north names v2 three-waves, each of abc has lost web, a commits
  rules:
    - rule: A version without Pods keeps its own pause
      expect: { north says: /^Paused because the version has no Pods/ }
    - rule: Its Services do not pause it again
      when: resume north, north names v2 canary, sites follow
      expect: { north is: completed }
    - rule: The Services of a successor with Pods do
      when: resume north, north names v3 canary, a commits
      expect: { north is: paused }
