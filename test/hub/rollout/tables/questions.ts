/** This file lists what a row of the tables can expect. */

import { waitLabel } from "../../../../hub/features/metrics/wait-label.ts";
import { isRollbackRun, repeatsFor } from "../../../../hub/rollout/model/purpose.ts";
import { soakOf } from "../../../../hub/rollout/model/run.ts";
import { rollbackPreview } from "../../../../hub/rollout/requests/record-revert.ts";
import { unapprovedSites } from "../../../../hub/rollout/requests/takeover.ts";
import { upgradeWaits } from "../../../../hub/rollout/requests/upgrade-waits.ts";
import { availableVerbs } from "../../../../hub/rollout/requests/verb-rules.ts";
import { describeStatus } from "../../../../hub/rollout/status/run-status.ts";
import type { Standing } from "../../../../hub/rollout/status/standing.ts";
import type { RunState } from "../../../../hub/rollout/step.ts";
import type { Assignment } from "../../../../shared/contract/messages/assignment.ts";
import type { TableFleet } from "./events.ts";
import type { TableHub } from "./table-hub.ts";
import type { TableSite } from "./table-site.ts";
import { lookUp, nameOf } from "./vocabulary.ts";

/** A question about a site's progress is about north's newest run, unless it ends with `in RUN`. */
const OF_SITE: Readonly<Record<string, (site: TableSite, run: string) => string>> = {
  "may replace": (site) => (site.item("run")?.takeover ? "its values" : "nothing"),
  gets: (site) => nameOf(site.offered()),
  runs: ({ disk }) => nameOf(disk.state?.running),
  "gets by drive": describeDrive,
  "has the drive note": (site) => words([site.drive()?.note]),
  "is told by drive to avoid": (site) =>
    words(site.drive()?.stopped.map((digest) => nameOf({ digest, values: "" })) ?? []),
  "goes back by drive from": (site) => site.drive()?.backFrom?.map(nameOf).join(" ") ?? "any version",
  "was promised": ({ hub, id }) => {
    const group = hub.revertPreview?.groups.find(({ sites }) => sites.includes(id));
    const left = hub.revertPreview?.left.find(({ site }) => site === id);
    const { to, later, olderValues, waitsFor, limit } = group ?? {};
    return left?.why ?? words([to, later && `then ${later}`, olderValues && "older values", waitsFor, limit]);
  },
  "is assigned": (site) => describeItem(site, "run"),
  "is assigned by": ({ state: { sent } }) => words([sent?.run, sent?.kind]),
  prepares: (site) => describeItem(site, "prepare"),
  "reports every": (site) => words([site.item("run")?.reportEvery]),
  "is behind": ({ hub, id }) =>
    words(
      hub.standings().map(({ behind }) => behind.get(id)?.reason),
      "no",
    ),
  is: ({ hub, id }, run) => hub.run(run).sites.get(id)?.outcome ?? "absent",
  "rolls back to": ({ hub, id }, run) => nameOf(hub.run(run).sites.get(id)?.rollbackTo ?? undefined),
  "has code": ({ hub, id }, run) => words([hub.run(run).sites.get(id)?.code]),
  "has reason": ({ hub, id }, run) => words([hub.run(run).sites.get(id)?.why]),
};

/** These questions follow the id of a run, or the name of a rollout for its newest run. */
const OF_RUN: Readonly<Record<string, (state: RunState & { hub: TableHub; standing: Standing }) => string>> = {
  is: ({ run }) => run.phase.kind,
  "is a rollback run": ({ run }) => (isRollbackRun(run) ? "yes" : "no"),
  "is stopped": ({ standing }) => (standing.isStopped ? "yes" : "no"),
  "is stopped elsewhere": ({ standing }) => (standing.isStoppedElsewhere ? "yes" : "no"),
  "is blocked by": ({ blockers }) => words(blockers.map(({ kind }) => kind)),
  "has reached": ({ run }) => words(Object.keys(run.milestones ?? {})),
  status: ({ run, heldBy }) => waitLabel(run.phase, heldBy) ?? run.phase.kind,
  "is held by": ({ heldBy }) => words(heldBy.map(({ kind }) => kind)),
  says: (state) => describeStatus(state),
  stable: ({ standing: { stable } }) =>
    words([nameOf(stable?.target), stable?.isStopped && "stopped", stable?.pausedBy && "paused"]),
  "also has stable": ({ standing }) => words(standing.otherStables ?? []),
  serves: ({ standing }) => words([...(standing.serves ?? [])].toSorted()),
  plans: ({ run }) => words(run.plan.waves.flatMap(({ sites }) => sites).toSorted()),
  soaks: ({ run }) => words(run.plan.waves.map((wave) => `${soakOf(run, wave) / 60}m`)),
  "begins with": ({ run }) => words((run.plan.waves[0]?.sites ?? []).toSorted()),
  "leaves out": ({ run }) => words(run.plan.left.map(({ site, why }) => `${site}: ${why}`)),
  "asks to approve": ({ run }) => words(unapprovedSites(run)),
  "has promoted": ({ run }) => words(run.promotedWaves.map((index) => run.plan.waves[index]?.name)),
  "has waived": ({ run }) => words([...run.sites].map(([site, { isWaived }]) => isWaived && site)),
  "has paused for": ({ run }) => words(run.pauses.map(({ kind }) => kind)),
  repeats: ({ run }) => words([repeatsFor(run)]),
  inherits: ({ run }) => words(Object.keys(run.inherits ?? {}).toSorted()),
  candidate: ({ standing }) => nameOf(standing.candidate?.target),
  allows: ({ run, blockers, standing }) =>
    words(availableVerbs(run, blockers, standing).verbs.map(({ verb, blocker }) => blocker === null && verb)),
  "would keep": ({ run, hub }) => {
    const { kept } = rollbackPreview(run, hub.facts(), hub.fleet.values());
    return kept?.map((each) => words([`${each.version}=${each.sites}`, each.run])).join(", ") ?? "nothing";
  },
  previews: ({ run, hub }) => {
    const { jobs: _, to: _to, kept: _kept, left, ...counts } = rollbackPreview(run, hub.facts(), hub.fleet.values());
    return words([
      ...Object.entries(counts).map((entry) => entry.join("=")),
      ...left.map(({ site }) => `left=${site}`),
    ]);
  },
};

export function answer(fleet: TableFleet, question: string): string {
  const { hub } = fleet;
  if (question === "news") return words(hub.news);
  if (question === "rollouts")
    return words(
      hub
        .standings()
        .map(({ rollout }) => rollout)
        .toSorted(),
    );
  if (question === "upgrade waits")
    return words(
      upgradeWaits(hub.state(), hub.now).map(({ site, from, to }) => `${site} from ${from ?? "nothing"} to ${to}`),
    );
  if (question === "reverted runs") return words(hub.revertPreview?.runs.map(({ id }) => id) ?? []);
  if (question === "archive") return words([...hub.archive.keys()].toSorted());
  const [, subject = "", about = "", within = "north"] = /^(\S+) (.+?)(?: in (\S+))?$/.exec(question) ?? [];
  if (subject.length === 1) return lookUp(OF_SITE, about)(fleet.site(subject), within);
  const { id, rollout } = hub.run(subject);
  const state = hub.decision?.states.find(({ run }) => run.id === id) as RunState;
  const standing = hub.standings().find((each) => each.rollout === rollout) as Standing;
  return lookUp(OF_RUN, about)({ ...state, hub, standing });
}

const FLAGS = ["back", "retry", "ended", "emergency", "notAfter", "reverted"] as const;

function describeItem(site: TableSite, mode: Assignment["mode"]): string {
  return words([nameOf(site.revision(mode)), ...FLAGS.filter((flag) => site.item(mode)?.[flag])]);
}

function describeDrive(site: TableSite): string {
  const drive = site.drive();
  if (drive === null) return "no entry";
  const { targets, record, back } = drive;
  return words([...targets.map((target) => nameOf({ ...target, record })), back && "back"]);
}

function words(parts: readonly (string | false | null | undefined)[], otherwise = "nothing"): string {
  return parts.filter(Boolean).join(" ") || otherwise;
}
