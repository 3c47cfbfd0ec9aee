import { rememberCrashes } from "../../../hub/fleet/earlier-crashes.ts";
import type { Fleet, FleetMember } from "../../../hub/fleet/site.ts";
import type { ReportItem } from "../../../shared/contract/messages/report.ts";
import { seeded } from "../../support/clock.ts";
import { digestOf, memberOf, reportOf } from "../rollout/samples.ts";
import { CrashDiary, DAY_MS, HOUR_MS, MINUTE_MS } from "./crash-diary.ts";

/**
 * Simulates shops for a week before an update and a week after it. Incidents follow the shop hours
 * and a busy Saturday, and some are bursts. Sites differ widely, some machines are always sick, and
 * others fall sick. Sites go offline, and report only after a crash and every six hours.
 */

const WEEK_HOURS = 168;
export const UPDATE_AT = WEEK_HOURS * HOUR_MS;
const END = 2 * UPDATE_AT;
const IDLE_REPORT_MS = 6 * HOUR_MS;
const REPORT = reportOf({ digest: digestOf(2).slice(0, 32) }, undefined);

export interface FleetOptions {
  sites: number;
  /** An average site has this many incidents in a month. */
  incidentsPerMonth: number;
  /** The new version adds this many crashes a day at each site, at random times. */
  addedPerDay: number;
  /** Returns when a site takes further versions, in hours after the first update. */
  laterUpdates?: (site: number) => number[];
  /** Between these hours after the first update, each site crashes `perHour` times more. */
  trouble?: { from: number; until: number; perHour: number };
}

interface Shop {
  member: FleetMember;
  diary: CrashDiary;
  /** Lists the crashes that the site has not reported yet, the next one last. */
  unreported: number[];
  /** Lists the times of the updates that are still to come, the next one last. */
  updates: number[];
  /** Counts the versions that the site has run. */
  versions: number;
  offline: readonly [from: number, until: number];
  dueAt: number;
}

export class SimulatedFleet {
  readonly #shops: Shop[];
  readonly #members = new Map<string, FleetMember>();

  constructor(seed: number, options: FleetOptions) {
    const random = seeded(seed);
    const firstHour = Math.floor(random() * WEEK_HOURS);
    this.#shops = Array.from({ length: options.sites }, (_, index) => {
      const diary = new CrashDiary();
      const times = crashTimes(random, firstHour, options);
      for (const at of times) diary.crash(at);
      diary.run("1", 0);
      diary.run("2", UPDATE_AT);
      const updates = (options.laterUpdates?.(index) ?? []).map((hours) => UPDATE_AT + hours * HOUR_MS).toReversed();
      // One site in five is offline once, for up to three days.
      const from = random() < 0.2 ? UPDATE_AT + random() * UPDATE_AT : END;
      const unreported = times.filter((at) => at > UPDATE_AT).toReversed();
      const offline = [from, from + random() * 3 * DAY_MS] as const;
      return { member: memberOf(`s-${index}`), diary, unreported, updates, versions: 2, offline, dueAt: UPDATE_AT };
    });
  }

  /** Returns the sites as the hub knows them. The time must not go back. */
  at(now: number): Fleet {
    for (const shop of this.#shops) {
      const before = shop.member;
      followSite(shop, now);
      if (shop.member !== before) this.#members.set(before.id, shop.member);
    }
    return this.#members;
  }
}

function followSite(shop: Shop, now: number): void {
  const { member, diary, unreported, offline } = shop;
  const isOffline = now >= offline[0] && now < offline[1];
  const until = isOffline ? offline[0] : now;
  let at = member.site.presence === "offline" && !isOffline ? offline[1] : shop.dueAt <= until ? shop.dueAt : 0;
  while ((unreported.at(-1) ?? END) <= until && unreported.length > 0) at = Math.max(at, unreported.pop() ?? 0);
  while ((shop.updates.at(-1) ?? END) <= until && shop.updates.length > 0) {
    shop.updates.pop();
    diary.run(String((shop.versions += 1)), (at = until));
  }
  if (at > 0) {
    const [digest, previous] = [shop.versions, shop.versions - 1].map((each) => digestOf(each).slice(0, 32));
    const item = { ...REPORT.items[0], digest, previous, crashes: diary.counts(at) } as ReportItem;
    const report = { body: { ...REPORT, items: [item] }, at };
    const site = rememberCrashes(member.site, report.body, at);
    shop.member = { ...member, site: { ...site, presence: "online", heardAt: at, report } };
    shop.dueAt = at + IDLE_REPORT_MS;
  }
  if (isOffline && shop.member.site.presence === "online")
    shop.member = { ...shop.member, site: { ...shop.member.site, presence: "offline", offlineAt: offline[0] } };
}

function crashTimes(
  random: () => number,
  firstHour: number,
  { incidentsPerMonth, addedPerDay, trouble }: FleetOptions,
): number[] {
  // The square of a normal number has the mean 1, and leaves most sites with few incidents.
  const normal = Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());
  const usual = (normal ** 2 * incidentsPerMonth) / 720;
  const isAlwaysSick = random() < 0.01;
  const sickFrom = random() < 0.007 ? random() * 2 * WEEK_HOURS : Number.POSITIVE_INFINITY;
  const times: number[] = [];
  for (let hour = 0; hour < 2 * WEEK_HOURS; hour += 1) {
    const ofWeek = (firstHour + hour) % WEEK_HOURS;
    const load = (ofWeek % 24 >= 8 && ofWeek % 24 < 20 ? 1.8 : 0.2) * (ofWeek >= 144 ? 2.3 : 0.78);
    const isSick = isAlwaysSick || (hour >= sickFrom && hour < sickFrom + 48);
    const isTroubled = trouble !== undefined && hour >= WEEK_HOURS + trouble.from && hour < WEEK_HOURS + trouble.until;
    const added = (hour >= WEEK_HOURS ? addedPerDay / 24 : 0) + (isTroubled ? trouble.perHour : 0);
    const rate = usual * load + Number(isSick) + added;
    for (let part = waitFor(random, rate); part < 1; part += waitFor(random, rate)) {
      const at = Math.ceil((hour + part) * HOUR_MS);
      times.push(...(random() < 0.3 ? [at, at + MINUTE_MS, at + 2 * MINUTE_MS] : [at]));
    }
  }
  return times.toSorted((a, b) => a - b);
}

/** Returns the hours until the next incident. */
function waitFor(random: () => number, perHour: number): number {
  return -Math.log(1 - random()) / perHour;
}
