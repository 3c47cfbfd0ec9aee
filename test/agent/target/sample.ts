import type { BundleState, MaintenanceHold, Revision, VersionMarks } from "../../../agent/store/store.ts";
import type { DecisionInput, UpdateProgress } from "../../../agent/target/decide.ts";
import { fromAdoption, fromAssignment, type VersionOnDisk } from "../../../agent/target/desired-state.ts";
import { durationMs } from "../../../shared/contract/documents/schema-types.ts";
import type { Assignment } from "../../../shared/contract/messages/assignment.ts";
import { REPORTED_STATES } from "../../../shared/contract/messages/report.ts";

/** Parses the short notation of `test/golden/target`. */

export const BOOT = "0".repeat(16);
export const NOW = Date.parse("2026-11-02T08:00:00Z");
export const SINCE = "2026-11-02T08:00:00Z";
const TOMORROW = "2026-11-03T08:00:00Z";

/** `v3` has pair 1.3 and floor 1.2; `v5!` forbids going back: its floor is its own pair. */
export function version(name: string, record = 1): Revision {
  const seq = Number(/^v(\d+)!?$/.exec(name)?.[1]);
  if (!Number.isInteger(seq)) throw new Error(`no version ${name}`);
  const floor = name.endsWith("!") ? seq : Math.max(1, seq - 1);
  const state = { digest: name.padEnd(64, "0"), version: name, values: "", given: {}, record };
  return { ...state, pair: [1, seq], floor: [1, floor] };
}

export const DISKS = ["ready", "missing", "refused", "paced", "elsewhere", "unfit"] as const;

export function onDisk(
  name: string,
  disk: (typeof DISKS)[number] = "ready",
  more: {
    from?: string | undefined;
    lacks?: string | undefined;
    holdAtMost?: string | undefined;
    claimed?: "firm" | "passing" | undefined;
  } = {},
): VersionOnDisk | null {
  if (disk === "missing" || disk === "refused") return null;
  const { digest, pair, floor } = version(name);
  return {
    digest,
    version: name,
    pair,
    floor,
    from: more.from === undefined ? null : version(more.from).pair,
    inScope: disk !== "elsewhere",
    earliestStart: disk === "paced" ? NOW + 1 : null,
    requirementMessage: more.lacks ?? null,
    maxHoldMs: durationMs(more.holdAtMost ?? "24h"),
    ownershipConflict:
      more.claimed === undefined
        ? null
        : { message: "base has an object of it", isTemporary: more.claimed === "passing" },
    renderError: disk === "unfit" ? { code: "variable", message: "a value that its declaration does not allow" } : null,
  };
}

export function assignmentOf(words: string, disk = onDisk(words.split(" ")[0] ?? ""), isRecordOnDisk = true) {
  const [name = "", ...rest] = words.split(" ");
  const options = new Set(rest);
  const { digest, pair } = version(name);
  const item: Assignment = {
    bundle: "pos",
    version: name,
    digest,
    pair,
    record: options.has("record") ? 2 : 1,
    mode: "run",
    run: "pos-1",
    wave: "all",
    values: {},
    ...(options.has("back") ? { back: true } : {}),
    ...(options.has("retry") ? { retry: true } : {}),
    ...(options.has("ended") ? { ended: true } : {}),
    ...(options.has("tomorrow") ? { notBefore: TOMORROW } : {}),
    ...(options.has("early") ? { notAfter: TOMORROW } : {}),
    ...(options.has("late") ? { notAfter: SINCE } : {}),
  };
  const boot = options.has("this") ? BOOT : options.has("other") ? "f".repeat(16) : undefined;
  const expires = options.has("expired") ? SINCE : "2026-11-30T00:00:00Z";
  return fromAssignment(item, { expires, boot }, { values: "", isRecordOnDisk, onDisk: disk });
}

export function adoptionOf(disk: VersionOnDisk | null) {
  return disk === null ? null : fromAdoption(disk, { record: 1, values: "", given: {}, requestId: null });
}

export interface SiteWords {
  runs: string;
  committed?: string | undefined;
  previous?: string | undefined;
  highest?: string | undefined;
  failed?: string[] | undefined;
  passed?: string | undefined;
}

export function holdOf({ runs, committed, previous, failed = [], passed }: SiteWords): BundleState {
  const [word = "", name = ""] = runs.split(" ");
  const state = REPORTED_STATES.find((known) => known === word);
  if (state === undefined) throw new Error(`no state ${word}`);
  return {
    bundle: "pos",
    running: version(name),
    state,
    since: SINCE,
    committed: committed === "none" ? null : version(committed ?? name),
    previous: previous === undefined ? null : version(previous),
    up: true,
    ...(passed !== undefined && { passed: { version: passed, pair: version(passed).pair, phase: "migrate" } }),
    failed: failed.map((name) => ({ digest: version(name).digest, values: "", record: 1, code: "unhealthy" })),
  };
}

/** null before the first commit. */
export function marksOf({ runs, committed, highest }: SiteWords): VersionMarks | null {
  const top = highest ?? committed ?? runs.split(" ")[1];
  if (top === undefined || top === "none") return null;
  const { pair, floor } = version(top);
  return { pair, floor };
}

/** A hold without an end that has lasted this long. */
export function heldFor(time: string): MaintenanceHold {
  const spentMs = durationMs(time);
  const ask = { by: "command", id: "0", reason: "sale", forMs: null, spentMs } as const;
  return { spentMs, asks: [ask], told: true };
}

/** The defaults of a site. */
export function siteAt(now = NOW): Omit<DecisionInput, "desired" | "bundleState" | "versionMarks" | "progress"> {
  return {
    versionMarksKnown: true,
    maintenanceHold: null,
    record: { number: 1, retired: false },
    time: { now, synced: true },
    boot: BOOT,
  };
}

export interface MoveWords {
  broken?: boolean | undefined;
  asks?: boolean | undefined;
  passed?: boolean | undefined;
  applied?: boolean | undefined;
  refused?: boolean | undefined;
  health?: "healthy" | "progressing" | "failed" | undefined;
  healthyFor?: string | undefined;
  lasts?: string | undefined;
  hold?: string | undefined;
}

export function attemptOf(words: MoveWords): UpdateProgress {
  const { applied, refused, health, healthyFor, lasts, hold, broken, asks, passed } = words;
  return {
    isApplied: applied ?? false,
    permanentFailure: refused === true ? { code: "kube", message: "the API refused an object" } : null,
    lastFailure: null,
    failedPhase: broken === true ? "phase migrate: a Job has failed" : null,
    unknownJob: asks === true ? "a Job has disappeared" : null,
    passed: passed === true ? "migrate" : null,
    health: health === "healthy" ? { health } : { health: health ?? "progressing", reason: "a pod is not ready" },
    healthyForMs: durationMs(healthyFor ?? "0"),
    elapsedMs: durationMs(lasts ?? "0"),
    requiredHealthyMs: durationMs(hold ?? "60s"),
    deadlineMs: 600_000,
  };
}
