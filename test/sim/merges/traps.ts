/**
 * Plays random merges, reverts and pauses against the real decisions of `apply` and of the hub. What
 * each job may do follows from docs/reference/plan-rules.md, and from the runs themselves.
 */
import { AppError } from "../../../shared/errors.ts";
import { needsPerson, type Promotion } from "../../../shared/promotion/decide.ts";
import { Random } from "../random.ts";
import { ModelFleet } from "../releases/model-fleet.ts";
import { MIN } from "../releases/world.ts";
import { numberOf, type RolloutFile, Team, type Version } from "./team.ts";

const TICK = 10 * MIN;
const ACTIONS = 30;
/** Each step of a migration needs a run in each rollout, and the soaks take an hour each. */
const TICKS_TO_SETTLE = 1000;

const PRODUCTION = { sites: { env: "prod" } };
const STAGING = { sites: { env: "staging" } };
const SHAPES: Record<string, Record<string, RolloutFile["settings"]>> = {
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
  play(): void {
    for (let count = 0; count < ACTIONS; count += 1) {
      this.#act();
      this.#pass(this.#random.integer(0, 4));
    }
    this.#settle();
  }

  #act(): void {
    const random = this.#random;
    const calm = ["merge", "merge", "merge", "merge", "job", "job", "job"];
    const trouble = ["bad merge", "revert", "revert", "revert", "revert", "verb", "verb", "write", "no hub"];
    const action = random.pick(this.#migrates ? calm : [...calm, ...calm, ...trouble]);
    if (action === "merge" || action === "bad merge") this.#merge(action === "bad merge");
    else if (action === "revert") this.#revert(this.#team.content.at(-random.pick([1, 1, 2, 3])) ?? 0);
    else if (action === "verb") this.#command(random.pick(["pause", "pause", "resume", "resume", "revert", "abort"]));
    else if (action === "write") this.#startNow();
    else this.#job({ hasHub: action !== "no hub" });
  }

  #merge(isBad: boolean): void {
    const troubled = this.#team.files.filter((file) => this.#hasTrouble(file));
    const change = this.#team.merge({ migrates: this.#migrates && this.#random.chance(0.3) });
    if (isBad) this.#bad.add(change);
    this.#log.push(`merge ${change}${isBad ? ", which is bad" : ""}`);
    this.#apply();
    for (const file of troubled) {
      this.#require(presentOf(file).content.includes(change), `a fix waits in ${file.name}`);
      this.seen.add("fix");
    }
  }

  #revert(change: number): void {
    const team = this.#team;
    if (!team.content.includes(change)) return;
    const before = team.files.map((file) => ({ file, present: presentOf(file), isKept: this.#isKept(file) }));
    team.revert(change);
    this.#undone.add(change);
    this.#log.push(`revert ${change}`);
    this.#apply();
    for (const { file, present, isKept } of before) {
      const now = presentOf(file);
      this.#require(!now.content.includes(change), `${file.name} keeps a reverted change`);
      if (numberOf(now) < numberOf(present)) this.seen.add("rollback");
      const onlyWaited = before.every((each) => !each.present.content.includes(change));
      if (!onlyWaited || !isKept) continue;
      this.#require(now === present, `the revert of a waiting change has replaced the run of ${file.name}`);
      this.seen.add("withdrawal");
    }
  }

  #job(options: { hasHub: boolean }): Promotion[] {
    const kept = this.#team.files.filter((file) => !options.hasHub || this.#hasTrouble(file) || this.#isKept(file));
    const before = new Map(this.#team.files.map((file) => [file, presentOf(file)]));
    this.#log.push(options.hasHub ? "job" : "job without the hub");
    const promotions = this.#apply(options);
    for (const file of kept) this.#require(presentOf(file) === before.get(file), `a job has moved ${file.name}`);
    if (this.#team.files.some((file) => presentOf(file) !== before.get(file))) this.seen.add("promotion");
    return promotions;
  }

  #apply(options?: { hasHub: boolean }): Promotion[] {
    const promotions = this.#team.job(options);
    for (const { name, version, waiting, wait } of promotions) {
      const list = waiting.map((each) => each.version).join(" ");
      this.#log.push(`  ${name}: ${version.version} ${wait === null ? "" : `[${list}] ${wait.kind}`}`);
      if (wait !== null) this.seen.add(`waits: ${wait.kind}`);
      const isUndone = (version as Version).content.some((change) => this.#undone.has(change));
      this.#require(!isUndone, `${name} names a version with a reverted change`);
    }
    this.#fleet.exchange([]);
    return promotions;
  }

  #command(verb: string, { name } = this.#random.pick(this.#team.files)): void {
    try {
      this.#fleet.hub.command(name, { verb: verb as "pause", who: "ada", reason: "a test" });
      this.#log.push(`${verb} ${name}`);
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
    }
  }

  #startNow(): void {
    const version = this.#team.files.at(-1)?.waiting.at(-1);
    if (version === undefined) return;
    const files = this.#team.files.filter((file) => numberOf(presentOf(file)) < numberOf(version));
    this.#team.write(files, version);
    this.#log.push(`a person writes ${version.version}`);
  }

  /** People act only on what calls them. Everything else must come by itself. */
  #settle(): void {
    const team = this.#team;
    for (const change of this.#bad) this.#revert(change);
    let fixes = 0;
    for (let ticks = 0; ticks < TICKS_TO_SETTLE; ticks += 3) {
      const promotions = this.#job({ hasHub: true });
      if (this.#isSettled()) return;
      const isCalled = promotions.some(({ wait }) => wait !== null && needsPerson(wait));
      if (isCalled || team.files.some((file) => this.#hasTrouble(file))) {
        fixes += 1;
        this.#require(!this.#migrates && fixes <= 2, "people are called again and again");
        this.#merge(false);
        for (const file of team.files) this.#command("resume", file);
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

  #hasTrouble({ name }: RolloutFile): boolean {
    const { kind } = this.#fleet.hub.run(name).phase;
    return kind === "paused" || kind === "reverting" || kind === "reverted" || kind === "aborted";
  }

  /** A run that has begun, and behind which a version waits, is left to finish. */
  #isKept(file: RolloutFile): boolean {
    const isWaiting = file.waiting.some((each) => numberOf(each) > numberOf(presentOf(file)));
    return isWaiting && this.#fleet.hub.run(file.name).stage.kind === "rolling";
  }

  #pass(ticks: number): void {
    for (let count = 0; count < ticks; count += 1) this.#fleet.tick(TICK);
    if (ticks > 0) this.#log.push(`${ticks * 10} min`);
  }

  #require(condition: boolean, problem: string): void {
    if (condition) return;
    const runs = this.#team.files.map(({ name }) => `${name}: ${JSON.stringify(this.#fleet.hub.run(name).phase)}`);
    throw new Error([problem, ...this.#log.slice(0, 250), ...runs].join("\n"));
  }
}

function presentOf({ named }: RolloutFile): Version {
  return named.at(-1) as Version;
}
