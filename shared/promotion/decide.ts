/**
 * A newer version replaces the run of a rollout, and planned waves take two days, so daily merges
 * would never reach the last wave. This file decides which version each rollout file names now, and
 * which versions wait until the present run has finished.
 */
import type { CourseView } from "../contract/api/promotion.ts";
import { type PathVersion, upgradePath } from "../verify/upgrade-path.ts";
import { compareVersions } from "../version-order.ts";

/** Says what merges have done to the bundle's content since the last job. */
export type Change =
  | "none"
  | "edit" // the content is new, and may cure a trouble
  | "fix" // a change that the version in the file has is undone
  | "withdrawal"; // only changes that wait are undone

export interface PromotionInput {
  name: string;
  /** This is the version in the rollout file. */
  present: PathVersion;
  /** This version has the content of the bundle's folder. */
  wanted: PathVersion;
  change: Change;
  /** Is true if a person wants `wanted` now, by `skerry release` or by a lane. */
  isAskedFor?: boolean;
  /** Is true if people want `present` at all sites soon, so that no ordinary merge replaces it. */
  isInHurry?: boolean;
  /** Is set if `present` is a hotfix, and says whether `wanted` has its fix. */
  hotfix?: "has the fix" | "lacks the fix" | undefined;
  /** The trouble of these rollouts began after the last merge, which therefore does not cure it. */
  precedesTrouble?: readonly string[];
  /** These waiting versions have a change that `wanted` takes back. */
  undone?: readonly string[];
  /** These versions were recorded as waiting, oldest first. A person may have started one since. */
  waiting: readonly PathVersion[];
  waited: readonly string[];
  /** Is false for a file that gets each version at once, such as one with written waves. */
  mayWait: boolean;
  /** Is true if only `wanted` accepts the values of the rollout file or of a site record. */
  isNeeded: boolean;
  /** Is true if the file named a higher version before `present`. */
  wentBack: boolean;
  after: readonly string[];
  /** This is null if the hub has not answered, or has no run of the rollout. */
  course: CourseView | null;
}

/** `rollout` is the rollout itself, or one that it follows by `after`. */
export interface Wait {
  kind:
    | "run"
    | "step"
    | "after"
    | "suspect"
    | "fleet-paused"
    | "paused"
    | "reverted"
    | "refused"
    | "no-answer"
    | "hotfix";
  rollout: string;
}

export interface Promotion {
  name: string;
  /** The rollout file names this version from now on. */
  version: PathVersion;
  waiting: readonly PathVersion[];
  waited: readonly string[];
  /** Says why the versions in `waiting` do not start. It is null if there are none. */
  wait: Wait | null;
}

/** Holds a rollout in `after`, with the version that its file gets from the same job. */
interface Predecessor {
  input: PromotionInput;
  next: Promotion;
}

const ENDS_BY_ITSELF: ReadonlySet<Wait["kind"]> = new Set(["run", "step", "after", "suspect", "fleet-paused"]);

export function needsPerson({ kind }: Wait): boolean {
  return !ENDS_BY_ITSELF.has(kind);
}

/**
 * Decides for all rollouts of one folder. Each rollout must come after those that it follows.
 * `published` has all versions of the bundle that are known.
 */
export function decidePromotions(recorded: readonly PromotionInput[], published: readonly PathVersion[]): Promotion[] {
  const inputs = recorded.map(withoutStarted);
  const urgent = urgentRollouts(inputs);
  const decided: Predecessor[] = [];
  for (const input of inputs) {
    const before = decided.filter((other) => input.after.includes(other.input.name));
    decided.push({ input, next: decide(input, before, urgent.has(input.name), published) });
  }
  return decided.map(({ next }) => next);
}

/** `skerry release` and people write versions into the rollout file, but not into the list. */
function withoutStarted(input: PromotionInput): PromotionInput {
  const started = input.waiting.filter((each) => !isAbove(each, input.present));
  const waiting = input.waiting.filter((each) => isAbove(each, input.present));
  return { ...input, waiting, waited: [...input.waited, ...namesOf(started)] };
}

/** A rollout can start a version only if the rollouts that it follows get that version too. */
function urgentRollouts(inputs: readonly PromotionInput[]): Set<string> {
  const urgent = new Set<string>();
  for (const input of inputs.toReversed()) {
    if (input.change === "none" && !isAbove(input.wanted, input.present)) continue;
    const before = inputs.filter(({ name }) => input.after.includes(name));
    if (urgent.has(input.name) || isUrgent(input, before)) for (const { name } of [input, ...before]) urgent.add(name);
  }
  return urgent;
}

function isUrgent(input: PromotionInput, before: readonly PromotionInput[]): boolean {
  const { change, mayWait, isNeeded, waiting, precedesTrouble = [] } = input;
  if (change === "fix" || input.isAskedFor === true) return true;
  const troubles = [ownTrouble(input), ...before.map(troubleOfRun)].filter((each) => each !== null);
  const isOlder = troubles.length > 0 && troubles.every(({ rollout }) => precedesTrouble.includes(rollout));
  // A silent hub is no reason to start what has been waiting for a run.
  const mayCure = troubles.some(({ kind }) => kind !== "no-answer" || waiting.length === 0);
  if (change === "edit" && !isOlder) return mayCure || isNeeded || !mayWait;
  // What was merged earlier is no fix, except for a file whose values it alone accepts.
  if (isNeeded) return troubles.every(({ kind }) => kind === "refused");
  return !mayWait && troubles.length === 0;
}

/** The versions that waited when the file went back still have the change that was reverted. */
function ownTrouble(input: PromotionInput): Wait | null {
  return input.wentBack ? { kind: "reverted", rollout: input.name } : troubleOfRun(input);
}

function troubleOfRun(input: PromotionInput): Wait | null {
  const state = stateOf(input);
  const rollout = input.name;
  if (state === "going" || state === "stalled" || state === "completed") return null;
  if (state === "stopped") return { kind: "reverted", rollout };
  const isKnown = state === "no-answer" || state === "suspect" || state === "fleet-paused" || state === "refused";
  return { kind: isKnown ? state : "paused", rollout };
}

/** If the hub has not read the file yet, the run of its version is about to begin. */
function stateOf({ course, present }: PromotionInput): string {
  if (course === null) return "no-answer";
  return course.version === present.version ? course.state : "going";
}

function decide(
  input: PromotionInput,
  before: readonly Predecessor[],
  isAtOnce: boolean,
  published: readonly PathVersion[],
): Promotion {
  const { name, present, wanted, waited } = input;
  if (!isAbove(wanted, present)) return { name, version: wanted, waiting: [], waited, wait: null };
  const waiting = nextWaiting(input);
  if (isAtOnce) return startAtOnce(input, waiting);
  const stay = (wait: Wait): Promotion => ({ name, version: present, waiting, waited, wait });
  if (input.hotfix === "lacks the fix") return stay({ kind: "hotfix", rollout: name });
  const kept = before.filter((other) => other.next.version.version === other.input.present.version);
  const troubles = [ownTrouble(input), ...kept.map((other) => troubleOfRun(other.input))].filter((each) => !!each);
  const wait = troubles.find(needsPerson) ?? troubles[0] ?? waitForRun(input, waiting, before, published);
  if (wait !== null) return stay(wait);

  const offered = waiting.filter((version) => before.every((other) => offers(other, version)));
  const busy = before.find((other) => other.next.wait !== null);
  if (offered.length === 0 && busy !== undefined) return stay({ kind: "after", rollout: busy.input.name });
  const stable = stableOf(input, published);
  const version = offered.findLast((each) => meetsFrom(stable, each, published)) ?? offered.at(-1) ?? wanted;
  const left = waiting.filter((each) => isAbove(each, version));
  const passed = input.waiting.length === 0 ? [] : waiting.filter((each) => !isAbove(each, version));
  return {
    name,
    version,
    waiting: left,
    waited: [...waited, ...namesOf(passed)],
    wait: left.length === 0 ? null : { kind: "run", rollout: name },
  };
}

/** A version with a change that was undone must never start, unless `from` asks for it by name. */
function nextWaiting({ waiting, wanted, change, undone = [] }: PromotionInput): PathVersion[] {
  const wasWaiting = waiting.some((each) => each.version === wanted.version);
  const replacesAll = !wasWaiting && (change === "fix" || change === "withdrawal");
  const kept = [wanted];
  for (const each of waiting.filter((other) => isAbove(wanted, other)).toReversed()) {
    const isStep = kept.some(({ from }) => from?.join() === each.pair.join());
    if (isStep || !(replacesAll || undone.includes(each.version))) kept.unshift(each);
  }
  return kept;
}

/**
 * A fix that replaces a run which was left to finish carries the same overdue changes, so it is
 * left to finish too. A fix for a version that has completed is an ordinary release.
 */
function startAtOnce(input: PromotionInput, waiting: readonly PathVersion[]): Promotion {
  const { name, present, wanted, waited, change, course } = input;
  const isOverdue = input.waiting.length > 0 || waited.includes(present.version);
  const replacesRun = course !== null && !course.completed.includes(present.version);
  const passed = change !== "fix" && isOverdue && replacesRun ? waiting : waiting.slice(0, -1);
  return { name, version: wanted, waiting: [], waited: [...waited, ...namesOf(passed)], wait: null };
}

/** Returns null if the run has finished, or may be replaced. */
function waitForRun(
  input: PromotionInput,
  waiting: readonly PathVersion[],
  before: readonly Predecessor[],
  published: readonly PathVersion[],
): Wait | null {
  const { name: rollout, present, waited, course } = input;
  const state = stateOf(input);
  if (input.hotfix !== undefined && state === "going") return { kind: "run", rollout };
  // The run would wait for ever for a version that another rollout has left behind.
  if (state === "completed" || !before.every((other) => offers(other, present))) return null;
  const stable = stableOf(input, published);
  const needsStep = (each: PathVersion): boolean =>
    !meetsFrom(stable, each, published) && meetsFrom(present, each, published);
  if (waiting.some(needsStep)) return { kind: "step", rollout };
  if (state === "stalled") return null;
  if (input.isInHurry === true) return { kind: "run", rollout };
  const isLeftToFinish =
    course?.isOutrun === true || input.waiting.length > 0 || waited.includes(present.version) || before.length > 0;
  return isLeftToFinish ? { kind: "run", rollout } : null;
}

/** Returns true if the other rollout runs the version, or has completed it. */
function offers({ input, next }: Predecessor, version: PathVersion): boolean {
  if (isAbove(version, next.version)) return false;
  return version.version === next.version.version || input.course?.completed.includes(version.version) === true;
}

/** Returns null if no version has completed, or if that version is too old to be known. */
function stableOf({ course }: PromotionInput, published: readonly PathVersion[]): PathVersion | null {
  return published.find(({ version }) => version === course?.completed.at(-1)) ?? null;
}

function meetsFrom(base: PathVersion | null, target: PathVersion, published: readonly PathVersion[]): boolean {
  return upgradePath(base, target, { usable: [], published }).kind === "steps";
}

function isAbove(a: PathVersion, b: PathVersion): boolean {
  return a.version !== b.version && compareVersions(a, b) > 0;
}

function namesOf(versions: readonly PathVersion[]): string[] {
  return versions.map(({ version }) => version);
}
