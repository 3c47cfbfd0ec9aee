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
 * Is set for a person with a limited role if the run also counts sites that the person may not see.
 * All lists and counts then cover only the visible sites, and `needed` is the smallest number of
 * visible sites that the gate needs.
 */
const partial = z.exactOptional(z.literal(true));
/**
 * Names a Job that ran, as the sites name it, and counts the sites where it ran. A rollback does
 * not undo a Job.
 */
export const ranJob = z.object({ job: z.string(), sites: count });
/** Lists the sites that stay on a reverted version because the revert does not cover them. */
export const keeping = z.exactOptional(some);

/** How a run had ended before a newer one superseded it. Other runs leave it out. */
export const runResult = z.optional(openEnum(["failed", "completed", "reverted"]));

/**
 * Is set if all sites of the run are updated by USB drive. `updated` counts those that had the
 * version at their last visit.
 */
export const byDrive = z.optional(z.object({ updated: count, of: count }));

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

export type SiteSample = z.infer<typeof some>;
export type Failure = z.infer<typeof failure>;
export type FinishedJob = z.infer<typeof ranJob>;

/** Holds one sentence about a run. `sites` lists the first few sites that it is about, if any. */
export const sentenceView = z.object({ text: z.string(), sites: z.exactOptional(ordered(siteId)) });
export type SentenceView = z.infer<typeof sentenceView>;
