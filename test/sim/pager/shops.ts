/** Draws what happens to each shop in a month. Times are minutes since Monday at 00:00. */
import { seeded } from "../../support/clock.ts";

export const HOUR = 60;
export const DAY = 24 * HOUR;
export const BUNDLES = Array.from({ length: 15 }, (_, index) => `app-${index}`);
/** The Thursday of the third week is a holiday, of which nobody has told the hub. */
export const HOLIDAY = 17;

/** Rates are for each shop and day, but `backend` and `carrier` are for the fleet. All are assumed. */
export const TROUBLE = {
  none: { link: 0, linkFor: 0, fault: 0, faultFor: 0, backend: 0, carrier: 0 },
  calm: { link: 1 / 60, linkFor: 8 * HOUR, fault: 1 / 60, faultFor: 6 * HOUR, backend: 0, carrier: 0 },
  rough: { link: 0.1, linkFor: DAY, fault: 0.08, faultFor: 12 * HOUR, backend: 1, carrier: 1 / 7 },
};

/** `closed` is the shop's own schedule, and `link` and `power` are outages. */
const SILENCES: ReadonlySet<string> = new Set(["closed", "holiday", "link", "power"]);

export interface Span {
  from: number;
  until: number;
}

export interface Trouble extends Span {
  /** This is one of `SILENCES`, or the name of a broken bundle. */
  what: string;
  /** Is set if the trouble has hit many shops together. */
  isShared?: true;
  /** Is set if a bad version has caused the trouble. */
  isOfVersion?: true;
}

export interface Shop {
  id: string;
  labels?: Readonly<Record<string, string>>;
  troubles: Trouble[];
}

export interface Fleet {
  shops: Shop[];
  /** A backend has failed, so one bundle breaks at half or all of the shops within ten minutes. */
  backends: Trouble[];
  carriers: Span[];
}

/** Three in ten shops switch off at night, on Sundays and on the holiday. */
export function drawFleet(size: number, days: number, rates: (typeof TROUBLE)["calm"], seed: number): Fleet {
  const random = seeded(seed);
  const below = (limit: number): number => Math.floor(random() * limit);
  const starts = (perDay: number): number[] => {
    const times: number[] = [];
    for (let at = HOUR; at < days * DAY;) times.push((at += Math.ceil((-Math.log(1 - random()) * DAY) / perDay)));
    return times.slice(0, -1);
  };
  const span = (from: number, least: number, most: number): Span => ({ from, until: from + least + below(most) });
  const shops = Array.from({ length: size }, (_, index): Shop => {
    const troubles = starts(rates.link).map((from): Trouble => ({ what: "link", ...span(from, 5, rates.linkFor) }));
    for (const from of starts(rates.fault)) {
      const [time, bundles] = [span(from, 5, rates.faultFor), random() < 0.2 ? BUNDLES : [`app-${below(15)}`]];
      troubles.push(...bundles.map((what) => ({ what, ...time })));
    }
    const closesAt = (index % 2 === 0 ? 20 : 22) * HOUR;
    for (let day = 0; day < days; day += 1) {
      if (index % 10 >= 3 || day % 7 === 6) continue;
      const from = day * DAY + closesAt + below(15);
      const until = (day + (day % 7 === 5 ? 2 : 1)) * DAY + 6 * HOUR - below(15);
      troubles.push({ what: "closed", from, until });
      if (day === HOLIDAY) troubles.push({ what: "holiday", from: day * DAY + 5 * HOUR, until: from });
    }
    return { id: `s-${index}`, troubles };
  });
  const backends = starts(rates.backend).map((from) => ({ what: `app-${below(15)}`, ...span(from, 20, 165) }));
  for (const { what, from, until } of backends) {
    const step = 1 + below(2);
    for (const { troubles } of shops.filter((_, index) => index % step === 0)) {
      const delay = below(10);
      troubles.push({ what, from: from + delay, until: until + delay, isShared: true });
    }
  }
  const carriers = starts(rates.carrier).map((from) => span(from, HOUR, 3 * HOUR));
  for (const time of carriers) {
    const carrier = below(5);
    for (const { troubles } of shops.filter((_, index) => index % 5 === carrier))
      troubles.push({ what: "link", ...time, isShared: true });
  }
  return { shops, backends, carriers };
}

export function isSilence({ what }: Trouble): boolean {
  return SILENCES.has(what);
}
