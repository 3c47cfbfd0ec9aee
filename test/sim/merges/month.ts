/** Plays four weeks of a team that merges daily, with an hourly job, and nobody gives a command. */
import { Random } from "../random.ts";
import { SITUATIONS, type Situation } from "../releases/situations.ts";
import { DAY, type Episode, episodesOf, type Fault, HOUR, STEP, type World } from "../releases/world.ts";
import { type Place, WorldFleet } from "../releases/world-fleet.ts";
import { BUNDLES, drawFault, drawWorld } from "../releases/worlds.ts";
import type { Shape } from "./sources.ts";
import { Team } from "./team.ts";

const WEEK = 7 * DAY;
const MEASURED = 4 * WEEK;
export const GOAL = 6 * DAY;
const SHARE = 0.95;

export interface Habits {
  /** The team merges on so many days of each week, from Monday on. */
  days: number;
  /** This share of the merges is bad. The team merges a fix within 30 hours of the first harm. */
  bad?: number;
  file?: Shape[string];
}

export interface BadChange {
  hasReachedAll: boolean;
  hurt: number;
  /** Says how long the fix has waited for its run, or is null if the change has hurt no site. */
  fixWaitMs: number | null;
}

export interface MonthResult {
  /** Says for each good change how long it took to reach 95 % of the reachable sites. */
  delaysMs: number[];
  bad: BadChange[];
}

interface Harm {
  change: number;
  fault: Fault;
  hurt: Set<Place>;
  hasReachedAll: boolean;
  fix?: { at: number; change?: number; startedAt?: number };
}

export class Month {
  readonly #seed: number;
  readonly #habits: Habits;
  readonly #random: Random;
  readonly #world: World;
  readonly #fleet: WorldFleet;
  readonly #team: Team;
  readonly #reachableAt = new Map<Place, number>();
  readonly #good: { change: number; mergedAt: number; reachedAt?: number }[] = [];
  readonly #harms: Harm[] = [];

  constructor(seed: number, sites: number, habits: Habits) {
    this.#seed = seed;
    this.#habits = habits;
    this.#random = new Random(seed);
    this.#world = lengthened(drawWorld(seed, sites));
    this.#fleet = new WorldFleet(this.#world, { bundles: ["pos"], others: BUNDLES.slice(1), from: -9 * DAY, seed });
    this.#team = new Team(this.#fleet.model, { pos: habits.file ?? {} });
    this.#fleet.onCycle = (place) => this.#suffer(place);
  }

  async play(): Promise<MonthResult> {
    const fleet = this.#fleet;
    fleet.watchUntil(0);
    let mergesAt = 0;
    // The team goes on merging while the last measured changes are under way.
    while (fleet.now < MEASURED + GOAL + DAY / 2) {
      if (fleet.now % DAY === 0) mergesAt = fleet.now + this.#random.integer(8 * 12, 18 * 12) * STEP;
      if (fleet.now === mergesAt && Math.floor(fleet.now / DAY) % 7 < this.#habits.days) await this.#merge();
      await this.#mergeFixes();
      if (fleet.now % HOUR === 0) await this.#job();
      fleet.tick();
      this.#observe();
    }
    const measured = this.#good.filter(({ mergedAt }) => mergedAt < MEASURED);
    return {
      delaysMs: measured.map(({ mergedAt, reachedAt = Number.POSITIVE_INFINITY }) => reachedAt - mergedAt),
      bad: this.#harms.map(({ hasReachedAll, hurt, fix }) => ({
        hasReachedAll,
        hurt: hurt.size,
        fixWaitMs: fix === undefined ? null : (fix.startedAt ?? fleet.now) - fix.at,
      })),
    };
  }

  async #merge(): Promise<void> {
    const change = this.#team.merge();
    const { now } = this.#fleet;
    if (now < MEASURED && this.#random.chance(this.#habits.bad ?? 0)) {
      const fault = drawFault(this.#seed * 100 + change, this.#world);
      this.#harms.push({ change, fault, hurt: new Set(), hasReachedAll: false });
    } else this.#good.push({ change, mergedAt: now });
    await this.#job();
  }

  async #mergeFixes(): Promise<void> {
    for (const { fix } of this.#harms) {
      if (fix?.at !== this.#fleet.now) continue;
      fix.change = this.#team.merge();
      await this.#job();
    }
  }

  async #job(): Promise<void> {
    await this.#team.jobIfNeeded();
    const { content } = this.#team.presentOf("pos");
    for (const { fix } of this.#harms)
      if (fix?.change !== undefined && content.includes(fix.change)) fix.startedAt ??= this.#fleet.now;
  }

  /** A drawn fault lasts only for the first weeks of a world, so it is moved to the present week. */
  #suffer(place: Place): void {
    const { shop, site } = place;
    const { now } = this.#fleet;
    const running = site.bundles.get("pos");
    for (const harm of this.#harms) {
      const { fault, hurt, change } = harm;
      const cause = `change ${change}`;
      if (hurt.has(place)) {
        if (!this.#has(running?.assignment.version, harm)) shop.recoverFrom(cause);
        continue;
      }
      if (!fault.hits.has(shop.site.index) || !this.#has(running?.committed?.version, harm)) continue;
      const week = now - (now % WEEK);
      const episodes = fault.episodes(shop.site, now - week).map((each) => shifted(each, week));
      shop.suffer(fault.kind, episodes, cause);
      hurt.add(place);
      harm.fix ??= { at: (episodes[0]?.[0] ?? now) + this.#random.integer(2, 30) * HOUR };
    }
  }

  #has(version: string | undefined, { change, fix }: Harm): boolean {
    const content = this.#team.versionOf(version)?.content ?? [];
    return content.includes(change) && !content.includes(fix?.change ?? 0);
  }

  #observe(): void {
    const { now, places, model } = this.#fleet;
    for (const place of places) if (place.shop.isReachable) this.#reachableAt.set(place, now);
    const { stage, plan, target } = model.hub.run("pos");
    if (stage.kind === "completed" || (stage.kind === "rolling" && stage.wave === plan.waves.length - 1))
      for (const harm of this.#harms) harm.hasReachedAll ||= this.#has(target.version, harm);
    if (now % HOUR !== 0) return;
    // A shop that is only closed for the night counts as reachable.
    const contents = places
      .filter((place) => (this.#reachableAt.get(place) ?? -DAY) > now - DAY)
      .map(({ site }) => this.#team.versionOf(site.bundles.get("pos")?.committed?.version)?.content ?? []);
    for (const each of this.#good.filter(({ reachedAt }) => reachedAt === undefined))
      if (contents.filter((content) => content.includes(each.change)).length >= SHARE * contents.length)
        each.reachedAt = now;
  }
}

/** A world ends after two weeks, so its last three weeks happen once more. */
function lengthened(world: World): World {
  for (const site of world.sites) {
    for (const kind of ["link", "power", ...BUNDLES]) {
      const episodes = episodesOf(site, kind);
      episodes.push(...episodes.filter(([since]) => since >= -WEEK).map((each) => shifted(each, 3 * WEEK)));
    }
  }
  return world;
}

function shifted([since, until]: Episode, by: number): Episode {
  return [since + by, until + by];
}

type Options = Partial<
  Record<"months" | "seed" | "sites" | "merge-days" | "bad-merges" | "situation", string | undefined>
>;

/** Prints each month with a late change, and the totals. Returns whether the goal is met. */
export async function measureMonths(options: Options, print: (line: string) => void): Promise<boolean> {
  const { file = {} }: Situation = SITUATIONS[options.situation === "windows" ? "windows" : "plain"];
  const habits = { days: Number(options["merge-days"]), bad: Number(options["bad-merges"]), file: { ...file } };
  const results: MonthResult[] = [];
  for (let index = 0; index < Number(options.months); index += 1) {
    const seed = Number(options.seed ?? 1) + index;
    const result = await new Month(seed, Number(options.sites ?? 100), habits).play();
    const days = result.delaysMs.map((delay) => (delay / DAY).toFixed(1));
    if (result.delaysMs.some((delay) => delay > GOAL)) print(`world ${seed}: the changes need ${days.join(" ")} days`);
    results.push(result);
  }
  const delays = results.flatMap(({ delaysMs }) => delaysMs).toSorted((a, b) => a - b);
  const late = delays.filter((delay) => delay > GOAL).length;
  const inDays = (share: number): string => (quantile(delays, share) / DAY).toFixed(1);
  print(
    `${delays.length} good changes: ${late} need more than six days; half need at most ${inDays(0.5)} days, and the slowest ${inDays(1)}`,
  );
  const bad = results.flatMap((each) => each.bad);
  if (bad.length === 0) return late === 0;
  const hurt = bad.reduce((sum, each) => sum + each.hurt, 0) / bad.length;
  const reachAll = bad.filter(({ hasReachedAll }) => hasReachedAll).length;
  print(
    `${bad.length} bad changes: ${reachAll} reach the last wave, and one hurts ${hurt.toFixed(1)} sites on average`,
  );
  const waits = bad.flatMap(({ fixWaitMs }) => fixWaitMs ?? []).toSorted((a, b) => a - b);
  const waiting = waits.filter((wait) => wait > 0);
  const inHours = (share: number): string => (quantile(waiting, share) / HOUR).toFixed(0);
  print(
    `${waits.length} fixes: ${waiting.length} wait for a run; half of these wait at most ${inHours(0.5)} h, and the longest ${inHours(1)} h`,
  );
  return true;
}

function quantile(sorted: readonly number[], share: number): number {
  return sorted[Math.ceil(share * sorted.length) - 1] ?? 0;
}
