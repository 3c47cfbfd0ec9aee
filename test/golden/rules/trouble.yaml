# A wave passes when its sites have had one soak with no more downtime than is usual:
# docs/reference/rollout-rules.md#the-comparison

- given: each of abcdef runs base, each of abcdef sees base healthy, north completes v1, 2h pass, the hub has history, north names v2 three-soaking, sites follow
  rules:
    - rule: One site alone makes no version suspect
      when: a sees base unhealthy, 2h pass
      expect: { north is held by: soaking }
    - rule: Two of three sites do in a calm fleet, but that is not certain
      when: each of ab sees base unhealthy, 61d pass
      expect: { north is held by: /^suspect/, north is: rolling }
    - rule: Downtime that sites often had in the same hours is no evidence
      when: each of abcdef often had bundle base for 2h, 2m pass, each of ab sees base unhealthy, 1h pass
      expect: { north is held by: soaking }
    - rule: Short outages of the past do not explain a long one
      when: each of abcdef often had bundle base for 10m, 2m pass, each of ab sees base unhealthy, 1h pass
      expect: { north is held by: suspect soaking }
    - rule: Downtime that is usual for its site does not count
      when: each of ab daily had bundle base for 2h, 2m pass, each of ab sees base unhealthy, 1h pass
      expect: { north is held by: soaking }
    - rule: It counts once it has outlasted the usual time
      when: each of ab daily had bundle base for 2h, 2m pass, each of ab sees base unhealthy, 3h pass
      expect: { north is held by: suspect soaking }
    - rule: A later outage of the fleet does not clear a version whose sites have not recovered
      when: each of ab sees base unhealthy, 2h pass, each of cdef sees base unhealthy, 1h pass
      expect: { north is held by: suspect soaking }
    - rule: The run names the bundle and compares
      when: each of ab sees base unhealthy, 3h pass, 1m pass
      expect: { north says: 'The run waits, because base has been unhealthy for 3 h or more at 2 of 3 sites in wave "lab" since their update to the version. That happened to 0 of 3 other sites, and normally happens to 1 site in 84. This concerns a, b. Also, wave "lab" has soaked for 23 h of 30 d.' }
    - rule: An outage that has ended still counts
      when: each of ab sees base unhealthy, 20m pass, each of ab sees base healthy, 20m pass
      expect: { north is held by: suspect soaking }
    - rule: So does one that comes and goes
      when: each of ab sees base unhealthy, 3m pass, each of ab sees base healthy, 1h pass, each of ab sees base unhealthy, 3m pass, each of ab sees base healthy
      expect: { north is held by: suspect soaking }
    - rule: An outage of less than offlineAfter does not
      when: each of ab sees base unhealthy, 4m pass, each of ab sees base healthy
      expect: { north is held by: soaking }
    - rule: Certain harm only holds the run for two soaks
      when: each of abc sees base unhealthy, 59d pass
      expect: { north is: rolling }
    - rule: Harm that begins hours after the update counts too
      when: 2h pass, each of ab sees base unhealthy
      expect: { north is held by: suspect soaking }
    - rule: Resume accepts the downtime so far
      when: each of ab sees base unhealthy, 30m pass, resume north, 1h pass
      expect: { north is held by: soaking }
    - rule: Later trouble counts again
      when: each of ab sees base unhealthy, resume north, each of ab sees base healthy, each of bc sees base unhealthy
      expect: { north is held by: suspect soaking }
    - rule: Resume is refused if the run only soaks
      when: resume north
      expect: { refusal: /resume is possible in these phases/ }
    - rule: Promote accepts the trouble so far
      when: each of ab sees base unhealthy, promote north --wave lab, d commits, e commits, f commits
      expect: { north is: completed }
    - rule: The end of a person's pause accepts nothing
      when: each of ab sees base unhealthy, pause north, resume north
      expect: { north is held by: suspect soaking }
    - rule: Trouble that other sites have too is no evidence
      when: each of ab sees base unhealthy, d sees base unhealthy
      expect: { north is held by: soaking }
    - rule: A bundle that is updating is not harmed
      when: each of ab sees base verifying, each of ab sees base reverting
      expect: { north is held by: soaking }
    - rule: It is harmed if its rollback does not help
      when: each of ab sees base verifying, 40m pass, each of ab sees base stuck
      expect: { north is held by: suspect soaking }
    - rule: Neither an update nor silence ends the harm
      when: each of ab sees base unhealthy, a sees base verifying, b leaves
      expect: { north says: /at 2 of 3 sites/ }
    - rule: Trouble during the update of another bundle does not count
      when: each of ab runs till, each of ab sees till verifying, each of ab sees base unhealthy, 1h pass
      expect: { north is held by: soaking }
    - rule: It counts if it outlasts the commit
      when: each of ab runs till, each of ab sees till verifying, each of ab sees base unhealthy, 1h pass, each of ab sees till healthy
      expect: { north is held by: suspect soaking }
    - rule: Silence holds a run, and never pauses it
      when: each of abc leaves, 5m pass, 61d pass
      expect: { north says: '/^The run waits, because 3 of 3 sites in wave "lab" have been offline for 61 d or more since their update to the version. That happened to 0 of 3 other sites/', north is: rolling }
    - rule: A link that comes and goes holds it too
      when: each of ab leaves, 45m pass, each of ab returns, 3h pass
      expect: { north is held by: suspect soaking }
    - rule: Many breaks count, although one long outage elsewhere had more downtime
      when: d leaves, 5h pass, d returns, each of ab leaves, 6m pass, each of ab returns, each of ab leaves, 6m pass, each of ab returns, each of ab leaves, 6m pass, each of ab returns, each of ab leaves, 6m pass, each of ab returns
      expect: { north says: /2 of 3 sites in wave "lab" have been offline 4 times or more/ }
    - rule: Short drops do not hide dead sites
      when: each of abcdef often had silence for 8m, 2m pass, each of ab leaves, 40m pass
      expect: { north is held by: suspect soaking }
    - rule: Time without a hub is no downtime
      when: each of ab leaves, the hub is down for 2h, each of ab returns
      expect: { north is held by: soaking }
    - rule: The run names its least likely trouble
      when: each of ab sees base unhealthy, each of abc leaves, 5m pass
      expect: { north says: /^The run waits. because 3 of 3 sites in wave "lab" have been offline/ }
    - rule: A short silence is nothing
      when: each of ab leaves, 4m pass
      expect: { north is held by: soaking }
    - rule: Silence that the other sites share is no evidence
      when: each of abde leaves, 5m pass
      expect: { north is held by: soaking }
    - rule: Neither is silence that sites often had
      when: each of abcdef often had silence for 1h, 2m pass, each of ab leaves, 30m pass
      expect: { north is held by: soaking }
    - rule: Nor a night
      when: each of abc daily had silence for 9h, 2m pass, each of abc leaves, 8h pass
      expect: { north is held by: /^(?!suspect)/ }
    - rule: Restarts are counted
      when: each of ab restarts, each of ab restarts
      expect: { north says: /^The run waits. because 2 of 3 sites in wave "lab" have restarted 2 times or more/ }
    - rule: A restart each night is usual
      when: each of abc daily had restarts, 2m pass, each of abc restarts
      expect: { north is held by: soaking }
    - rule: Restarts do not count while another bundle updates
      when: each of ab runs till, each of ab sees till verifying, each of ab restarts, each of ab sees till healthy
      expect: { north is held by: soaking }
    - rule: Broken sites pause the run after their deadline
      when: each of abc falls ill, 30m pass
      expect: { north is held by: stayed-broken too-few-healthy, north has reached: failed }
    - rule: They must stay broken for all of it
      when: each of abc falls ill, 20m pass, each of ab recovers, each of ab falls ill, 20m pass
      expect: { north is: rolling }
    - rule: One broken site only lets it wait
      when: a falls ill, 5h pass
      expect: { north is held by: too-few-healthy, north is: rolling }
    - rule: A fix reaches all sites of the unfinished version
      when: each of ab sees base unhealthy, 30m pass, north names v3 three-soaking, a commits
      expect: { b gets: v3, c gets: v3, north is held by: /^suspect/ }
    - rule: Inherited downtime keeps it from other sites
      when: each of ab sees base unhealthy, 30m pass, north names v3 four-soaking, a commits
      expect: { c gets: v3, d gets: nothing }
    - rule: It never pauses the next version
      when: each of abc sees base unhealthy, 30m pass, north names v3 three-soaking, sites follow, 61d pass, each of abc accepts
      expect: { north is: rolling, north says: /since their update to an earlier version that did not complete/ }
    - rule: It does not keep that version from earlier waves
      when: each of bc sees base unhealthy, 30m pass, north names v3 canary, sites follow
      expect: { b runs: v3, c runs: v3 }
    - rule: A later wave that lacks the harmful version stays closed, although it has an unfinished one
      when: 1h pass, north names v3 soaking, a commits, a sees base unhealthy, north names v4 canary, sites follow
      expect: { north is held by: /^suspect/, a runs: v4, b runs: v2 }
    - rule: An edit of the file in between does not open them
      when: 1h pass, north names v3 soaking, a commits, a sees base unhealthy, north names v3 soaking one-by-one, north names v4 canary, sites follow
      expect: { north is held by: /^suspect/, a runs: v4, b runs: v2 }
    - rule: Dead sites hold the next versions, which they never get
      when: each of ab leaves, 2d pass, north names v3 any-two, 5m pass, sites follow, north names v4 any-two, 5m pass, sites follow
      expect: { north is held by: /^suspect/, north begins with: a b c f, f runs: v1 }
    - rule: That also holds if two merges follow each other at once
      when: each of ab leaves, 2d pass, north names v3 any-two, north names v4 any-two, 5m pass, sites follow
      expect: { north is held by: /^suspect/, f runs: v1 }
    - rule: A fix ends the downtime of links that came and went
      when: each of ab leaves, 45m pass, each of ab returns, north names v3 three-soaking, sites follow
      expect: { north is held by: soaking }
    - rule: Trouble that was no evidence against a version is none against the next one
      when: a sees base unhealthy, north names v3 three-soaking, sites follow
      expect: { north is held by: soaking }
    - rule: Sites that an unfinished version has broken are not excused
      when: each of ab has a broken till, 10m pass, north names v3 three-soaking, sites follow
      expect: { north is held by: /^suspect/ }
    - rule: A version that mends the harm goes on
      when: each of ab sees base unhealthy, 30m pass, north names v3 three-soaking, sites follow, each of ab sees base healthy, sites follow
      expect: { north is held by: soaking }
    - rule: An unrelated version inherits the trouble, also through another run
      when: each of ab sees base unhealthy, 30m pass, north names v3 three-soaking, north names v4 canary, sites follow
      expect: { north is held by: /^suspect/, d runs: v1 }
    - rule: A revert accepts the downtime so far
      when: each of ab leaves, 1h pass, revert north, sites follow, north names v3 any-two, 5m pass, sites follow
      expect: { north is held by: /^(?!suspect)/ }
    - rule: A renamed file inherits the trouble
      when: each of ab sees base unhealthy, north is renamed west, sites follow
      expect: { west is held by: suspect soaking }
    - rule: An edit of the file does not forget silent sites
      when: each of ab leaves, 5m pass, north names v2 canary, 5m pass, sites follow
      expect: { d runs: v1, north is held by: /^suspect/ }
    - rule: A general outage that still lasts does not hold up the next version
      when: each of abcdef sees base unhealthy, promote north --wave lab, d commits, north names v3 three-soaking, each of abc commits
      expect: { north is held by: soaking }
    - rule: The next run does not ask again about accepted trouble
      when: each of ab sees base unhealthy, 30m pass, resume north, north names v3 canary, sites follow
      expect: { north is: completed }
    - rule: A rollback run does not wait
      when: each of ab sees base unhealthy, 30m pass, north names v1 canary, sites follow
      expect: { north is: completed }
    - rule: An emergency run does not wait
      when: each of ab sees base unhealthy, 30m pass, north names v3 canary emergency, approve north, approve north as bob, sites follow
      expect: { north is: completed }

- given: each of abcdef runs base, each of abcdef sees base healthy, north completes v1, 2h pass
  rules:
    - rule: A hub without history only holds the run
      when: north names v2 three-soaking, sites follow, each of abc sees base unhealthy, 61d pass
      expect: { north is: rolling }
    - rule: One of three sites is enough for it
      when: north names v2 three-soaking, sites follow, a sees base unhealthy
      expect: { north is held by: suspect soaking }
    - rule: The run says that the hub has too little history
      when: north names v2 three-soaking, sites follow, a sees base unhealthy
      expect: { north says: /That happened to 0 of 3 other sites. The hub has too little history of this fleet/ }
    - rule: One restart is nothing there
      when: north names v2 three-soaking, sites follow, each of abc restarts
      expect: { north is held by: soaking }
    - rule: Two restarts within twelve hours hold the run
      when: north names v2 patient-waves, a commits, a restarts, 11h pass, a restarts
      expect: { north is held by: /^suspect/ }
    - rule: So does a hub with less than a quarter of the fleet to compare with
      when: the hub has history, north names v2 all-soaking, sites follow, each of abcde sees base unhealthy, 61d pass
      expect: { north is: rolling, north is held by: /^suspect/ }
    - rule: One site makes a version suspect if it is the whole wave
      when: the hub has history, north names v2 soaking, a commits, a sees base unhealthy
      expect: { north is held by: suspect soaking }
    - rule: A whole first wave is suspect, although the past would explain it
      when: each of abcdef often had bundle base for 9h, north names v2 three-soaking, sites follow, 2m pass, each of abc sees base unhealthy, 1h pass
      expect: { north is held by: suspect soaking }
    - rule: A version that breaks all of its first wave pauses on a new hub too
      when: north names v2 three-soaking, sites follow, each of abc falls ill, 30m pass
      expect: { north is: paused }
    - rule: It also pauses if sites often had so much trouble
      when: each of abcdef often had bundle pos for 9h, north names v2 three-soaking, sites follow, 2m pass, each of abc falls ill, 30m pass
      expect: { north is: paused }
    - rule: The broken sites must be a quorum of the wave
      when: north names v2 three-soaking, a commits, a falls ill, each of bc accepts, 30m pass
      expect: { north is held by: /^suspect/ }
    - rule: It also pauses if no other site is left
      when: north names v2 all-soaking, sites follow, each of abcdef falls ill, 30m pass
      expect: { north is: paused }
    - rule: The failure rule can revert it
      when: north names v2 three-soaking revertAll, sites follow, each of abc falls ill, 30m pass
      expect: { north is: reverting, a gets: v1 }
    - rule: It does not pause if the other sites have broken too
      when: north names v2 three-soaking, sites follow, each of abcde falls ill, 1h pass
      expect: { north is held by: too-few-healthy }
    - rule: No further site of the open wave gets a suspect version
      when: north names v2 three-soaking, a commits, a sees base unhealthy
      expect: { b gets: nothing }
    - rule: A site that has begun its update finishes it
      when: north names v2 three-soaking, a commits, b begins, a sees base unhealthy, b commits
      expect: { b is: succeeded }
    - rule: The sites get the version when the suspicion ends
      when: north names v2 three-soaking, a commits, a sees base unhealthy, a sees base healthy
      expect: { b gets: v2 }
    - rule: A bundle that was unhealthy before is not harmed
      when: each of ab sees base unhealthy, north names v2 three-soaking, sites follow
      expect: { north is held by: soaking }
    - rule: A site whose own bundle was unhealthy before can still be harmed
      when: a has a broken till, north names v2 three-soaking, sites follow, a sees base unhealthy
      expect: { north says: /base has been unhealthy at 1 of 3 sites/ }
    - rule: Old trouble at other sites excuses nothing
      when: d sees base unhealthy, 1h pass, north names v2 three-soaking, sites follow, each of ab sees base unhealthy
      expect: { north says: /happened to 0 of 2 other sites/ }
    - rule: A site that has long been offline is not compared
      when: d leaves, 1h pass, north names v2 three-soaking, sites follow, each of ab sees base unhealthy
      expect: { north says: /happened to 0 of 2 other sites/ }
    - rule: Restarts during the update do not count
      when: north names v2 three-soaking, each of abc verifies, each of abc restarts, each of abc restarts, each of abc commits
      expect: { north is held by: soaking }
    - rule: An emergency run does not wait for its own harm
      when: north names v2 canary emergency, approve north, approve north as bob, a verifies, a sees base unhealthy, a commits, sites follow
      expect: { north is: completed }
    - rule: One broken canary reverts a run that asks for it, after a whole soak
      when: north names v2 four-soaking revertAll, sites follow, a falls ill, 2d pass, 1m pass
      expect: { north is: reverting }
    - rule: Until then it only waits
      when: north names v2 four-soaking revertAll, sites follow, a falls ill, 47h pass
      expect: { north is: rolling }
    - rule: It does not revert if the other sites have that trouble too
      when: north names v2 four-soaking revertAll, sites follow, each of ae falls ill, 3d pass
      expect: { north is: rolling }
    - rule: Nor if the wave can pass without the site
      when: north names v2 three-of-four-soaking revertAll, sites follow, a falls ill, b leaves, 3d pass
      expect: { north is: rolling }
    - rule: Nor for a site that an earlier version has broken
      when: north names v2 four-soaking, sites follow, a falls ill, north names v3 four-soaking revertAll, sites follow, 3d pass
      expect: { north is: rolling }
    - rule: A broken canary of a passed wave reverts it too
      when: north names v2 patient-waves revertAll, a commits, b verifies, a falls ill, 31m pass
      expect: { north is: reverting }
    - rule: One of six sites is a coincidence
      when: north names v2 all-soaking, sites follow, a sees base unhealthy
      expect: { north is held by: soaking }
    - rule: Trouble of different bundles does not add up
      when: each of abcdef runs till, each of abcdef sees till healthy, north names v2 all-soaking, sites follow, a sees base unhealthy, b sees till unhealthy
      expect: { north is held by: soaking }
    - rule: The run does not complete
      when: north names v2, each of abcdef verifies, each of abcdef sees base unhealthy, each of abcdef commits
      expect: { north is held by: suspect }
    - rule: An outage that the later waves had before their update stays excused to the end
      when: north names v2 three-soaking, sites follow, 1h pass, each of abcdef sees base unhealthy, 30d pass, each of abc has been healthy for 30d, sites follow
      expect: { north is: completed }
    - rule: The same harm in another rollout excuses nothing
      when: each of def moves south, south names v2, north names v2 three-soaking, sites follow, each of abcdef sees base unhealthy
      expect: { north is held by: suspect soaking }
    - rule: Neither does the harm of another version there
      when: each of def moves south, south names v3, north names v2 three-soaking, sites follow, each of abcdef sees base unhealthy
      expect: { north is held by: suspect soaking }
    - rule: A completed run leaves no trouble to the next one
      when: north completes v2, each of ab sees base unhealthy, north names v3 canary, sites follow
      expect: { north is: completed }

# When a suspect version pauses its run: docs/reference/rollout-rules.md#the-comparison
- given: each of abcdef runs base, each of abcdef sees base healthy, north completes v1, 2h pass, the hub has history, north names v2 lab-of-an-hour revertAll, each of abc commits
  rules:
    - rule: Harm that has been certain for eight hours pauses the run, and never reverts it
      when: each of abc sees base unhealthy, 8h pass
      expect: { north is held by: /^harmed/, north is: paused, north has reached: failed, a gets: nothing }
    - rule: Until then the run only waits
      when: each of abc sees base unhealthy, 479m pass
      expect: { north is: rolling }
    - rule: Silence does not keep the harm from pausing the run
      when: each of abc sees base unhealthy, each of abc leaves, 5m pass, 8h pass
      expect: { north is: paused }
    - rule: An outage that has ended by then does not pause it
      when: each of abc sees base unhealthy, 450m pass, each of abc sees base healthy, 45m pass
      expect: { north is held by: /^suspect/, north is: rolling }
    - rule: An outage that has ended delays the run by one soak
      when: each of abc sees base unhealthy, 20m pass, each of abc sees base healthy, 59m pass
      expect: { north is held by: /^suspect/ }
    - rule: The run then goes on by itself
      when: each of abc sees base unhealthy, 20m pass, each of abc sees base healthy, 61m pass
      expect: { d gets: v2 }
    - rule: Patches of the lab only delay it
      when: each of abc restarts, 20m pass, each of abc restarts, 61m pass
      expect: { d gets: v2 }
    - rule: Machines that keep restarting pause it
      when: each of abc restarts, 55m pass, each of abc restarts, 55m pass, each of abc restarts, 55m pass, each of abc restarts, 55m pass, each of abc restarts, 55m pass, each of abc restarts, 55m pass, each of abc restarts, 55m pass, each of abc restarts, 55m pass, each of abc restarts, 55m pass, each of abc restarts
      expect: { north is held by: /^restarted/ }
    - rule: Different kinds of trouble do not add up to eight hours
      when: each of abc sees base unhealthy, 390m pass, each of abc sees base healthy, 30m pass, each of abc restarts, 35m pass, each of abc restarts, 55m pass
      expect: { north is: rolling }

# What a site can say about a version: docs/reference/rollout-rules.md#when-a-wave-passes
- given: each of abcdef opens, north completes v1, 2h pass, the hub has history
  rules:
    - rule: No site starts while a rollback has not shown whether the version has failed
      when: north names v2 four-soaking, each of bc commits, 1h pass, a begins to roll back
      expect: { north is held by: rolling-back too-few-healthy, d gets: nothing, north is: rolling }
    - rule: The others do not wait for a rollback beyond its deadline
      when: north names v2 four-soaking, each of bc commits, 1h pass, a begins to roll back, 29m pass, a accepts, 1m pass
      expect: { d gets: v2 }
    - rule: Nor for a site that has fallen silent in its rollback
      when: north names v2 four-soaking, each of bc commits, 1h pass, a begins to roll back, a leaves, 5m pass
      expect: { d gets: v2 }
    - rule: Nor for a site that was unhealthy before its update
      when: a has a broken till, north names v2 four-soaking, each of bc commits, 1h pass, a begins to roll back
      expect: { d gets: v2 }
    - rule: A site that falls silent in its update is offline
      when: north names v2 four-soaking, a verifies, a leaves, 5m pass
      expect: { a is: offline }
    - rule: It stays offline after a restart of the hub
      when: north names v2 four-soaking, a verifies, a leaves, 5m pass, a is unknown to a new hub
      expect: { a is: offline }
    - rule: A site that is healthy again after its rollback is a failure
      when: north names v2 four-soaking, each of bc commits, 1h pass, a begins to roll back, a ends its rollback
      expect: { north is: paused, a gets: nothing }
    - rule: A site that stays unhealthy after its rollback is only broken
      when: north names v2 four-soaking, each of bcd commits, 1h pass, a begins to roll back, a cannot end its rollback, 5h pass
      expect: { north is held by: too-few-healthy }
    - rule: It tries once more when it is healthy
      when: north names v2 four-soaking, each of bcd commits, 1h pass, a begins to roll back, a cannot end its rollback, a ends its rollback
      expect: { a gets: v2, north is: rolling }
    - rule: It does not try a third time, also after an edit of the file
      when: north names v2 four-soaking, each of bcd commits, 1h pass, a begins to roll back, a cannot end its rollback, a ends its rollback, a begins to roll back, a cannot end its rollback, north names v2 three-of-four-soaking, a accepts, a ends its rollback
      expect: { a is: reverted, north is: paused }
    - rule: A late site tries once more too, and pauses no catching up
      when: a leaves, north completes v2, a returns, a begins to roll back, a cannot end its rollback, a ends its rollback
      expect: { a gets: v2, north stable: v2 }
    - rule: A broken site counts against success, also while it is offline
      when: north names v2 three-of-four-soaking, sites follow, 3h pass, each of ab falls ill, each of ab leaves, 1h pass
      expect: { a is: offline, north is held by: suspect too-few-healthy }
    - rule: A silent site does not count in a wave that tolerates losses
      when: north names v2 three-of-four-soaking, each of bcd commits, a verifies, 20m pass, a leaves, 2d pass, each of bcd has been healthy for 2d
      expect: { e gets: v2 }
    - rule: A wave that needs all of its sites waits for it
      when: north names v2 four-soaking, each of bcd commits, a verifies, 20m pass, a leaves, 2d pass, each of bcd has been healthy for 2d
      expect: { e gets: nothing, north is held by: too-few-healthy }
    - rule: A site that comes late does not begin the soak again
      when: a leaves, north names v2 four-soaking, 5m pass, each of bcd commits, 25h pass, a returns, a commits, a has been healthy for 1m, each of bcd has been healthy for 2d
      expect: { e gets: v2 }
    - rule: A site that restarts keeps its healthy time
      when: north names v2 four-soaking, sites follow, each of abcd has been healthy for 1m, 1d pass, each of abcd has been healthy for 1d
      expect: { e gets: v2 }
    - rule: A quorum must have gathered the soak
      when: north names v2 four-soaking, sites follow, 2d pass, a has been healthy for 2d, each of bcd accepts
      expect: { e gets: nothing }
    - rule: An unusual break restarts the soak of a wave that needs all of its sites
      when: north names v2 four-soaking, sites follow, 3h pass, a falls ill, a recovers, 1d pass, each of abcd has been healthy for 2d
      expect: { e gets: nothing, north is held by: soaking }
    - rule: A break that its site also had in the last week does not
      when: a once had bundle pos for 5m, north names v2 four-soaking, sites follow, 3h pass, a falls ill, 4m pass, a recovers, 1d pass, each of abcd has been healthy for 2d
      expect: { e gets: v2 }
    - rule: A longer break does
      when: a once had bundle pos for 5m, north names v2 four-soaking, sites follow, 3h pass, a falls ill, 6m pass, a recovers, 1d pass, each of abcd has been healthy for 2d
      expect: { e gets: nothing }
    - rule: The wave passes a soak after the break
      when: north names v2 four-soaking, sites follow, 3h pass, a falls ill, a recovers, 1d pass, each of abcd has been healthy for 2d, 1d pass
      expect: { e gets: v2 }
    - rule: Breaks do not restart the soak of a tolerant wave
      when: north names v2 three-of-four-soaking, sites follow, 3h pass, each of abc falls ill, each of abc recovers, 1d pass, each of abcd has been healthy for 2d
      expect: { e gets: v2 }
    - rule: The start of the Pods after a reboot is no break
      when: north names v2 four-soaking, sites follow, 3h pass, a restarts, a falls ill, a recovers, 1d pass, each of abcd has been healthy for 2d
      expect: { e gets: v2 }
    - rule: A reboot does not excuse a long break
      when: north names v2 four-soaking, sites follow, 3h pass, a falls ill, 1h pass, a restarts, a recovers, 1d pass, each of abcd has been healthy for 2d
      expect: { e gets: nothing }
    - rule: Resume accepts the silence of a passed wave
      when: north names v2 patient-waves, a commits, b verifies, 20m pass, a leaves, 5m pass, b commits, resume north
      expect: { c gets: v2 }

# The choice of sites: docs/reference/rollout-rules.md#the-plan
- given: each of abcdef opens, north completes v1
  rules:
    - rule: A fix goes first to the sites that have the unfinished version, although they are unhealthy
      when: north names v2 three-soaking, each of bc commits, b falls ill, north names v3 any-two
      expect: { north begins with: b c }
    - rule: So does the version after it
      when: north names v2 three-soaking, each of bc commits, north names v3 any-two, north names v4 any-two
      expect: { north begins with: b c }
    - rule: Sites that have been silent for a day are no canaries
      when: each of abde leaves, 1d pass, north names v2 any-two
      expect: { north begins with: c f }
    - rule: One that has fallen silent with the unfinished version stays in its wave
      when: north names v2 three-soaking, each of abc commits, a leaves, 1d pass, north names v3 any-two
      expect: { north begins with: a b c }
