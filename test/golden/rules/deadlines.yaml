# `offlineAfter` is for sites that have not accepted their assignment, and `deadline` for the others.

- given: each of abc opens, north completes v1, north names v2 offlineAfter=10m deadline=1h, a begins, b commits
  rules:
    - rule: A site that does not answer still counts before offlineAfter
      when: 9m pass
      expect: { c is: notified }
    - rule: After that it is offline, but a site that has accepted is not
      when: 10m pass
      expect: { c is: offline, a is: applying }
    - rule: The run waits for a site that is silent at its deadline
      when: 1h pass, b accepts
      expect: { a is: offline, north is held by: /too-few-healthy/ }

- given: a opens, b opens, north completes v1
  rules:
    - rule: A site that reports and never accepts is not offline
      when: north names v2 deadline=10m, 4m pass, a reports, 4m pass
      expect: { a is: notified, b is: offline }
    - rule: It times out at the deadline
      when: north names v2 deadline=10m, 4m pass, a reports, 4m pass, a reports, 2m pass
      expect: { a is: timedOut, a has code: assignment, north says: "/At a, the update did not start in time/" }
    - rule: After a resume it gets its assignment again
      when: north names v2 deadline=10m, 4m pass, a reports, 4m pass, a reports, 2m pass, resume north
      expect: { a is: notified, a gets: v2, north is: rolling }
    - rule: If the run goes on, the site stays timed out when it reports again
      when: north names v2 success=50% soak=30d over=60% deadline=10m reportEvery=1d, b commits, 4m pass, a reports,
        4m pass, a reports, 2m pass, a reports
      expect: { a is: timedOut, north status: soaking }

# A site that downloads images has changed nothing yet.

- given: a opens, north completes v1, north names v2 deadline=10m offlineAfter=15m
  rules:
    - rule: A download has no deadline
      when: a downloads, 12m pass, a downloads, 12m pass
      expect: { a is: notified, north says: /The run waits for a \(downloading images\)/ }
    - rule: A site that falls silent during its download is offline
      when: a downloads, 16m pass
      expect: { a is: offline }
    - rule: The deadline begins when the download ends
      when: a downloads, 12m pass, a begins, 9m pass
      expect: { a is: applying }
    - rule: It then applies as usual
      when: a downloads, 12m pass, a begins, 10m pass
      expect: { a is: offline }
    - rule: A link that dies during the download says nothing about the version
      when: a accepts, a downloads, a leaves, 1h pass
      expect: { north is held by: quorum }
    - rule: The run completes when that site has the version
      when: a accepts, a downloads, a leaves, 1h pass, a returns, a verifies, a commits
      expect: { north is: completed }
    - rule: A pause withdraws the version from a site that downloads
      when: a downloads, pause north
      expect: { a is: pending, a gets: nothing }
    - rule: The site gets it again after the resume
      when: a downloads, pause north, resume north
      expect: { a gets: v2, north says: /The run waits for a \(downloading images\)/ }

- given: a opens, b opens, north completes v1, north names v2 deadline=10m reportEvery=5m, each of ab waits for a node
  rules:
    - rule: A site that waits for one of its nodes has no deadline
      when: 14m pass, each of ab waits for a node, 14m pass
      expect: { a is: verifying, north is: rolling }
    - rule: It is offline if it no longer reports
      when: 14m pass, a waits for a node, 14m pass
      expect: { a is: verifying, b is: offline }
    - rule: Its deadline begins when the node is back
      when: 14m pass, each of ab waits for a node, 5m pass, a verifies, 9m pass
      expect: { a is: verifying }
    - rule: It times out after that deadline
      when: 14m pass, each of ab waits for a node, 5m pass, a verifies, 9m pass, a verifies, 1m pass
      expect: { a is: timedOut, a has code: unhealthy }

- given: each of abc opens, north completes v1, north names v2 at-noon deadline=3d offlineAfter=4h, a begins,
    b downloads, 2h pass
  rules:
    - rule: The end of the window withdraws the version from the sites that have not begun
      expect: { b is: deferred, b gets: nothing, c is: deferred, c gets: nothing }
    - rule: An update that has begun goes on
      expect: { a is: applying, a is assigned: /^v2 ended/ }
    - rule: The wave waits for the next window, and nothing has failed
      when: a commits
      expect: { north says: "/^In wave \"rest\", sites wait for their window. 1 of 3 sites is available/" }
    - rule: The next window continues from there
      when: a commits, 22h pass
      expect: { b gets: v2, c gets: v2 }
