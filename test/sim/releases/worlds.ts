/**
 * Draws a fleet's everyday trouble, and a bad version, from a seed, so that nobody chooses the
 * scenes. Each fleet has only some kinds of trouble, each at its own rate. All rates are
 * assumptions.
 */
import { Random } from "../random.ts";
import { DAY, type Episode, episodesOf, type Fault, HOUR, MIN, STEP, type World, type WorldSite } from "./world.ts";

export const BUNDLES: readonly string[] = ["pos", "menu", "printer", "dns"];

const LAB_SITES = 3;
const [BEGIN, END] = [-12 * DAY, 14 * DAY];
const FOR_GOOD = 60 * DAY;

type Range = readonly [least: number, most: number];

class Dice extends Random {
  /** Each order of magnitude is as likely as the next. */
  magnitude([least, most]: Range): number {
    return least * (most / least) ** this.between(0, 1);
  }

  some<T>(list: readonly T[], share: number): T[] {
    return list.filter(() => this.chance(share));
  }

  /** Returns independent moments, of which a day has so many on average. */
  moments(perDay: number): number[] {
    const pause = (): number => (-Math.log(1 - this.between(0, 1)) * DAY) / perDay;
    const moments: number[] = [];
    for (let time = BEGIN + pause(); time < END; time += pause()) moments.push(time);
    return moments;
  }
}

function episode(start: number, length: number): Episode {
  const since = Math.round(start / STEP) * STEP;
  return [since, since + Math.max(1, Math.round(length / STEP)) * STEP];
}

/** Adds the three shapes of trouble to the sites of a world. */
class Troubles {
  readonly dice: Dice;
  readonly all: WorldSite[];
  readonly lab: WorldSite[];
  readonly shops: WorldSite[];

  constructor(dice: Dice, sites: WorldSite[]) {
    [this.dice, this.all, this.lab, this.shops] = [dice, sites, sites.slice(0, LAB_SITES), sites.slice(LAB_SITES)];
  }

  /** Each site has this trouble by itself, and some have it far more often than others. */
  each(kind: string, perDay: Range, length: Range, sites: readonly WorldSite[] = this.all): void {
    const rate = this.dice.magnitude(perDay);
    for (const site of sites)
      for (const time of this.dice.moments(rate * this.dice.magnitude([0.2, 3])))
        episodesOf(site, kind).push(episode(time, this.dice.magnitude(length)));
  }

  /** One cause hits a group of sites, which notice it within `within`. */
  common(kinds: readonly string[], perWeek: Range, length: Range, group: () => WorldSite[], within = 10 * MIN): void {
    const { dice } = this;
    for (const time of dice.moments(dice.magnitude(perWeek) / 7)) {
      const [kind, lasts] = [dice.pick(kinds), dice.magnitude(length)];
      for (const site of group())
        episodesOf(site, kind).push(episode(time + dice.between(0, within), lasts * dice.between(0.75, 1.25)));
    }
  }

  /** `weekdays` count from Monday, which is 0. */
  scheduled(kind: string, sites: readonly WorldSite[], hour: number, length: number, weekdays?: number[]): void {
    const { dice } = this;
    for (const site of sites) {
      for (let day = BEGIN / DAY; day < END / DAY; day += 1) {
        if (weekdays?.includes((day + 14) % 7) === false) continue;
        const start = day * DAY + (hour + (site.region % 3)) * HOUR + dice.between(0, Math.min(length, 40 * MIN));
        episodesOf(site, kind).push(episode(start, length * dice.between(0.93, 1.07)));
      }
    }
  }

  partOfRegion(): WorldSite[] {
    const { region } = this.dice.pick(this.shops.length > 0 ? this.shops : this.all);
    return this.dice.some(
      this.all.filter((site) => site.region === region),
      this.dice.between(0.3, 1),
    );
  }

  someShops(least: number, most: number): WorldSite[] {
    return this.dice.some(this.shops, this.dice.between(least, most));
  }
}

/** Each kind of trouble is in this share of the worlds. */
const TROUBLES: Record<string, readonly [share: number, add: (to: Troubles) => void]> = {
  "link drops": [0.8, (to) => to.each("link", [0.03, 4], [2 * MIN, 40 * MIN])],
  "link outages": [1, (to) => to.each("link", [0.004, 0.1], [30 * MIN, 2 * DAY])],
  "flaky modems": [0.2, (to) => to.each("link", [3, 10], [2 * MIN, 20 * MIN], to.someShops(0.02, 0.1))],
  reboots: [1, (to) => to.each("power", [0.005, 0.25], [STEP, 2 * STEP])],
  "dying machines": [1, (to) => to.each("power", [0.000_1, 0.001], [FOR_GOOD, FOR_GOOD])],
  ...Object.fromEntries(
    BUNDLES.flatMap((bundle) => [
      [`blips of ${bundle}`, [0.6, (to: Troubles) => to.each(bundle, [0.02, 2], [2 * MIN, 20 * MIN])]],
      [`faults of ${bundle}`, [1, (to: Troubles) => to.each(bundle, [0.002, 0.03], [30 * MIN, DAY])]],
    ]),
  ),
  "neglected shops": [
    0.3,
    (to) => {
      for (const site of to.someShops(0.005, 0.03))
        episodesOf(site, to.dice.pick(["power", ...BUNDLES])).push(episode(-8 * DAY, FOR_GOOD));
    },
  ],
  nights: [0.4, (to) => to.scheduled("power", to.someShops(0.1, 0.55), 20, to.dice.between(7, 11) * HOUR)],
  "closed Sundays": [0.2, (to) => to.scheduled("power", to.someShops(0.1, 0.4), 0, DAY, [6])],
  "a nightly restart": [0.2, (to) => to.scheduled(to.dice.pick(BUNDLES), to.all, 2, STEP)],
  "a nightly reboot": [0.1, (to) => to.scheduled("power", to.all, 3, STEP)],
  "a weekly reboot": [0.15, (to) => to.scheduled("power", to.all, 1, STEP, [to.dice.integer(0, 6)])],
  holidays: [0.1, (to) => to.common(["power"], [0.1, 0.3], [DAY, DAY], () => to.someShops(0.2, 0.7))],
  storms: [0.6, (to) => to.common(["link", "power"], [0.3, 2], [30 * MIN, 14 * HOUR], () => to.partOfRegion())],
  carriers: [0.3, (to) => to.common(["link"], [0.3, 2], [20 * MIN, 4 * HOUR], () => to.dice.some(to.all, 0.25))],
  backends: [0.6, (to) => to.common(BUNDLES, [0.5, 7], [STEP, 3 * HOUR], () => to.all)],
  "regional backends": [0.2, (to) => to.common(BUNDLES, [0.3, 2], [STEP, 3 * HOUR], () => to.partOfRegion())],
  "one room of the lab": [
    0.6,
    (to) => to.common(["link", "power", ...BUNDLES.slice(1)], [0.3, 2], [15 * MIN, 6 * HOUR], () => to.lab),
  ],
  "patches of the lab": [
    0.4,
    (to) => to.common(["power"], [0.5, 2], [STEP, STEP], () => [...to.lab, ...to.lab], 50 * MIN),
  ],
  "patch nights": [0.3, (to) => to.common(["power"], [0.3, 1], [STEP, STEP], () => to.all, 4 * HOUR)],
};

export function drawWorld(seed: number, size: number): World {
  const dice = new Dice(2 * seed);
  const regions = dice.integer(3, 9);
  const sites = Array.from({ length: size }, (_, index) => ({
    index,
    isLab: index < LAB_SITES,
    region: index < LAB_SITES ? 0 : index % regions,
    link: [],
    power: [],
    ...Object.fromEntries(BUNDLES.map((bundle) => [bundle, []])),
  }));
  const troubles = new Troubles(dice, sites);
  const drawn = Object.entries(TROUBLES).filter(([, [share]]) => dice.chance(share));
  for (const [, [, add]] of drawn) add(troubles);
  const [releaseAt] = episode(dice.integer(0, 4) * DAY + dice.between(8, 18) * HOUR, 0);
  return { sites, about: drawn.map(([name]) => name), releaseAt };
}

interface Rhythm {
  period: number;
  length: number;
}

/** Each function lists the episodes of a site whose trouble begins at `start`. */
const SHAPES: Record<string, (start: number, rhythm: Rhythm, dice: Dice) => Episode[]> = {
  "for good": (start) => [episode(start, FOR_GOOD)],
  regularly: (start, { period, length }) =>
    Array.from({ length: Math.ceil((END - start) / period) }, (_, turn) => episode(start + turn * period, length)),
  "at random": (start, { period, length }, dice) =>
    [start, ...dice.moments(DAY / period).filter((time) => time > start)].map((time) => episode(time, length)),
  "in opening hours": (start) =>
    Array.from({ length: END / DAY }, (_, day) => [Math.max(start, day * DAY + 9 * HOUR), day * DAY + 18 * HOUR])
      .filter(([since = 0, until = 0]) => since < until)
      .map(([since = 0, until = 0]) => episode(since, until - since)),
};

/** A bad version hits a tenth of the sites or more, after a quarter of an hour to 18 hours. */
export function drawFault(seed: number, { sites }: World): Fault {
  const dice = new Dice(2 * seed + 1);
  const [kind, share] = [dice.pick(["link", "power", ...BUNDLES.slice(0, 2)]), dice.magnitude([0.1, 1])];
  const onset = dice.chance(0.25) ? 15 * MIN : dice.magnitude([15 * MIN, 18 * HOUR]);
  const shape = dice.pick(["for good", "regularly", "at random", kind === "power" ? "for good" : "in opening hours"]);
  const period = dice.magnitude([45 * MIN, 12 * HOUR]);
  const length = kind === "power" ? STEP : period * dice.between(0.1, 0.5);
  const shuffled = sites
    .map(({ index }) => ({ index, place: dice.between(0, 1) }))
    .toSorted((a, b) => a.place - b.place);
  // Each site is a little faster or slower than the others.
  const hits = new Map(
    shuffled.slice(0, Math.round(share * sites.length)).map(({ index }) => [index, dice.between(0.7, 1.3)]),
  );
  const episodes: Fault["episodes"] = ({ index }, at) => {
    const pace = hits.get(index);
    const own = new Dice(seed * sites.length + index);
    return (pace && SHAPES[shape]?.(at + onset * pace, { period: period * pace, length }, own)) || [];
  };
  const about = `${kind} fails ${shape} at ${Math.round(100 * share)} % after ${(onset / HOUR).toFixed(1)} h`;
  return { kind, hits, episodes, about };
}
