# People pause, abort, approve, promote, skip and retry.

- given: each of abc opens, north completes v1, north names v2, a begins
  rules:
    - rule: An update that has begun goes on during a pause
      when: pause north
      expect: { north says: "Paused by ada: test. a (applying) may still finish.", a is assigned: v2 ended }
    - rule: The status names both people who have paused the run
      when: pause north, pause north as bob
      expect: { north says: "/^Paused by ada: test. It is also paused by bob: test./" }
    - rule: A resume assigns the version again
      when: pause north, a commits, resume north
      expect: { a is: succeeded, b gets: v2, c gets: v2 }
    - rule: A completed run cannot be paused
      when: each of abc commits, pause north
      expect: { refusal: "/is completed; pause is possible in these phases: planned, preparing, rolling, paused/" }
    - rule: It cannot be aborted either
      when: each of abc commits, abort north
      expect: { refusal: /is completed; abort is possible in these phases/ }
    - rule: An abort withdraws the version from the sites that have not begun
      when: abort north
      expect: { north says: "Aborted by ada: test.", a is assigned: v2 ended, b is: pending, b gets: nothing }
    - rule: A site that returns after an abort gets nothing
      when: b leaves, 5m pass, abort north, b returns, 1h pass
      expect: { b gets: nothing }
    - rule: An aborted run cannot be resumed
      when: abort north, resume north
      expect: { refusal: "/is aborted; resume is possible in these phases: paused/" }
    - rule: A retry needs a site that has failed
      when: retry north
      expect: { refusal: "no site to retry: none has failed" }
    - rule: A retry concerns all sites that have failed
      when: b begins, each of ab fails, retry north
      expect: { north is: rolling, a gets: v2, b gets: v2 }
    - rule: A site that fails again pauses the run again
      when: a fails, retry north, a fails
      expect: { north is: paused, a is: reverted }
    - rule: It can be retried once more
      when: a fails, retry north, a fails, retry north
      expect: { a is: notified, a gets: v2 }
    - rule: A skipped site gets nothing, and does not count
      when: skip north --site b, each of ac commits
      expect: { north says: "Completed: 2 of 2 sites are updated.", b is: skipped, b gets: nothing }
    - rule: Only a site of the run can be skipped
      when: skip north --site f
      expect: { refusal: /has no site f/ }
    - rule: A site that has failed may be skipped
      when: each of bc commits, a fails, skip north --site a, resume north
      expect: { north is: completed, a is: skipped }
    - rule: A run that a deleted file has paused lets its updates finish
      when: north loses its file
      expect: { north says: /^Paused because its file cannot be used.* a \(applying\) may still finish/ }
    - rule: A person may resume it
      when: north loses its file, resume north
      expect: { b gets: v2 }

- given: each of abc opens, north completes v1, ada gives north v2 canary approve=2, a commits
  rules:
    - rule: A wave that needs approvals waits for them
      expect:
        north says: Wave "lab" has 0 of 2 approvals. ada started the run and cannot approve it.
        b gets: nothing
    - rule: The person who started the run cannot approve it
      when: approve north --wave lab
      expect: { refusal: "ada started north-2: somebody else must approve it" }
    - rule: Nobody counts twice
      when: approve north --wave lab as bob, approve north --wave lab as Bob
      expect: { north says: "/^Wave \"lab\" has 1 of 2 approvals, from bob/" }
    - rule: An approval must name its wave
      when: approve north as bob
      expect: { refusal: "approve needs the name of the wave that is open: lab" }
    - rule: That is the open wave, and not the next one
      when: approve north --wave rest as bob
      expect: { refusal: "/is not open: wave lab is open now; to open rest, approve wave lab/" }
    - rule: Promote does not replace an approval
      when: approve north --wave lab as bob, promote north --wave lab as bob
      expect: { refusal: 1 more approval required }
    - rule: An approval does not replace healthy sites
      when: approve north --wave lab as bob, a falls ill, approve north --wave lab as cleo
      expect: { b gets: nothing }
    - rule: The next wave opens when the wave has both
      when: approve north --wave lab as bob, a falls ill, approve north --wave lab as cleo, a recovers
      expect: { b gets: v2 }

- given: each of ab opens, north completes v1, ada gives north v2 emergency soaking nightly
  rules:
    - rule: An emergency does not begin with one approval
      when: approve north as bob
      expect:
        north says: The start of the run has 1 of 2 approvals, from bob. ada started the run and cannot approve it.
    - rule: The person who started an emergency cannot approve it
      when: approve north
      expect: { refusal: /ada started north-2/ }
    - rule: An emergency waits neither for a window nor for a soak
      when: approve north as bob, approve north as cleo, a commits
      expect: { b gets: v2 }

- given: each of abcde opens, north completes v1, north names v2 lab=abcd soak=30d quorum=100%, a commits, 5m pass
  rules:
    - rule: Promote opens the next wave without a quorum or a soak
      when: promote north --wave lab
      expect: { north says: /^In wave "rest"/, e gets: v2 }
    - rule: To promote the last wave completes the run
      when: promote north --wave lab, promote north --wave rest
      expect: { north says: "/^Completed: 1 of 5 sites is updated/", e gets: v2 }
    - rule: A second person who promotes the same wave learns which one is open now
      when: promote north --wave lab, promote north --wave lab as bob
      expect: { refusal: "wave lab of north-2 is not open: wave rest is open now", north is: rolling }
    - rule: So does one who pauses that wave
      when: promote north --wave lab, pause north --wave lab as bob
      expect: { refusal: "wave lab of north-2 is not open: wave rest is open now" }
