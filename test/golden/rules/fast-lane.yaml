# The fast lane shortens the soaks of planned waves, and changes nothing else.

- given: each of s1 to s40 opens, north completes v1
  rules:
    - rule: Planned waves soak for two days
      when: north names v2 planned
      expect: { north soaks: 120m 1440m 1440m 0m }
    - rule: In the fast lane, each of these waves soaks for 15 minutes
      when: north names v2 planned fast
      expect: { north soaks: 15m 15m 15m 0m }

- given: a opens, b opens, north completes v1
  rules:
    - rule: A fast run needs no approval, and still begins with one site
      when: north names v2 planned fast
      expect: { north is held by: updating, north soaks: 15m 0m }
    - rule: A failure pauses a fast run
      when: north names v2 canary fast, a fails
      expect: { north is: paused, b gets: nothing }
    - rule: A written wave keeps its soak
      when: north names v2 soaking fast, a commits, 1h pass, a accepts
      expect: { north soaks: 43200m 0m, b gets: nothing }
    - rule: A written wave keeps its approval
      when: north names v2 approved fast, a commits
      expect: { north is held by: approval, b gets: nothing }
    - rule: A fast run waits for `after`
      when: north names v2 planned fast after-south
      expect: { north is blocked by: after, a gets: nothing, b gets: nothing }
    - rule: A fast run waits for its window
      when: north names v2 planned fast nightly
      expect: { a gets: nothing, b gets: nothing }
    - rule: A fast run waits for the end of a freeze
      when: the fleet is frozen, north names v2 planned fast
      expect: { north is blocked by: freeze, a gets: nothing, b gets: nothing }
    - rule: A fast run waits while the fleet is paused
      when: the fleet is paused, north names v2 planned fast
      expect: { north is blocked by: fleet }
    - rule: A merge into the fast lane ends no pause of a person
      when: north names v2 soaking, pause north, apply gives north v3 planned fast
      expect: { north has paused for: person }
    - rule: The lane does not end the pause of a version that has failed
      when: north names v2 canary, a fails, north names v2 planned fast
      expect: { north has paused for: gate, b gets: nothing }
    - rule: The lane does not start a reverted version again
      when: north names v2 soaking, revert north, north names v2 planned fast
      expect: { refusal: /does not start it again/, a gets: nothing, b gets: nothing }
    - rule: The lane does not shorten the soak of later site records
      when: north completes v2 planned fast, a has a new secret, b has a new secret, start north
      expect: { north soaks: 60m 0m }
