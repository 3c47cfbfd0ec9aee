import type { RunView } from "../../../hub/common/contract/fleet.ts";
import { DAY_MS, HOUR_MS } from "../../hub/crashes/crash-diary.ts";
import { waitUntil } from "../../support/wait.ts";
import type { SimulatedFleet } from "./simulated-fleet.ts";
import type { SimulatedSite } from "./simulated-site.ts";
import { check, type Part } from "./story.ts";

/** The story of a large fleet that gets into trouble. */

const SITE_RULES = "site: { deadline: 30m, offlineAfter: 5m, reportEvery: 60s }\n";
const BACKUP_RULES = `waves:
  - { name: lab, sites: { ring: lab } }
  - { name: canary, take: 5%, soak: 6h }
  - { name: early, upTo: 25%, soak: 1d }
  - { name: rest }
${SITE_RULES}`;
const POS_RULES = `waves:
  - { name: lab, sites: { ring: lab }, soak: 5s }
  - { name: canary, sites: { ring: canary }, soak: 2h, success: 95% }
  - { name: rest }
failure: { over: 2%, minSample: 5 }
${SITE_RULES}`;
const OUT_OF_MEMORY =
  "apps/v1 Deployment shop/cameras keeps crashing: CrashLoopBackOff: container recorder was OOMKilled";
/** The view of a large fleet is expensive. */
const SLOWLY = { everyMs: 500, withinMs: 300_000 };

export const TROUBLE_GUIDE = `
Try this, and watch the page:

  skerry rollout status pos                        # why has the run stopped?
  skerry rollout revert pos --reason "till fails"  # take the version back
  skerry site ls --state offline
  skerry site show s-0007
`;

const isGone = (index: number): boolean => index % 80 === 41;
const isCutOff = (index: number): boolean => index % 31 === 17 && !isGone(index);

/** The hub and the sites play the last nine days with clocks that are set back. */
export async function playPast(fleet: SimulatedFleet, say: (text: string) => void): Promise<void> {
  const { sites } = fleet;
  const where = (applies: (index: number) => boolean) => sites.filter((_site, index) => applies(index));
  await fleet.restart(9 * DAY_MS, sites);
  await offlineAre(fleet, 0);
  const first = { pos: "2.3.0", backup: "1.0.0", cameras: "3.1.0" };
  for (const [bundle, version] of Object.entries(first)) fleet.release(bundle, version, SITE_RULES);
  for (const bundle of Object.keys(first)) await runOf(fleet, bundle, ({ phase }) => phase === "completed");
  await disconnect(fleet, where(isGone));
  say(`nine days ago, all sites got pos, backup and cameras, and then ${where(isGone).length} went offline`);

  for (const site of where((index) => index % 101 === 6)) site.unhealthy.set("cameras", OUT_OF_MEMORY);
  for (const site of where((index) => index % 131 === 8)) site.diskFree = 5;
  await fleet.restart(
    3 * HOUR_MS,
    where((index) => !isGone(index)),
  );
  await offlineAre(fleet, where(isGone).length);
  fleet.release("backup", "1.1.0", BACKUP_RULES);
  await runOf(fleet, "backup", ({ wave, step }) => wave === "canary" && step === "soaking");
  await disconnect(fleet, where(isCutOff));
  say("three hours ago, backup 1.1.0 began to roll out, some cameras broke, and more sites went offline");

  await fleet.restart(
    0,
    where((index) => !isGone(index) && !isCutOff(index)),
  );
  await offlineAre(fleet, where((index) => isGone(index) || isCutOff(index)).length);
}

export const badVersion: Part<SimulatedFleet> = {
  title: "pos 2.4.0 passes the lab and fails at some shops: they roll back, and the run pauses",
  play: async (fleet, say) => {
    for (const [index, site] of fleet.sites.entries()) if (index % 70 === 3) site.sick.add("2.4.0");
    fleet.release("pos", "2.4.0", POS_RULES);
    const isSettled = ({ waves }: RunView) => waves.every(({ counts }) => !counts.applying && !counts.verifying);
    const run = await runOf(fleet, "pos", (found) => found.phase === "paused" && isSettled(found));
    say(run.words);
    const rest = new Set(run.waves.at(-1)?.sites.map(({ site }) => site));
    const isSpared = fleet.sites.every((site) => !rest.has(site.id) || site.version("pos") === "2.3.0");
    check(isSpared, "no site of the last wave has got 2.4.0");
  },
};

async function disconnect(fleet: SimulatedFleet, sites: readonly SimulatedSite[]): Promise<void> {
  const before = await countOffline(fleet);
  await Promise.all(sites.map((site) => site.disconnect()));
  await offlineAre(fleet, before + sites.length);
}

async function countOffline({ hub, sites }: SimulatedFleet): Promise<number> {
  return sites.length - (await hub.view()).sites.filter(({ connection }) => connection === "online").length;
}

async function offlineAre(fleet: SimulatedFleet, count: number): Promise<void> {
  await waitUntil(async () => (await countOffline(fleet)) === count, `all but ${count} sites are online`, SLOWLY);
}

function runOf({ hub }: SimulatedFleet, bundle: string, isWanted: (run: RunView) => boolean): Promise<RunView> {
  let run: RunView | undefined;
  const look = async () => {
    run = (await hub.view()).runs.findLast((found) => found.bundle === bundle);
    return run !== undefined && isWanted(run) && run;
  };
  return waitUntil(look, () => `the run of ${bundle} goes on (${run?.words ?? "there is none"})`, SLOWLY);
}
