/** This file says how changed site records reach the sites, which depends on the rollout's run. */

import type { RunView } from "../../shared/contract/api/fleet.ts";
import { listFirst } from "../../shared/list-first.ts";
import { OPEN_PHASES } from "../../shared/run-verbs.ts";
import { command } from "../../shared/texts/behind-reasons.ts";
import type { HubClient } from "../hub-client.ts";

const NAMED_SITES = 10;

/** Such a run brings the newest records itself, and the hub starts no other run beside it. */
export function isUnderWay({ phase, verbs }: RunView): boolean {
  return OPEN_PHASES.includes(phase) && !verbs.includes("start");
}

/** Each run lists all its sites, so the hub leaves out the runs that have ended. */
export async function runsUnderWay(hub: HubClient): Promise<RunView[]> {
  const { runs } = await hub.rollouts({ phase: "open", last: 1 });
  return runs.filter(isUnderWay);
}

/** Says when a run that is under way gives these sites their new values. */
export function deliveryByRun(run: RunView, sites: readonly string[]): string {
  const { id, phase, waves } = run;
  const ids = new Set(sites);
  const concerned = waves.filter((wave) => wave.sites.some(({ site }) => ids.has(site)));
  const reached = run.wave === null ? undefined : concerned.find(({ state }) => state !== "waiting");
  const now = reached?.sites.flatMap(({ site }) => (ids.delete(site) ? site : [])) ?? [];
  const [first] = ids;
  const when = phase === "paused" ? "when it is resumed" : "now";
  // During a pause, the hub may refuse to redeploy a site.
  const sooner = phase === "paused" || ids.size !== 1 ? "" : `, or at once with ${command(`site redeploy ${first}`)}`;
  return [
    `The run ${id} is ${phase === "paused" ? "paused" : "under way"}, and delivers them`,
    ...(reached === undefined
      ? []
      : [`Wave ${reached.name} (${listFirst(now, NAMED_SITES)}) gets them ${when}, and soaks again`]),
    ...(first === undefined
      ? []
      : [
          `${listFirst([...ids], NAMED_SITES)} ${ids.size === 1 ? "gets them with its" : "get them with their"} wave${sooner}`,
        ]),
  ].join(". ");
}
