# With `prepare`, the sites try a version before the first wave opens.

- given: each of abc opens, north completes v1, north names v2 canary prepared
  rules:
    - rule: Nothing changes at a site until all are ready
      when: each of ab is ready
      expect: { north says: 2 of 3 sites are ready. The run waits for c (preparing)., a gets: nothing, a prepares: v2 }
    - rule: The last answer opens the first wave, whose assignment replaces the request
      when: each of abc is ready
      expect: { a gets: v2, a prepares: nothing, b is: ready, b prepares: v2 }
    - rule: The run then goes on as usual
      when: each of abc is ready, a commits, each of bc commits
      expect: { north is: completed }
    - rule: An offline site does not delay the first wave
      when: each of ab is ready, 5m pass
      expect: { c is: offline, a gets: v2 }
    - rule: It prepares when it returns
      when: each of ab is ready, 5m pass, c accepts
      expect: { c is: preparing, c prepares: v2 }
    - rule: It gets the version only when it is ready, although its wave is open
      when: each of ab is ready, 5m pass, a commits, c accepts
      expect: { b gets: v2, c gets: nothing }
    - rule: It does not count if it is not ready after the run has completed
      when: each of ab is ready, 5m pass, a commits, b commits, c is not ready
      expect: { north says: "Completed: 2 of 2 sites are updated.", c is: ineligible }
    - rule: It gets the version of the completed run once it is ready
      when: each of ab is ready, 5m pass, a commits, b commits, c is not ready, c is ready
      expect: { c gets: v2 }
    - rule: Silence does not mean ready
      when: 5m pass
      expect:
        north says: /^Before the first wave, too few sites are available. 0 of 3 sites are available, and the gate needs 2/
    - rule: The first wave waits for a site that joins meanwhile
      when: d opens, each of abc is ready
      expect: { north is: preparing, d prepares: v2 }
    - rule: That site is in the first wave
      when: d opens, each of abcd is ready
      expect: { d gets: v2, b gets: nothing }
    - rule: A site that joins later prepares when it joins
      when: each of abc is ready, d opens
      expect: { d is: preparing, d prepares: v2 }
    - rule: A run pauses before it changes anything if too many sites are not ready
      when: a is ready, b is not ready
      expect:
        north says: /^Paused because 1 of 3 sites was not ready, and the first wave needs 3 ready. At b, the API server/
        a gets: nothing
    - rule: A resume checks that gate again
      when: a is ready, b is not ready, resume north
      expect: { north is: paused }
    - rule: The run goes on without that site if a person skips it
      when: a is ready, b is not ready, skip north --site b, resume north
      expect: { north says: 1 of 2 sites is ready. The run waits for c (preparing)., b prepares: nothing }
    - rule: After a retry, the old answer does not count
      when: each of ac is ready, b is not ready, retry north
      expect: { north is: preparing, b is: preparing, b prepares: v2 retry }
    - rule: The first wave opens when that site is ready
      when: each of ac is ready, b is not ready, retry north, b accepts, b is ready
      expect: { a gets: v2 }
    - rule: Promote opens the first wave without the other answers
      when: a is ready, promote north
      expect: { a gets: v2, b is: preparing }
    - rule: Answers count during a pause
      when: a is ready, pause north, each of bc is ready
      expect: { b is: ready, a gets: nothing }
    - rule: The first wave opens with the resume
      when: a is ready, pause north, each of bc is ready, resume north
      expect: { a gets: v2 }
    - rule: A newer run replaces what the sites prepare, and their answers do not count for it
      when: a is ready, north names v3 prepared
      expect: { a is: preparing, a prepares: v3 }
    - rule: An abort withdraws the requests
      when: a is ready, abort north
      expect: { a prepares: nothing, b prepares: nothing }

- given: each of abcde opens, north completes v1, north names v2 ready=60% deadline=20m
  rules:
    - rule: The run names the sites that are not ready, and waits for the others
      when: each of ab is ready, c is not ready, d is not ready
      expect: { north says: "/^2 of 5 sites are ready, and the gate needs 3. The run waits for e.* are not ready/" }
    - rule: The first wave opens without a site that is not ready, which is still asked to prepare
      when: c is not ready, each of abd is ready
      expect: { a gets: v2, c is: ineligible, c gets: nothing, c prepares: v2 }
    - rule: That site gets the version when it is ready
      when: c is not ready, each of abd is ready, c is ready
      expect: { c gets: v2 }
    - rule: A site that accepts the request and does not answer by the deadline is not ready
      when: each of abc is ready, each of de accepts, e leaves, 20m pass
      expect: { d is: ineligible, d has code: unreachable, e is: offline }
    - rule: Its late answer counts
      when: each of abc is ready, d accepts, 20m pass, d is ready
      expect: { d gets: v2 }

- given: a opens, b opens, north completes v1
  rules:
    - rule: A site may download for longer than the deadline before it is ready
      when: north names v2 prepared deadline=10m, each of ab downloads, 8m pass, a downloads, 8m pass
      expect: { north says: 0 of 1 sites are ready. The run waits for a (downloading images). b is offline. }
    - rule: A site with a newer version is not asked to prepare
      when: a installs v3 by USB, north names v2 prepared
      expect: { a is: ahead, a prepares: nothing }
    - rule: A site that runs the version is ready
      when: a installs v2 by USB, north names v2 prepared
      expect: { a is: ready, b is: preparing }
    - rule: A rollback run skips the preparation
      when: north completes v2, north names v1 prepared
      expect: { north is: rolling, a gets: v1 }
    - rule: So does an emergency
      when: north names v2 prepared emergency, approve north as bob, approve north as cleo
      expect: { north is: rolling, a gets: v2 }
