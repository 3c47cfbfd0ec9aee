/** A situation is what else goes on while a version is released. */
import { Random } from "../random.ts";
import type { Release } from "./release.ts";
import { DAY, type Episode, HOUR, MIN, STEP, type World, type WorldSite } from "./world.ts";

export interface Situation {
  /** These settings are added to the rollout file. */
  file?: object;
  /** So many bundles are released through the hub. The default is one. */
  bundles?: number;
  /**
   * The hub has watched the fleet for this long before the release, instead of nine days or more.
   */
  watchedMs?: number;
  /** The first releases come this long before the measured one. */
  leadMs?: number;
  /** Returns the world with further trouble. */
  world?(drawn: World, seed: number): World;
  /** Plans what happens, before the first tick. */
  plan?(release: Release): void;
}

export const SITUATIONS = {
  plain: {},
  windows: { file: { windows: [{ cron: "0 1 * * *", for: "7h", zone: "site" }] } },
  "15-bundles": { bundles: 15, leadMs: 3 * DAY, plan: releaseOtherBundlesWeekly },
  merge: {
    plan: (release) => release.at(release.startsAt + release.random.between(HOUR, 2 * DAY), () => release.merge()),
  },
  fix: {
    plan: (release) => release.at(release.startsAt + release.random.between(1.5 * DAY, 2.5 * DAY), () => release.fix()),
  },
  reboots: { plan: rebootInUpdates },
  "hub-down": { plan: stopHubForAnHour },
  "new-hub": { watchedMs: HOUR },
  ships: { world: withShipsAndDrives, plan: importReportsOfDrives },
} satisfies Record<string, Situation>;

function isShip({ index, isLab }: WorldSite): boolean {
  return !isLab && index % 6 === 2;
}

function usesDrives({ index, isLab }: WorldSite): boolean {
  return !isLab && index % 6 === 5;
}

/** A sixth of the sites never connect, and a sixth only for some hours after each voyage. */
function withShipsAndDrives(drawn: World, seed: number): World {
  const random = new Random(seed);
  const sites = drawn.sites.map((site): WorldSite => {
    if (usesDrives(site)) return { ...site, link: [[-99 * DAY, 99 * DAY]] };
    if (!isShip(site)) return site;
    const voyages: Episode[] = [];
    for (let time = -20 * DAY; time < 14 * DAY; time += random.integer(4, 24) * HOUR) {
      const returnsAt = time + random.integer(24, 8 * 24) * HOUR;
      voyages.push([time, returnsAt]);
      time = returnsAt;
    }
    return { ...site, link: [...site.link, ...voyages] };
  });
  return { ...drawn, sites };
}

function importReportsOfDrives({ fleet: { places, model } }: Release): void {
  for (const { id, shop } of places) {
    const { report } = model.hub.member(id).site;
    if (usesDrives(shop.site) && report !== null)
      model.hub.changeSite(id, {}, { report: { ...report, imported: true } });
  }
}

/** One in ten of these versions breaks its own bundle, and its team releases a fix within a day. */
function releaseOtherBundlesWeekly(release: Release): void {
  const { random, fleet, startsAt } = release;
  for (const bundle of release.bundles.slice(1)) {
    const [bad, good] = [new Set<string>(), new Set<string>()];
    for (let time = startsAt - 3 * DAY + random.between(0, 7 * DAY); time < startsAt + 9 * DAY; time += 7 * DAY) {
      const isBad = random.chance(0.1);
      release.at(time, () => (isBad ? bad : good).add(release.publish(bundle)));
      if (isBad) release.at(time + random.between(6 * HOUR, DAY), () => good.add(release.publish(bundle)));
    }
    release.onStart(bundle, ({ shop }, version) => {
      shop.recoverFrom(bundle);
      if (bad.has(version)) shop.suffer(bundle, [[fleet.now + 30 * MIN, Number.POSITIVE_INFINITY]], bundle);
    });
  }
}

function rebootInUpdates({ random, fleet, bundles: [bundle = ""], onStart }: Release): void {
  onStart(bundle, ({ shop }) => shop.suffer("power", [[fleet.now, fleet.now + STEP * random.integer(2, 5)]]));
}

function stopHubForAnHour({ random, fleet, startsAt, at }: Release): void {
  const time = startsAt + random.between(HOUR, 2 * DAY);
  at(time, () => fleet.stopHub());
  at(time + HOUR, () => fleet.startHub());
}
