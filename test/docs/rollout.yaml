title: Rollout files
intro: |
  `rollouts/<name>.yaml` on the branch `main` moves sites to a version of a bundle. A commit that
  changes `version` starts a run. How a run works: [rollout.md](../operate/rollout.md). `skerry rollout plan
  rollouts/<name>.yaml` shows which site is in which wave, and `skerry rollout schema` prints a JSON
  schema for editors.
examples:
  - title: The file that `skerry release` writes
    text: |
      kind: Rollout/v1
      bundle: pos
      version: 1.4.2
      sites: {}
      waves: auto
  - title: A rollout with its own waves
    text: |
      kind: Rollout/v1
      bundle: pos
      version: 1.4.2
      sites: { role: store }
      values: { REPLICAS: 2 }
      prepare: { ready: 99%, approveTakeover: true }
      waves:
        - { name: lab, sites: { ring: lab }, soak: 10m, success: 100% }
        - { name: canary, take: 2%, spread: [region, model], soak: 2h, success: 90%, approve: 1 }
        - { name: early, upTo: 25%, soak: 1d, success: 95% }
        - { name: rest, success: 95% }
      quorum: 50%
      pace: { concurrent: 200, perMinute: 300, ramp: 1.5 }
      failure: { over: 2%, minSample: 5, then: revertWave }
      crashes: warn
      site: { deadline: 30m, offlineAfter: 5m, reportEvery: 60s }
      offlineAtMost: 20%
      late: next
      windows: [{ cron: "0 2 * * *", for: 3h, zone: site }]
      after: [{ rollout: pos-staging, soak: 1d }]
  - title: An emergency
    isInGuide: true
    text: |
      kind: Rollout/v1
      bundle: pos
      version: 1.4.3
      sites: {}
      lane: emergency
      laneVersion: 1.4.3
  - title: A hotfix, while some sites have a newer version
    isInGuide: true
    text: |
      kind: Rollout/v1
      bundle: pos
      version: 1.4.3-hotfix.1
      keep: [1.4.3]
      sites: {}
  - title: Sites that stay on one version, whatever other rollouts bring
    text: |
      kind: Rollout/v1
      bundle: pos
      version: 1.4.2
      sites: { region: west }
      exclusive: true
keys:
  kind: The format of the file.
  bundle: The bundle that is rolled out.
  version: A published version of the bundle. A lower one than before is a revert.
  sites: The sites of the rollout. Only sites that have the bundle in their record take part.
  values: >-
    Values for variables that the bundle declares with `settable: hub`.
  prepare.ready: >-
    Before the first wave, all sites fetch the version and try it in a dry run. The first wave starts when this
    share of them is ready.
  prepare.approveTakeover: >-
    A site that does not run the bundle yet [waits for an approval](rollout-rules.md#approve-a-takeover) if its dry
    run shows that values would change or Pods would restart.
  quorum: The share of a wave's sites that must be online, not held, and in their window before the next wave starts.
  pace.concurrent: How many sites may update at once.
  pace.perMinute: How many sites are given the version in any minute.
  pace.ramp: >-
    How many sites may update at once for each site that is already healthy on the version. The minimum is one site.
  failure.over: The share of a wave's finished sites that may fail. If more fail, `failure.then` applies. With your own waves, the default is `0%`.
  failure.minSample: How many sites of a wave must have finished before `failure.over` counts. With your own waves, the default is `1`.
  failure.then: >-
    After too many failures, `pause` stops the run, `revertWave` also reverts the failed wave, and `revertAll` reverts all waves.
  crashes: >-
    With `pause`, the run pauses if the hub [blames its version for crashes](../operate/crashes.md). With `warn`,
    the hub only lists them and sends an alert.
  site.deadline: >-
    How long a site may take until it is healthy. The time starts when it is given the version, and again when it
    accepts. After that, a connected site that has not committed the version counts as failed.
  site.offlineAfter: A site that is disconnected, or does not accept the version, counts as offline after this time.
  site.reportEvery: How often the sites of the current wave report. A report is valid for three times as long.
  offlineAtMost: The run pauses if more than this share of all its sites is silent.
  late: >-
    Sites that join during a run go to the next wave that has not started (`next`), to the last wave (`last`), or
    take no part and do not catch up (`ignore`).
  windows[].cron: When a maintenance window opens, as in crontab(5). Sites start the version only in a window.
  windows[].for: >-
    How long the window stays open. Sites that have started may finish later. This is elapsed time, so a window
    from 22:00 for `8h` ends at 07:00 when the clocks go forward that night, and at 05:00 when the clock goes back.
  windows[].zone: "The time zone of `cron`. `site`: the label `zone` of each site, as in `Europe.Berlin`. An abbreviation other than `UTC` gets a warning, because `BST`, for example, means Bangladesh."
  after[].rollout: The first wave starts only after this other rollout has completed with the same version.
  after[].soak: How long ago the other rollout must have completed.
  lane: >-
    `fast` shortens the soaks of planned waves to 15 minutes.
    `emergency` ignores `windows`, `soak` and `prepare`. Two people must approve before the first wave starts.
  laneVersion: >-
    The version that `lane` is for. The hub ignores the lane for any other version. `skerry release` and `skerry
    apply` write this key, and delete both keys with the next version.
  keep: >-
    Sites keep these higher versions, and naming a [hotfix](plan-rules.md#hotfixes) does not revert them. `skerry
    release` and `skerry apply` write and delete this key.
  exclusive: >-
    With `true`, the rollout keeps its sites even if a run of another rollout begins later. `skerry bundle remove
    --selector` writes it.
  waves: >-
    With `auto`, the hub [plans the waves](rollout-rules.md#planned-waves). `[]` updates all sites at once.
  waves[].name: The name of the wave, unique in the file.
  waves[].sites: Only sites with these labels.
  waves[].take: >-
    How many of the matching sites that earlier waves left. Percentages are rounded up. Sites with an unfinished
    version come first, and silent or unhealthy ones last. Not with `upTo`.
  waves[].upTo: How many sites of the whole rollout, including those of earlier waves. Not with `take`.
  waves[].spread: >-
    The sites that `take` or `upTo` chooses represent the values of these labels in proportion, with
    at least one site of each value if the wave has room.
  waves[].soak: How long the sites of the wave must stay healthy before the next wave starts.
  waves[].success: The share of the counted sites that must stay healthy for `soak`, and until the run completes.
  waves[].approve: How many people must approve before the next wave starts. The person who started the run does not count.
defaults:
  pace.concurrent: 2% of the sites and at least 10, but no limit with your own waves
  pace.perMinute: no limit
  pace.ramp: no limit
  prepare.ready: no dry run first
  offlineAtMost: no limit
  after[].soak: '`"0"`'
  lane: normal
  laneVersion: the version for which the lane was written
  keep: none
  exclusive: "`false`"
  waves[].sites: all that remain
  waves[].take: all that match
  waves[].upTo: no limit
  waves[].spread: none
  waves[].soak: '`"0"`'
  waves[].success: "`100%`"
  waves[].approve: none
sections:
  waves: >-
    Your own waves start one after the other, in this order. Each site is in the first wave that takes it. Sites that no
    wave takes form a last wave named `rest`.
