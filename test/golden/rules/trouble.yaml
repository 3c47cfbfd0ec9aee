# Trouble counts against a version only if the updated sites have more of it than is usual:
# docs/reference/rollout-rules.md#the-comparison

- given: each of abcdef runs base, each of abcdef sees base healthy, north completes v1, 2h pass, the hub has history, north names v2 three-soaking, sites follow
  rules:
    - rule: One of three sites makes the version suspect in a calm fleet, but never pauses the run
      when: a sees base unhealthy, 2h pass
      expect: { north is held by: suspect soaking, north is: rolling }
    - rule: Trouble that the last week predicts is no evidence
      when: base fails daily, 1h pass, a sees base unhealthy
      expect: { north is held by: soaking }
    - rule: Later trouble of the fleet does not clear a version whose sites have not recovered
      when: 1h pass, a sees base unhealthy, base fails daily, 1h pass
      expect: { north is held by: suspect soaking }
    - rule: A long soak does not dilute early evidence
      when: base fails daily, each of ab sees base unhealthy, 20m pass, c sees base unhealthy, 5m pass
      expect: { north is held by: suspect soaking }
    - rule: The run names the bundle and compares
      when: each of ab sees base unhealthy
      expect: { north says: 'The run waits, because base turned unhealthy at 2 of 3 sites in wave "lab" after the update to the version, and at 0 of 3 elsewhere. This still lasts at a, b. Also, wave "lab" has soaked for 23 h of 30 d.' }
    - rule: The run goes on by itself when the sites recover
      when: each of ab sees base unhealthy, 20m pass, each of ab sees base healthy, 20m pass
      expect: { north is held by: soaking }
    - rule: Strong evidence pauses the run after its deadline
      when: each of ab sees base unhealthy, 30m pass
      expect: { north is held by: harmed soaking, north has reached: failed }
    - rule: The evidence must be strong throughout the deadline
      when: each of ab sees base unhealthy, 20m pass, a sees base healthy, a sees base unhealthy, 20m pass
      expect: { north is: rolling }
    - rule: Harm that begins hours after the update counts too
      when: 2h pass, each of ab sees base unhealthy, 30m pass
      expect: { north is: paused }
    - rule: Resume accepts the trouble so far
      when: each of ab sees base unhealthy, 30m pass, resume north, 1h pass
      expect: { north is held by: soaking }
    - rule: It does so while the run only waits, too
      when: a sees base unhealthy, resume north
      expect: { north is held by: soaking }
    - rule: Later trouble counts again
      when: a sees base unhealthy, resume north, each of bc sees base unhealthy, 30m pass
      expect: { north is: paused }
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
    - rule: Trouble that other sites get much later excuses nothing
      when: a sees base unhealthy, 1h pass, each of de sees base unhealthy
      expect: { north is held by: suspect soaking }
    - rule: A site whose bundle is updating is not compared
      when: each of ab sees base unhealthy, d sees base verifying
      expect: { north says: /at 0 of 2 elsewhere/ }
    - rule: A bundle that is updating is not harmed
      when: each of ab sees base verifying, each of ab sees base reverting
      expect: { north is held by: soaking }
    - rule: It is harmed if its rollback does not help
      when: each of ab sees base verifying, 40m pass, each of ab sees base stuck
      expect: { north is held by: suspect soaking }
    - rule: Neither an update nor silence ends the harm
      when: each of ab sees base unhealthy, a sees base verifying, b leaves
      expect: { north says: /at 2 of 3 sites/ }
    - rule: Trouble after a later update of another bundle only holds the run
      when: each of ab runs till, each of ab sees till verifying, each of ab sees base unhealthy, 1h pass
      expect: { north is held by: suspect soaking }
    - rule: Silence holds a run, and never pauses it
      when: each of ab leaves, 5m pass, 2h pass
      expect: { north says: '/^The run waits, because 2 of 3 sites in wave "lab" fell silent after the update to the version, and 0 of 3 elsewhere/', north is: rolling }
    - rule: Silence does not keep other trouble from pausing the run
      when: each of ab sees base unhealthy, each of abc leaves, 5m pass, 30m pass
      expect: { north is: paused }
    - rule: The run names its least likely trouble
      when: a sees base unhealthy, each of bc leaves, 5m pass
      expect: { north says: /^The run waits. because 2 of 3 sites in wave "lab" fell silent/ }
    - rule: A short silence is nothing
      when: each of ab leaves, 4m pass
      expect: { north is held by: soaking }
    - rule: Silence that the other sites share is no evidence
      when: each of abde leaves, 5m pass
      expect: { north is held by: soaking }
    - rule: Neither is silence that the last week predicts
      when: links fail daily, 1h pass, a leaves, 5m pass
      expect: { north is held by: soaking }
    - rule: Nor a usual silence
      when: a is usually silent now, a leaves, 5m pass
      expect: { north is held by: soaking }
    - rule: One restart is nothing
      when: each of abc restarts
      expect: { north is held by: soaking }
    - rule: Neither is one restart each night
      when: each of abc restarts, 23h pass, each of abc restarts
      expect: { north is held by: soaking }
    - rule: Repeated restarts pause the run
      when: each of ab restarts, each of ab restarts, 30m pass
      expect: { north is held by: restarted soaking }
    - rule: They stop counting after twelve hours
      when: a restarts, a restarts, 12h pass
      expect: { north is held by: soaking }
    - rule: Broken sites pause the run in the same way
      when: each of ab falls ill, 30m pass
      expect: { north is held by: stayed-broken too-few-healthy }
    - rule: One broken site only lets it wait
      when: a falls ill, 5h pass
      expect: { north is held by: suspect too-few-healthy, north is: rolling }
    - rule: A fix can start at the harmed sites
      when: each of ab sees base unhealthy, 30m pass, north names v3 three-soaking, a commits
      expect: { b gets: v3, c gets: nothing, north is: rolling }
    - rule: Inherited trouble does not count while a site applies the next version
      when: each of ab sees base unhealthy, 30m pass, north names v3 three-soaking, a begins
      expect: { c gets: v3 }
    - rule: Trouble that was no evidence against a version is none against the next one
      when: base fails daily, 5h pass, a sees base unhealthy, north names v3 three-soaking, sites follow
      expect: { north is held by: soaking }
    - rule: Sites that an unfinished version has broken are not excused
      when: each of ab has a broken till, 10m pass, north names v3 three-soaking, sites follow
      expect: { north is held by: /^suspect/ }
    - rule: A version that mends the harm goes on
      when: each of ab sees base unhealthy, 30m pass, north names v3 three-soaking, sites follow, each of ab sees base healthy, sites follow
      expect: { north is held by: soaking }
    - rule: An unrelated version inherits the trouble, also through another run
      when: each of ab sees base unhealthy, 30m pass, north names v3 three-soaking, north names v4 canary, sites follow
      expect: { north is held by: suspect, d runs: v1 }
    - rule: It also inherits trouble that a revert has not ended
      when: each of ab sees base unhealthy, revert north, sites follow, north names v3 canary, sites follow
      expect: { north is held by: suspect, d runs: v1 }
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
      when: north names v2 three-soaking, sites follow, each of abc sees base unhealthy, 2h pass
      expect: { north is held by: suspect soaking }
    - rule: So does a hub with less than a quarter of the fleet to compare with
      when: the hub has history, north names v2 all-soaking, sites follow, each of abc sees base unhealthy, 2h pass
      expect: { north is held by: suspect soaking }
    - rule: A version that breaks all of its first wave pauses on a new hub too
      when: north names v2 three-soaking, sites follow, each of abc falls ill, 30m pass
      expect: { north is: paused }
    - rule: It also pauses if the last week predicts so much trouble
      when: pos fails daily, north names v2 three-soaking, sites follow, 20h pass, each of abc falls ill, 30m pass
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
      expect: { north says: /base turned unhealthy at 1 of 3 sites/ }
    - rule: Old trouble at other sites excuses nothing
      when: d sees base unhealthy, 1h pass, north names v2 three-soaking, sites follow, each of ab sees base unhealthy
      expect: { north says: /at 0 of 2 elsewhere/ }
    - rule: A site that has long been offline is not compared
      when: d leaves, 1h pass, north names v2 three-soaking, sites follow, each of ab sees base unhealthy
      expect: { north says: /at 0 of 2 elsewhere/ }
    - rule: Restarts during the update do not count
      when: north names v2 three-soaking, each of abc verifies, each of abc restarts, each of abc restarts, each of abc commits
      expect: { north is held by: soaking }
    - rule: An emergency run does not wait for its own harm
      when: north names v2 canary emergency, approve north, approve north as bob, a verifies, a sees base unhealthy, a commits, sites follow
      expect: { north is: completed }
    - rule: Harm never reverts a run
      when: the hub has history, north names v2 three-soaking revertAll, sites follow, each of ab sees base unhealthy, 30m pass
      expect: { north is: paused, a gets: nothing }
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

# What a site can say about a version: docs/reference/rollout-rules.md#when-a-wave-passes
- given: each of abcdef opens, north completes v1, 2h pass, pos fails daily, links fail daily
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
      expect: { a is: offline, north is held by: too-few-healthy }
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
    - rule: A break counts against success for a whole soak
      when: north names v2 four-soaking, sites follow, 3h pass, a falls ill, a recovers, 1d pass, each of abcd has been healthy for 2d
      expect: { e gets: nothing, north is held by: soaking }
    - rule: The wave passes a soak after the break
      when: north names v2 four-soaking, sites follow, 3h pass, a falls ill, a recovers, 1d pass, each of abcd has been healthy for 2d, 1d pass
      expect: { e gets: v2 }
    - rule: A tolerant wave can do without that site
      when: north names v2 three-of-four-soaking, sites follow, 3h pass, a falls ill, a recovers, 1d pass, each of abcd has been healthy for 2d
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
    - rule: That also holds if they have the unfinished version
      when: north names v2 three-soaking, each of abc commits, a leaves, 1d pass, north names v3 any-two
      expect: { north begins with: b c }
