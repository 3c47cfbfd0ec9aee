/**
 * This is the table of everything that a site can wait for. A new reason needs its name in
 * `model/wait.ts`, a row here, and a check that returns it, usually in `desired/admission.ts`.
 */
import type { SiteNote } from "../../../shared/contract/api/run-status.ts";
import { UNAPPROVED } from "../../../shared/contract/documents/rollout.ts";
import type { ErrorCode } from "../../../shared/errors.ts";
import type { BehindReason } from "../../../shared/texts/behind-reasons.ts";
import {
  describeNotCounted,
  describeNotStarted,
  describeOwnValues,
  describePin,
  describeWindow,
  REASON_IN_RUN,
  type SiteInRun,
} from "../../../shared/texts/site-reason.ts";
import { PENDING, type SiteVerdict } from "../model/site-progress.ts";
import type { Wait, WaitReason } from "../model/wait.ts";

type SiteWaitRow = AwaitsTurn | Deferred | Unavailable;

interface AnyRow {
  /** A site that is behind has this code in the API, which selects its cause and its advice. */
  behind: BehindReason;
  /** Says why a USB drive lacks the version, unless the wait has a `why`. */
  onDrive?: string;
  /** Is set if the wait keeps a rollback from the site until a person acts, and says why. */
  beforeRollback?: string;
}

/** People read that the site waits for its wave, and what the run waits for. */
interface AwaitsTurn extends AnyRow {
  outcome: "pending";
}

/** The site's progress keeps these reasons, and people read their sentences. */
interface OwnWait extends AnyRow {
  /** This is the site's code in the API, unless the wait has one. */
  code: ErrorCode | null;
  /** Stands in for the `why` of the wait in the site's progress. */
  why?: string;
  /** Follows the name of the site, as in "waits for the next window". */
  sentence(facts: SiteInRun): string | null;
}

interface Deferred extends OwnWait {
  outcome: "deferred";
  /** Follows "waiting for" in the status of the run. With null, the status only names the site. */
  awaited: string | null;
}

interface Unavailable extends OwnWait {
  outcome: "held" | "offline" | "ineligible" | "ahead";
  note?: SiteNote;
}

const NOT_STARTED = { outcome: "deferred", sentence: describeNotStarted } as const;
const SIGNED_DELAY = { ...NOT_STARTED, code: "rushed", awaited: "its signed delay" } as const;
const REQUIRES = { ...NOT_STARTED, code: "requires", awaited: "another bundle or a version in between" } as const;
const BUSY = { ...NOT_STARTED, code: "busy", awaited: "another update" } as const;
const CLAIMED = { ...NOT_STARTED, code: "claimed", awaited: "another bundle", behind: "updating" } as const;
const HELD = {
  outcome: "held",
  code: null,
  sentence: REASON_IN_RUN.held,
  behind: "held",
  onDrive: "the site is held",
  beforeRollback: "updates are on hold there",
} as const;

export const SITE_WAITS: Readonly<Record<WaitReason, SiteWaitRow>> = {
  wave: { outcome: "pending", behind: "candidate", onDrive: "its wave has not begun" },
  blocked: {
    outcome: "pending",
    behind: "candidate",
    onDrive: "its run is paused or stopped",
    beforeRollback: "a person must resume the restored hub",
  },
  pace: { outcome: "pending", behind: "pace" },
  "not-ready": { outcome: "pending", behind: "not-ready" },
  late: { outcome: "pending", behind: "candidate" },
  "late-ignored": { outcome: "pending", behind: "late" },
  skipped: { outcome: "pending", behind: "skipped" },
  "gave-up": { outcome: "pending", behind: "failed", onDrive: "it failed at this site" },
  candidate: { outcome: "pending", behind: "candidate" },
  failures: { outcome: "pending", behind: "failures" },

  pinned: {
    outcome: "ineligible",
    code: "rollback",
    sentence: describePin,
    behind: "pinned",
    onDrive: "the site was reverted",
  },
  ineligible: { outcome: "ineligible", code: null, sentence: REASON_IN_RUN.ineligible, behind: "ineligible" },
  ahead: { outcome: "ahead", code: null, sentence: REASON_IN_RUN.ahead, behind: "ahead" },

  offline: { outcome: "offline", code: null, sentence: REASON_IN_RUN.offline, behind: "offline" },
  held: HELD,
  suspended: { ...HELD, note: "suspended" },
  owner: { ...HELD, note: "owner", behind: "owner" },
  window: { outcome: "deferred", code: null, sentence: describeWindow, awaited: null, behind: "window" },
  "signed-delay": { ...SIGNED_DELAY, behind: "deferred" },
  "required-bundle": { ...REQUIRES, behind: "deferred" },
  "other-update": { ...BUSY, behind: "deferred" },
  step: { ...BUSY, behind: "step" },
  "no-step": { ...REQUIRES, behind: "no-step" },
  takeover: { ...NOT_STARTED, code: UNAPPROVED, awaited: "an approval", behind: "deferred" },
  upgrade: {
    ...NOT_STARTED,
    code: "assignment",
    why: "it has waited since the upgrade of the hub",
    awaited: "a person after the upgrade of the hub",
    behind: "upgrade",
    beforeRollback: "a person must confirm the rollback after the hub's upgrade",
  },

  "own-values": {
    outcome: "deferred",
    code: UNAPPROVED,
    sentence: describeOwnValues,
    awaited: "an approval",
    behind: "takeover",
  },
  cordoned: { ...NOT_STARTED, code: "kube", awaited: "a node to be uncordoned", behind: "updating" },
  "signed-delay-at-site": { ...SIGNED_DELAY, behind: "updating" },
  "required-bundle-at-site": { ...REQUIRES, behind: "updating" },
  "other-bundle": CLAIMED,
  conflict: { ...CLAIMED, why: "another bundle has one of its objects" },
  untested: {
    outcome: "deferred",
    code: "not-found",
    sentence: describeNotCounted,
    awaited: "a stopped workload to run, or for the data of a check",
    behind: "updating",
  },
};

/** Returns what the site's progress becomes while it waits for this reason. */
export function verdictOfWait({ reason, code, why }: Wait): SiteVerdict {
  const row = SITE_WAITS[reason];
  if (row.outcome === "pending") return PENDING;
  return { outcome: row.outcome, code: code ?? row.code, why: why ?? row.why, waitsFor: reason };
}

/** Returns true if a site with this wait will not get the version from the run. */
export function excludesSite({ reason }: Wait): boolean {
  const { outcome } = SITE_WAITS[reason];
  return outcome === "ineligible" || outcome === "ahead";
}

/** Returns undefined if the site waits for nothing but its turn, or does not wait at all. */
export function rowOfWait({ waitsFor }: Pick<SiteVerdict, "waitsFor">): Deferred | Unavailable | undefined {
  const row = waitsFor && SITE_WAITS[waitsFor];
  return row?.outcome === "pending" ? undefined : row;
}
