import type {
  BundleState,
  BundleView,
  Connection,
  EventView,
  RolloutView,
  RunView,
  SiteView,
} from "../contract/api/fleet.ts";
import type { RunSummary } from "../contract/api/rollout.ts";
import type { Failure, SiteNote } from "../contract/api/run-status.ts";
import type { SiteObjectList } from "../contract/api/site.ts";
import { downloadsImages, type SiteOutcome } from "../contract/documents/rollout.ts";
import type { EventKind } from "../contract/messages/event.ts";
import { type BundleFlag } from "../contract/messages/report.ts";
import { formatDuration } from "../format-duration.ts";
import type { SiteVerb, Verb } from "../run-verbs.ts";
import { eventOriginText } from "./change-text.ts";
import { verdictOf } from "./verdict.ts";

type Pod = SiteObjectList["bundles"][number]["objects"][number]["pods"][number];

/** A tone is the meaning of a colour. A colour is always combined with an icon and a text. */
export type Tone = "good" | "moving" | "bad" | "warn" | "away" | "unknown" | "none";

export type IconName =
  | "check"
  | "arrow"
  | "bang"
  | "cross"
  | "away"
  | "question"
  | "ring"
  | "dot"
  | "clock"
  | "undo"
  | "ahead"
  | "dash"
  | "pause"
  | "eye";

export interface Label {
  text: string;
  icon: IconName;
  tone: Tone;
}

const FAILED: Label = { text: "failed", icon: "cross", tone: "bad" };

export const CONNECTION: Readonly<Record<Connection, string>> = {
  online: "online",
  offline: "offline",
  unknown: "unknown",
  never: "never connected",
};

const NOTE: ReadonlyMap<string | undefined, Label> = new Map<SiteNote, Label>([
  ["node-down", { text: "waits for a node", icon: "away", tone: "away" }],
  ["suspended", { text: "suspended", icon: "pause", tone: "warn" }],
  ["owner", { text: "waits for its owner", icon: "clock", tone: "none" }],
  ["drive", { text: "by USB drive", icon: "away", tone: "away" }],
  ["disconnected", { text: "not connected", icon: "away", tone: "away" }],
  ["unhealthy", { text: "unhealthy", icon: "bang", tone: "bad" }],
]);

export function outcomeLabel(site: Omit<Failure, "site">): Label {
  const noted = NOTE.get(site.note);
  if (noted !== undefined) return noted;
  return downloadsImages(site) ? { text: "downloading", icon: "arrow", tone: "moving" } : OUTCOME[site.outcome];
}

const OUTCOME: Readonly<Record<SiteOutcome, Label>> = {
  pending: { text: "pending", icon: "dot", tone: "none" },
  preparing: { text: "preparing", icon: "arrow", tone: "moving" },
  ready: { text: "ready", icon: "dot", tone: "good" },
  notified: { text: "notified", icon: "arrow", tone: "moving" },
  applying: { text: "applying", icon: "arrow", tone: "moving" },
  verifying: { text: "verifying", icon: "eye", tone: "moving" },
  succeeded: { text: "succeeded", icon: "check", tone: "good" },
  failed: FAILED,
  reverted: { text: "rolled back", icon: "undo", tone: "warn" },
  timedOut: { text: "timed out", icon: "clock", tone: "bad" },
  offline: { text: "offline", icon: "away", tone: "away" },
  held: { text: "held", icon: "pause", tone: "away" },
  deferred: { text: "deferred", icon: "clock", tone: "away" },
  ahead: { text: "ahead", icon: "ahead", tone: "away" },
  skipped: { text: "skipped", icon: "dash", tone: "away" },
  ineligible: { text: "ineligible", icon: "dash", tone: "away" },
};

export const PHASE: Readonly<Record<RunView["phase"], Label>> = {
  planned: { text: "planned", icon: "ring", tone: "none" },
  preparing: { text: "preparing", icon: "eye", tone: "moving" },
  rolling: { text: "rolling", icon: "arrow", tone: "moving" },
  paused: { text: "paused", icon: "pause", tone: "bad" },
  completed: { text: "completed", icon: "check", tone: "good" },
  reverting: { text: "reverting", icon: "undo", tone: "warn" },
  reverted: { text: "reverted", icon: "undo", tone: "away" },
  aborted: { text: "aborted", icon: "cross", tone: "away" },
  superseded: { text: "superseded", icon: "ahead", tone: "away" },
};

/** A pause by a person is not a failure, so it does not get the colour of a failure. */
export function phaseLabel(run: Pick<RunView, "phase" | "verdict" | "wasReverted">): Label {
  if (run.wasReverted) return PHASE.reverted;
  return run.phase === "paused" && !hasFailed(run) ? { ...PHASE.paused, tone: "away" } : PHASE[run.phase];
}

/** Every old run is superseded in the end, so lists show how the run had ended before that. */
export function resultLabel({ phase, result }: Pick<RunSummary, "phase" | "result">): Label {
  return result === "failed" ? FAILED : PHASE[result ?? phase];
}

/** Whether the run has failed, and still waits for a person to decide what happens next. */
export function hasFailed(run: Pick<RunView, "phase" | "verdict">): boolean {
  const verdict = verdictOf(run);
  return verdict.hasFailed && verdict.needsPerson;
}

/** Names what a run brings to its sites. */
export function runVersion({
  version,
  recordsOnly,
  removes,
}: Pick<RunView, "version" | "recordsOnly" | "removes">): string {
  return recordsOnly ? "new site records" : removes ? "removal" : version;
}

export const FAILED_OUTCOMES: readonly SiteOutcome[] = ["failed", "reverted", "timedOut"];

export type Release = { version: string; removes?: true | undefined };

/** For example: `pos 1.2.0` or `the removal of pos`. */
export function releaseName(target: Release & { bundle?: string | undefined }): string {
  return target.removes ? `the removal of ${target.bundle}` : `${target.bundle} ${target.version}`;
}

/** Names what a site runs or should run in a list. An unknown version has only its digest. */
export function versionName({ version, digest, removes }: Pick<BundleView, "version" | "digest" | "removes">): string {
  return removes ? "removal" : (version ?? digest?.slice(0, 12) ?? "none");
}

/** Names a version in a sentence. A removal has a number too, but people think of no version. */
export function targetName({ version, removes }: Release): string {
  return removes ? "the removal" : version;
}

/** For example: `stable 1.2.0, candidate 1.3.0, 2 sites behind`. It is null without a standing. */
export function standingText({ stable, candidate, isStopped, behind = 0 }: RolloutView): string | null {
  if (stable === undefined) return null;
  const hasOtherValues =
    candidate?.version === stable?.version && JSON.stringify(candidate?.values) !== JSON.stringify(stable?.values);
  return [
    stable === null ? "no stable version" : stable.removes ? "removed" : `stable ${stable.version}`,
    candidate
      ? `${candidate.removes ? "being removed" : `candidate ${candidate.version}`}${hasOtherValues ? " with other values" : ""}${isStopped ? " (stopped)" : ""}`
      : "no candidate",
    ...(behind === 0 ? [] : [`${formatCount(behind, "site")} behind`]),
  ].join(", ");
}

/** Sorts failed runs first and runs that are rolling back second. The others keep their order. */
export function failedFirst<T>(items: readonly T[], runOf: (item: T) => RunView | null | undefined): T[] {
  const rank = (run: RunView | null | undefined) => (run && hasFailed(run) ? 0 : run?.phase === "reverting" ? 1 : 2);
  return items.toSorted((a, b) => rank(runOf(a)) - rank(runOf(b)));
}

export const VERB: Readonly<Record<Verb, string>> = {
  pause: "Pause",
  resume: "Resume",
  approve: "Approve",
  promote: "Promote",
  skip: "Skip a site",
  retry: "Retry failed",
  revert: "Revert",
  start: "Start again",
  abort: "Abort",
};

export const SITE_VERB: Readonly<Record<SiteVerb, { title: string; effect: string }>> = {
  sync: { title: "Sync", effect: "The site checks its sources now." },
  retry: { title: "Retry", effect: "The site retries what failed there." },
  redeploy: {
    title: "Redeploy",
    effect: "The site gets its versions again, with its current site record. Completed Jobs do not run again.",
  },
  hold: {
    title: "Hold",
    effect: "The site gets no new versions until you release it. An update that has begun goes on.",
  },
  release: { title: "Release", effect: "The site gets the newest versions of its rollouts." },
};

export const STATE: Readonly<Record<BundleState, string>> = {
  applying: "applying",
  verifying: "verifying",
  committed: "running",
  reverting: "rolling back",
  reverted: "rolled back",
  failed: "failed",
  stuck: "stuck",
  none: "not installed",
};

/** People know *revert* as their command and *commit* from Git, so the page uses other words. */
export function eventKindText(kind: EventKind): string {
  if (kind === "committed") return "updated";
  return kind === "reverting" || kind === "reverted" ? STATE[kind] : kind;
}

/** Whether the failure of this version keeps the site from running what it should. */
export function isPresentFailure(bundle: BundleView, digest: string | null): boolean {
  const { failed, refused, wanted, state } = bundle;
  if (refused.some((entry) => entry.digest === digest)) return true;
  return failed?.digest === digest && isStillFailed(bundle) && (wanted !== null || state !== "reverted");
}

/**
 * Whether the bundle's last failure still matters. A site keeps reporting that failure even after
 * it has moved on to another version.
 */
export function isStillFailed(bundle: BundleView): boolean {
  const { wanted, state } = bundle;
  const isWanted = hasWantedFailed(bundle);
  return isWanted || ["reverting", "failed", "stuck"].includes(state) || (state === "reverted" && wanted === null);
}

/** For example: `Running, 1 of 2 ready, 5 restarts`. */
export function podText({ phase, ready, containers, restarts }: Pod): string {
  const counts = phase === "Succeeded" ? [] : [`${ready} of ${containers} ready`];
  return [phase, ...counts, ...(restarts === 0 ? [] : [formatCount(restarts, "restart")])].join(", ");
}

export function flagText(flag: BundleFlag, epoch: number | null): string {
  switch (flag) {
    case "key-left":
      return "signed by a key that the root no longer has; keeps running";
    case "epoch":
      return `below epoch${epoch === null ? "" : ` ${epoch}`} of its delegation; keeps running`;
    case "no-return":
      return "an irreversible phase is complete: no automatic rollback";
  }
}

/**
 * Says whether the site knows the newest versions. Returns null if the hub cannot tell, for example
 * because the last report is old.
 */
export function headText({ head, withheld, synced, stale }: SiteView): string | null {
  if (withheld !== null) return `updates may be withheld since ${formatMinute(withheld)}`;
  if (head === null || stale) return null;
  return synced ? `up to date (head ${head})` : `head ${head}; clock not synced`;
}

/** For example: `2026-11-02 08:00 UTC`. */
export function formatMinute(time: string): string {
  return `${time.slice(0, 10)} ${time.slice(11, 16)} UTC`;
}

export function ago(seconds: number): string {
  return seconds < 2 ? "now" : `${formatDuration(seconds)} ago`;
}

/** For example: `1 site` or `3 sites`. */
export function formatCount(count: number, noun: string): string {
  return `${count.toLocaleString("en")} ${noun}${count === 1 ? "" : "s"}`;
}

/** Returns the message of an event without its error code, because the code is shown separately. */
export function eventText(event: Pick<EventView, "kind" | "code" | "words" | "origin">): string | null {
  const { kind, code, words, origin } = event;
  if (origin !== undefined) return eventOriginText(origin);
  // Agents send only the number of the assignment, which means nothing to a reader.
  if (kind === "assigned") return "received new instructions from the hub";
  return code === null ? words : (words?.replace(new RegExp(`(^|: )${code}: `), "$1") ?? null);
}

/**
 * Whether the assigned revision has failed and is not running. The same version with another site
 * record is a different revision.
 */
export function hasWantedFailed({ failed, wanted, ...running }: BundleView): boolean {
  if (failed === null || wanted === null) return false;
  const isWanted = ({ digest, values, record }: Pick<BundleView, "digest" | "values" | "record">) =>
    digest === wanted.digest && values === wanted.values && record === wanted.record;
  return isWanted({ ...failed, record: failed.record ?? wanted.record }) && !isWanted(running);
}
