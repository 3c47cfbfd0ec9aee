/** The plan, the status of a commit and `skerry fleet status` explain a waiting version alike. */
import { command } from "../texts/behind-reasons.ts";
import { atTime, type ReaderNow } from "../texts/time-text.ts";
import { needsPerson, type Promotion, type Wait } from "./decide.ts";

export interface WaitingVersion {
  bundle: string;
  rollout: string;
  version: string;
  /** This is the version in the rollout file. */
  present: string;
  /** This is null if the next `skerry apply` starts a version that waits. */
  wait: Wait | null;
  /** Says when the present run can end, if that is known. */
  endsAt?: string | undefined;
  /** A person who starts the version must change the files of these rollouts. */
  rollouts: readonly string[];
}

/** Each text continues a sentence that begins with the waiting version. */
const WAITS: Readonly<Record<Wait["kind"], (present: string, rollout: string) => string>> = {
  run: (present) => `waits until the run of ${present} has finished`,
  step: (present) => `waits until the run of ${present} has finished, because sites need that version first`,
  after: (_, rollout) => `waits until the rollout ${rollout} has it`,
  suspect: (_, rollout) => `waits while sites of the rollout ${rollout} have trouble`,
  "fleet-paused": () => "waits while the fleet is paused",
  paused: (_, rollout) => `does not start by itself, because the rollout ${rollout} is paused`,
  reverted: (_, rollout) => `does not start by itself, because the rollout ${rollout} was reverted or aborted`,
  refused: (_, rollout) => `does not start by itself, because the hub refuses rollouts/${rollout}.yaml`,
  hotfix: (present) => `waits, because it would take away the fix of ${present}`,
  "no-answer": (_, rollout) => `does not start, because the hub has not said how the rollout ${rollout} is going`,
};

/** Lists the rollouts in which the newest version waits: this one, and those that it follows. */
export function rolloutsToStart(
  name: string,
  promotions: readonly Promotion[],
  after: (rollout: string) => readonly string[],
): string[] {
  const needed = new Set([name]);
  for (const each of needed) for (const other of after(each)) needed.add(other);
  return promotions.flatMap((each) => (needed.has(each.name) && each.wait !== null ? each.name : []));
}

export function waitingText(waiting: WaitingVersion, now: ReaderNow): { message: string; next: string } {
  const { bundle, version, present, wait, endsAt } = waiting;
  const files = [...new Set([...waiting.rollouts, waiting.rollout])].map((name) => `rollouts/${name}.yaml`);
  const write = `write \`version: ${version}\` into ${files.join(" and ")}`;
  const start = `To start ${version} now, ${write}.`;
  if (wait === null) return { message: `${bundle} ${version} waits for the next \`skerry apply\`.`, next: start };
  const state = `${bundle} ${version} ${WAITS[wait.kind](present, wait.rollout)}.`;
  if (wait.kind === "no-answer")
    return { message: state, next: `Let the job reach the hub with SKERRY_TOKEN. ${start}` };
  if (wait.kind === "hotfix") return { message: state, next: fixAdvice(present) };
  if (needsPerson(wait)) {
    const message = `${state} It was merged before that, so it is not taken for a fix.`;
    return { message, next: `Merge a fix or a revert. To start ${version} as it is, ${write}.` };
  }
  const revert = `If ${present} is bad, run ${command(`revert ${bundle}`)}.`;
  if (wait.kind !== "run" && wait.kind !== "step") return { message: state, next: `${start} ${revert}` };
  const when = endsAt === undefined ? "" : `, ${atTime(endsAt, now)} at the earliest`;
  return {
    message: `${state} The scheduled job then starts it${when}. Meanwhile, ${present} goes on to further sites.`,
    next: wait.kind === "step" ? revert : `${start} ${revert}`,
  };
}

export function fixAdvice(hotfix: string): string {
  return `Add that fix to the bundle's own folder. If it has the fix in another form, add \`lost-fix:${hotfix}\` to \`accept\` in its bundle.yaml.`;
}

/** GitHub shows only 140 characters of a commit's status. */
export function briefWaitingText({ version, present, wait, endsAt, rollout }: WaitingVersion): string {
  const start = `To start it now, name it in rollouts/${rollout}.yaml.`;
  if (wait === null) return `${version} waits for the next skerry apply. ${start}`;
  if (wait.kind === "hotfix") return `${version} ${WAITS.hotfix(present, rollout)}.`;
  if (wait.kind !== "run" && wait.kind !== "step")
    return `${version} ${WAITS[wait.kind](present, wait.rollout)}. ${start}`;
  const until = endsAt === undefined ? "" : ` until ${endsAt.slice(5, 16).replace("T", " ")} UTC`;
  const state = `${version} waits${until}, while ${present} goes on (if bad: skerry revert).`;
  return wait.kind === "step" ? state : `${state} ${start}`;
}
