/** Measures both sides of the gates: good releases that need a person, and what bad ones reach. */
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { plannedSoaks } from "../../../shared/waves/auto-waves.ts";
import { Release, type Result, type Scene } from "./release.ts";
import { FILES } from "./rollout-files.ts";
import { SITUATIONS, type Situation } from "./situations.ts";
import { DAY, type Worlds } from "./world.ts";
import * as OWN_WORLDS from "./worlds.ts";

export interface Options {
  releases?: string | undefined;
  "bad-releases"?: string | undefined;
  sites?: string | undefined;
  seed?: string | undefined;
  file?: string | undefined;
  situation?: string | undefined;
  /** This is the path of a module that draws other worlds. */
  worlds?: string | undefined;
}

/** The manual states these goals for the generated files. All but `hurt` are shares. */
const GOALS: Readonly<Record<string, Partial<Record<"needPerson" | "late" | "reachAll" | "hurt", number>>>> = {
  "300": { needPerson: 0.02, late: 0.1, reachAll: 0.04, hurt: 9 },
  "100": { needPerson: 0.02, reachAll: 0.08, hurt: 7.5 },
  "40": { needPerson: 0.03, reachAll: 0.25, hurt: 6 },
};

type Print = (line: string) => void;

/** Prints each release that goes wrong, and the totals. Returns whether the goals are met. */
export async function measure(options: Options, print: Print): Promise<boolean> {
  const { sites = "300", seed: first = "1", file = "generated", situation = "plain" } = options;
  const worlds: Worlds = options.worlds ? await import(pathToFileURL(resolve(options.worlds)).href) : OWN_WORLDS;
  const common = {
    bundles: worlds.BUNDLES,
    file: FILES[keyOf(FILES, file)],
    situation: SITUATIONS[keyOf(SITUATIONS, situation)] as Situation,
  };
  function* scenes(count: string | undefined, isBad: boolean): Generator<Scene> {
    for (let seed = Number(first); seed < Number(first) + Number(count ?? 0); seed += 1) {
      const drawn = worlds.drawWorld(seed, Number(sites));
      const world = common.situation.world?.(drawn, seed) ?? drawn;
      yield { ...common, seed, world, fault: isBad ? worlds.drawFault(seed, world) : undefined };
    }
  }
  const figures = {
    ...measureGood(scenes(options.releases, false), print),
    ...measureBad(scenes(options["bad-releases"], true), print),
  };
  const goals = situation === "plain" && file !== "fast" ? GOALS[sites] : undefined;
  return Object.entries(goals ?? {}).every(([name, goal]) => (figures[name] ?? 0) <= goal);
}

function measureGood(scenes: Iterable<Scene>, print: Print): Record<string, number> {
  const results = Array.from(scenes, (scene) => {
    const result = new Release(scene).play();
    if (result.heldBy !== null) print(`world ${scene.seed}: a good version needs a person: ${result.heldBy}`);
    return { ...result, isLate: result.lastWaveMs >= undisturbedMs(scene) + DAY };
  });
  if (results.length === 0) return {};
  const needPerson = meanOf(results, ({ heldBy }) => heldBy !== null);
  const late = meanOf(results, ({ isLate }) => isLate);
  print(
    `${results.length} good releases: ${percent(needPerson)} need a person, and ${percent(late)} are over a day late`,
  );
  return { needPerson, late };
}

/** Returns when the last wave opens in a fleet without trouble. Only windows add to the soaks. */
function undisturbedMs({ world, ...scene }: Scene): number {
  const sites = world.sites
    .slice(0, 40)
    .map(({ index, isLab, region }) => ({ index, isLab, region, link: [], power: [] }));
  const situation = { watchedMs: DAY, ...(scene.situation.file && { file: scene.situation.file }) };
  if (situation.file !== undefined || scene.file === FILES.fast)
    return new Release({ ...scene, world: { ...world, sites }, situation }).play().lastWaveMs;
  return plannedSoaks(world.sites.length).reduce((sum, seconds) => sum + 1000 * seconds, 0);
}

function measureBad(scenes: Iterable<Scene>, print: Print): Record<string, number> {
  let isFixed = false;
  const results = Array.from(scenes, (scene): Result => {
    const result = new Release(scene).play();
    const { hasReachedAll, hurt, unmended } = result;
    isFixed = scene.situation === SITUATIONS.fix;
    if (hasReachedAll)
      print(`world ${scene.seed}: a bad version reaches the last wave, and hurts ${hurt}: ${scene.fault?.about}`);
    if (unmended > 0)
      print(`world ${scene.seed}: the fix misses ${unmended} sites: ${result.heldBy}: ${scene.fault?.about}`);
    return result;
  });
  if (results.length === 0) return {};
  const [reachAll, hurt] = [meanOf(results, (each) => each.hasReachedAll), meanOf(results, (each) => each.hurt)];
  print(
    `${results.length} bad versions: ${percent(reachAll)} reach the last wave, and one hurts ${hurt.toFixed(1)} sites on average`,
  );
  if (isFixed) {
    const [misses, waits] = [
      meanOf(results, (each) => each.unmended > 0),
      meanOf(results, (each) => each.heldBy !== null),
    ];
    print(
      `Of their fixes, ${percent(misses)} miss a site that is reachable, and ${percent(waits)} need a person to complete`,
    );
  }
  return { reachAll, hurt };
}

function meanOf<T>(list: readonly T[], value: (item: T) => number | boolean): number {
  return list.reduce((sum, item) => sum + Number(value(item)), 0) / list.length;
}

function percent(share: number): string {
  return `${(100 * share).toFixed(1)} %`;
}

function keyOf<Table extends object>(table: Table, name: string): keyof Table {
  if (!(name in table)) throw new Error(`"${name}" is none of: ${Object.keys(table).join(", ")}`);
  return name as keyof Table;
}
