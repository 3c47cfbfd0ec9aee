import type { FleetMember, Site } from "../../../hub/fleet/site.ts";
import type { Blocker } from "../../../hub/rollout/facts/blockers.ts";
import type { RunOutlook } from "../../../hub/rollout/model/outlook.ts";
import { ProgressMap } from "../../../hub/rollout/model/progress-map.ts";
import { type Phase, type Run, UNTOUCHED } from "../../../hub/rollout/model/run.ts";
import type { SiteProgress } from "../../../hub/rollout/model/site-progress.ts";
import { availableVerbs } from "../../../hub/rollout/requests/verb-rules.ts";
import { isPause, reasonOf } from "../../../hub/rollout/status/reasons.ts";
import type { Standing } from "../../../hub/rollout/status/standing.ts";
import type { RunSnapshot, Snapshot } from "../../../hub/views/snapshot.ts";
import type { SiteOutcome } from "../../../shared/contract/documents/rollout.ts";
import { formatTimestamp, shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import type { BlockedVersion } from "../../../shared/contract/messages/blocked.ts";
import type { ReportItem } from "../../../shared/contract/messages/report.ts";
import type { BehindReason } from "../../../shared/texts/behind-reasons.ts";
import { rootDocument } from "../../support/fleet.ts";
import { completed } from "../rollout/outlook.ts";
import { memberOf, reportOf, specOf, targetOf } from "../rollout/samples.ts";

/** Builders for snapshots of the hub at one time. */

export const NOW = Date.parse("2026-11-02T08:00:00Z");

export function snapshotOf(more: Partial<Snapshot> = {}): Snapshot {
  const nothing = {
    members: [],
    runs: [],
    archive: [],
    rollouts: [],
    bundles: new Map(),
    rolloutFiles: null,
    mainCommits: [],
  };
  return { fleet: "shops", now: NOW, root: rootDocument({ number: 3 }), ...nothing, ...more };
}

/** A site that reported a second ago. `item` is its report of the bundle pos. */
export function siteOf(
  id: string,
  item: Partial<ReportItem> = {},
  more: {
    site?: Partial<Site>;
    assigned?: number;
    /** Says why the site does not start the assigned version. */
    blocked?: Pick<BlockedVersion, "reason" | "message" | "until">;
    run?: string;
    labels?: Record<string, string>;
    now?: number;
  } = {},
): FleetMember {
  const { now = NOW } = more;
  const at = now - 1000;
  const since = formatTimestamp(now - 3_600_000);
  const objects = { total: 12, healthy: 12, drifted: 0 };
  const body = reportOf({ since, healthyFor: 3600, objects, ...item }, [1, 1]);
  const member = memberOf(id, more.labels ?? {});
  const { assigned, blocked } = more;
  if (blocked !== undefined)
    body.blocked = [{ bundle: "pos", digest: shortenDigest(targetOf(assigned ?? 1).digest), ...blocked }];
  return {
    ...member,
    site: { ...member.site, heardAt: at, presence: "online", report: { body, at }, event: 7, ...more.site },
    assigned:
      assigned === undefined
        ? {}
        : {
            pos: {
              run: more.run ?? "pos-2",
              digest: targetOf(assigned).digest,
              values: "",
              record: 1,
              introduced: [1, 1],
              at: now - 60_000,
            },
          },
  };
}

/** With two waves, `lab` and `rest`, and rolling in the first by default. */
export function runOf(
  outcomes: Readonly<Record<string, readonly [wave: number, SiteOutcome]>>,
  more: Partial<Run> = {},
): Run {
  const since = NOW - 90_000;
  const sites = Object.entries(outcomes).map(([site, [wave, outcome]]): [string, SiteProgress] => {
    const code = outcome === "failed" || outcome === "reverted" ? "unhealthy" : null;
    return [site, { wave, outcome, since, assignedAt: since, dueAt: null, code }];
  });
  const inWave = (wave: number) => sites.flatMap(([site, progress]) => (progress.wave === wave ? [site] : []));
  return {
    id: "pos-2",
    rollout: "pos",
    commit: "0f1e2d3c4b5a69788796a5b4c3d2e1f001234567",
    spec: specOf({ site: { reportEvery: "60s" } }),
    target: targetOf(2),
    plan: {
      seed: "seed",
      waves: [
        { name: "lab", sites: inWave(0), soakSeconds: 600, success: "100%" },
        { name: "rest", sites: inWave(1), soakSeconds: 0, success: "98%" },
      ],
      left: [],
      doubly: [],
    },
    startedAt: NOW - 120_000,
    place: NOW - 120_000,
    ...UNTOUCHED,
    ...inPhase(more.phase ?? { kind: "rolling", wave: 0, step: "opening", since }),
    sites: ProgressMap.of(sites),
    purpose: { kind: "release" },
    ...more,
  };
}

/** The facts of a run that shows this phase. `wave` is the one that is open during a pause. */
export function inPhase(
  phase: Phase,
  wave = 0,
): Pick<Run, "phase" | "stage" | "revert" | "abort" | "superseded"> & Partial<Pick<Run, "pauses">> {
  const stage = { kind: "rolling", wave: phase.kind === "rolling" ? phase.wave : wave } as const;
  switch (phase.kind) {
    case "planned":
    case "completed":
      return { phase, stage: phase };
    case "preparing":
      return { phase, stage: { kind: "preparing" } };
    case "rolling":
      return { phase, stage };
    case "paused": {
      const { because } = phase;
      return {
        phase,
        stage,
        pauses: [because.kind === "person" ? because : { kind: "gate", verdict: because }],
      };
    }
    case "aborted":
      return { phase, stage, abort: phase };
    case "superseded":
      return { phase, stage, superseded: phase };
    default: {
      const revert = { because: phase.because, covers: "rollout", jobs: [], at: 0, term: 1 } as const;
      return { phase, stage, revert: { ...revert, ...(phase.kind === "reverted" && { finishedAt: phase.at }) } };
    }
  }
}

/** Version 1 is stable, and each of the given sites is behind for its reason. */
export function standingOf(behind: Readonly<Record<string, BehindReason>>, bundle = "pos"): Standing {
  return {
    rollout: bundle,
    bundle,
    stable: { run: `${bundle}-1`, target: { ...targetOf(1), bundle }, isStopped: false, pausedBy: null },
    candidate: null,
    isStopped: false,
    behind: new Map(Object.entries(behind).map(([site, reason]) => [site, { reason }])),
  };
}

export function blockersOf({ pauses }: Run): Blocker[] {
  return pauses.map((pause) => ({ kind: pause.kind, id: pause.kind, reason: reasonOf(pause) }));
}

export function seen(run: Run, { heldBy, siteSummary }: RunOutlook = completed()): RunSnapshot {
  const [first] = heldBy;
  const paused = first && isPause(first) && inPhase({ kind: "paused", because: first, since: NOW });
  return {
    run,
    heldBy,
    siteSummary,
    blockers: blockersOf(run.pauses.length > 0 ? run : { ...run, ...paused }),
    ...availableVerbs(run, blockersOf(run)),
  };
}
