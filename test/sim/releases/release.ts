import type { Run } from "../../../hub/rollout/model/run.ts";
import { Random } from "../random.ts";
import type { Situation } from "./situations.ts";
import { DAY, type Fault, type World } from "./world.ts";
import { type Place, WorldFleet } from "./world-fleet.ts";

/** A run that has not completed after this time needs a person. A bad one has stopped earlier. */
const PATIENCE = { good: 7 * DAY, bad: 5 * DAY };

export interface Scene {
  seed: number;
  world: World;
  /** This is what the version does. A good version has no fault. */
  fault: Fault | undefined;
  /** The first of the world's bundles is released. */
  bundles: readonly string[];
  file: object;
  situation: Situation;
}

export interface Result {
  /** Says what holds the last run at the end, or is null if it has completed. */
  heldBy: string | null;
  /** Says how long after the last run's start its last wave opened. */
  lastWaveMs: number;
  /** Is true if the last wave opened for a version with the fault. */
  hasReachedAll: boolean;
  /** Counts the sites that have committed a version with the fault, and that the fault hits. */
  hurt: number;
  /** Counts those of them that still lack the fix, although they were reachable in the last day. */
  unmended: number;
}

/** Releases a version in a world, and nobody gives a command. The sites say what it has reached. */
export class Release {
  readonly random: Random;
  readonly fleet: WorldFleet;
  readonly bundles: readonly string[];
  readonly startsAt: number;
  readonly #scene: Scene;
  readonly #bundle: string;
  readonly #faulty = new Set<string>();
  readonly #hurt = new Set<Place>();
  readonly #mended = new Set<Place>();
  readonly #reachableAt = new Map<Place, number>();
  #planned: { time: number; act(): void }[] = [];
  readonly #watchers: ((place: Place) => void)[] = [];
  #releasedAt = 0;
  #lastWaveMs = Number.POSITIVE_INFINITY;
  #isFixed = false;

  constructor(scene: Scene) {
    const { seed, world, bundles: known, situation } = scene;
    const { bundles: count = 1, watchedMs = world.releaseAt + 9 * DAY } = situation;
    this.#scene = scene;
    this.random = new Random(seed);
    this.bundles = Array.from({ length: count }, (_, index) => known[index] ?? `app-${index}`);
    this.#bundle = known[0] as string;
    this.startsAt = world.releaseAt;
    const setup = { bundles: this.bundles, others: known.slice(count), from: this.startsAt - watchedMs, seed };
    this.fleet = new WorldFleet(world, setup);
    this.fleet.onCycle = (place) => this.#follow(place);
  }

  readonly at = (time: number, act: () => void): void => {
    this.#planned.push({ time, act });
  };

  /** `act` is called whenever a site has begun another version of the bundle. */
  readonly onStart = (bundle: string, act: (place: Place, version: string) => void): void => {
    const versionAt = ({ site }: Place): string => site.bundles.get(bundle)?.assignment.version ?? "";
    const seen = new Map(this.fleet.places.map((place) => [place, versionAt(place)]));
    this.#watchers.push((place) => {
      if (seen.get(place) !== versionAt(place)) act(place, versionAt(place));
      seen.set(place, versionAt(place));
    });
  };

  publish(bundle: string): string {
    const { file, situation } = this.#scene;
    return this.fleet.model.release(bundle, { [bundle]: { ...file, ...situation.file } });
  }

  /** Releases a version that is as good or as bad as the last one. */
  merge(): void {
    const version = this.publish(this.#bundle);
    if (this.#scene.fault !== undefined && !this.#isFixed) this.#faulty.add(version);
    [this.#releasedAt, this.#lastWaveMs] = [this.fleet.now, Number.POSITIVE_INFINITY];
  }

  fix(): void {
    this.#isFixed = true;
    this.merge();
  }

  play(): Result {
    const { fleet } = this;
    const { situation, fault } = this.#scene;
    fleet.watchUntil(this.startsAt - (situation.leadMs ?? 0));
    this.at(this.startsAt, () => this.merge());
    situation.plan?.(this);
    let hasReachedAll = false;
    for (;;) {
      const due = this.#planned.filter(({ time }) => time <= fleet.now);
      if (due.length > 0) this.#planned = this.#planned.filter((each) => !due.includes(each));
      for (const { act } of due) act();
      fleet.tick();
      if (fleet.now <= this.startsAt) continue;
      const { stage, plan, phase } = this.#run;
      if (stage.kind === "completed" || (stage.kind === "rolling" && stage.wave === plan.waves.length - 1)) {
        this.#lastWaveMs = Math.min(this.#lastWaveMs, fleet.now - this.#releasedAt);
        hasReachedAll ||= fault !== undefined && !this.#isFixed;
      }
      const patience = PATIENCE[fault === undefined || this.#isFixed ? "good" : "bad"];
      const mayGoOn = phase.kind === "paused" ? situation.bundles === undefined && this.#planned.length > 0 : true;
      if (phase.kind === "completed" || !mayGoOn || fleet.now >= this.#releasedAt + patience) break;
    }
    const hurt = [...this.#hurt];
    const isUnmended = (place: Place): boolean =>
      this.#isFixed && !this.#mended.has(place) && (this.#reachableAt.get(place) ?? 0) > fleet.now - DAY;
    return {
      heldBy: this.#heldBy(),
      lastWaveMs: this.#lastWaveMs,
      hasReachedAll,
      hurt: hurt.length,
      unmended: hurt.filter(isUnmended).length,
    };
  }

  get #run(): Run {
    return this.fleet.model.hub.run(this.#bundle);
  }

  #follow(place: Place): void {
    for (const watch of this.#watchers) watch(place);
    const [{ fault }, { shop, site }] = [this.#scene, place];
    if (fault === undefined || !fault.hits.has(shop.site.index)) return;
    const running = site.bundles.get(this.#bundle);
    if (shop.isReachable) this.#reachableAt.set(place, this.fleet.now);
    if (!this.#hurt.has(place) && this.#faulty.has(running?.committed?.version ?? "")) {
      this.#hurt.add(place);
      shop.suffer(fault.kind, fault.episodes(shop.site, this.fleet.now), "the fault");
    }
    if (this.#isFixed && !this.#mended.has(place) && running?.assignment.version === this.#run.target.version) {
      this.#mended.add(place);
      shop.recoverFrom("the fault");
    }
  }

  #heldBy(): string | null {
    const { id, phase } = this.#run;
    if (phase.kind === "completed") return null;
    const [first] = this.fleet.model.hub.decision?.states.find(({ run }) => run.id === id)?.heldBy ?? [];
    return first === undefined
      ? phase.kind
      : `${first.kind}${"trouble" in first ? ` (${first.trouble})` : ""} in ${first.wave}`;
  }
}
