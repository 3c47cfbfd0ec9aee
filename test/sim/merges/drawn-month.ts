/** This file draws what a team does in a month, and tells the oracle about it. */

import { Random } from "../random.ts";
import { DAY, HOUR, MIN } from "../releases/world.ts";
import type { Layout, ModelStage } from "./model-stage.ts";
import { Oracle } from "./oracle.ts";
import type { Conditions } from "./pipeline.ts";
import type { Edit } from "./repository.ts";
import { editOfSettings, FIRST_SETTINGS, rolloutPath, type Settings, withLine } from "./sources.ts";
import { type Command, isRefused, marksIn, namesToAccept, type Scene, type Stage, stepsIn } from "./stage.ts";

const STAGING = { sites: { env: "staging" } };
const PRODUCTION = { sites: { env: "prod" } };
const SITES = ["staging", "staging", "prod", "prod", "prod"];

export const STAGED = { staging: STAGING, pos: { ...PRODUCTION, after: [{ rollout: "staging" }] } };
export const LAYOUTS: readonly Layout[] = [
  { shape: { pos: {} }, sites: SITES },
  { shape: { staging: STAGING, pos: PRODUCTION }, sites: SITES },
  { shape: STAGED, sites: SITES },
  { shape: STAGED, sites: SITES.slice(1) },
];

const PLAIN = "Update the till";
const REVERT = 'Revert "Update the till"\n\nThis reverts commit 0123456789abcdef0123456789abcdef01234567.';
const REVERTS = [REVERT, "revert: the last change", `Merge the pull request\n\n* ${REVERT}`];
const OTHER_MESSAGES = [
  PLAIN,
  PLAIN,
  PLAIN,
  PLAIN,
  PLAIN,
  "Fix an urgent fault",
  "Do not revert this",
  'Reapply "Update the till"',
];

const WAITS = [0, 0, 0, 0, 10 * MIN, 40 * MIN, 40 * MIN, 3 * HOUR, DAY, 3 * DAY, 7 * DAY];

interface Merge {
  before: Settings;
  after: Settings;
}

interface PullRequest {
  /** Each entry is the change of one commit. */
  commits: Settings[];
  message?: string;
  /** The pull request also writes `lane: emergency` into the file of this rollout. */
  lane?: string | undefined;
}

export class DrawnMonth {
  /** Names what has happened, so that a test can see that the months reach it. */
  readonly seen = new Set<string>();
  readonly log: string[] = [];
  readonly #random: Random;
  readonly #stage: Stage;
  /** Only a model lets days pass, loses its sites, and has a hub that reads when it is told to. */
  readonly #model: ModelStage | null;
  readonly #oracle: Oracle;
  readonly #rollouts: readonly string[];
  readonly #merges: Merge[] = [];
  readonly #past: Settings[] = [];
  #settings = FIRST_SETTINGS;
  #marks = 0;
  /** Has the names in the last job's refusal, and the marks that the folder had then. */
  #refusal: { names: string[]; marks: readonly string[] } | null = null;
  /** Is true if a job has run to its end since the last change of `main`. */
  #isApplied = true;

  constructor(seed: number, stage: Stage, scene: Scene, model: ModelStage | null) {
    this.#random = new Random(seed);
    this.#stage = stage;
    this.#model = model;
    this.#oracle = new Oracle(scene);
    this.#rollouts = scene.rollouts.map(({ name }) => name);
  }

  /** Throws a `BrokenPromise` if the oracle finds one. */
  async play(actions: number): Promise<void> {
    for (let count = 0; count < actions; count += 1) {
      await this.#draw()();
      await this.#settle();
      await this.#wait();
    }
  }

  #draw(): () => Promise<unknown> {
    const random = this.#random;
    if (this.#refusal !== null && random.chance(0.8)) {
      if (random.chance(0.4)) return () => this.#accept();
      return this.#refusal.names.some((name) => name.startsWith("reverted:"))
        ? () => this.#restore()
        : () => this.#revert(1);
    }
    const weighted: [weight: number, action: () => Promise<unknown>][] = [
      [8, () => this.#merge({ commits: [this.#harmlessChange()] })],
      [2, () => this.#merge({ commits: [this.#harmlessChange(), this.#anyChange()] })],
      [5, () => this.#merge({ commits: [this.#harmfulChange()] })],
      [5, () => this.#revert(random.pick([1, 1, 1, 2, 3]))],
      [2, () => this.#fix()],
      [1, () => this.#merge({ commits: [this.#merges.at(-random.integer(2, 4))?.after ?? {}] })],
      [1, () => this.#merge({ commits: [], lane: random.pick(this.#rollouts) })],
      [2, () => this.#setValue()],
      [2, () => this.#writeVersion()],
      [2, () => this.#release()],
      [2, () => this.#command({ verb: "revert" })],
      [6, () => this.#command({ verb: random.pick(VERBS), rollout: random.pick(this.#rollouts) })],
      [4, () => this.#job(this.#conditions())],
    ];
    return random.pick(weighted.flatMap(([weight, action]) => Array.from({ length: weight }, () => action)));
  }

  #mark(letter = "m"): string {
    this.#marks += 1;
    return `${letter}${this.#marks}`;
  }

  #harmlessChange(): Settings {
    const mark = this.#mark();
    const key = this.#random.pick(["image", "timeout", "vat", "motto", "note", "note"]);
    return { [key === "note" ? `note-${mark}` : key]: mark };
  }

  /** A wrong rate is harmful too, but only people notice it. */
  #harmfulChange(): Settings {
    const mark = this.#mark();
    const key = this.#random.pick(["image", "image", "vat", "vat", "service", "claim", "tier", "job"]);
    this.#oracle.drewHarm(key, mark);
    if (key === "job" && this.#random.chance(0.5)) return { job: mark, from: this.#oracle.scene.versions[0] };
    return { [key]: key === "image" ? `${mark}-crash` : mark };
  }

  #anyChange(): Settings {
    return this.#random.chance(0.5) ? this.#harmlessChange() : this.#harmfulChange();
  }

  #conditions(): Conditions {
    return { isHubSilent: this.#random.chance(0.15) };
  }

  /** Takes back what is left of a recent merge. The message does not always say so. */
  async #revert(age: number): Promise<void> {
    const { before = {}, after = {} } = this.#merges.at(-age) ?? {};
    const left = Object.entries(before).filter(([key]) => this.#settings[key] === after[key]);
    const message = this.#random.chance(0.8) ? this.#random.pick(REVERTS) : PLAIN;
    if (left.length > 0) await this.#merge({ commits: [Object.fromEntries(left)], message });
  }

  /** Gives the folder what production runs, as `skerry bundle revert` does. */
  async #restore(): Promise<void> {
    // Only the last site ever goes offline.
    const marks = this.#oracle.scene.sites.at(-2)?.ran.at(-1) ?? [];
    const content = marks.filter((mark) => mark.startsWith("m")).join();
    const past = this.#past.findLast((each) => marksOf(each).join() === content) ?? FIRST_SETTINGS;
    const keys = Object.keys({ ...past, ...this.#settings }).filter(
      (key) => key !== "accept" && past[key] !== this.#settings[key],
    );
    const change = Object.fromEntries(keys.map((key) => [key, past[key]]));
    await this.#merge({ commits: [change], message: this.#random.pick([PLAIN, ...REVERTS]) });
  }

  /** Gives a setting its last value back, together with another change. */
  async #fix(): Promise<void> {
    const random = this.#random;
    const key = random.pick(["vat", "image"]);
    const last = this.#merges.findLast(({ after }) => key in after);
    if (last === undefined) return;
    const lane = random.chance(0.4) ? "pos" : undefined;
    await this.#merge({ commits: [{ [key]: last.before[key], ...this.#harmlessChange() }], lane });
  }

  async #accept(): Promise<void> {
    const { names = [], marks = [] } = this.#refusal ?? {};
    if (names.length === 0) return await this.#revert(1);
    this.seen.add("acceptance");
    this.#oracle.accepted(names, marks);
    const accept = [this.#settings["accept"] ?? [], ...names].flat().join(" ");
    await this.#merge({ commits: [{ accept }], message: PLAIN });
  }

  #editsOf({ commits, lane }: PullRequest, message: string): Edit[] {
    let settings = this.#settings;
    const edits = commits.map((change) => {
      const before = settings;
      settings = { ...before, ...change };
      return { message, files: editOfSettings(before, settings, this.#rollouts, this.#stage) };
    });
    const all = lane === undefined ? edits : [this.#rolloutEdit([lane], "lane", "emergency"), ...edits];
    // This is not drawn, so that the plans for all messages have the same commits.
    const isSquashed = this.#marks % 2 === 0;
    return isSquashed ? [{ message, files: new Map(all.flatMap(({ files }) => [...files])) }] : all;
  }

  #rolloutEdit(rollouts: readonly string[], key: string, value: string): Edit {
    const files = rollouts
      .map(rolloutPath)
      .map((file) => [file, withLine(this.#stage.read(file) ?? "", key, value)] as const);
    return { message: PLAIN, files: new Map(files) };
  }

  /** A pull request is merged also if its plan fails, because only the job protects the sites. */
  async #merge(request: PullRequest): Promise<void> {
    const random = this.#random;
    const oracle = this.#oracle;
    const { message = random.pick([...OTHER_MESSAGES, ...REVERTS]), lane } = request;
    const change: Settings = Object.assign({}, ...request.commits);
    if (lane === undefined && Object.keys(change).every((key) => change[key] === this.#settings[key])) return;
    const conditions = this.#conditions();
    this.log.push(
      `merge ${JSON.stringify(change, (_, value) => value ?? null)} ${lane ? `with a lane in ${lane} ` : ""}as ${JSON.stringify(message.slice(0, 32))}`,
    );
    const plan = await this.#plan(request, message, conditions);
    const hadLane = lane !== undefined && /^lane:/m.test(oracle.rollout(lane).text);
    await this.#stage.merge(this.#editsOf(request, message));
    const replaced = this.#take(change);
    if (lane !== undefined && !hadLane) oracle.wroteLane(lane);
    const planned = oracle.scene;
    await (this.#model === null || random.chance(0.5) ? this.#settle() : this.#look());
    const target = this.#rollbackTarget();
    if (target !== undefined && REVERTS.includes(message) && conditions.isHubSilent !== true)
      oracle.checkRollbackPasses(plan, target);
    if (random.chance(0.15)) return;
    const before = oracle.scene;
    const isUndisturbed = JSON.stringify(runsIn(planned)) === JSON.stringify(runsIn(before));
    if (random.chance(0.2)) {
      await this.#cancelledJob(conditions);
      if (random.chance(0.5)) return;
    }
    const output = await this.#job(conditions, isUndisturbed ? { plan, before } : undefined);
    const mark = marksIn(replaced["vat"] ?? "")[0];
    const wasStable = before.sites.some(({ ran }) => ran.at(-1)?.includes(change["vat"] ?? ""));
    if (
      mark !== undefined &&
      mark !== change["vat"] &&
      wasStable &&
      !isRefused(output) &&
      conditions.isHubSilent !== true
    )
      oracle.checkFix(mark, before);
  }

  /** Returns the version with the folder's content to which all files could go back. */
  #rollbackTarget(): string | undefined {
    const oracle = this.#oracle;
    const [first = [], ...others] = this.#rollouts.map((name) => oracle.rollbackTargets(name));
    const isOfAll = (version: string): boolean => others.every((targets) => targets.includes(version));
    return first.find((version) => isOfAll(version) && oracle.contentOf(version).join() === oracle.folder.join());
  }

  /** Returns the plan for the message, and compares its verdict with those for other messages. */
  async #plan(request: PullRequest, message: string, conditions: Conditions): Promise<string> {
    const plans = new Map<string, string>();
    const planWith = async (text: string): Promise<string> => {
      const plan = plans.get(text) ?? (await this.#stage.plan(this.#editsOf(request, text), conditions));
      plans.set(text, plan);
      return plan;
    };
    const plan = await planWith(message);
    this.#note("plan", plan);
    // A plan of the real program takes seconds.
    if (REVERTS.includes(message) && this.#model !== null) await planWith(PLAIN);
    else if (isRefused(plan)) await planWith(REVERTS.includes(message) ? PLAIN : REVERT);
    this.#oracle.checkMessages(plans);
    return plan;
  }

  /** Notes that `main` has the change. Returns the settings that it has replaced. */
  #take(change: Settings): Settings {
    const before = Object.fromEntries(Object.keys(change).map((key) => [key, this.#settings[key]]));
    if (!("accept" in change) && Object.keys(change).length > 0) this.#merges.push({ before, after: change });
    this.#settings = { ...this.#settings, ...change };
    this.#past.push(this.#settings);
    this.#oracle.folder = marksOf(this.#settings);
    this.#isApplied = false;
    return before;
  }

  async #cancelledJob(conditions: Conditions): Promise<void> {
    this.#note("job without its last push", await this.#stage.apply({ ...conditions, isCancelled: true }));
    const { versions } = this.#oracle.scene;
    await this.#look();
    if (this.#oracle.scene.versions.length > versions.length) this.seen.add("cancelled job");
  }

  /** `promised` has the plan of a pull request, and the scene that its merge has left. */
  async #job(conditions: Conditions, promised?: { plan: string; before: Scene }): Promise<string> {
    const oracle = this.#oracle;
    const before = oracle.scene;
    const output = await this.#stage.apply(conditions);
    this.#note(conditions.isHubSilent === true ? "job without the hub" : "job", output);
    await this.#look();
    oracle.checkOutcome(output, before);
    if (promised !== undefined) {
      oracle.checkSameVerdict(promised.plan, output);
      oracle.checkOutcome(promised.plan, promised.before);
    }
    if (this.#isApplied) oracle.checkRepeat(before, { hasTimePassed: true });
    this.#refusal = isRefused(output) ? { names: namesToAccept(output), marks: oracle.folder } : null;
    this.#isApplied = this.#refusal === null && !/^waiting: .* stays at /m.test(output);
    await this.#repeat(conditions);
    await this.#follow(output, before);
    return output;
  }

  /** The hub may have read the last job's commit, or not, but no site has reported since. */
  async #repeat(conditions: Conditions): Promise<void> {
    if (this.#model === null || this.#random.chance(0.5)) return;
    const before = this.#oracle.scene;
    const hasRead = this.#random.chance(0.5);
    if (hasRead) await this.#model.pipeline.link.poll();
    this.#note(`repeated job${hasRead ? "" : ", before the hub has read"}`, await this.#stage.apply(conditions));
    await this.#look();
    this.#oracle.checkRepeat(before, { hasTimePassed: hasRead });
  }

  /** Lets the sites follow a change of the rollout files. A file that goes down stops its run. */
  async #follow(output: string, before: Scene): Promise<void> {
    const oracle = this.#oracle;
    await this.#settle();
    const { versions, rollouts } = oracle.scene;
    const lowered = rollouts.filter(
      ({ name, version }) => versions.indexOf(version) > versions.indexOf(oracle.rollout(name, before).version),
    );
    if (lowered.length === 0) return;
    this.seen.add("rollback");
    oracle.checkRollbacks(output);
    oracle.sawStop(
      lowered.map(({ name }) => name),
      before,
    );
  }

  async #setValue(): Promise<void> {
    const rollout = this.#random.pick(this.#rollouts);
    const values = `{ BANNER: ${this.#mark("w")} }`;
    this.log.push(`${rollout} gets the values ${values}`);
    await this.#stage.merge([this.#rolloutEdit([rollout], "values", values)]);
    this.seen.add("values");
  }

  /** A person rolls a file back, or starts the newest version that waits, if the plan passes. */
  async #writeVersion(): Promise<void> {
    const oracle = this.#oracle;
    const rollout = this.#random.pick(this.#rollouts);
    const waiting = oracle.rollout(rollout).waiting.at(-1);
    const version = waiting ?? oracle.rollbackTargets(rollout)[0];
    if (version === undefined) return;
    const edit = this.#rolloutEdit([rollout], "version", version);
    this.log.push(`a person writes ${version} into ${rollout}`);
    const plan = await this.#stage.plan([edit], {});
    this.#note("plan", plan);
    const step = stepsIn(plan).find(({ starts }) => starts.includes(rollout));
    // The plan may also refuse the folder, which does not hold up a rollback that it announces.
    if (waiting === undefined && step?.version !== version) oracle.checkRollbackPasses(plan, version);
    if (isRefused(plan)) return;
    const before = oracle.scene;
    oracle.wroteVersion(rollout, version, plan);
    await this.#stage.merge([edit]);
    this.#isApplied = false;
    await this.#follow(step?.version === version ? step.text : "", before);
  }

  async #release(): Promise<void> {
    const change = this.#random.chance(0.8) ? this.#anyChange() : {};
    const conditions = this.#conditions();
    const before = this.#oracle.scene;
    const files = editOfSettings(this.#settings, { ...this.#settings, ...change }, this.#rollouts, this.#stage);
    this.log.push(`release ${JSON.stringify(change)}`);
    const output = await this.#stage.release(files, conditions);
    this.#note(conditions.isHubSilent === true ? "release without the hub" : "release", output);
    if (isRefused(output)) return;
    // A release that finds nothing new commits nothing.
    const onMain = marksIn([...files.keys()].map((path) => this.#stage.read(path)).join());
    const isCommitted = marksOf(change).every((mark) => onMain.includes(mark));
    if (isCommitted) this.#take(change);
    await this.#follow("", before);
  }

  async #command(command: Command): Promise<void> {
    const oracle = this.#oracle;
    const before = oracle.scene;
    const rollout = command.verb === "revert" ? undefined : oracle.rollout(command.rollout);
    if (!(await this.#stage.command(command))) return;
    this.log.push(`${command.verb} ${rollout?.name ?? ""}`);
    this.seen.add(command.verb);
    // `promote` ends a pause too.
    const endsPause = rollout?.run.phase === "paused" && (command.verb === "resume" || command.verb === "promote");
    if (endsPause) oracle.askedFor(rollout.run.version);
    await this.#settle();
    const isStopped = (scene: Scene, name: string): boolean =>
      /^(?:revert|abort)/.test(oracle.rollout(name, scene).run.phase);
    oracle.sawStop(
      this.#rollouts.filter((name) => isStopped(oracle.scene, name) && !isStopped(before, name)),
      before,
    );
  }

  async #wait(): Promise<void> {
    const model = this.#model;
    if (model === null) return;
    const random = this.#random;
    for (const { name, run } of this.#oracle.scene.rollouts) {
      if (!run.isEmergency || !random.chance(0.6) || !model.approve(name)) continue;
      this.log.push(`two people approve ${name}`);
      this.#oracle.askedFor(run.version);
      this.seen.add("emergency");
    }
    const [id, site] = [...model.fleet.sites].at(-1) ?? [];
    if (site !== undefined && random.chance(site.isOnline ? 0.05 : 0.2)) {
      site.isOnline = !site.isOnline;
      this.log.push(`${id} is ${site.isOnline ? "online" : "offline"}`);
    }
    const ms = random.pick(WAITS);
    if (ms > 0) this.log.push(`${ms / MIN} min`);
    await model.pass(ms);
    await this.#look();
  }

  async #settle(): Promise<void> {
    await this.#stage.settle();
    await this.#look();
  }

  async #look(): Promise<void> {
    const scene = await this.#stage.look();
    const line = describe(scene);
    if (line !== describe(this.#oracle.scene)) this.log.push(line);
    this.#oracle.see(scene);
  }

  #note(what: string, output: string): void {
    this.log.push(`${what}:`, ...output.split("\n").flatMap((line) => (line === "" ? [] : `    ${line}`)));
    for (const name of namesToAccept(output)) this.seen.add(`refused: ${name.split(":")[0]}`);
    if (output.includes(": not yet")) this.seen.add("waiting version");
    this.seen.add(what);
  }
}

const VERBS = ["pause", "pause", "resume", "resume", "resume", "abort", "promote", "promote"] as const;

function marksOf({ accept: _accept, ...content }: Settings): string[] {
  return marksIn(Object.values(content).join());
}

function runsIn({ rollouts, sites }: Scene): unknown[] {
  return [rollouts.map(({ run }) => run), sites.map(({ ran }) => ran.at(-1))];
}

function describe({ rollouts, sites }: Scene): string {
  const lines = rollouts.map(({ name, version, waiting, run }) => {
    const contents = sites.filter(({ rollout }) => rollout === name).map(({ ran }) => ran.at(-1)?.join(" "));
    const ofRun = `${run.version} ${run.phase}${run.isEmergency ? " as an emergency" : ""}`;
    return `  = ${name} names ${version}, then [${waiting}]; run ${ofRun}; sites ${contents.join(" | ")}`;
  });
  return lines.join("\n");
}
