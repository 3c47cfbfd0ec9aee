title: States and findings
intro: |
  A **finding** is one thing that the hub has noticed about a site, a run, a version or itself.
  `skerry fleet status`, `skerry site ls`, the web UI, alerts and metrics all show the same findings.
  Findings only describe the fleet. No gate and no assignment depends on them.

  | severity | mark | meaning |
  |---|---|---|
  | `critical`, `error` | `✗` | Something is broken. `critical` is a fault of the hub, which concerns all sites |
  | `warning` | `!` | A person should act, but applications work |
  | `notice` | `·` | This ends by itself, or does no harm |
  | `normal` | | This is shown only with its site, as an update or a short absence is |

  ## Entries of the status

  Findings with the same cause and bundle are one entry. An entry that another one explains is listed
  under it, such as the sites that have rolled back under their paused run. Sites at which most
  bundles, and at least three, are unhealthy without such an explanation share one entry, and so do
  the paused runs of one version.

  - **Order.** Entries are ordered by severity. What began in the last day is *new*, and comes first.
    The headline names what is new, or else what is old, and is then not red. With more than five
    entries, old trouble at sites shrinks to one line, unless it has a deadline.
  - **Age.** The hub notes once a minute when it first saw a cause at a site. A restart of the hub,
    silence, an update, or a recovery of less than an hour keeps that time. If another object or node
    fails after the recovery, the trouble is new.
  - **Silence.** An offline site becomes a warning after [`alerts.offline`](hub.md#alerts), and is
    then no longer listed as behind. As for the alert, the time when the hub was down does not count.
    A site that was *last seen unhealthy* stays a fault.
  - **Usual silence.** A silence that the site also had yesterday or a week ago is only a notice.
    If it outlasts its usual end by 70 minutes, as on a holiday, it is a fault from that end. Once
    the hub has several weeks, a longer closure is usual only if two of the last three had it, with
    ends at most 140 minutes apart. A day on which an outage hid the habit is skipped.
  - **Updates.** An update becomes a warning after `alerts.stuck`.
  - **Outages.** If the whole fleet is offline, or at least three sites that are half of those with one
    label, that is a warning after five minutes, and a fault after `alerts.offline`. Retired sites and
    sites that are updated by USB drive do not count.

  ## Incidents

  If 40 of 300 shops go offline together, that is an **incident**: one cause that begins within ten
  minutes at a tenth of the sites that you may see, and at least at three. It is news after five
  minutes, for at most a week, and ends when nine tenths of its sites have recovered. The
  [timeline](../operate/on-call.md) lists past incidents, and past outages of one label.

  - Neither a usual silence nor a restart of the hub counts.
  - The hub stores each fault of five minutes or more. Being behind or held is no fault. After six
    silences of a site in a day, it stores only those of an hour or more.
  - Past incidents are measured against today's sites and labels.

  ## Known trouble

  `skerry site mark-known` marks the causes that sites have now, for at most a year. A mark belongs to
  one site, cause and bundle, even if the trouble comes and goes. It covers only the object, version
  or nodes that the trouble was about, so it hides neither the failure of another workload nor that
  of the next version. To add these to the mark, run the command again.

  - The trouble becomes a notice among the older entries, and sends no new alert. It stays in the
    counts, and in all metrics but `sites_past_limit`.
  - A mark closes no open alert and changes no rollout. The audit log records it.
  - You need the role `operator` for the cause's bundle at that site. A cause without a bundle, such
    as `offline`, needs it for all bundles.

  ## States

  A site shows one state, which is the first that applies in this table. A finding without a state,
  such as a nearly full disk, does not change it.

  | state | meaning |
  |---|---|
  | `retired` | Its site record retires it |
  | `offline` | It has no connection, so nothing proves how it is now. After the hub starts, every site is offline until it reconnects |
  | `unknown` | It has never connected, has not reported since its agent started, or its report is too old |
  | `unhealthy` | Its objects or a node are unhealthy, it lacks a bundle that the fleet has, a rollback is under way or stuck, or its agent cannot work |
  | `cannot-roll-back` | It has a reverted version, and [may not roll back](rollout-rules.md#sites-that-may-not-roll-back) |
  | `crashing` | It has crashed in the last day with a version whose [crashes have risen](../operate/crashes.md) |
  | `rolled-back` | An update has failed, and the previous version works again |
  | `refused` | It refuses a version that it should run or prepare |
  | `updating` | It installs a version that is not healthy yet |
  | `waiting` | It has an assignment that it has not started, or waits for its first version. A held site that only waits is `healthy` |
  | `healthy` | It is connected, has reported recently, and none of the above applies |
  | `empty` | It runs nothing, and should run nothing |

  `skerry site ls` filters with `--state` and `--cause`. Two states select a few more sites than show
  them, because scripts rely on that: `crashing` selects every site with a crash in the last day, and
  `healthy` includes the sites that are shown as `crashing`. `--state` also takes `failed` and
  `moving`, which select sites as the metric `sites` counts them: by the first of their findings that
  has a value in the last column below.
# The tables show the short label of each cause, unless it has a text here.
meanings:
  barred: gets no versions, because its record is not valid
  flagged: runs a version that the root no longer accepts
  ahead: runs a newer version than its rollout
  held-empty: lacks a bundle until its hold ends
  delayed: waits for a signed delay
  kube-certificate: a certificate of Kubernetes expires soon
  images-need-set-up: a node needs `install --images`
  agent-too-old: its agent is older than the hub supports, and must be upgraded
  settings-given-up: its new network settings do not work
  proxy-failed: its proxy does not work
  kept: keeps objects that the bundle no longer has
  restarting: its agent has started four times within 45 minutes
  run-harms: a run waits, because another bundle has turned unhealthy at its sites
  run-silent: a run waits, because updated sites have fallen silent. In a usual night, the cause is `run-quorum`
  run-suspect: a run waits, because unusually many updated sites are unhealthy or keep restarting
  run-broken: a run waits, because a wave needs sites that are unhealthy or silent
  approval: a run waits for an approval
  outrun: releases come faster than the soak
  certificate-ends: the hub's certificate expires soon
  join-files-end: join files expire soon
rules: |
  ## Sites that are behind

  A site is *behind* if it runs neither the [stable version nor the candidate](../operate/rollout.md)
  of its rollout. It can be healthy all the same. Its finding has the cause `behind-REASON`, and
  `skerry site ls --cause behind` lists all such sites. The finding is a warning if the site needs a
  person, and otherwise a notice. It is left out if the reason is itself a finding of the site, such
  as a failed update. The field `behind` in JSON always has it.

  | reason | the site | needs a person |
  |---|---|---|
  | `updating`, `rolling-back`, `offline` | has not finished an update or a rollback, or is offline | no |
  | `window`, `pace`, `deferred`, `not-ready` | waits for its window, its turn, a signed delay, a required bundle or its dry run. `opensAt` says when the window opens | no |
  | `candidate`, `paused`, `mirror` | waits for the candidate, for the end of the fleet's pause, or for the [hub's mirror](monitoring-rules.md#if-the-mirror-lacks-a-version) | no |
  | `step` | first commits a [version in between](rollout-rules.md#steps) | no |
  | `step-failed`, `no-step` | needs a version in between, which has failed there or is missing | yes |
  | `owner`, `drive` | waits for [its owner, or for a USB drive](remote-sites.md) | no |
  | `takeover` | waits for an approval, because the version would replace its own values | yes |
  | `aborted`, `no-stable`, `stopped` | waits for a candidate or a stable version that is stopped | yes |
  | `failed`, `failures` | has failed, or waits because other late sites have failed | yes |
  | `held`, `pinned`, `skipped`, `late` | is left out by a hold, `site revert`, `rollout skip` or `late: ignore` | yes |
  | `restore`, `upgrade` | waits because the hub was restored or upgraded | yes |
  | `ahead`, `ineligible`, `no-rollback` | runs a later version, cannot run the version, or cannot leave a reverted version | yes |

  ## Warnings of a rollout

  | code | meaning |
  |---|---|
  | `catch-up-paused` | The stable version has failed at too many late sites. `skerry rollout resume` lets the other sites catch up |
  | `stable-stopped` | The stable version is stopped. Only sites that run nothing still get it |
  | `after-stopped` | The candidate waits for a rollout in `after` that has stopped the version |
  | `stopped-elsewhere` | A person with a limited role has reverted or aborted the version in another rollout |
  | `outrun` | Releases come faster than the soak: at least two versions in a row were superseded before their last wave. Only a role for all sites sees this warning |
  | `file-deleted` | The rollout has [no file any more](rollout-rules.md#deleted-and-renamed-files), and no other rollout has taken over all its sites |

  ## Findings in JSON

  Each site has its `state` and its `findings`, and the fleet has the findings that are about no site.
  A finding has its `cause`, its subject, `since`, the `words` of whoever gave a reason, `facts`, and
  `explainedBy`. Later releases may add causes and states. In `skerry fleet status -o json`,
  `findings` groups them by cause and bundle, with their texts. `headline` and `entries` are what
  people see, and only they include silence: an outage is the entry with the `key` `outage`.
  `GET /api/v1/status` has the same entries.

  `attention` has the entries that need a person,
  except those in `ending`. `health` counts the sites that are `unhealthy` or install a version, and
  its `silent` counts `offline` and `unknown` sites together.
