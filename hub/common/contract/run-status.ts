import * as z from "zod/mini";
import { SITE_OUTCOMES } from "../../../shared/documents/rollout.ts";
import { count, dnsLabel, siteId } from "../../../shared/documents/schema-types.ts";
import { ERROR_CODES } from "../../../shared/errors.ts";

/** Why a run is where it is: the numbers of its gate, and the sites that it waits for. */

const ordered = <T extends z.core.SomeType>(element: T) => z.readonly(z.array(element));
const code = z.nullable(z.enum(ERROR_CODES));
export const outcome = z.enum(SITE_OUTCOMES);
/** More exact than an outcome. Later hubs may have more, so the schemas take any text. */
export type SiteNote =
  | "node-down" // it updates, and waits for `node`, which is not ready
  | "suspended" // `held` by a suspension of the bundle
  | "disconnected" // `notified` or `preparing`, and `offline` if it stays away for `offlineAfter`
  | "unhealthy"; // `verifying`, because the version is no longer healthy after its commit
export const note = z.optional(z.string());
const failure = z.object({ site: siteId, outcome, code, note, node: z.optional(z.string()) });
/** A number of sites, and the first few of them in the order of the plan. */
const some = z.object({ count, first: ordered(failure) });

/** Why a run waits for a person or a commit. */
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
  }),
  // Before the first wave: fewer than `needed` of the `counted` sites can become ready.
  z.object({ kind: z.literal("notReady"), failed: ordered(failure), counted: count, needed: count }),
  // All sites of the wave, or before the first wave of the run, are ahead, skipped or ineligible.
  z.object({ kind: z.literal("nobody"), wave: z.nullable(dnsLabel), sites: count }),
  // More than `atMost` of the sites are offline.
  z.object({ kind: z.literal("silent"), sites: ordered(siteId), of: count, atMost: z.string() }),
  z.object({ kind: z.literal("person"), who: z.string(), reason: z.string() }),
  // The rollout file is invalid or deleted.
  z.object({ kind: z.literal("file"), words: z.string() }),
]);

/**
 * For a role with limits: the run also counts sites of others. Sites and their numbers are those
 * that the person may see, and `needed` is the least number of these that the gate needs.
 */
const partial = z.exactOptional(z.literal(true));
/** Sites that the gate does not count now. */
const away = { offline: some, held: some, deferred: some, partial };
const waiting = { wave: dnsLabel, healthy: count, of: count, waitingFor: some, ...away };
/** A Job that ran, as sites name it, and at how many sites. A rollback does not undo it. */
export const ranJob = z.object({ job: z.string(), sites: count });
/** Sites that stay on a reverted version, because its revert does not cover them. */
const keeping = z.exactOptional(some);
/** `back` of `of` sites run their previous version again. Those in `left` cannot go back. */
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

/** A run of another rollout that updates the same `sites` first; `site` is the first of them. */
const blockingRun = z.object({ run: dnsLabel, rollout: dnsLabel, site: siteId, sites: count });

export const runStatus = z.discriminatedUnion("kind", [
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
  z.object({ kind: z.literal("moving"), needed: count, ...waiting }),
  // `needed` sites have been healthy for at least `shortestSeconds` of `soakSeconds`.
  z.object({ kind: z.literal("soaking"), needed: count, shortestSeconds: count, soakSeconds: z.number(), ...waiting }),
  // Fewer than `needed` sites count.
  z.object({
    kind: z.literal("quorum"),
    /** Null before the first wave: all sites of the run. */
    wave: z.nullable(dnsLabel),
    counted: count,
    of: count,
    needed: count,
    /** The hub has restarted, and waits for the sites that were connected before. */
    returning: z.optional(z.literal(true)),
    ...away,
  }),
  // `given` approved, and `needed` people must. `notBy` started the run and cannot approve.
  z.object({
    kind: z.literal("approval"),
    /** The wave that only needs approvals to pass; null before the first wave. */
    wave: z.nullable(dnsLabel),
    given: ordered(z.string()),
    needed: count,
    notBy: z.nullable(z.string()),
  }),
  // `rollout` completed with the same version `forSeconds` ago; null: it has not.
  z.object({ kind: z.literal("after"), rollout: dnsLabel, forSeconds: z.nullable(count), soakSeconds: z.number() }),
  z.object({ kind: z.literal("queued"), ...blockingRun.shape, partial }),
  z.object({ kind: z.literal("reverting"), ...rollback }),
  z.object({ kind: z.literal("reverted"), ...rollback }),
  // `resume` ends `why`, and then `also` still holds. The sites in `finishing` have begun, and go
  // on.
  z.object({
    kind: z.literal("paused"),
    why: pauseReason,
    also: z.exactOptional(ordered(pauseReason)),
    finishing: z.exactOptional(some),
    keeping,
    partial,
  }),
  // The sites in `behind` still get the version when they can, but not while `fleetPaused`.
  z.object({
    kind: z.literal("completed"),
    healthy: count,
    of: count,
    behind: some,
    partial,
    fleetPaused: z.exactOptional(z.literal(true)),
    /** Another rollout has reverted or aborted the version, so no further site gets it. */
    stopped: z.exactOptional(pauseReason),
    keeping,
  }),
  z.object({ kind: z.literal("aborted"), who: z.string(), reason: z.string() }),
  z.object({ kind: z.literal("superseded"), by: z.string() }),
]);

/** What a run waits for, or how it ended. The page shows these values, and parses no text. */
export type RunStatus = z.infer<typeof runStatus>;
export type WaveProgress = Omit<Extract<RunStatus, { kind: "moving" }>, "kind">;
export type NotCounted = Pick<WaveProgress, "offline" | "held" | "deferred">;
export type SiteSample = z.infer<typeof some>;
export type Failure = z.infer<typeof failure>;
export type PauseReason = z.infer<typeof pauseReason>;
export type FinishedJob = z.infer<typeof ranJob>;
export type BlockingRun = z.infer<typeof blockingRun>;
