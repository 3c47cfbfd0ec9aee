# A wave passes when enough of its sites are available, healthy and have soaked.

- given: each of abcde opens, north completes v1
  rules:
    - rule: A wave pauses if all of its sites have a result, and too few are healthy
      when: north names v2 lab=abcd success=90% over=50% minSample=4, each of abc commits, d fails
      expect:
        north says: /^Paused because the version failed at 1 of 4 sites in wave "lab", whose gate needs 4 healthy/
        d is assigned: v2 ended
        e gets: nothing
    - rule: A wave waits for the last site that it needs
      when: north names v2 lab=abcd success=90%, each of abc commits
      expect: { north says: /3 of 4 sites are updated and healthy. The run waits for d/, e gets: nothing }
    - rule: A wave passes as soon as enough sites are healthy
      when: north names v2 lab=abcd success=75%, each of abc commits
      expect: { north says: /^In wave "rest"/, e gets: v2 }
    - rule: A later failure within the limits does not pause the run
      when: north names v2 lab=abcd success=75% over=50% minSample=4, each of abc commits, d fails
      expect: { north is: rolling, e gets: v2 }
    - rule: Even a wave that needs no success needs one healthy site
      when: north names v2 success=0%
      expect: { north says: /and the gate needs 1/ }
    - rule: One site is then enough
      when: north names v2 success=0%, a commits
      expect: { north says: "/^Completed: 1 of 5 sites is updated.* are behind/" }
    - rule: A wave that can still pass goes on after a failure
      when: north names v2 success=80% over=50% minSample=5, a fails
      expect: { north is: rolling, b gets: v2 }
    - rule: A wave that can no longer pass pauses before its other sites have a result
      when: north names v2 success=80% over=50% minSample=5, a fails, b refuses
      expect: { north says: "/failed at 2 of 5 sites in wave \"all\", whose gate needs 4 healthy/", c gets: nothing }
    - rule: The failure limit does not apply before minSample sites have a result
      when: north names v2 success=40% over=25% minSample=4, each of ab fails, c commits
      expect: { north is: rolling }
    - rule: It applies with the result that completes the sample
      when: north names v2 success=60% over=25% minSample=4, each of ab fails, each of cd commits
      expect: { north says: "/failed at 2 of 4 sites in wave \"all\", which is more than 25%/", e gets: nothing }
    - rule: If a wave is smaller than the sample, all of its sites are the sample
      when: north names v2 lab=abcd success=75% over=10% minSample=9, a fails, each of bcd commits
      expect: { north says: "/failed at 1 of 4 sites in wave \"lab\", which is more than 10%/", e gets: nothing }

- given: each of abcd opens, north completes v1, each of abcd has been healthy for 1s,
    north names v2 success=50% soak=10m reportEvery=1d, each of abc commits
  rules:
    - rule: The soak counts from when enough sites were healthy
      when: a has been healthy for 9m, b has been healthy for 6m
      expect: { north says: /^Wave "all" has soaked for 6 min of 10 min. 3 of 4 sites/ }
    - rule: The other sites do not delay the end of the soak
      when: a has been healthy for 13m, b has been healthy for 10m
      expect: { north is: completed }
    - rule: Time at the hub does not end a soak without a report
      when: 11m pass
      expect: { north status: soaking }

- given: each of abc opens, north completes v1, north names v2 canary
  rules:
    - rule: The failure of the only site of a wave keeps the version from all others
      when: a verifies, a fails
      expect:
        north says: Paused because the version failed at 1 of 1 sites in wave "lab". At a, the objects did not become
          healthy.
        b gets: nothing
    - rule: A resume checks the same gate again
      when: a fails, resume north
      expect: { north is: paused, b gets: nothing }
    - rule: A fix goes through the same wave
      when: a fails, north names v3 canary, a commits
      expect: { b gets: v3 }
    - rule: A stuck site counts as failed
      when: a verifies, a gets stuck
      expect: { a is: failed, a has code: unhealthy, north is: paused }
    - rule: The wave passes after a resume if that site has recovered
      when: a gets stuck, a installs v2 by USB, a accepts, resume north
      expect: { a is: succeeded, b gets: v2 }
    - rule: A report from before the assignment proves nothing
      when: a installs v2 by USB
      expect: { a is: notified, b gets: nothing }
    - rule: Neither does a report of the old version
      when: a accepts
      expect: { a is: applying, b gets: nothing }
    - rule: Nor one with other values
      when: a installs v2+5 by USB, a accepts
      expect: { a is: applying, b gets: nothing }
    - rule: Nor one with an unhealthy object
      when: a falls ill, a commits
      expect: { a is: verifying, b gets: nothing }

- given: each of abc opens, north completes v1, north names v2 soaking, a commits
  rules:
    - rule: A healthy report counts only while it is fresh
      when: 4m pass
      expect: { a is: verifying }
    - rule: The next report counts again
      when: 4m pass, a accepts
      expect: { a is: succeeded }
    - rule: Reports about a superseded version do not count for the next one
      when: north names v3 canary, a accepts
      expect: { north-2 is: superseded, north says: /^In wave "lab"/, b gets: nothing }

# A wave that has passed is still watched.

- given: each of abcde opens, north completes v1, north names v2 lab=abcd deadline=10m, each of abcd commits
  rules:
    - rule: A failure in an earlier wave pauses the run, and names that wave
      when: e begins, a gets stuck with v2
      expect: { north says: /^Paused because the version failed at 1 of 4 sites in wave "lab".* e \(applying\) may/ }
    - rule: A site of an earlier wave that becomes unhealthy keeps the run from completing
      when: a falls ill, e commits
      expect:
        north says: /^In the earlier wave "lab", 1 of 4 sites has become unhealthy with the version/
        a is: verifying
    - rule: One such site does not pause the run, even after its deadline
      when: a falls ill, 9m pass, a accepts, 2m pass
      expect: { a is: timedOut, north is: rolling }
    - rule: Sites of an earlier wave report less often
      expect: { a reports every: 200s, e reports every: 60s }

# Offline and held sites do not count, as long as the wave has its quorum.

- given: each of abcde opens, north completes v1
  rules:
    - rule: Sites that do not answer still count until offlineAfter
      when: north names v2 lab=abcd, 298s pass
      expect: { a is: notified, north is held by: updating }
    - rule: Without a quorum the wave waits, and does not pause
      when: north names v2 lab=abcd, 1h pass
      expect:
        north says: /^In wave "lab", too few sites are available. 0 of 4 sites are available, and the gate needs 2/
    - rule: Half of the sites are a quorum
      when: north names v2 lab=abcd, 1h pass, each of ab commits
      expect: { c is: offline, e gets: v2 }
    - rule: One site less is not
      when: north names v2 lab=abcd, 1h pass, a commits
      expect: { north is held by: quorum, e gets: nothing }
    - rule: A site that returns before its wave has passed counts again
      when: north names v2 lab=abcd, 5m pass, c begins, each of ab commits
      expect: { north says: /2 of 3 sites are updated and healthy. The run waits for c \(applying\). d is offline/ }
    - rule: A completed run names the site that is still offline
      when: north names v2, 5m pass, each of abcd commits
      expect:
        north says: "Completed: 4 of 5 sites are updated. e is offline, and gets the version when it connects."
    - rule: That site counts when it has the version days later
      when: north names v2, 5m pass, each of abcd commits, 2d pass, e commits
      expect: { north says: "Completed: 5 of 5 sites are updated." }
    - rule: A site that its people hold does not count, and gets nothing
      when: a is held on site, north names v2
      expect: { north says: /0 of 4 sites are updated.* a is held/, a gets: nothing }
    - rule: A site that is held after it has accepted has not failed
      when: north names v2 quorum=100%, each of bcde commits, a is held on site
      expect: { a is: held, north says: "/4 of 5 sites are available, and the gate needs 5. a is held/" }
    - rule: A held site gets the version when the hold ends, also after the run has completed
      when: a is held on site, north names v2, each of bcde commits, a accepts
      expect: { north is: completed, a gets: v2 }
    - rule: A wave that needs all of its sites waits for one that falls silent with the version
      when: north names v2 soak=30d deadline=10m reportEvery=10s, each of abcde commits, 9m pass, each of abcd accepts,
        1m pass, each of abcd accepts
      expect: { north says: /4 of 5 sites are healthy with the version. The run waits for e \(offline\)/ }
    - rule: A site that falls silent after it has accepted does not count for the quorum
      when: north names v2 soak=30d success=50% quorum=100% deadline=10m, each of abcd commits, e begins, 11m pass,
        each of abcd accepts
      expect: { e is: offline, north is held by: /quorum/ }
    - rule: A version is suspect if its only site accepts it and falls silent
      when: north names v2 canary, a accepts, a leaves, 30m pass
      expect: { north says: /1 of 1 sites in wave "lab" has been offline for 30 min or more since its update/ }
    - rule: The run names only the downtime that has passed
      when: north names v2 canary, a accepts, a leaves, 598s pass
      expect: { north says: /has been offline for 9 min or more/ }

# `offlineAtMost` is about all sites of the run, and `quorum` about those of a wave.

- given: each of abcde opens, north completes v1, north names v2 canary offlineAtMost=20%
  rules:
    - rule: As many offline sites as the limit allows pause nothing
      when: d leaves
      expect: { north is: rolling }
    - rule: One more pauses the run, although the open wave has its quorum
      when: d leaves, e leaves
      expect: { north says: "/^Paused because 2 of 5 sites were offline, which is more than 20%/", a gets: nothing }
    - rule: The run goes on after a resume when enough sites are back
      when: d leaves, e leaves, e returns, resume north
      expect: { a gets: v2 }
    - rule: Sites that do not answer their assignment are offline too
      when: a commits, b begins, 5m pass
      expect: { north says: /^Paused because 3 of 5 sites were offline.* b \(applying\) may still finish/ }
    - rule: So are sites that fall silent during their update
      when: a commits, each of bcde begins, 29m pass, each of bc commits, 1m pass
      expect: { north says: /^Paused because 2 of 5 sites were offline/, d is: offline }

# A site that joins during a run belongs to a wave that has not opened.

- given: each of abc opens, north completes v1
  rules:
    - rule: By default it joins the next wave
      when: north names v2 three-waves, d opens, a commits
      expect: { north says: /^In wave "early"/, d is: notified }
    - rule: With late last it joins the last wave
      when: north names v2 three-waves late=last, d opens, a commits
      expect: { north says: /^In wave "early"/, d is: pending }
    - rule: With late ignore it joins none
      when: north names v2 ignoring-late, d opens, each of abc commits
      expect: { north says: "Completed: 3 of 3 sites are updated.", d is: absent }

- given: a opens, b opens in the south, north completes v1, south completes v1, north names v2 an-hour-after-south
  rules:
    - rule: A run waits for the rollout in its after
      expect: { north says: The run waits for rollout south to complete with this version., a gets: nothing }
    - rule: A pause and a resume do not end that wait
      when: pause north, resume north
      expect: { north is: planned, a gets: nothing }
    - rule: It then waits for the soak
      when: south completes v2, 59m pass
      expect: { north says: "The run waits for rollout south, which has soaked for 59 min of 1 h.", a gets: nothing }
    - rule: It begins after the soak
      when: south completes v2, 60m pass
      expect: { a gets: v2 }
    - rule: A rollback run does not wait for the other rollout
      when: south completes v2, 60m pass, a commits, north names v1 an-hour-after-south
      expect: { north is: rolling, a gets: v1 }
