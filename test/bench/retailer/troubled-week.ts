/** These steps give the hub's gates the most work: a history at each site, and many open runs. */
import { join } from "node:path";
import Sqlite from "better-sqlite3";
import type { Span, TroubleRecord } from "../../../hub/fleet/site.ts";
import type { RolloutList } from "../../../shared/contract/api/fleet.ts";
import { DAY_MS, HOUR_MS } from "../../hub/crashes/crash-diary.ts";
import { BUNDLES } from "../../lab/demo/retailer.ts";
import type { RunningFleet } from "../../lab/demo/simulated-fleet.ts";
import { seeded } from "../../support/clock.ts";
import { waitUntil } from "../../support/wait.ts";
import { BUNDLE, type Desk } from "./desk.ts";
import { atRest, get, SLOWLY } from "./hub-work.ts";

const MINUTE_MS = 60_000;
const SOAKING = [{ name: "canary", sites: { ring: "canary" }, success: "80%", soak: "3d" }, { name: "rest" }];

/**
 * Each site has lost its link twice a day, has restarted three times, and has had two bundles break
 * twice. Each fourth site is also switched off at night. The hub must not be running.
 */
export function storeWeekOfTrouble({ dir }: RunningFleet): void {
  const [database, random, since] = [new Sqlite(join(dir, "hub/hub.db")), seeded(1), Date.now() - 8 * DAY_MS];
  const spans = (count: number, longestMs: number): Span[] =>
    Array.from({ length: count }, (_, index) => [
      Math.round(since + ((index + random() / 2) * 7 * DAY_MS) / count),
      Math.round(random() * longestMs),
    ]);
  const nights = Array.from({ length: 7 }, (_, day): Span => [since + (day + 0.75) * DAY_MS, 5 * HOUR_MS]);
  const update = database.prepare("UPDATE sites SET body = json_set(body, '$.trouble', json(?)) WHERE id = ?");
  for (const [index, id] of database.prepare("SELECT id FROM sites").pluck().all().entries()) {
    const silence = [...spans(14, 20 * MINUTE_MS), ...(index % 4 === 0 ? nights : [])].toSorted(([a], [b]) => a - b);
    const breaks = [index, index + 7].map((at) => [`bundle ${BUNDLES[at % BUNDLES.length]}`, spans(2, HOUR_MS)]);
    const trouble: TroubleRecord = { since, ended: { silence, restarts: spans(3, 0), ...Object.fromEntries(breaks) } };
    update.run(JSON.stringify(trouble), id);
  }
  database.close();
}

/**
 * All bundles but the measured one soak at the canaries. Then one site in fifty loses its link, so
 * each run must compare its canaries with the fleet.
 */
export async function startOtherRuns(fleet: RunningFleet, desk: Desk): Promise<void> {
  const others = BUNDLES.filter((bundle) => bundle !== BUNDLE);
  for (const bundle of others) {
    await desk.changeLine("trace", bundle);
    desk.editProduction({ waves: SOAKING }, bundle);
  }
  await desk.skerry(`release ${others.join(" ")}`, /published/);
  const allSoak = async (): Promise<boolean> => {
    await atRest(fleet);
    const { runs } = (await (await get(fleet, "/api/v1/rollouts?last=1")).json()) as RolloutList;
    return others.every((bundle) => runs.some((run) => run.bundle === bundle && run.heldBy?.[0]?.reason === "soaking"));
  };
  await waitUntil(allSoak, "the runs of all other bundles soak", SLOWLY);
  await Promise.all(fleet.sites.filter((_, index) => index % 50 === 17).map((site) => site.disconnect()));
  await atRest(fleet);
}
