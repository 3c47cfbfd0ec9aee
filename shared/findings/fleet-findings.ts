/** These detectors find the trouble of runs, rollouts, versions and the hub. */

import type { FleetView, RunView } from "../contract/api/fleet.ts";
import { ROLLOUT_WARNINGS } from "../contract/api/standing.ts";
import { formatTimestamp } from "../contract/documents/schema-types.ts";
import { needsPerson, usedDependencies } from "../texts/dependency-text.ts";
import type { WaitingMachine } from "../texts/waiting-machines.ts";
import { type Finding, groupKey } from "./causes.ts";

/** The hub's table of reasons gives a run one of these causes. */
export type RunCause =
  | "run-failed"
  | "run-conflict"
  | "run-harms"
  | "run-silent"
  | "run-suspect"
  | "run-broken"
  | "run-quorum"
  | "run-late"
  | "run-paused"
  | "approval";

interface Run extends Pick<RunView, "id" | "rollout" | "bundle" | "blockers" | "since" | "phase" | "keeping"> {
  /** Names the run of another rollout for which this run waits. */
  queuedBehind: string | undefined;
  /** This is null if the run has no finding. */
  cause: RunCause | null;
}

export interface FleetState extends Pick<FleetView, "dependencies" | "restored" | "paused" | "freezes"> {
  runs: readonly Run[];
  rollouts: FleetView["rollouts"];
  crashes?: FleetView["crashes"];
}

export function fleetFindings(fleet: FleetState): Finding[] {
  return [
    faultsOfHub,
    restoredHub,
    crashingVersions,
    waitingRuns,
    revertedVersionsInUse,
    rolloutFiles,
    pausedFleet,
    plannedFreezes,
  ].flatMap((detect) => detect(fleet));
}

function faultsOfHub(fleet: FleetState): Finding[] {
  return usedDependencies(fleet)
    .filter(needsPerson)
    .map(({ name, state, message }) => ({
      cause: state === "warning" ? "hub-warning" : "hub-failure",
      part: name,
      words: message,
    }));
}

function restoredHub({ restored }: FleetState): Finding[] {
  return restored === undefined ? [] : [{ cause: "restored", words: restored }];
}

export function crashingVersions({ crashes = [] }: Pick<FleetState, "crashes">): Finding[] {
  return crashes.map(({ bundle, version, digest, values, verdict, listedAt }) => ({
    cause: verdict === "watched" ? "fix-unproven" : "version-crashes",
    bundle,
    // A rise without blame concerns the bundle, so all its versions share one card.
    ...(verdict !== "risen" && { version }),
    since: listedAt,
    facts: { version, digest, values },
  }));
}

function waitingRuns(fleet: FleetState): Finding[] {
  return fleet.runs.flatMap((run) => {
    const { cause } = run;
    if (cause === null) return [];
    const { id, rollout, bundle, since } = run;
    const explainedBy = run.phase === "paused" ? explanationOfPause(run, fleet) : undefined;
    return { cause, run: id, rollout, bundle, since, ...(explainedBy !== undefined && { explainedBy }) };
  });
}

/** A revert covers one rollout or one wave, so other sites may stay on the version. */
function revertedVersionsInUse({ runs }: FleetState): Finding[] {
  return runs.flatMap(({ id, rollout, bundle, keeping }) =>
    keeping !== undefined ? { cause: "reverted-in-use", run: id, rollout, bundle } : [],
  );
}

const ENDING_BY_THEMSELVES: ReadonlySet<string> = new Set(["freeze", "mirror", "after", "queued"]);

/** Another finding explains a pause only if the run would go on without that finding. */
function explanationOfPause(run: Run, fleet: FleetState): string | undefined {
  const { blockers = [] } = run;
  const needsOnly = (...kinds: string[]): boolean =>
    blockers.every(({ kind }) => kinds.includes(kind) || ENDING_BY_THEMSELVES.has(kind));
  if (needsOnly("fleet")) return "fleet-paused";
  if (fleet.restored !== undefined && needsOnly("fleet", "restore")) return "restored";
  const crashes = fleet.crashes?.filter(({ pausedRuns }) => pausedRuns.includes(run.id));
  if (needsOnly("crashes")) return crashingVersions({ crashes }).map(groupKey)[0];
  // If another run waits behind this one, this run's own advice says how that run can continue.
  const isAwaited = fleet.runs.some(({ queuedBehind }) => queuedBehind === run.id);
  const { warnings = [] } = fleet.rollouts.find(({ name }) => name === run.rollout) ?? {};
  const isDeleted = warnings.some(({ code }) => code === "file-deleted");
  return isDeleted && !isAwaited && needsOnly("file") ? `file-deleted ${run.rollout}` : undefined;
}

function rolloutFiles({ rollouts }: FleetState): Finding[] {
  return rollouts.flatMap(({ name: rollout, refused, warnings = [] }): Finding[] => [
    ...(refused === null ? [] : [{ cause: "file-refused", rollout, words: refused } as const]),
    ...ROLLOUT_WARNINGS.filter((cause) => warnings.some(({ code }) => code === cause)).map((cause) => ({
      cause,
      rollout,
    })),
  ]);
}

function pausedFleet({ paused, freezes }: FleetState): Finding[] {
  if (paused === null) return [];
  const isFrozen = paused.by.every(({ isFreeze }) => isFreeze);
  const ends = freezes.filter(({ hasBegun }) => hasBegun).map(({ until }) => until);
  const until = isFrozen && !ends.includes(null) ? (ends.toSorted().at(-1) ?? null) : null;
  return [{ cause: "fleet-paused", since: paused.since, facts: { isFrozen, until } }];
}

function plannedFreezes({ freezes }: FleetState): Finding[] {
  return freezes
    .filter(({ hasBegun }) => !hasBegun)
    .map(({ from, until, who, reason }) => ({ cause: "freeze-planned", words: reason, facts: { from, until, who } }));
}

/** All times are in ms. */
export interface Upkeep {
  /** This is null without a backup, and undefined if the hub need not have made one. */
  backupAt: number | null | undefined;
  /** A backup is old after this time, if that is shorter than two days. */
  backupMs?: number | undefined;
  certificateEndsAt: number | null;
  tokens?: readonly Token[];
}

interface Token {
  name: string;
  createdAt: number;
  until?: number;
  usedAt?: number;
}

const OLD_BACKUP_MS = 2 * 86_400_000;
/** This is long enough to publish a root with a new certificate, and for most sites to fetch it. */
export const SOON_MS = 21 * 86_400_000;

export function upkeepFindings(
  { backupAt, backupMs = OLD_BACKUP_MS, certificateEndsAt, tokens = [] }: Upkeep,
  now: number,
): Finding[] {
  const findings = endingCertificate("certificate", certificateEndsAt, now);
  if (backupAt === null) findings.push({ cause: "no-backup" });
  else if (backupAt !== undefined && now - backupAt >= Math.min(backupMs, OLD_BACKUP_MS))
    findings.push({ cause: "old-backup", since: formatTimestamp(backupAt) });
  return [...findings, ...tokens.flatMap((token) => endingToken(token, now))];
}

const TOKEN_NOTICE_MS = 14 * 86_400_000;

/** A token that was made for days is meant to end, and so is one that nobody uses. */
function endingToken({ name, createdAt, until, usedAt = 0 }: Token, now: number): Finding[] {
  if (until === undefined || until - createdAt <= TOKEN_NOTICE_MS) return [];
  if (until - now > TOKEN_NOTICE_MS || now - usedAt > TOKEN_NOTICE_MS) return [];
  return [{ cause: "token-ends", part: name, facts: { until: formatTimestamp(until), hasEnded: until <= now } }];
}

export function endingCertificate(part: "certificate" | "proxy", endsAt: number | null, now: number): Finding[] {
  if (endsAt === null || endsAt - now >= SOON_MS) return [];
  const facts = { until: formatTimestamp(endsAt), hasEnded: endsAt <= now };
  return [
    {
      cause: "certificate-ends",
      part,
      facts,
      ...(part === "certificate" && { explainedBy: "hub-warning certificate" }),
    },
  ];
}

/** The list of machines has a route of its own, so the page and `skerry` add these findings. */
export function joinFindings(machines: readonly WaitingMachine[]): Finding[] {
  if (machines.length === 0) return [];
  const alarms = new Set(machines.flatMap(({ alarm }) => alarm ?? []));
  const batches = [...new Set(machines.flatMap(({ batch }) => batch ?? []))];
  return [
    ...Array.from(alarms, (words): Finding => ({ cause: "join-conflict", words })),
    { cause: "joining", facts: { machines: machines.length, batches } },
  ];
}
