# Failures pause other rollouts: docs/reference/rollout-rules.md#failures-in-another-rollout

- given: a opens, b opens, c opens in the south, d opens in the south, north completes v1, south completes v1
  rules:
    - rule: A run that waits by after is not paused as well
      when: south names v2, north names v2 after-south, each of cd fails
      expect: { north is: planned, north status: after }
    - rule: A run that waits for a third rollout is paused
      when: south names v2, north names v2 after-west, each of cd fails
      expect: { north is blocked by: /elsewhere/ }
    - rule: A run that has begun is paused by failures in the rollout for which it had waited
      when: south completes v2, north names v2 after-south, e opens in the west, e installs v1 by USB, south names v2
        western, e fails
      expect: { north is blocked by: elsewhere }
    - rule: A loss is no failure, so it pauses no other rollout
      when: north names v2, south names v2, c has lost web, c commits
      expect: { south is: paused, north is blocked by: nothing }
    - rule: Failures of a rollback run pause no other rollout
      when: south completes v2, south completes v3, north names v2, south names v2, each of cd fails
      expect: { south is: paused, north is blocked by: nothing }
    - rule: Failures of new site records pause no other rollout
      when: south completes v2, north names v2, each of cd has a new secret, start south, each of cd fails
      expect: { south is: paused, north is blocked by: nothing }
    - rule: A run for new site records is not paused by failures elsewhere
      when: north completes v2, a has a new secret, start north, south names v2, each of cd fails
      expect: { south is: paused, north is blocked by: nothing }
    - rule: A run that its own failures have paused does not wait for the other rollout, too
      when: north names v2, south names v2, each of ab begins, each of cd fails, each of ab fails
      expect: { north is blocked by: gate, south is blocked by: gate }

- given: a opens, c opens in the south, d opens in the south, north completes v1, south completes v1, north names v2,
    south names v2 at-noon, each of cd fails
  rules:
    - rule: The pause lasts while a retry waits for its window
      when: 3h pass, retry south
      expect: { c is in south: deferred, north is blocked by: elsewhere }
    - rule: The pause lasts while a retry has not reached its sites
      when: the fleet is paused, retry south
      expect: { north is blocked by: /elsewhere/ }
    - rule: The pause lasts if a customer aborts the other run
      when: retry south, abort south as customer
      expect: { north is blocked by: elsewhere }
    - rule: The pause lasts if a customer reverts the other run
      when: revert south as customer
      expect: { north is blocked by: elsewhere }

- given: a opens in the south, b opens in the south, c opens, north completes v1, south completes v1, north names v2,
    south names v2 canary, a fails
  rules:
    - rule: The pause ends with a successful retry, while later waves are still updating
      when: retry south, a commits
      expect: { south is: rolling, north is blocked by: nothing }
    - rule: The pause ends when the other run completes without the result of its retry
      when: retry south, promote south --wave lab, b commits
      expect: { south is: completed, north is blocked by: nothing }
