/** A situation is what else goes on while a version is released. */
import type { Release } from "./release.ts";
import { DAY, HOUR, MIN, STEP } from "./world.ts";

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
} satisfies Record<string, Situation>;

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
