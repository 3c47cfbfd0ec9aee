/**
 * The retailer is the fleet for which screens and speed are judged. It has 15 bundles, 35 rollout
 * files and ten months of history. About 5 % of its sites are offline and 2 % are unhealthy.
 */
import { setTimeout } from "node:timers/promises";
import type { RolloutList, RunView } from "../../../shared/contract/api/fleet.ts";
import type { SiteList } from "../../../shared/contract/api/site.ts";
import { DAY_MS, HOUR_MS } from "../../hub/crashes/crash-diary.ts";
import { waitUntil } from "../../support/wait.ts";
import type { Release } from "./retailer-repository.ts";
import { type SimulatedFleet, simulatedFleet } from "./simulated-fleet.ts";
import type { SimulatedSite } from "./simulated-site.ts";
import type { Undo } from "./undo.ts";
import { backUp } from "./visitor.ts";

/** These bundles have a rollout for each region, and the others have one for all stores. */
const REGIONAL = [
  "point-of-sale",
  "payment-terminal-gateway",
  "self-checkout-kiosk",
  "electronic-shelf-labels",
  "warehouse-inventory-sync",
];
export const BUNDLES = [
  ...REGIONAL,
  "security-camera-recorder",
  "certificate-management",
  "digital-signage-player",
  "fridge-temperature-monitor",
  "store-ingress-controller",
  "log-and-metric-forwarder",
  "loyalty-card-service",
  "nightly-database-backup",
  "store-database-server",
  "staff-time-recording",
];
const UPDATED_IN_BRIEF = ["warehouse-inventory-sync", "security-camera-recorder"];
/** The first releases reach only the first stores, so that a long history takes little time. */
const PILOT_STORES = 4;
/** For the same reason, the stores after these join on the last day, unless they have trouble. */
const OLD_STORES = { full: 100, brief: 12 };
/** Each kind of trouble hits one store in so many, from this index on. */
const TROUBLE = {
  goneFirst: [100, 21],
  goneLater: [100, 22],
  goneLast: [35, 16],
  fridge: [100, 19],
  rollback: [300, 28],
  disk: [150, 8],
  camera: [150, 6],
  everything: [1_000, 12],
} as const;
const ONE_WAVE = {
  waves: [{ name: "all", success: "80%" }],
  failure: { over: "20%", minSample: 10 },
  site: { deadline: "30m", offlineAfter: "5s", reportEvery: "10m" },
};
const TWO_DAYS_AGO = 2 * DAY_MS + HOUR_MS;
const SLOWLY = { everyMs: 1_000, withinMs: 1_800_000 };

interface RetailerOptions {
  /** With at least 30 sites, the fleet has each kind of trouble. */
  sites: number;
  /**
   * Leaves out most past releases, and plays the past on fewer days. The versions that run today and
   * the kinds of trouble are the same.
   */
  isBrief?: boolean;
  countsCrashes?: boolean;
  /** The folder with the hub that plays the past. The default is `dist/`. */
  programs?: string;
  say?(text: string): void;
  /** Is called when the hub has started for the last time, before the youngest stores join. */
  onToday?(fleet: SimulatedFleet): void;
}

/** Plays the past with clocks that are set back, and returns the fleet on a quiet day. */
export async function retailer(
  { sites: count, isBrief = false, countsCrashes = false, programs, say = () => {}, onToday }: RetailerOptions,
  undo: Undo,
): Promise<SimulatedFleet> {
  const fleet = await simulatedFleet(count, undo, programs);
  for (const site of fleet.sites) site.countsCrashes = countsCrashes;
  const online = new Set<SimulatedSite>();
  const hits = (index: number, [step, first]: readonly [number, number]): boolean => index % step === first;
  const having = (trouble: keyof typeof TROUBLE): SimulatedSite[] =>
    fleet.sites.filter((site, index) => hits(index, TROUBLE[trouble]) && online.has(site));
  const { old = [], young = [] } = Object.groupBy(fleet.sites, (_, index) =>
    index < OLD_STORES[isBrief ? "brief" : "full"] || Object.values(TROUBLE).some((trouble) => hits(index, trouble))
      ? "old"
      : "young",
  );
  const open = async (sites: readonly SimulatedSite[]): Promise<void> => {
    for (const site of sites) online.add(site);
    await fleet.open(sites);
  };
  const setUp = async (sites: readonly SimulatedSite[]): Promise<void> => {
    for (const site of sites) site.isInstant = true;
    await open(sites);
    await waitUntil(
      () => sites.every((site) => site.set?.items.length === BUNDLES.length),
      "all stores are set up",
      SLOWLY,
    );
    await settle();
  };
  const settle = (): Promise<void> => untilSettled(fleet, old.filter((site) => !online.has(site)).length);
  const lose = async (sites: readonly SimulatedSite[]): Promise<void> => {
    for (const site of sites) online.delete(site);
    await Promise.all(sites.map((site) => site.disconnect()));
    await settle();
  };
  const goTo = async (agoMs: number): Promise<void> => {
    await fleet.restart(agoMs, [...online]);
    await settle();
  };

  await fleet.restart(295 * DAY_MS, []);
  if (isBrief) {
    await open(old);
    await update(fleet, BUNDLES, (bundle) => (UPDATED_IN_BRIEF.includes(bundle) ? 19 : 20));
  } else {
    await open(old.slice(0, PILOT_STORES));
    for (let round = 1; round <= 18; round += 1) await update(fleet, BUNDLES, () => round);
    await setUp(old.slice(PILOT_STORES));
  }
  await lose(having("goneFirst"));
  say(`ten months ago, ${old.length} stores got ${BUNDLES.length} applications`);

  if (!isBrief) {
    await goTo(90 * DAY_MS);
    await update(fleet, BUNDLES, () => 19);
  }
  await breakAt(having("fridge"), "fridge-temperature-monitor", "exited with code 2");
  await lose(having("goneLater"));

  // Each day of the past costs a start of the hub.
  await goTo(isBrief ? TWO_DAYS_AGO : 40 * DAY_MS);
  for (const site of having("rollback")) site.sick.add(versionOf("warehouse-inventory-sync", 20));
  for (const site of having("disk")) site.diskFree = 5;
  await update(fleet, isBrief ? UPDATED_IN_BRIEF : BUNDLES, () => 20);
  await breakAt(having("camera"), "security-camera-recorder", "was OOMKilled");
  for (const bundle of BUNDLES) await breakAt(having("everything"), bundle, "exited with code 1");
  await settle();
  say("later, there were updates, and some fridge monitors, cameras and a whole store broke");

  if (!isBrief) await goTo(TWO_DAYS_AGO);
  await lose(having("goneLast"));
  if (!isBrief) await goTo(3 * HOUR_MS);
  await startUpdates(fleet);
  say("two days ago, more stores went offline, and then two updates began");
  await goTo(0);
  onToday?.(fleet);
  backUp(fleet.dir, fleet.hub);
  if (young.length > 0) {
    say(`today, ${young.length} more stores join`);
    await setUp(young);
    for (const site of young) site.isInstant = false;
  }
  return fleet;
}

/** Returns the ids of the stores that have been offline for the longest time. */
export function closedStores({ sites }: SimulatedFleet): string[] {
  const [step, first] = TROUBLE.goneFirst;
  return sites.filter((_, index) => index % step === first).map(({ id }) => id);
}

/** Each bundle has a major version of its own, because a simulated site fails by version. */
function versionOf(bundle: string, round: number): string {
  return `${BUNDLES.indexOf(bundle) + 1}.${round}.0`;
}

/** The version goes to the lab first, and then to the stores with these `rules`. */
export function releaseOf(bundle: string, round: number, rules: object = {}): Release {
  const staging = `${bundle}-staging`;
  const stores = (matchLabels: object): object => ({
    sites: { matchLabels, matchExpressions: [{ key: "ring", operator: "NotIn", values: ["lab"] }] },
    after: [{ rollout: staging }],
    ...ONE_WAVE,
    ...rules,
  });
  const production = REGIONAL.includes(bundle)
    ? { [`${bundle}-north`]: stores({ region: "north" }), [`${bundle}-south`]: stores({ region: "south" }) }
    : { [`${bundle}-production`]: stores({}) };
  return {
    bundle,
    version: versionOf(bundle, round),
    rollouts: { [staging]: { sites: { ring: "lab" } }, ...production },
  };
}

export async function breakAt(sites: readonly SimulatedSite[], bundle: string, how: string): Promise<void> {
  for (const site of sites)
    site.unhealthy.set(
      bundle,
      `apps/v1 Deployment shop/${bundle} keeps crashing: CrashLoopBackOff: container app ${how}`,
    );
  await Promise.all(sites.map((site) => site.report()));
}

/** Releases the versions, and waits until each of their runs has completed or `hasArrived`. */
export async function rollOut(
  fleet: SimulatedFleet,
  subject: string,
  releases: readonly Release[],
  hasArrived: (run: RunView) => boolean = () => false,
): Promise<RunView[]> {
  await fleet.release(subject, releases);
  const wanted = new Map(
    releases.flatMap(({ rollouts, version }) => Object.keys(rollouts).map((name) => [name, version] as const)),
  );
  let late: RunView | undefined;
  const look = async (): Promise<RunView[] | false> => {
    const all = await ask<RolloutList>(fleet, "rollouts?last=1");
    const runs = all.runs.filter(({ rollout, version }) => wanted.get(rollout) === version);
    late = runs.find((run) => run.phase !== "completed" && !hasArrived(run));
    return runs.length === wanted.size && late === undefined && runs;
  };
  return await waitUntil(look, () => `the runs go on (${late?.id}: ${late?.words})`, SLOWLY);
}

async function update(
  fleet: SimulatedFleet,
  bundles: readonly string[],
  roundOf: (bundle: string) => number,
): Promise<void> {
  await rollOut(
    fleet,
    "Update the base images",
    bundles.map((bundle) => releaseOf(bundle, roundOf(bundle))),
  );
}

async function startUpdates(fleet: SimulatedFleet): Promise<void> {
  const canary = { name: "canary", sites: { ring: "canary" }, success: "80%" };
  const soaking = [{ ...canary, soak: "3d" }, { name: "early", upTo: "50%", soak: "1d" }, { name: "rest" }];
  const releases = [
    releaseOf("self-checkout-kiosk", 21, { waves: soaking }),
    releaseOf("loyalty-card-service", 21, { waves: [{ ...canary, approve: 1 }, { name: "rest" }] }),
  ];
  await rollOut(fleet, "Accept loyalty cards at the kiosks", releases, ({ heldBy }) =>
    ["soaking", "approval"].includes(heldBy?.[0]?.reason ?? ""),
  );
}

/** Waits until exactly this many sites are offline, and no other is updating. */
async function untilSettled(fleet: SimulatedFleet, offline: number): Promise<void> {
  const count = async (states: string): Promise<number> =>
    (await ask<SiteList>(fleet, `sites?limit=1&state=${states}`)).total;
  const isSettled = async (): Promise<boolean> =>
    (await count("offline")) === offline && (await count("unknown,updating,waiting")) === 0;
  await waitUntil(isSettled, `${offline} sites are offline`, SLOWLY);
}

async function ask<T>({ hub }: SimulatedFleet, path: string): Promise<T> {
  const start = performance.now();
  // While this process waits for Git, it would not notice that the hub has closed an idle connection.
  const response = await fetch(`${hub.url}/api/v1/${path}`, { headers: { connection: "close" } });
  const answer = (await response.json()) as T;
  // Frequent questions about a large fleet would leave the hub little time for its sites.
  await setTimeout(Math.min(5_000, 2 * (performance.now() - start)));
  return answer;
}
