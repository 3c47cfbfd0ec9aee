# Each rollout has a stable version and a candidate. A site that runs neither of them is behind.

- given: a opens, b opens, north names v1 soaking
  rules:
    - rule: A rollout has no stable version until a run has completed
      expect:
        north stable: nothing
        north candidate: v1
        north is stopped: 'no'
        a is behind: updating
        b is behind: candidate
    - rule: Without a stable version, a new site waits for the candidate
      when: c opens
      expect: { c gets: nothing, c is behind: candidate }
    - rule: Sites have nothing to catch up to if the first version was aborted
      when: abort north
      expect: { b gets: nothing, b is behind: no-stable, north is stopped: 'yes' }

- given: a opens, b opens, north completes v1
  rules:
    - rule: A completed version is the stable version, and no candidate any more
      expect: { north stable: v1, north candidate: nothing, a is behind: 'no', north has reached: completed }
    - rule: Sites on the stable version or on the candidate are not behind
      when: north names v2 soaking, a commits
      expect: { north stable: v1, north candidate: v2, a is behind: 'no', b is behind: 'no' }
    - rule: The newest completed version is the stable one
      when: north completes v2
      expect: { north stable: v2 }
    - rule: A revert makes the version before it stable again
      when: north completes v2, revert north
      expect: { north stable: v1, north is stopped: 'yes', a is behind: rolling-back }
    - rule: A revert of a later run with the same version takes the stable version back, too
      when: north completes v2, north completes v2 everywhere, revert north, sites follow
      expect: { north stable: v1, a runs: v1 }
    - rule: An abort of a run that repeats the stable version stops that version, which stays stable
      when: north names v1 soaking, abort north
      expect: { north stable: v1 stopped }
    - rule: A failure at the sites of a wider selector leaves the version stable
      when: c opens in the south, north names v1 everywhere revertAll, c fails
      expect: { north stable: v1 stopped, a is behind: 'no' }
    - rule: A version is stable only for the selector with which it completed
      when: c opens in the south, north names v2 everywhere soaking
      expect: { c gets: nothing, c is behind: candidate }
    - rule: A site outside that selector has no stable version after a revert
      when: c opens in the south, north names v2 everywhere soaking, revert north
      expect: { c gets: nothing, c is behind: no-stable }
    - rule: A site that no rollout selects is not behind
      when: c opens in the west
      expect: { c is behind: 'no', c gets: nothing }
    - rule: A site whose record does not list the bundle is not behind
      when: c opens, c drops the bundle
      expect: { c is behind: 'no', c gets: nothing }
    - rule: A site without the bundle is not behind a version that removes it
      when: v2 removes the bundle, north completes v2, c opens
      expect: { c is behind: 'no' }
    - rule: A new site outside the scope of both versions is not behind
      when: v2 has only a in its scope, north completes v2, c opens
      expect: { c is behind: 'no', c gets: nothing, c is: absent }
    - rule: A site that the scope leaves on an older version is behind
      when: v2 has only a in its scope, north completes v2
      expect: { b is behind: ineligible }
    - rule: A new site outside the candidate's scope still gets the stable version
      when: v2 has only a in its scope, north names v2, c opens
      expect: { c gets: v1, c is behind: updating }
    - rule: A site that has never reported is named as offline after a revert
      when: north names v2, revert north, c has a record
      expect: { c gets: nothing, c is behind: offline }
    - rule: A hold is named before a missing report
      when: north names v2, revert north, c has a record, c is held
      expect: { c is behind: held }
    - rule: A site that has never reported waits for a candidate whose last wave is open
      when: north names v2, c has a record
      expect: { c is behind: candidate }
    - rule: A site that finishes a superseded candidate is updating
      when: north names v2, b begins, north names v3 soaking
      expect: { b is behind: updating, b gets: nothing, b is assigned: v2 ended }
    - rule: A site on a superseded candidate waits for the next candidate
      when: north names v2, b commits, north names v3 soaking
      expect: { b is behind: candidate, b gets: nothing }
    - rule: The hub keeps the last two runs of a rollout in memory
      when: north completes v2, north completes v3, north completes v4
      expect: { archive: north-1 north-2 }
    - rule: The run of the stable version stays in memory, however many candidates follow
      when: north names v2, north names v3, north names v4, c opens
      expect: { archive: north-2, c gets: v1 }
    - rule: An aborted run is archived like a superseded one
      when: north names v2, abort north, north names v3, north names v4
      expect: { archive: north-2 }
    - rule: A reverted run stays in memory until a later run has completed
      when: north names v2, revert north, north names v3, north names v4
      expect: { archive: nothing }
    - rule: A reverted run is archived once a later run has reached all sites
      when: north names v2, a commits, revert north, a commits, north completes v3, north names v4
      expect: { archive: north-1 north-2 }
    - rule: A reverted run stays in memory while a site still has to roll back
      when: north names v2, b commits, b is held, revert north, north completes v3, north names v4
      expect: { archive: north-1 }
    - rule: A completion in another rollout does not archive a reverted run
      when: north names v2, revert north, north names v3, north names v4, c opens in the south, south names v1,
        south names v3, south completes v4
      expect: { archive: south-1 }
    - rule: Runs of new site records do not archive the run of the file
      when: north names v2, abort north, start north --records-only, sites follow, start north --records-only,
        c opens in the south, south names v1
      expect: { archive: nothing, north candidate: v2 }
    - rule: A run of new site records does not count as the later run of a revert
      when: north names v2, revert north, start north --records-only, sites follow, north names v3
      expect: { archive: nothing }
    - rule: A site that lacks an aborted candidate is named while new records go round
      when: c opens in the south, north names v2 everywhere, abort north, start north --records-only
      expect: { c is behind: no-stable }
    - rule: A site outside the stable selector has no stable version after a completed run is reverted
      when: c opens in the south, c leaves, north completes v2 everywhere, revert north
      expect: { c is behind: no-stable }
    - rule: A version stays stopped while a run only repeats it for newer records
      when: a has a new secret, start north, c opens in the south, south names v1, abort south
      expect: { north is stopped: 'yes' }
    - rule: A new site whose stable version the rollout in after has taken back still gets it
      when: c opens in the south, south completes v2+5, north completes v2 after-south, revert south, d opens
      expect: { d gets: v2 }
