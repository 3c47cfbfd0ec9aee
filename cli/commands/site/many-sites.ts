import { durationMs } from "../../../shared/contract/documents/schema-types.ts";
import { positiveDuration } from "../../../shared/contract/messages/site-operation.ts";
import { AppError } from "../../../shared/errors.ts";
import type { HubClient } from "../../hub-client.ts";
import { querySites } from "../../inspect/site-query.ts";

/** Returns the ids of the matching sites that are not retired. Throws `not-found` without any. */
export async function selectSites(hub: HubClient, selector: string, bundle: string | undefined): Promise<string[]> {
  const rows = await querySites(hub, { selector, bundle });
  const sites = rows.filter(({ state }) => state !== "retired").map(({ id }) => id);
  if (sites.length > 0) return sites;
  throw new AppError("not-found", `no site matches ${selector}${bundle === undefined ? "" : ` and has ${bundle}`}`);
}

/** Asks at most `atOnce` sites at a time, and no further site after an alarming outcome. */
export async function askInTurn<Outcome>(
  sites: readonly string[],
  atOnce: number,
  ask: (site: string) => Promise<Outcome>,
  isAlarming: (outcome: Outcome) => boolean,
): Promise<Map<string, Outcome>> {
  const outcomes = new Map<string, Outcome>();
  const queue = sites.values();
  let isStopped = false;
  const work = async (): Promise<void> => {
    for (const site of queue) {
      if (isStopped) return;
      const outcome = await ask(site);
      outcomes.set(site, outcome);
      isStopped ||= isAlarming(outcome);
    }
  };
  await Promise.all(Array.from({ length: Math.min(atOnce, sites.length) }, work));
  return outcomes;
}

export function parseCount(text: string): number {
  if (/^[1-9]\d*$/.test(text)) return Number(text);
  throw new AppError("usage", `--at-once ${text} is not a number of sites`, { fix: "use 1 or more" });
}

export function parseTimeout(text: string): number {
  if (positiveDuration.safeParse(text).success) return durationMs(text);
  throw new AppError("usage", `--timeout ${text} is not a duration`, { fix: "write 90s or 10m" });
}
