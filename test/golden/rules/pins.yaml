# `site revert` pins a site to its last known good version, until something better arrives.

- given: a opens, b opens, north completes v1, north completes v2
  rules:
    - rule: A pin rolls one site back
      when: b is pinned
      expect:
        b is assigned: v1 back
        b is assigned by: north-2 rollback
        a gets: nothing
        b is: ineligible
        b has code: rollback
        news: pos rolls back from 1.2.0 to 1.1.0 with site record 1
    - rule: A site that no rollout selects can be pinned
      when: b moves west, b is pinned
      expect: { b gets: v1 }
    - rule: A site without the bundle cannot be pinned
      when: c opens, c is pinned
      expect: { refusal: /does not run this bundle/ }
    - rule: A site without a previous version cannot be pinned
      when: c opens, c commits, c is pinned
      expect: { refusal: /did not run pos before/ }
    - rule: A site that is about to update cannot be pinned
      when: north names v3, b is pinned
      expect: { refusal: /version that it is assigned/ }
    - rule: A held site cannot be pinned
      when: b is held, b is pinned
      expect: { refusal: '/it is held: sale .ada, at the hub.$/' }
    - rule: A site that never had a rollout cannot be pinned
      when: c opens in the west, c installs v2 by USB, c is pinned
      expect: { refusal: /no rollout selects/ }
    - rule: A site with an unknown version cannot be pinned
      when: c installs an unknown v3 by USB, c is pinned
      expect: { refusal: /cannot roll back/ }
    - rule: A hold delays the rollback to a pin
      when: b is pinned, b is held
      expect: { b gets: nothing, b is assigned: /^v2/ }
    - rule: A pin from before a restore waits for a person
      when: b is pinned, the hub is restored
      expect: { b gets: nothing }
    - rule: A pinned site gets the record of that time
      when: b has a new secret, north completes v3, b is pinned
      expect: { b gets: v2 }

- given: a opens, b opens, north completes v1, north completes v2, b is pinned, b commits
  rules:
    - rule: A pinned site is behind
      expect: { b is behind: pinned, b gets: nothing }
    - rule: A site cannot be pinned twice
      when: b is pinned
      expect: { refusal: /already/ }
    - rule: Site retry ends a pin
      when: b is retried
      expect: { b gets: v2 }
    - rule: Site redeploy keeps a pin
      when: b has a new secret, b is redeployed
      expect: { b gets: v1#2 }
    - rule: A new run with the same version keeps a pin
      when: start north
      expect: { b gets: nothing }
    - rule: A new version in the file does not end a pin before the run admits the site
      when: north names v3 soaking
      expect: { b gets: nothing, b is behind: pinned }
    - rule: A run admits a pinned site to other content
      when: north names v3
      expect: { b gets: v3, b is behind: updating }
    - rule: A run admits a pinned site to other values
      when: north names v2+5
      expect: { b gets: v2+5 }
    - rule: The pin holds if that run is paused before the site has begun
      when: north names v3, b accepts, pause north
      expect: { b is behind: pinned }
    - rule: The pin has ended once the site has begun
      when: north names v3, b begins, pause north
      expect: { b gets: nothing, b is behind: 'no' }
    - rule: A site does not catch up to the version that a person took from it
      when: north names v3, b commits, revert north, b commits
      expect: { b gets: nothing, b is behind: pinned }
    - rule: Site retry lets that site catch up
      when: north names v3, b commits, revert north, b commits, b is retried
      expect: { b gets: v2 }
    - rule: A replaced machine gets the pinned version with its newest record
      when: b has a new record, b loses its disk
      expect: { b gets: v1#2 }
    - rule: A run that is reverted before the site has begun leaves the pin in place
      when: north names v3, b accepts, revert north, b accepts, b is pinned
      expect: { refusal: /already/ }
    - rule: A return to the pinned version ends the pin only when the site has seen it
      when: north names v1, b returns, pause north, b is pinned
      expect: { refusal: /already/ }
    - rule: A pinned site is named as pinned while it gets a new record
      when: b has a new secret, start north --records-only
      expect: { b gets: v1#2, b is behind: pinned }

- given: a opens, north completes v1, north completes v2, sites follow
  rules:
    - rule: A pinned site no longer counts as a success of its run
      when: a is pinned
      expect: { a is: ineligible, a has code: rollback }

- given: each of abc opens, north completes v1, north names v2 one-by-one
  rules:
    - rule: A retry does not take a site that waits for the pace past the others
      when: c is retried
      expect: { refusal: nothing to do, c gets: nothing }
    - rule: A redeploy gives such a site its newest record, and not the new version
      when: c has a new record, c is redeployed
      expect: { a gets: v2, c gets: v1#2 }
