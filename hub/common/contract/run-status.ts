import * as z from "zod/mini";
import { SITE_OUTCOMES } from "../../../shared/documents/rollout.ts";
import { count, dnsLabel, siteId } from "../../../shared/documents/schema-types.ts";
import { ERROR_CODES } from "../../../shared/errors.ts";

/** Why a run is where it is: the numbers of its gate, and the sites that it waits for. */

const ordered = <T extends z.core.SomeType>(element: T) => z.readonly(z.array(element));
const code = z.nullable(z.enum(ERROR_CODES));
export const outcome = z.enum(SITE_OUTCOMES);
const failure = z.object({ site: siteId, outcome, code });
/** A number of sites, and the first few of them. The waves of the run have all of them. */
const some = z.object({ count, first: ordered(failure) });

const pauseReason = z.discriminatedUnion("kind", [
  z.object({ kind: z.literal("failures"), wave: dnsLabel, failed: ordered(failure), ended: count, over: z.string() }),
  z.object({
    kind: z.literal("cannotPass"),
    wave: dnsLabel,
    failed: ordered(failure),
    counted: count,
    needed: count,
  }),
  z.object({ kind: z.literal("notReady"), failed: ordered(failure), counted: count, needed: count }),
  z.object({ kind: z.literal("nobody"), wave: z.nullable(dnsLabel), sites: count }),
  z.object({ kind: z.literal("silent"), sites: ordered(siteId), of: count, atMost: z.string() }),
  z.object({ kind: z.literal("person"), who: z.string(), reason: z.string() }),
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
const rollback = {
  why: pauseReason,
  back: count,
  of: count,
  behind: some,
  left: ordered(siteId),
  jobs: ordered(ranJob),
  partial,
};

export const runStatus = z.discriminatedUnion("kind", [
  z.object({
    kind: z.literal("preparing"),
    ready: count,
    of: count,
    needed: count,
    waitingFor: some,
    notReady: some,
    ...away,
  }),
  z.object({ kind: z.literal("moving"), needed: count, ...waiting }),
  z.object({ kind: z.literal("soaking"), needed: count, shortestSeconds: count, soakSeconds: z.number(), ...waiting }),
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
  z.object({
    kind: z.literal("approval"),
    /** The wave that only needs approvals to pass; null before the first wave. */
    wave: z.nullable(dnsLabel),
    given: ordered(z.string()),
    needed: count,
    notBy: z.nullable(z.string()),
  }),
  z.object({ kind: z.literal("after"), rollout: dnsLabel, forSeconds: z.nullable(count), soakSeconds: z.number() }),
  z.object({ kind: z.literal("queued"), run: dnsLabel, rollout: dnsLabel, site: siteId, sites: count, partial }),
  z.object({ kind: z.literal("reverting"), ...rollback }),
  z.object({ kind: z.literal("reverted"), ...rollback }),
  z.object({ kind: z.literal("paused"), why: pauseReason, finishing: z.exactOptional(some), partial }),
  z.object({
    kind: z.literal("completed"),
    healthy: count,
    of: count,
    behind: some,
    partial,
    fleetPaused: z.exactOptional(z.literal(true)),
  }),
  z.object({ kind: z.literal("aborted"), who: z.string(), reason: z.string() }),
  z.object({ kind: z.literal("superseded"), by: z.string() }),
]);
