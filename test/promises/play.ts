import { ACTIONS, type ActionName, actionsOf } from "./actions.ts";
import type { Breach, Facts } from "./oracle/facts.ts";
import { judge, withoutTimes } from "./oracle/oracle.ts";
import { People, type Variant } from "./people.ts";
import { REGIONS, shopsReturn } from "./regions.ts";
import type { Policy } from "./rollout-text.ts";
import { begin, SCENES, type Scene, sitesReturn } from "./scenes.ts";
import { World } from "./world.ts";

export interface Sequence {
  scene: Scene;
  policy: Policy;
  actions: readonly ActionName[];
}

export interface Played {
  breaches: Breach[];
  /** When the first promise was broken, or else at the end; null if the hub has failed before. */
  facts: Facts | null;
  /** Before people repair anything; null if a promise was broken earlier. */
  atRest: Facts | null;
  /** Equal for sequences that leave the fleet in the same state. */
  state: string;
  /** What people can do after the last action. */
  possible: ActionName[];
  /** When a run first stopped by itself. Until then, the policy has made no difference. */
  stoppedIn: "actions" | "end" | null;
  trace: World["trace"]["lines"];
}

export interface PlayOptions extends Variant {
  isTraced?: boolean;
  skipsRecovery?: boolean;
  /** The fleet comes to rest, also after a broken promise. */
  ignoresBreaches?: boolean;
  /** The end of a state that was played before is left out. */
  isKnown?(state: string): boolean;
  /** Chooses more actions; null: no more. */
  next?(possible: readonly ActionName[]): ActionName | null;
}

/** Longer than any soak, deadline or delay. */
const REST_MS = 9 * 60_000;
/** Enough for each wave to wait for a delay, and then for a window or for the pace. */
const LONG_REST_MS = 28 * 60_000;

/**
 * Plays the actions. Then all sites return, and the fleet comes to rest. Then people repair the
 * sites and end all pauses, and the version of the file must arrive.
 */
export async function play({ scene, policy, actions }: Sequence, options: PlayOptions = {}): Promise<Played> {
  const world = new World(options.isTraced === true);
  const people = new People(world, policy, options);
  const played: Played = {
    breaches: [],
    facts: null,
    atRest: null,
    state: "",
    possible: [],
    stoppedIn: null,
    trace: world.trace.lines,
  };
  const act = (name: ActionName) => {
    world.trace.note(`>>> ${name}`);
    return ACTIONS[name].play(people);
  };
  const rest = () => {
    const isSlow = ["pos", ...REGIONS]
      .flatMap((rollout) => people.history(rollout))
      .some((file) => file?.hasWindow || file?.pace);
    return world.pass(isSlow ? LONG_REST_MS : REST_MS);
  };
  const look = async (isAtRest: boolean) => {
    const facts = await world.facts(isAtRest);
    const verdict = judge(facts);
    // What was shown wrongly at an earlier look is not in the new verdict.
    const earlier = played.breaches.filter(({ kind }) => !verdict.breaches.some((each) => each.kind === kind));
    Object.assign(played, { facts, breaches: [...earlier, ...verdict.breaches] });
    if (
      facts.deeds.some((deed) => deed.did === "watch" && /(paused|revert).* (failed|became unhealthy)/.test(deed.line))
    )
      played.stoppedIn ??= isAtRest ? "end" : "actions";
    return {
      facts,
      verdict,
      possible: actionsOf(scene).filter((name) => ACTIONS[name].isPossible?.(people, facts.shown) ?? true),
    };
  };
  try {
    await begin(people, scene);
    for (const name of actions) await act(name);
    let seen = await look(false);
    const goesOn = () => played.breaches.length === 0 || options.ignoresBreaches;
    for (let name; goesOn() && (name = options.next?.(seen.possible)); seen = await look(false)) await act(name);
    played.possible = seen.possible;
    played.state = seen.verdict.wanted + stateOf(people, seen.facts);
    if (!goesOn() || options.isKnown?.(played.state)) return played;
    world.trace.note(">>> at the end, all sites return");
    if (scene === "regions") await shopsReturn(people);
    else if (!world.sites.has("late")) await sitesReturn(people);
    if (people.mayHaveHolds()) await people.releaseHolds();
    await rest();
    seen = await look(true);
    played.atRest = seen.facts;
    if (played.breaches.length > 0 || options.skipsRecovery) return played;
    for (const names of scene === "regions" ? RECOVERY_IN_REGIONS : RECOVERY) {
      const before = world.deeds.length;
      if (scene !== "regions" && hasArrived(people, seen.facts)) break;
      for (const name of names) if (name === "repair" || seen.possible.includes(name)) await act(name);
      if (world.deeds.length === before) continue;
      await rest();
      seen = await look(true);
      if (played.breaches.length > 0) return played;
    }
    played.breaches = seen.verdict.afterRecovery;
  } catch (error) {
    played.breaches = [
      { kind: "0: the hub or the check fails", detail: error instanceof Error ? `${error.stack}` : `${error}` },
    ];
  } finally {
    world.close();
  }
  return played;
}

/** Of each line, what is possible. */
const RECOVERY: readonly (readonly ActionName[])[] = [
  ["repair", "restore file", "fleet resume", "retry sent back"],
  // The first one may have ended only one of several pauses.
  ["fleet resume"],
  ["fleet resume"],
  ["retry"],
  ["resume"],
  ["resume"],
  // A run of new records must end before the version of the file can start.
  ["approve"],
  ["start"],
  ["approve"],
  ["retry"],
];

const RECOVERY_IN_REGIONS: typeof RECOVERY = [["fleet resume", "retry sent back"]];

function hasArrived(people: People, { clusters }: Facts): boolean {
  const { sites, version, replicas } = people.file();
  const lasts = sites.map((site) => clusters.get("pos")?.get(site)?.at(-1));
  return lasts.every((held) => held?.version === version && held.replicas === replicas && held.healthyAt !== null);
}

/** Without times, and without the numbers of runs and requests. */
function stateOf(people: People, { clusters, signed, shown }: Facts): string {
  const { world } = people;
  const files = ["pos", "staging"].map((rollout) => people.history(rollout).slice(-2));
  const sites = [...world.sites.values()].map(({ agent }) => [agent.record.number, agent.set()?.items]);
  const soaked = Math.floor(world.now / 40_000);
  const all = [files, clusters, signed, world.crashes, sites, shown, soaked, world.host.lives];
  return withoutTimes(all).replaceAll(/\d{4}-\d\d-\d\dT[\d:.]+Z|reason \d+|pos-\d+|for \d+ of|"comment":"\d+",?/g, "");
}

export function formatSequence({ scene, policy, actions }: Sequence): string {
  return `${scene}, ${policy}: ${actions.join(", ")}`.trimEnd();
}

export function parseSequence(text: string): Sequence {
  const [scene = "", policy = "", ...actions] = text.split(/[,:] */).filter((word) => word !== "");
  const unknown = actions.find((name) => !Object.hasOwn(ACTIONS, name));
  if (!Object.hasOwn(SCENES, scene))
    throw new Error(`there is no scene "${scene}": use ${Object.keys(SCENES).join(", ")}`);
  if (policy !== "pause" && policy !== "revertAll")
    throw new Error(`there is no policy "${policy}": use pause, revertAll`);
  if (unknown !== undefined) throw new Error(`there is no action "${unknown}": use ${Object.keys(ACTIONS).join(", ")}`);
  return { scene: scene as Scene, policy, actions: actions as ActionName[] };
}
