# With `keep`, a file names a hotfix without reverting the version that was in its waves.

- given: a opens, b opens, c opens, north completes v1, north names v2 soaking, a commits
  rules:
    - rule: Without `keep`, a lower version takes the site off the newer one
      when: north names v1.1
      expect: { a gets: v1.1 }
    - rule: A site keeps the newer version, and the others get the hotfix
      when: north names v1.1 keeping-v2
      expect: { a gets: nothing, b gets: v1.1, north plans: b c, north leaves out: "a: it keeps 1.2.0" }
    - rule: The site still keeps it when the hotfix has completed
      when: north completes v1.1 keeping-v2
      expect: { a runs: v2, a gets: nothing, north stable: v1.1 }
    - rule: An edit of the file changes nothing of that
      when: north names v1.1 keeping-v2, north names v1.1 keeping-v2 one-by-one
      expect: { a gets: nothing }
    - rule: The newer version is not stopped, and goes on later
      when: north completes v1.1 keeping-v2, north names v2
      expect: { b gets: v2, north is blocked by: nothing }
    - rule: A revert of the hotfix leaves the newer version alone
      when: north completes v1.1 keeping-v2, revert north
      expect: { a gets: nothing, b gets: v1 }
    - rule: So does its revert in Git
      when: north completes v1.1 keeping-v2, north names v1 keeping-v2
      expect: { a gets: nothing, b gets: v1 }
    - rule: A file that comes back to the hotfix reverts, although it has `keep` again
      when: north completes v1.1 keeping-v2, north completes v2, north names v1.1 keeping-v2
      expect: { b gets: v1.1 }
    - rule: A forgotten `keep` holds no site back from a later version
      when: north completes v1.1 keeping-v2, north names v3 keeping-v2
      expect: { a gets: v3 }
    - rule: Without the line, the site gets the hotfix too
      when: north completes v1.1 keeping-v2, north names v1.1
      expect: { a gets: v1.1 }
    - rule: A hotfix does not wait for a rollout that has a higher version
      when: d opens in the south, south completes v2, north names v1.1 keeping-v2 after-south
      expect: { b gets: v1.1 }
    - rule: It waits for a rollout that gets the hotfix too
      when: d opens in the south, south names v1.1, north names v1.1 keeping-v2 after-south
      expect: { north is blocked by: after }

- given: a opens, b opens, north completes v1, north names v2 canary
  rules:
    - rule: A site that is installing the newer version may finish
      when: a begins, north names v1.1 keeping-v2, a commits
      expect: { a runs: v2, a gets: nothing }
    - rule: A site that may have begun the newer version gets no hotfix before it has reported
      when: a leaves, north names v1.1 keeping-v2, 10m pass
      expect: { a gets: nothing, b gets: v1.1 }
    - rule: It gets the hotfix if it has not begun
      when: a leaves, north names v1.1 keeping-v2, a returns, a accepts
      expect: { a gets: v1.1 }
    - rule: The failure of the newer version does not pause the hotfix
      when: a fails, north names v1.1 keeping-v2, a accepts
      expect: { north has paused for: nothing, a gets: v1.1, b gets: v1.1 }
    - rule: That pause comes back with the newer version
      when: a fails, north completes v1.1 keeping-v2, north names v2 canary
      expect: { north has paused for: gate, b gets: nothing }
