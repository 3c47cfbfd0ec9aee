/**
 * Plays random merges, reverts and pauses against the real planner and the hub's decisions. What
 * each job may do follows from docs/reference/plan-rules.md, and from the runs themselves.
 */
import { AppError } from "../../../shared/errors.ts";
import { needsPerson, type Promotion } from "../../../shared/promotion/decide.ts";
import { Random } from "../random.ts";
import { ModelFleet } from "../releases/model-fleet.ts";
import { MIN } from "../releases/world.ts";
import type { Conditions } from "./pipeline.ts";
import type { Shape } from "./sources.ts";
import { Team } from "./team.ts";

const TICK = 10 * MIN;
const ACTIONS = 30;
/** Each step of a migration needs a run in each rollout, and the soaks take an hour each. */
const TICKS_TO_SETTLE = 1000;

const PRODUCTION = { sites: { env: "prod" } };
const STAGING = { sites: { env: "staging" } };
const SHAPES: Record<string, Shape> = {
  alone: { pos: {} },
  "side by side": { staging: STAGING, pos: PRODUCTION },
  staged: { staging: STAGING, pos: { ...PRODUCTION, after: [{ rollout: "staging" }] } },
  "quick staging": {
    staging: { ...STAGING, waves: [] },
    pos: { ...PRODUCTION, after: [{ rollout: "staging", soak: "30m" }] },
  },
  "written production": { staging: STAGING, pos: { ...PRODUCTION, waves: [], after: [{ rollout: "staging" }] } },
};

export class TrapSearch {
  /** Counts what has happened, so that a test can see that the stories reach it. */
  readonly seen = new Set<string>();
  readonly #log: string[] = [];
  readonly #random: Random;
  readonly #fleet: ModelFleet;
  readonly #team: Team;
  readonly #bad = new Set<number>();
  readonly #undone = new Set<number>();
  /** A fix or a revert may strand sites before a migration, so such stories have no trouble. */
  readonly #migrates: boolean;

  constructor(seed: number) {
    this.#random = new Random(seed);
    const [shape, files] = this.#random.pick(Object.entries(SHAPES));
    this.#migrates = shape !== "written production" && this.#random.chance(0.25);
    this.#log.push(`seed ${seed}, ${shape}`);
    const labels = ["staging", "staging", "prod", "prod", "prod"].map((env) => ({ env }));
    this.#fleet = new ModelFleet(labels, { holdForMs: 0, deadlineMs: 15 * MIN });
    const first = Object.entries(files).map(([name, { sites = {} }]) => [name, { sites, waves: [] }]);
    this.#fleet.release("pos", Object.fromEntries(first));
    this.#pass(2);
    this.#team = new Team(this.#fleet, files);
    for (const site of this.#fleet.sites.values())
      site.works = (_, version) => this.#team.versionOf(version)?.content.every((each) => !this.#bad.has(each)) ?? true;
  }

  /** Throws with the story so far if a promise is broken. */
  async play(): Promise<void> {
    for (let count = 0; count < ACTIONS; count += 1) {
      await this.#act();
      this.#pass(this.#random.integer(0, 4));
    }
    await this.#settle();
  }

  async #act(): Promise<void> {
    const random = this.#random;
    const calm = ["merge", "merge", "merge", "merge", "job", "job", "job"];
    const trouble = ["bad merge", "revert", "revert", "revert", "revert", "verb", "verb", "write", "no hub"];
    const action = random.pick(this.#migrates ? calm : [...calm, ...calm, ...trouble]);
    if (action === "merge" || action === "bad merge") await this.#merge(action === "bad merge");
    else if (action === "revert") await this.#revert(this.#team.content.at(-random.pick([1, 1, 2, 3])) ?? 0);
    else if (action === "verb") this.#command(random.pick(["pause", "pause", "resume", "resume", "revert", "abort"]));
    else if (action === "write") await this.#startNow();
    else await this.#job({ isHubSilent: action === "no hub" });
  }

  async #merge(isBad: boolean): Promise<void> {
    const team = this.#team;
    const troubled = team.rollouts.filter((name) => this.#hasTrouble(name));
    const change = team.merge({ migrates: this.#migrates && this.#random.chance(0.3) });
    if (isBad) this.#bad.add(change);
    this.#log.push(`merge ${change}${isBad ? ", which is bad" : ""}`);
    await this.#apply();
    for (const name of troubled) {
      this.#require(team.presentOf(name).content.includes(change), `a fix waits in ${name}`);
      this.seen.add("fix");
    }
  }

  async #revert(change: number): Promise<void> {
    const team = this.#team;
    if (!team.content.includes(change)) return;
    const before = team.rollouts.map((name) => ({ name, present: team.presentOf(name), isKept: this.#isKept(name) }));
    team.revert(change);
    this.#undone.add(change);
    this.#log.push(`revert ${change}`);
    await this.#apply();
    for (const { name, present, isKept } of before) {
      const now = team.presentOf(name);
      this.#require(!now.content.includes(change), `${name} keeps a reverted change`);
      if (now.number < present.number) this.seen.add("rollback");
      const onlyWaited = before.every((each) => !each.present.content.includes(change));
      if (!onlyWaited || !isKept) continue;
      this.#require(now === present, `the revert of a waiting change has replaced the run of ${name}`);
      this.seen.add("withdrawal");
    }
  }

  async #job(conditions: Conditions = {}): Promise<Promotion[]> {
    const team = this.#team;
    const { isHubSilent = false } = conditions;
    const kept = team.rollouts.filter((name) => isHubSilent || this.#hasTrouble(name) || this.#isKept(name));
    const before = new Map(team.rollouts.map((name) => [name, team.presentOf(name)]));
    this.#log.push(isHubSilent ? "job without the hub" : "job");
    const promotions = await this.#apply(conditions);
    for (const name of kept) this.#require(team.presentOf(name) === before.get(name), `a job has moved ${name}`);
    if (team.rollouts.some((name) => team.presentOf(name) !== before.get(name))) this.seen.add("promotion");
    return promotions;
  }

  async #apply(conditions?: Conditions): Promise<Promotion[]> {
    const team = this.#team;
    await team.job(conditions);
    const promotions = team.promotions();
    for (const name of team.rollouts) {
      const { version, content } = team.presentOf(name);
      const wait = promotions.find((each) => each.name === name)?.wait ?? null;
      const waiting = team.waitingFor(name).map((each) => each.version);
      this.#log.push(`  ${name}: ${version} ${wait === null ? "" : `[${waiting.join(" ")}] ${wait.kind}`}`);
      if (wait !== null) this.seen.add(`waits: ${wait.kind}`);
      const isUndone = content.some((change) => this.#undone.has(change));
      this.#require(!isUndone, `${name} names a version with a reverted change`);
    }
    this.#fleet.exchange([]);
    return promotions;
  }

  #command(verb: string, name = this.#random.pick(this.#team.rollouts)): void {
    try {
      this.#fleet.hub.command(name, { verb: verb as "pause", who: "ada", reason: "a test" });
      this.#log.push(`${verb} ${name}`);
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
    }
  }

  async #startNow(): Promise<void> {
    const team = this.#team;
    const version = team.waitingFor("pos").at(-1);
    if (version === undefined) return;
    const behind = team.rollouts.filter((name) => team.presentOf(name).number < version.number);
    await team.write(behind, version);
    this.#log.push(`a person writes ${version.version}`);
  }

  /** People act only on what calls them. Everything else must come by itself. */
  async #settle(): Promise<void> {
    const team = this.#team;
    for (const change of this.#bad) await this.#revert(change);
    let fixes = 0;
    for (let ticks = 0; ticks < TICKS_TO_SETTLE; ticks += 3) {
      const promotions = await this.#job();
      if (this.#isSettled()) return;
      const isCalled = promotions.some(({ wait }) => wait !== null && needsPerson(wait));
      if (isCalled || team.rollouts.some((name) => this.#hasTrouble(name))) {
        fixes += 1;
        this.#require(!this.#migrates && fixes <= 2, "people are called again and again");
        await this.#merge(false);
        for (const name of team.rollouts) this.#command("resume", name);
      }
      this.#pass(3);
    }
    this.#require(false, "the sites never get what the folder has");
  }

  #isSettled(): boolean {
    const team = this.#team;
    const sites = [...this.#fleet.sites.values()].map((site) => site.bundles.get("pos")?.committed?.version);
    return sites.every((version) => team.versionOf(version)?.content.join() === team.content.join());
  }

  #hasTrouble(name: string): boolean {
    const { kind } = this.#fleet.hub.run(name).phase;
    return kind === "paused" || kind === "reverting" || kind === "reverted" || kind === "aborted";
  }

  /** A run that has begun, and behind which a version waits, is left to finish. */
  #isKept(name: string): boolean {
    const team = this.#team;
    const isWaiting = team.waitingFor(name).some(({ number }) => number > team.presentOf(name).number);
    return isWaiting && this.#fleet.hub.run(name).stage.kind === "rolling";
  }

  #pass(ticks: number): void {
    for (let count = 0; count < ticks; count += 1) this.#fleet.tick(TICK);
    if (ticks > 0) this.#log.push(`${ticks * 10} min`);
  }

  #require(condition: boolean, problem: string): void {
    if (condition) return;
    const runs = this.#team.rollouts.map((name) => `${name}: ${JSON.stringify(this.#fleet.hub.run(name).phase)}`);
    throw new Error([problem, ...this.#log.slice(0, 250), ...runs].join("\n"));
  }
}
