# A site that does not meet the `from` of a version first commits the versions in between.

- given: a opens, b opens, c opens, north completes v1, c leaves, north completes v2, v3 is from v2
  rules:
    - rule: A site that its wave reaches gets the step, and does not count meanwhile
      when: north names v3, c returns
      expect: { c gets: v2, c is assigned by: north-2, c is: deferred, c is behind: step }
    - rule: The run names the versions
      when: north names v3, c returns
      expect: { c has reason: it needs 1.2.0 before 1.3.0 }
    - rule: A site that does not answer when it gets its step is offline
      when: north names v3, 6m pass
      expect: { c gets: v2, c is: offline, c has reason: it needs 1.2.0 before 1.3.0 }
    - rule: It is no longer offline when it begins the step
      when: north names v3, 6m pass, c returns, c begins
      expect: { c is: deferred }
    - rule: It gets the version after its step, although it was offline and the run has a pace
      when: north names v3 one-by-one, sites follow, 6m pass, c returns, c commits
      expect: { c gets: v3 }
    - rule: A site takes no step before its wave
      when: north names v3 soaking, c returns
      expect: { c gets: nothing, c is: pending }
    - rule: A step must be committed before the next version begins
      when: north names v3, c returns, c verifies
      expect: { c is assigned: v2, c is in north-2: verifying }
    - rule: The site then gets the version
      when: north names v3, c returns, c commits
      expect: { c gets: v3, c is: notified, c is in north-2: succeeded }
    - rule: A site that meets `from` needs no step
      when: north names v3
      expect: { a gets: v3 }
    - rule: A new site needs no step
      when: north completes v3, d opens
      expect: { d gets: v3 }
    - rule: A site that returns after the run has completed gets the step
      when: north completes v3, c returns
      expect: { c gets: v2 }
    - rule: A site that catches up gets the step, although its run was archived
      when: north completes v3, north names v4, revert north, north names v5, revert north, c returns
      expect: { c gets: v2, c is behind: step }
    - rule: The run of a step leaves the memory when no site needs it
      when: north completes v3, north names v4, revert north, c returns, sites follow
      expect: { c runs: v3, archive: north-1 north-2 }
    - rule: A pause of the run keeps a site from its step
      when: north names v3, pause north, c returns
      expect: { c gets: nothing }
    - rule: A freeze keeps a site from its step
      when: north completes v3, the fleet is frozen, c returns
      expect: { c gets: nothing, c is behind: paused }
    - rule: A step waits for the window of today's file
      when: north names v3 nightly, c returns
      expect: { c gets: nothing, c is behind: window }
    - rule: A held site takes no step
      when: north completes v3, c is held, c returns
      expect: { c gets: nothing, c is behind: held }
    - rule: A step shares the pace with the run
      when: north names v3 one-by-one, c returns
      expect: { a gets: v3, c gets: nothing, c is behind: pace }
    - rule: A site takes its step before it is asked for a dry run
      when: north names v3 prepared, c returns
      expect: { c gets: v2, c prepares: nothing, c is: deferred }
    - rule: It prepares the version after its step
      when: north names v3 prepared, c returns, c commits
      expect: { c prepares: v3 }
    - rule: A failed step does not count against the run
      when: north names v3 revertAll, c returns, c fails
      expect: { north is: rolling, c is: deferred, c gets: nothing, c is behind: step-failed }
    - rule: Site retry repeats a failed step
      when: north names v3, c returns, c fails, c is retried, c commits
      expect: { c runs: v2, c gets: v3 }
    - rule: A revert of the version takes the site back only to its step
      when: north names v3, c returns, c commits, c commits, revert north
      expect: { c gets: v2 }
    - rule: A site that has taken its step stays there if the version is reverted
      when: north names v3, c returns, c verifies, revert north, c commits
      expect: { c runs: v2, c gets: nothing }
    - rule: A machine that has lost its disk takes the step for the data in its cluster
      when: north completes v3, c returns, c loses its disk
      expect: { c gets: v2 }
    - rule: A renamed file keeps the steps of the old one
      when: north completes v3, north is renamed east, sites follow, 6m pass, sites follow, c returns
      expect: { c gets: v2 }
    - rule: A hotfix with a lower number does not meet `from`, although it was published later
      when: c returns, c installs v1.1 by USB, north names v3
      expect: { c gets: v2 }

- given: a opens, b opens, c opens, d opens, north completes v1, c leaves, d leaves, north completes v2+5 half-present
  rules:
    - rule: A step has the values with which it completed last
      when: north completes v2+6 half-present, v3 is from v2, north names v3+7, c returns
      expect: { c gets: v2+6 }
    - rule: A site takes several steps one after the other
      when: v3 is from v2, north completes v3 half-present, v4 is from v3, north names v4, c returns, c commits
      expect: { c runs: v2+5, c gets: v3, c has reason: it needs 1.3.0 before 1.4.0 }
    - rule: A site skips the versions that no `from` asks for
      when: north completes v3 half-present, v4 is from v3, north names v4, c returns
      expect: { c gets: v3 }
    - rule: A failed step pauses that step for other sites
      when: v3 is from v2, north completes v3 half-present, c returns, c fails, d returns
      expect: { d gets: nothing, d is behind: failures, north allows: /resume/ }
    - rule: A person lets the other sites take the step
      when: v3 is from v2, north completes v3 half-present, c returns, c fails, resume the catching up of north, d returns
      expect: { d gets: v2+5, c gets: nothing }

- given: a opens, b opens, c opens, north completes v1, c leaves, north names v2, a commits, b commits
  rules:
    - rule: A version that has not completed is no step, and the site waits
      when: v3 is from v2, north names v3, c returns
      expect:
        c gets: nothing
        c is: deferred
        c is behind: 'no'
        c has reason: '1.3.0 needs 1.2.0 first, which has not completed in this rollout'
    - rule: The run completes without such a site, and names it
      when: v3 is from v2, north names v3 half-present, c returns, a commits, b commits
      expect: { north is: completed, c is behind: no-step }
    - rule: A stopped version is no step
      when: abort north, v3 is from v2, north names v3, c returns
      expect: { c gets: nothing, c has reason: '1.3.0 needs 1.2.0 first, which was reverted or aborted' }
    - rule: A higher version takes the place of a stopped step
      when: abort north, north completes v3, v4 is from v2, north names v4, c returns
      expect: { c gets: v3 }
    - rule: Another rollout can bring the missing version
      when: v3 is from v2, north completes v3, c returns, west names v2 only-c, c commits, west loses its file, north names v3
      expect: { c gets: v3 }

- given: a opens, b opens, c opens, north completes v1, c leaves
  rules:
    - rule: A version that has completed only for other labels is no step
      when: north completes v2 only-a, v3 is from v2, north names v3, c returns
      expect: { c gets: nothing, c has reason: '/which has completed only for other labels/' }
    - rule: A version that the site may not run is no step
      when: v2 has only a in its scope, north completes v2, v3 is from v2, north names v3, c returns
      expect: { c gets: nothing, c has reason: '/which the site may not run/' }
    - rule: A version that was reverted after it had completed is no step
      when: north completes v2, revert north, v3 is from v2, north names v3, c returns
      expect: { c gets: nothing, c has reason: '/which was reverted or aborted/' }
    - rule: The stop of another version is not the reason why a step is missing
      when: north names v2, north names v2.1, abort north, v3 is from v2, north names v3, c returns
      expect: { c has reason: '/which has not completed in this rollout/' }
    - rule: A removal is no step
      when: v2 removes the bundle, north completes v2, north completes v3, v4 is from v2, north names v4, c returns
      expect: { c gets: v3 }
    - rule: The run says if the repository lacks the version that `from` names
      when: v3 is from v2, north names v3, c returns
      expect: { c has reason: '/which the fleet repository does not have/' }
    - rule: A site that has the content already needs no step for other values
      when: v3 is from v2, c returns, c installs v3 by USB, north names v3+5
      expect: { c gets: v3+5 }
    - rule: A site does not begin a step while it installs something else
      when: north completes v2, v3 is from v2, c returns, c begins an unknown v1.1, north names v3
      expect: { c is behind: step, c is assigned by: nothing }
    - rule: A site that a person has reverted from a step does not take it again
      when: north completes v2, c returns, c commits, c is pinned, c commits, v3 is from v2, north names v3
      expect: { c gets: nothing }

- given: a opens, c opens, north completes v1, c leaves, north completes v2, v3 is from v2, north completes v3
  rules:
    - rule: A step is still served after many later runs
      when: north names v4, north names spring, revert north
      expect: { c gets: v2 }
