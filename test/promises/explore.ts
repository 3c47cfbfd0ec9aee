import { hash } from "node:crypto";
import { Random } from "../sim/random.ts";
import { ACTIONS, type ActionName, WEIGHTS_IN_REGIONS } from "./actions.ts";
import { FEATURES } from "./pairs.ts";
import { type Played, play, type Sequence } from "./play.ts";
import { RELEASED_SCENES, SCENES, type Scene } from "./scenes.ts";
import { judgeFileNames, withVariants } from "./variants.ts";

export interface Result {
  sequence: Sequence;
  played: Played;
  isMerged: boolean;
  /** Says why the sequence could not be judged. */
  skipped?: string;
}

export interface Search {
  depth: number;
  /** Up to this length, sequences have the rare actions too. */
  rare: number;
  /** Only this share of the sequences. */
  part: readonly [number, of: number];
}

/**
 * Every sequence up to a length, the short ones first. None goes on after a broken promise, or from
 * a state that another one has reached.
 */
export async function* everySequence(
  scene: Scene,
  { depth, rare, part: [part, parts] }: Search,
): AsyncGenerator<Result> {
  const states = new Set<string>();
  // Until a run stops by itself, a sequence under `pause` stands for that under `revertAll`, too.
  const waiting = [{ sequence: { scene, policy: "pause", actions: [] } as Sequence, isForBoth: true }];
  for (const { sequence, isForBoth } of waiting) {
    const { policy, actions } = sequence;
    // Most sequences are the longest ones, so their end decides how long the check takes.
    const skipsRecovery = actions.length === depth && depth > 2;
    let isMerged = false;
    const isKnown = (state: string) => {
      const key = hash("sha256", `${policy} ${isForBoth} ${state}`);
      isMerged = states.has(key);
      states.add(key);
      return isMerged;
    };
    const played = await play(sequence, { isKnown, skipsRecovery });
    yield { sequence, played, isMerged };
    if (isMerged) continue;
    const other: Sequence = { ...sequence, policy: "revertAll" };
    if (isForBoth && played.stoppedIn === "actions") waiting.push({ sequence: other, isForBoth: false });
    if (isForBoth && played.stoppedIn === "end")
      yield { sequence: other, played: await play(other, { skipsRecovery }), isMerged };
    if (actions.length === depth || (played.breaches.length > 0 && played.facts?.isAtRest !== true)) continue;
    for (const [index, name] of played.possible.entries()) {
      if (ACTIONS[name].isOfFeature) continue;
      const longer = [...actions, name];
      if (longer.length > rare && longer.some((each) => ACTIONS[each].isRare)) continue;
      // Every sequence ends with this anyway.
      if (longer.length === depth && name === "sites return") continue;
      if (longer.length === 1 && index % parts !== part - 1) continue;
      waiting.push({
        sequence: { ...sequence, actions: longer },
        isForBoth: isForBoth && played.stoppedIn !== "actions",
      });
    }
  }
}

export async function* playEach(sequences: Iterable<Sequence>): AsyncGenerator<Result> {
  for (const sequence of sequences) yield { sequence, played: await play(sequence), isMerged: false };
}

export async function* seededSequences(first: number, count: number, length: number): AsyncGenerator<Result> {
  for (let seed = first; seed < first + count; seed += 1) {
    const random = new Random(seed);
    const scene = random.pick((Object.keys(SCENES) as Scene[]).filter((each) => each !== "regions"));
    const policy = random.pick(["pause", "revertAll"] as const);
    const actions: ActionName[] = [];
    // A scene without a release begins with two features, and with a release that has them.
    const opening = RELEASED_SCENES.includes(scene) ? [] : openingOf(random, scene);
    const next = (possible: readonly ActionName[]) => {
      if (actions.length === opening.length + length) return null;
      const common = possible.filter((each) => !ACTIONS[each].isRare);
      const name = opening[actions.length] ?? random.pick([...possible, ...common, ...common]);
      actions.push(name);
      return name;
    };
    const played = await play({ scene, policy, actions: [] }, { next });
    yield { sequence: { scene, policy, actions }, played, isMerged: false };
  }
}

/** Chance alone would seldom give two regions a common past, or let a shop miss a whole release. */
const OPENINGS_IN_REGIONS: readonly (readonly ActionName[])[] = [
  [],
  ["both raise a value", "wait", "north goes back"],
  ["north releases", "south follows", "wait", "both raise a value"],
  ["n3 leaves", "s3 leaves", "north releases", "south follows", "wait"],
  ["s3 leaves", "south releases", "wait", "south releases", "south reverts", "secret set"],
  ["north releases", "south releases a hotfix", "wait"],
];

/**
 * Random sequences of the scene `regions`. A wait follows every second action, so that runs
 * complete.
 */
export async function* sequencesInMotion(first: number, count: number, length: number): AsyncGenerator<Result> {
  for (let seed = first; seed < first + count; seed += 1) {
    const random = new Random(seed);
    const policy = random.pick(["pause", "revertAll"] as const);
    const start: Sequence = { scene: "regions", policy, actions: random.pick(OPENINGS_IN_REGIONS) };
    yield await playInMotion(start, WEIGHTS_IN_REGIONS, length, random);
  }
}

async function playInMotion(
  start: Sequence,
  weights: typeof WEIGHTS_IN_REGIONS,
  length: number,
  random: Random,
): Promise<Result> {
  const actions: ActionName[] = [];
  const next = (possible: readonly ActionName[]) => {
    if (actions.filter((each) => each !== "wait").length === length) return null;
    const lots = possible.flatMap((each) => Array.from({ length: weights[each] ?? 0 }, () => each));
    const name = (actions.at(-1) ?? "wait") !== "wait" && random.chance(0.5) ? "wait" : random.pick(lots);
    actions.push(name);
    return name;
  };
  const played = await play(start, { next, ignoresBreaches: true });
  const sequence = { ...start, actions: [...start.actions, ...actions] };
  return { sequence, played: await withVariants(sequence, played), isMerged: false };
}

/** What the north may release while n3 is away. */
const MISSED_RELEASES: readonly ActionName[] = [
  "north releases",
  "north releases with from",
  "north releases with from",
  "north releases with from and bad for shop 3",
  "north raises a value",
];

const WEIGHTS_OF_CLIMBS: typeof WEIGHTS_IN_REGIONS = {
  ...Object.fromEntries(Object.entries(WEIGHTS_IN_REGIONS).filter(([name]) => !/^(south|s\d) /.test(name))),
  "north releases with from": 15,
  "south follows": 4,
};

/**
 * Random sequences of the scene `regions`, in which n3 misses releases with `from`. It is slow when
 * it returns, so that people act between two of its steps.
 */
export async function* sequencesWithClimbs(first: number, count: number, length: number): AsyncGenerator<Result> {
  for (let seed = first; seed < first + count; seed += 1) {
    const random = new Random(seed);
    const policy = random.pick(["pause", "revertAll"] as const);
    const missed = [1, 2].flatMap((): ActionName[] => [random.pick(MISSED_RELEASES), "wait"]);
    const last: ActionName[] = random.chance(0.5) ? ["wait"] : [];
    const actions: ActionName[] = [
      "n3 leaves",
      "n3 is slow",
      ...missed,
      "north releases with from",
      ...last,
      "n3 returns",
    ];
    yield await playInMotion({ scene: "regions", policy, actions }, WEIGHTS_OF_CLIMBS, length, random);
  }
}

/**
 * One of these may follow a split. After more than that, the parts may rightly differ from the
 * whole: a bad release stops only in its part, and a version can be proven for one part alone.
 */
const AFTER_A_SPLIT = new Set<ActionName>(["north reverts", "north goes back", "n3 moves", "n3 returns", "n4 opens"]);

/**
 * Random sequences of the scene `regions`, in which the file of the north is renamed or split. The
 * new rollout repeats its waves, so each later action waits for them. In the end, a shop opens.
 */
export async function* sequencesWithNewFiles(first: number, count: number, length: number): AsyncGenerator<Result> {
  for (let seed = first; seed < first + count; seed += 1) {
    const random = new Random(seed);
    const policy = random.pick(["pause", "revertAll"] as const);
    const start: Sequence = { scene: "regions", policy, actions: random.pick(OPENINGS_IN_REGIONS) };
    const isSplit = random.chance(0.4);
    const actions: ActionName[] = [];
    const choose = (possible: readonly ActionName[]): ActionName => {
      const ofNorth = possible.filter((each) => each.startsWith("n"));
      const lots = [...possible, ...ofNorth, ...ofNorth].filter((each) => each !== "north deletes its file");
      return random.pick(lots.flatMap((each) => Array.from({ length: WEIGHTS_IN_REGIONS[each] ?? 0 }, () => each)));
    };
    let possible: readonly ActionName[] = [];
    function* script(): Generator<ActionName> {
      for (let step = 0; step < length; step += 1) {
        yield choose(possible);
        if (random.chance(0.5)) yield "wait";
      }
      yield* isSplit ? (["long wait", "north is split"] as const) : (["north is renamed"] as const);
      for (let step = random.pick(isSplit ? [0, 1, 1] : [0, 1, 2, 3]); step > 0; step -= 1) {
        yield "long wait";
        // A revert is about the newest run, and after a new name that is no run of site records.
        const hadRecords = actions.includes("north starts records");
        const fitting = possible.filter((each) => !hadRecords || each !== "north reverts");
        yield choose(isSplit ? fitting.filter((each) => AFTER_A_SPLIT.has(each)) : fitting);
      }
      yield "long wait";
      if (possible.includes("n4 opens")) yield "n4 opens";
    }
    const names = script();
    const next = (now: readonly ActionName[]): ActionName | null => {
      possible = now;
      const { done, value } = names.next();
      if (!done) actions.push(value);
      return done ? null : value;
    };
    const played = await play(start, { next, ignoresBreaches: true, skipsRecovery: true });
    const sequence = { ...start, actions: [...start.actions, ...actions] };
    // The first play changes no file. If it breaks a promise, it is no model for the second one.
    if (played.atRest !== null && played.breaches.length > 0) {
      yield { sequence, played, isMerged: false, skipped: "it breaks a promise without a new file, too" };
      continue;
    }
    const breaches = played.atRest === null ? played.breaches : await judgeFileNames(sequence, played.atRest);
    yield { sequence, played: { ...played, breaches }, isMerged: false };
  }
}

function openingOf(random: Random, scene: Scene): ActionName[] {
  const fitting = FEATURES.filter(
    ({ before, needsBase }) => before !== undefined && (!needsBase || scene === "two bundles"),
  );
  const features = new Set([random.pick(fitting), random.pick(fitting)]);
  return [...[...features].flatMap(({ before = [] }) => before), "release"];
}
