import { BUNDLES } from "../../lab/demo/retailer.ts";
import type { Random } from "../random.ts";
import type { ModelSite } from "./model-site.ts";

export const MINUTE = 60_000;
export const HOUR = 60 * MINUTE;
export const DAY = 24 * HOUR;
export const TICK = 5 * MINUTE;

interface Fault {
  bundles: readonly string[];
  from: number;
  until: number;
}

/**
 * Plays what goes wrong at one of the retailer's shops without any release. About 5 % of the shops
 * are offline and 2 % are unhealthy at any time.
 */
export class Shop {
  readonly site: ModelSite;
  readonly #random: Random;
  readonly #closesAtNight: boolean;
  #faults: Fault[] = [];
  #offlineUntil = 0;
  #now = 0;

  constructor(site: ModelSite, random: Random, closesAtNight: boolean) {
    [this.site, this.#random, this.#closesAtNight] = [site, random, closesAtNight];
    site.works = (bundle) => !this.#faults.some(({ bundles, from }) => from <= this.#now && bundles.includes(bundle));
  }

  /** Each shop notices the begin and the end of a fault up to ten minutes later. */
  suffer(bundles: readonly string[], forMs: number): void {
    const soon = (): number => this.#now + this.#random.between(0, 10 * MINUTE);
    this.#faults.push({ bundles, from: soon(), until: soon() + forMs });
  }

  tick(now: number): void {
    const random = this.#random;
    this.#now = now;
    this.#faults = this.#faults.filter(({ until }) => until > now);
    if (random.chance((0.05 * TICK) / (12 * HOUR))) this.#offlineUntil = now + random.between(0, DAY);
    if (random.chance((0.02 * TICK) / (6 * HOUR)))
      this.suffer(random.chance(0.2) ? BUNDLES : [random.pick(BUNDLES)], random.between(0, 12 * HOUR));
    const time = now % DAY;
    // The agent still reports how the first Pods end, and they start one by one in the morning.
    if (this.#closesAtNight && time === 22 * HOUR - 2 * TICK)
      for (const bundle of BUNDLES) this.suffer([bundle], 8 * HOUR + 3 * TICK);
    this.site.isOnline = now >= this.#offlineUntil && !(this.#closesAtNight && (time >= 22 * HOUR || time < 6 * HOUR));
  }
}
