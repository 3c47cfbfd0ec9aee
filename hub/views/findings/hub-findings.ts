/** This file lists the findings that are not about a site. */

import type { RolloutView } from "../../../shared/contract/api/fleet.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import type { Finding } from "../../../shared/findings/causes.ts";
import { fleetFindings, upkeepFindings } from "../../../shared/findings/fleet-findings.ts";
import { isFinal } from "../../rollout/model/run.ts";
import { phaseSince } from "../../rollout/status/phase.ts";
import { crashViews } from "../failures/crash-views.ts";
import { fleetPauseView } from "../fleet/fleet-pause.ts";
import type { Snapshot } from "../snapshot.ts";
import { lateSince } from "./late-runs.ts";
import { findingOfRun } from "./run-findings.ts";

/** These detectors read facts that only the hub has. */
const DETECTORS: readonly ((snapshot: Snapshot) => readonly Finding[])[] = [
  ({ upkeep, now }) => (upkeep === undefined ? [] : upkeepFindings(upkeep, now)),
  ({ isDatabaseGone }) => (isDatabaseGone ? [{ cause: "database-gone" }] : []),
  ({ wrongClock }) => {
    if (wrongClock === undefined) return [];
    const { aheadMs, ...counts } = wrongClock;
    return [{ cause: "hub-clock", facts: { aheadSeconds: Math.round(aheadMs / 60_000) * 60, ...counts } }];
  },
  ({ lostHistory = [] }) =>
    lostHistory.map(({ branch, lacks, at }) => ({
      cause: "history-lost",
      part: branch,
      since: formatTimestamp(at),
      facts: { lacks },
    })),
];

/** `rollouts` are the views of the snapshot's rollouts. */
export function hubFindings(snapshot: Snapshot, rollouts: readonly RolloutView[]): Finding[] {
  const runs = snapshot.runs
    .filter(({ run }) => !isFinal(run))
    .map((seen) => {
      const [{ run, siteSummary, heldBy, blockers = [] }, late] = [seen, lateSince(seen, snapshot)];
      const [first] = heldBy;
      return {
        id: run.id,
        rollout: run.rollout,
        bundle: run.target.bundle,
        phase: run.phase.kind,
        ...(siteSummary.keeping && { keeping: siteSummary.keeping }),
        queuedBehind: first?.kind === "queued" ? first.first.run : undefined,
        cause: late === undefined ? findingOfRun(seen, snapshot) : ("run-late" as const),
        blockers: [...blockers],
        since: formatTimestamp(late ?? (first?.kind === "suspect" ? first.since : phaseSince(run))),
      };
    });
  return [
    ...fleetFindings({
      runs,
      rollouts: rollouts.filter(({ removed }) => removed !== true),
      crashes: crashViews(snapshot),
      dependencies: [...(snapshot.dependencies ?? [])],
      restored: snapshot.restored,
      ...fleetPauseView(snapshot),
    }),
    ...DETECTORS.flatMap((detect) => detect(snapshot)),
  ];
}
