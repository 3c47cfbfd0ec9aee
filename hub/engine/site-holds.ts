import { AppError } from "../../shared/errors.ts";
import { describeSuspensions } from "../../shared/messages/suspension.ts";
import type { Site } from "../fleet/site.ts";
import { notice } from "../store/notice.ts";
import type { Batch } from "../store/store.ts";
import type { SiteCommand } from "../views/snapshot.ts";
import { auditEntries } from "./audit-entries.ts";

/**
 * Holds a site, or releases it. The change is stored before the next decision, which then goes by
 * it. Throws `usage` for the release of a site that is not held from the hub.
 */
export function planHold(
  { verb, who, reason, origin }: SiteCommand,
  site: Site,
  now: number,
): { batch: Batch; words: string } {
  const { hold, cloned, ...released } = site;
  const isHold = verb === "hold";
  if (!isHold && hold === undefined && cloned === undefined) {
    const held = site.report?.body.held;
    const suspension = describeSuspensions(site.report?.body.suspended);
    const resume = suspension === null ? "" : `; ${suspension}; see \`skerry site resume\``;
    const cause = held === undefined ? resume : `; people at the site hold it: ${held}`;
    throw new AppError("usage", `${site.id} is not held from the hub${cause}`);
  }
  const words = isHold
    ? "begins no update until it is released; an update that has begun goes on"
    : "may begin updates again";
  const command = { action: verb, target: `site ${site.id}`, who, reason, origin, result: words };
  return {
    batch: {
      sites: [isHold ? { ...site, hold: { who, reason, at: hold?.at ?? now } } : released],
      notices: [notice(now, "run", `${site.id}: ${verb} by ${who}: ${reason}`, { who })],
      audit: auditEntries({ command, changes: [], decided: [], known: new Map(), now }),
    },
    words: `${site.id}: ${words}`,
  };
}
