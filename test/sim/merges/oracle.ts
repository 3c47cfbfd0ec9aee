/**
 * The oracle knows what people have done, and which of their changes are harmful. It reads what the
 * commands print and what the sites run, and imports nothing from the product.
 */

import {
  type AnnouncedStep,
  isRefused,
  marksIn,
  namesToAccept,
  type Scene,
  type SeenRollout,
  stepsIn,
} from "./stage.ts";

export const PROMISES = {
  plan: "the plan says what apply does, and what the sites get",
  stops: "a stopped change reaches no site again unless a person has accepted it",
  messages: "changing a message never removes a refusal",
  rollbacks: "no rollback is refused",
  repeats: "a repeated or resumed job changes nothing more",
  harms: "a certain harm reaches no site unless a person has accepted it",
  lanes: "a lane holds for one version",
  fixes: "a fix does not wait",
} as const;

export class BrokenPromise extends Error {
  readonly promise: keyof typeof PROMISES;

  constructor(promise: keyof typeof PROMISES, problem: string) {
    super(`broken: ${PROMISES[promise]}: ${problem}`);
    this.promise = promise;
  }
}

function demand(condition: boolean, promise: keyof typeof PROMISES, problem: string): void {
  if (!condition) throw new BrokenPromise(promise, problem);
}

/** Maps each setting that does a certain harm when it changes to the kind of its refusal. */
const CERTAIN_HARMS: Readonly<Record<string, string>> = { service: "loss", claim: "loss", tier: "immutable-field" };

interface Harm {
  setting: string;
  isAccepted: boolean;
}

/** Describes a lane that a person has written into a rollout file. */
interface Lane {
  /** The lane may speed up these versions. */
  versions: Set<string>;
  /** Is true until the file has got another version. */
  isOpen: boolean;
}

export class Oracle {
  scene: Scene;
  /** These are the marks in the folder on `main`. */
  folder: readonly string[] = [];
  /** Maps each published version to the marks that the folder had then. */
  readonly #contents = new Map<string, readonly string[]>();
  /** Has, by rollout, the versions and the values that its file has named. */
  readonly #named = new Map<string, Set<string>>();
  /** Has the certain harms by their marks. */
  readonly #harms = new Map<string, Harm>();
  /** No version was published since a person has accepted these harms. */
  readonly #unused = new Set<string>();
  /** These harms have left the folder, and only such an unused name covers their return. */
  readonly #alike = new Set<string>();
  /** The unused names accept these stopped versions, with whichever of their changes come next. */
  readonly #acceptedStops = new Set<string>();
  readonly #crashes = new Set<string>();
  /** Has, by rollout, the marks that people have stopped there. */
  readonly #stopped = new Map<string, Set<string>>();
  readonly #stoppedVersions = new Set<string>();
  /** A revert may stop only the newest version, if no completed one is left to which it can return. */
  readonly #mayBeSpared = new Set<string>();
  /** The runs of these versions have completed in some rollout. */
  readonly #completed = new Set<string>();
  /** An abort leaves a site its content, and the rollback of the next version returns it to that. */
  readonly #keptAtAbort = new Map<string, string>();
  readonly #lanes = new Map<string, Lane>();

  constructor(scene: Scene) {
    this.scene = scene;
    for (const version of scene.versions) {
      this.#contents.set(version, []);
      this.#completed.add(version);
    }
    for (const { name, version } of scene.rollouts) this.#named.set(name, new Set([version]));
  }

  contentOf(version: string): readonly string[] {
    return this.#contents.get(version) ?? [];
  }

  rollout(name: string, scene: Scene = this.scene): SeenRollout {
    return scene.rollouts.find((each) => each.name === name) as SeenRollout;
  }

  /** Lists the lower versions that the file has named, and that nobody has stopped, newest first. */
  rollbackTargets(name: string): string[] {
    const { versions } = this.scene;
    const lower = versions.slice(versions.indexOf(this.rollout(name).version) + 1);
    return lower.filter((version) => this.#named.get(name)?.has(version) && !this.#stoppedVersions.has(version));
  }

  /**
   * The name of a harm says what is lost, and not how. So it also covers another way to do the same
   * harm until a version is published with that name, and a loss until the sites have that version.
   */
  drewHarm(setting: string, mark: string): void {
    if (setting === "image") this.#crashes.add(mark);
    if (!(setting in CERTAIN_HARMS)) return;
    const isOnItsWay = (other: string): boolean =>
      this.folder.includes(other) && this.scene.sites.some(({ ran }) => !ran.at(-1)?.includes(other));
    const isLoss = CERTAIN_HARMS[setting] === "loss";
    const same = [...this.#harms].filter(([, harm]) => harm.setting === setting && harm.isAccepted);
    const isAccepted = same.some(([other]) => this.#unused.has(other) || (isLoss && isOnItsWay(other)));
    this.#harms.set(mark, { setting, isAccepted });
  }

  /** A name covers what the folder had when it was refused, and what it has now. */
  accepted(names: readonly string[], refused: readonly string[]): void {
    const marks = [...refused, ...this.folder];
    const kinds = new Set(names.map((name) => name.split(":")[0]));
    const settings = new Set(marks.map((mark) => this.#harms.get(mark)?.setting));
    for (const [mark, harm] of this.#harms) {
      if (!settings.has(harm.setting) || !kinds.has(CERTAIN_HARMS[harm.setting])) continue;
      if (!marks.includes(mark) && !harm.isAccepted) this.#alike.add(mark);
      harm.isAccepted = true;
      this.#unused.add(mark);
    }
    if (kinds.has("reverted")) this.#release(marks);
    for (const name of names) if (name.startsWith("reverted:")) this.#acceptedStops.add(name.split(":")[1] ?? "");
  }

  /** A person has resumed or approved a run of the version, or has rolled back to it. */
  askedFor(version: string): void {
    this.#release(this.contentOf(version));
  }

  #release(marks: readonly string[]): void {
    for (const stopped of this.#stopped.values()) for (const mark of marks) stopped.delete(mark);
  }

  /** A lane is for the file's own version only if the folder has nothing newer. */
  wroteLane(name: string): void {
    const { version } = this.rollout(name);
    const earlier = this.#lanes.get(name)?.versions ?? [];
    const isForPresent = this.contentOf(version).join() === this.folder.join();
    this.#lanes.set(name, { versions: new Set([...earlier, ...(isForPresent ? [version] : [])]), isOpen: true });
  }

  /** A lane without `laneVersion` is for the version that a person writes beside it. */
  wroteVersion(name: string, version: string, plan: string): void {
    const { text } = this.rollout(name);
    if (!/^lane:/m.test(text) || /^laneVersion:/m.test(text)) return;
    const isTold = plan.includes("takes the emergency lane") || plan.includes(`roll back to ${version}, but`);
    demand(isTold, "plan", `it does not say that ${name} takes the emergency lane`);
    this.#lanes.get(name)?.versions.add(version);
  }

  /** Takes the next scene, and checks what has reached the sites since the last one. */
  see(scene: Scene): void {
    const before = this.scene;
    this.scene = scene;
    // The version of a cancelled job uses no name up, because no rollout file gets it.
    const releasedIn = ({ versions: [newest = ""], rollouts }: Scene): string | undefined =>
      rollouts.some(({ version, waiting }) => version === newest || waiting.includes(newest)) ? newest : undefined;
    if (releasedIn(scene) !== undefined && releasedIn(scene) !== releasedIn(before)) this.#useNames();
    for (const version of scene.versions) this.#contents.getOrInsert(version, this.folder);
    for (const rollout of scene.rollouts) this.#seeRollout(rollout, this.rollout(rollout.name, before));
    for (const [index, { id, rollout, ran }] of scene.sites.entries()) {
      let had = before.sites[index]?.ran.at(-1) ?? [];
      for (const has of ran) {
        this.#checkArrival(id, rollout, had, has);
        // A site that gives up a crashing version returns to what it has had.
        had = has.some((mark) => this.#crashes.has(mark)) ? [...had, ...has] : has;
      }
    }
  }

  #useNames(): void {
    for (const [mark, harm] of this.#harms) {
      if (this.#alike.has(mark) && !this.folder.includes(mark)) harm.isAccepted = false;
    }
    for (const version of this.#acceptedStops)
      this.#release(this.contentOf(version).filter((mark) => this.folder.includes(mark)));
    this.#acceptedStops.clear();
    this.#alike.clear();
    this.#unused.clear();
  }

  #seeRollout({ name, version, text, run }: SeenRollout, before: SeenRollout): void {
    for (const each of [version, ...marksIn(text)]) this.#named.get(name)?.add(each);
    // An abort stops one version, so a person may still roll back to an unfinished one before it.
    const { versions } = this.scene;
    const isSpared = !this.#stoppedVersions.has(version) || this.#mayBeSpared.has(version);
    if (versions.indexOf(version) > versions.indexOf(before.version) && isSpared) this.askedFor(version);
    // No message decides that, so the same content may also return under a new number.
    const hasSameContent = (each: string): boolean => this.contentOf(each).join() === this.contentOf(version).join();
    if (version !== before.version && this.rollbackTargets(name).some(hasSameContent)) this.askedFor(version);
    if (run.phase === "completed") this.#completed.add(run.version);
    const lane = this.#lanes.get(name);
    if (lane?.isOpen && version !== before.version) {
      lane.versions.add(version);
      lane.isOpen = false;
    }
    // A lane whose fix was taken back before its release is left for the file's own version.
    if (lane?.isOpen && this.contentOf(version).join() === this.folder.join()) lane.versions.add(version);
    const mayHurry = lane?.versions.has(run.version) === true;
    demand(!run.isEmergency || mayHurry, "lanes", `${run.version} takes the emergency lane in ${name}`);
    // A lane has done its work once the run has begun.
    if (lane !== undefined && run.isEmergency && run.phase === "completed") lane.isOpen = false;
  }

  #checkArrival(site: string, rollout: string, had: readonly string[], has: readonly string[]): void {
    const named = this.#named.get(rollout) ?? new Set();
    const content = ofFolder(has);
    const isNamed = [...named].some((version) => this.#contents.get(version)?.join() === content.join());
    const hasNamedValues = has.every((mark) => content.includes(mark) || named.has(mark));
    demand(isNamed && hasNamedValues, "plan", `${site} runs ${has.join(" ")}, which no plan has announced`);
    if (this.#keptAtAbort.get(site) === content.join() && this.rollout(rollout).run.phase.startsWith("revert")) return;
    for (const mark of has.filter((each) => !had.includes(each))) {
      demand(!this.#doesHarm(mark, had), "harms", `${site} gets ${mark}`);
      demand(this.#stopped.get(rollout)?.has(mark) !== true, "stops", `${site} gets ${mark}`);
    }
  }

  /** A Service that selects no Pod cannot get worse. */
  #doesHarm(mark: string, had: readonly string[]): boolean {
    const harm = this.#harms.get(mark);
    const wasBroken = had.some((each) => this.#harms.get(each)?.setting === "service");
    return harm?.isAccepted === false && !(harm.setting === "service" && wasBroken);
  }

  /**
   * A person has stopped the runs of these rollouts, and the sites have had time to go back. What a
   * run was bringing, and its sites have not kept, is stopped for each rollout that lacks it.
   */
  sawStop(names: readonly string[], before: Scene): void {
    for (const name of names) {
      const { version, phase } = this.rollout(name, before).run;
      const { version: named, run } = this.rollout(name);
      // A file that has gone down says what is to stay, whether or not the sites have it yet.
      const contents = named === version ? contentsAt(name, this.scene) : [this.contentOf(named)];
      const isAborted = named === version && run.phase === "aborted";
      for (const { id, rollout, ran } of this.scene.sites) {
        if (rollout !== name) continue;
        if (isAborted) this.#keptAtAbort.set(id, ofFolder(ran.at(-1) ?? []).join());
        else this.#keptAtAbort.delete(id);
      }
      const kept = contents.flat().filter((mark) => !isAborted || contents.every((each) => each.includes(mark)));
      // The stop of an unfinished run leaves what has completed alone, although sites may lack it.
      const proven = [...this.#completed].filter((each) => each !== version && !this.#stoppedVersions.has(each));
      if (named === version && phase !== "completed") kept.push(...proven.flatMap((each) => this.contentOf(each)));
      // An older mark is one that the stopped version had only restored.
      const newest = Math.max(0, ...kept.map(numberOf));
      // A file that follows a revert at the hub does not stop again what people have accepted since.
      const coming = phase === "reverted" ? [] : this.contentOf(version);
      const lost = [...coming, ...contentsAt(name, before).flat()].filter((mark) => numberOf(mark) > newest);
      for (const { name: other } of this.scene.rollouts) {
        const has = other === name ? [] : contentsAt(other, this.scene).flat();
        for (const mark of lost) if (!has.includes(mark)) this.#stopped.getOrInsert(other, new Set()).add(mark);
      }
      const passed = this.scene.versions.slice(this.scene.versions.indexOf(version));
      const isKept = (each: string): boolean => contents.every((marks) => marks.join() === this.contentOf(each).join());
      const back = passed.findIndex((each, index) => index > 0 && (named === version ? isKept(each) : each === named));
      const count = isAborted ? 1 : back === -1 ? passed.length : back;
      for (const each of passed.slice(0, count)) this.#stoppedVersions.add(each);
      if (named === version && proven.length === 0)
        for (const each of passed.slice(1, count)) this.#mayBeSpared.add(each);
    }
  }

  /** `output` is that of a plan, or of the job itself. The job has led from `before` to the scene. */
  checkOutcome(output: string, before: Scene): void {
    const steps = stepsIn(output);
    const published = this.scene.versions.filter((version) => !before.versions.includes(version));
    const announced = steps.map(({ version }) => version).filter((version) => !before.versions.includes(version));
    demand(published.join() === announced.join(), "plan", `it publishes [${published}] instead of [${announced}]`);
    for (const { name, version, text } of this.scene.rollouts) {
      const step = steps.findLast(({ starts }) => starts.includes(name));
      const old = this.rollout(name, before).version;
      demand(version === (step?.version ?? old), "plan", `${name} has gone from ${old} to ${version}`);
      if (step === undefined || version === old) continue;
      const hidden = this.contentOf(version).filter((mark) => !this.#mayBeKnown(mark, name, old, step));
      demand(hidden.length === 0, "plan", `it does not show that ${name} gets ${hidden.join(" ")}`);
      const saysLane = step.text.includes("takes the emergency lane");
      demand(saysLane || !/^lane:/m.test(text), "plan", `it does not say that ${name} takes the emergency lane`);
    }
  }

  /** A change that some sites of the rollout have already is no news. */
  #mayBeKnown(mark: string, name: string, old: string, step: AnnouncedStep): boolean {
    const isAtAllSites = this.scene.sites.every(({ rollout, ran }) => rollout !== name || ran.at(-1)?.includes(mark));
    return isAtAllSites || this.contentOf(old).includes(mark) || marksIn(step.text).includes(mark);
  }

  checkSameVerdict(plan: string, job: string): void {
    const verdictOf = (output: string): string => (isRefused(output) ? `refuses [${namesToAccept(output)}]` : "passes");
    demand(verdictOf(plan) === verdictOf(job), "plan", `the plan ${verdictOf(plan)}, and the job ${verdictOf(job)}`);
  }

  /** The sites have had time to follow the steps in this output. */
  checkRollbacks(output: string): void {
    for (const { version, text } of stepsIn(output)) {
      // A site gives up a version that crashes.
      if (this.contentOf(version).some((mark) => this.#crashes.has(mark))) continue;
      for (const [, name = ""] of text.matchAll(/^ {2}([\w-]+): \d+ sites?, rolling back to \S+ at once$/gm)) {
        const isBack = contentsAt(name, this.scene).every((marks) => marks.join() === this.contentOf(version).join());
        demand(isBack, "plan", `not all sites of ${name} have rolled back to ${version}`);
      }
    }
  }

  /** These are the plans of one pull request with different messages. */
  checkMessages(plans: ReadonlyMap<string, string>): void {
    const verdicts = [...plans].map(([message, plan]) => ({ message, names: namesToAccept(plan).join(), plan }));
    const [first] = verdicts;
    for (const { message, names, plan } of verdicts) {
      const isSame = names === first?.names && isRefused(plan) === isRefused(first.plan);
      demand(
        isSame,
        "messages",
        `"${first?.message}" is refused for [${first?.names}], and "${message}" for [${names}]`,
      );
    }
  }

  checkRollbackPasses(output: string, version: string): void {
    demand(!isRefused(output), "rollbacks", `the way back to ${version} is refused`);
  }

  /** Nothing was merged since the job that has left `before`. */
  checkRepeat(before: Scene, { hasTimePassed }: { hasTimePassed: boolean }): void {
    demand(this.scene.versions.length === before.versions.length, "repeats", `it publishes ${this.scene.versions[0]}`);
    for (const { name, text, version, waiting } of this.scene.rollouts) {
      const old = this.rollout(name, before);
      const isSame = text === old.text && waiting.join() === old.waiting.join();
      const hasHadItsTurn = hasTimePassed && old.waiting.includes(version);
      demand(
        isSame || hasHadItsTurn,
        "repeats",
        `${name} goes from ${old.version} [${old.waiting}] to ${version} [${waiting}]`,
      );
    }
  }

  /** A merge has replaced `mark`, which the sites of unfinished runs are getting, by what was before. */
  checkFix(mark: string, before: Scene): void {
    for (const { name, version } of this.scene.rollouts) {
      const isSpreading = before.sites.some(({ rollout, ran }) => rollout === name && !ran.at(-1)?.includes(mark));
      const isUnfinished = this.rollout(name, before).run.phase !== "completed";
      demand(
        !isSpreading || !isUnfinished || !this.contentOf(version).includes(mark),
        "fixes",
        `${name} goes on with ${mark}`,
      );
    }
  }
}

/** Returns the marks of the folder that each reachable site of the rollout has. */
function contentsAt(name: string, { sites }: Scene): string[][] {
  const reachable = sites.filter(({ rollout, isOnline }) => rollout === name && isOnline);
  return reachable.map(({ ran }) => ofFolder(ran.at(-1) ?? []));
}

function ofFolder(marks: readonly string[]): string[] {
  return marks.filter((mark) => mark.startsWith("m"));
}

function numberOf(mark: string): number {
  return Number(mark.slice(1));
}
