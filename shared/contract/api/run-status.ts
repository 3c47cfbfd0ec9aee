import * as z from "zod/mini";
import { ERROR_CODES } from "../../errors.ts";
import { openEnum } from "../../open-enum.ts";
import { SITE_OUTCOMES } from "../documents/rollout.ts";
import { count, dnsLabel, siteId, timestamp } from "../documents/schema-types.ts";

/**
 * These schemas explain the state of a run: the numbers at its gate, and the sites that it waits
 * for.
 */

const ordered = <T extends z.core.SomeType>(element: T) => z.readonly(z.array(element));
const code = z.nullable(openEnum(ERROR_CODES));
export const outcome = openEnum(SITE_OUTCOMES);
/**
 * A note gives more detail than an outcome. Newer hubs may add notes, so the schemas accept any
 * string.
 */
export type SiteNote =
  | "node-down" // the site is updating and waits for `node`, which is not ready
  | "suspended" // the site is `held` because the bundle is suspended
  | "owner" // the site is `held` only because its owner has not let the version start
  | "drive" // the site is `ineligible` because it is updated by USB drive
  // the site has no connection; if it has not begun, it turns `offline` after `offlineAfter`
  | "disconnected"
  | "unhealthy"; // the site is `verifying` because its committed version has become unhealthy
export const note = z.optional(z.string());
const failure = z.object({ site: siteId, outcome, code, note, node: z.optional(z.string()) });
/** Counts some sites, and lists the first few of them in the order of the plan. */
const some = z.object({ count, first: ordered(failure) });

/**
 * Is set if the wave has passed earlier, and the sites in question were healthy with the version
 * and have become unhealthy since.
 */
const broken = z.exactOptional(z.literal(true));
/** Is set if the wave cannot pass, because too many of its deferred sites refuse as `claimed`. */
const conflict = z.exactOptional(z.literal(true));
/**
 * Lists the sites that the gates do not count, because only a workload fails there that was already
 * unhealthy before the update.
 */
const excused = z.exactOptional(ordered(siteId));

/**
 * Is set if another bundle has turned unhealthy at the listed sites after their update. The counts
 * next to it then cover the updated sites of all waves. `others` compares with the rest of the
 * fleet. A person with a limited role gets only what that role may see.
 */
const harm = z.object({
  bundle: z.exactOptional(dnsLabel),
  others: z.exactOptional(z.object({ unhealthy: count, of: count })),
});

/** Says why a run waits for a person or a Git commit. */
const pauseReason = z.discriminatedUnion("kind", [
  // More than `over` of the `ended` sites failed, in this wave or an earlier one.
  z.object({ kind: z.literal("failures"), wave: dnsLabel, failed: ordered(failure), ended: count, over: z.string() }),
  // So many sites failed that fewer than `needed` of the `counted` can become healthy.
  z.object({
    kind: z.literal("cannotPass"),
    wave: dnsLabel,
    failed: ordered(failure),
    counted: count,
    needed: count,
    broken,
    harm: z.exactOptional(harm),
  }),
  // Before the first wave: fewer than `needed` of the `counted` sites can become ready.
  z.object({ kind: z.literal("notReady"), failed: ordered(failure), counted: count, needed: count }),
  // All sites of the wave are ahead, skipped or ineligible. Before the first wave, this refers to
  // all sites of the run. With `unhealthyBefore`, the wave instead lacks its quorum, because it
  // does not count these sites. With `lostClaims`, the cause is that these sites have lost data.
  // With `stopsPods`, it is that the version has no Pod, although the bundle had some.
  z.object({
    kind: z.literal("nobody"),
    wave: z.nullable(dnsLabel),
    sites: count,
    unhealthyBefore: excused,
    lostClaims: z.optional(ordered(siteId)),
    stopsPods: z.exactOptional(z.literal(true)),
  }),
  // More than `atMost` of the sites are offline.
  z.object({ kind: z.literal("silent"), sites: ordered(siteId), of: count, atMost: z.string() }),
  // This kind also stands for a pause for crashes, or for failures in another rollout.
  z.object({
    kind: z.literal("person"),
    who: z.string(),
    reason: z.string(),
    crashes: z.optional(z.literal(true)),
    elsewhere: z.exactOptional(z.literal(true)),
  }),
  // The rollout file is invalid or deleted.
  z.object({ kind: z.literal("file"), words: z.string() }),
]);

/**
 * Is set for a person with a limited role if the run also counts sites that the person may not see.
 * All lists and counts then cover only the visible sites, and `needed` is the smallest number of
 * visible sites that the gate needs.
 */
const partial = z.exactOptional(z.literal(true));
/** These fields list the sites that the gate does not count at the moment. */
const away = { offline: some, held: some, deferred: some, partial };
const waiting = { wave: dnsLabel, healthy: count, of: count, waitingFor: some, excused, ...away };
/**
 * Names a Job that ran, as the sites name it, and counts the sites where it ran. A rollback does
 * not undo a Job.
 */
export const ranJob = z.object({ job: z.string(), sites: count });
/** Lists the sites that stay on a reverted version because the revert does not cover them. */
export const keeping = z.exactOptional(some);
/** `back` of `of` sites run their previous version again. The sites in `left` cannot roll back. */
const rollback = {
  why: pauseReason,
  back: count,
  of: count,
  behind: some,
  left: ordered(siteId),
  jobs: ordered(ranJob),
  keeping,
  partial,
};

/**
 * Names a run of another rollout that goes first, because it updates some of the same sites.
 * `sites` counts the shared sites, and `site` is the first of them.
 */
const blockingRun = z.object({ run: dnsLabel, rollout: dnsLabel, site: siteId, sites: count });

/** How a run had ended before a newer one superseded it. Other runs leave it out. */
export const runResult = z.optional(openEnum(["failed", "completed", "reverted"]));

/**
 * Is set if all sites of the run are updated by USB drive. `updated` counts those that had the
 * version at their last visit.
 */
export const byDrive = z.optional(z.object({ updated: count, of: count }));

/** The hub decides with this status. The API has `phase` and `heldBy` in its place. */
const runStatus = z.discriminatedUnion("kind", [
  // Before the first wave: fewer than `needed` sites are ready.
  z.object({
    kind: z.literal("preparing"),
    ready: count,
    of: count,
    needed: count,
    waitingFor: some,
    notReady: some,
    ...away,
  }),
  // Fewer than `needed` of the `of` sites that count are healthy.
  z.object({ kind: z.literal("moving"), needed: count, broken, conflict, harm: z.exactOptional(harm), ...waiting }),
  // `needed` sites have been healthy for at least `shortestSeconds` of `soakSeconds`.
  z.object({ kind: z.literal("soaking"), needed: count, shortestSeconds: count, soakSeconds: z.number(), ...waiting }),
  // Fewer than `needed` sites count.
  z.object({
    kind: z.literal("quorum"),
    /** This is null before the first wave, when the numbers cover all sites of the run. */
    wave: z.nullable(dnsLabel),
    counted: count,
    of: count,
    needed: count,
    /** The hub has restarted, and waits for the sites that were connected before. */
    returning: z.optional(z.literal(true)),
    /** The wave has passed earlier, and its sites in `offline` have fallen silent since. */
    silent: z.exactOptional(z.literal(true)),
    byDrive,
    excused,
    ...away,
  }),
  // The people in `given` have approved, and `needed` approvals are required. `notBy` started the
  // run and therefore cannot approve it.
  z.object({
    kind: z.literal("approval"),
    /** Names the wave that lacks only approvals to pass, or is null before the first wave. */
    wave: z.nullable(dnsLabel),
    /** Is set if the approval is for the takeovers of some sites. `wave` is then null. */
    takeovers: z.optional(z.literal(true)),
    given: ordered(z.string()),
    needed: count,
    notBy: z.nullable(z.string()),
  }),
  // `rollout` completed with the same version `forSeconds` ago. If it has not, `forSeconds` is
  // null.
  z.object({ kind: z.literal("after"), rollout: dnsLabel, forSeconds: z.nullable(count), soakSeconds: z.number() }),
  z.object({ kind: z.literal("queued"), ...blockingRun.shape, partial }),
  z.object({ kind: z.literal("reverting"), ...rollback }),
  z.object({ kind: z.literal("reverted"), ...rollback }),
  // `resume` ends the pause in `why`, and the pauses in `also` then remain. The sites in
  // `finishing` have already started their update and continue it.
  z.object({
    kind: z.literal("paused"),
    why: pauseReason,
    also: z.exactOptional(ordered(pauseReason)),
    finishing: z.exactOptional(some),
    excused,
    keeping,
    partial,
  }),
  // The sites in `behind` still get the version when they can, but not while `fleetPaused`.
  z.object({
    kind: z.literal("completed"),
    healthy: count,
    of: count,
    behind: some,
    excused,
    partial,
    byDrive,
    fleetPaused: z.exactOptional(z.literal(true)),
    /** Another rollout has reverted or aborted the version, so no further site gets the version. */
    stopped: z.exactOptional(pauseReason),
    keeping,
  }),
  z.object({ kind: z.literal("aborted"), who: z.string(), reason: z.string() }),
  z.object({ kind: z.literal("superseded"), by: z.string() }),
]);

/** Describes one thing that holds a run. Newer hubs may add reasons, effects and figures. */
export const heldByView = z.object({
  /** The rules of rollouts in the manual list the reasons and their effects. */
  reason: z.string(),
  effect: z.string(),
  /** This is null if the reason is about the whole run. */
  wave: z.nullable(dnsLabel),
  sites: some,
  figures: z.record(z.string(), z.union([z.number(), z.string()])),
  /** While a run waits for further approvals, this names the people who have given theirs. */
  approvedBy: z.optional(z.array(z.string())),
  /** Says when the reason can change without a message from a site. */
  checkAt: z.exactOptional(timestamp),
  partial,
  words: z.string(),
});
export type HeldByView = z.infer<typeof heldByView>;

/** Says what a run waits for, or how it ended. */
export type RunStatus = z.infer<typeof runStatus>;
export type WaveProgress = Omit<Extract<RunStatus, { kind: "moving" }>, "kind">;
export type NotCounted = Pick<WaveProgress, "offline" | "held" | "deferred">;
export type SiteSample = z.infer<typeof some>;
export type Failure = z.infer<typeof failure>;
export type PauseReason = z.infer<typeof pauseReason>;
export type FinishedJob = z.infer<typeof ranJob>;
export type BlockingRun = z.infer<typeof blockingRun>;

const WITH_EXCUSED = ["moving", "soaking", "quorum", "paused", "completed"] as const;

export function namesExcusedSites<Status extends Pick<RunStatus, "kind">>(
  status: Status,
): status is Extract<Status, { kind: (typeof WITH_EXCUSED)[number] }> {
  return WITH_EXCUSED.some((kind) => kind === status.kind);
}

/** Holds one sentence about a run. `sites` lists the first few sites that it is about, if any. */
export const sentenceView = z.object({ text: z.string(), sites: z.exactOptional(ordered(siteId)) });
export type SentenceView = z.infer<typeof sentenceView>;
