# Every key that a rollout can have.
kind: Rollout/v1
bundle: pos
version: 1.4.2
sites:
  matchLabels: { chain: corner }
  matchExpressions:
    - { key: ring, operator: In, values: [lab, shop] }
values: { GREETING: hello, TILLS: 4 }
prepare: { approveTakeover: true, ready: 95% }
waves:
  - name: canary
    sites: { ring: lab }
    take: 2
    soak: 30m
    success: 100%
    approve: 1
  - name: tenth
    upTo: 10%
    spread: [region]
  - name: rest
quorum: 60%
pace: { concurrent: 20, perMinute: 60, ramp: 1.5 }
failure:
  over: 2%
  minSample: 10
  then: revertWave
site:
  deadline: 20m
  offlineAfter: 5m
  reportEvery: 30s
offlineAtMost: 25%
late: last
windows:
  - { cron: "0 2 * * *", for: 3h, zone: site }
after:
  - { rollout: base, soak: 1d }
lane: emergency
laneVersion: 1.4.2
keep: [1.5.0]
crashes: pause
exclusive: true
