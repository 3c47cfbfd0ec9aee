/** A site that does not meet `from` climbs to the version in steps. */
import { judgeFleetPauses, judgeLateRecord, judgePauses, judgeRetry, judgeWindow, type Step } from "./admission.ts";
import { type Held, isCommitted, isOlder, isSame, type Release } from "./facts.ts";
import type { Stable, Wish } from "./intent.ts";
import type { Past } from "./past.ts";

/** Returns the version that `from` names, if the site has committed only a lower one. */
function unmetFrom({ facts }: Past, history: readonly Held[], { version }: Release): string | null {
  const [from, committed] = [facts.signed.get(version)?.from, history.findLast(isCommitted)];
  return from !== undefined && committed !== undefined && isOlder(committed.version, from) ? from : null;
}

export function skipsFrom(past: Past, { held, earlier }: Step): boolean {
  return earlier.at(-1)?.version !== held.version && unmetFrom(past, earlier, held) !== null;
}

/** Returns the completed releases with which the site can begin its way to the goal. */
function firstSteps(past: Past, rollout: string, site: string, history: readonly Held[], goal: Release): Stable[] {
  const from = unmetFrom(past, history, goal);
  if (from === null) return [];
  const { intent } = past;
  const isBetween = ({ version }: Release) => !isOlder(version, from) && isOlder(version, goal.version);
  return intent.stables
    .filter((each) => each.rollout === rollout && isBetween(each.file) && past.selects(each.file, site))
    .filter(
      ({ file }) =>
        !intent.stopsOf(file, rollout).some(({ isSure, liftedIn }) => isSure && !liftedIn?.includes(rollout)),
    )
    .flatMap((each) =>
      unmetFrom(past, history, each.file) === null ? [each] : firstSteps(past, rollout, site, history, each.file),
    );
}

/** Returns the next steps towards the rollout's candidate and its stable version. */
export function stepsOffered(past: Past, wish: Wish, site: string, history: readonly Held[]): Release[] {
  const goals = [wish, ...past.intent.stablesOf(wish.rollout)];
  return goals.flatMap(({ file }) => firstSteps(past, wish.rollout, site, history, file)).map(({ file }) => file);
}

export function isStepTo(past: Past, { rollout }: Wish, goal: Release, { site, held, earlier }: Step): boolean {
  return firstSteps(past, rollout, site, earlier, goal).some(({ file }) => isSame(file, held));
}

/** A step towards the candidate needs a run that could give the site the candidate. */
export function whyNoStepOfRun(past: Past, wish: Wish): string | null {
  const isStopped = wish.end !== null || past.intent.stopsFor(wish).some(({ isSure }) => isSure);
  return isStopped ? "3: a site climbs towards a version that was stopped" : judgePauses(past, wish);
}

/** Each step obeys the rules of catching up. */
export function judgeClimb(past: Past, wish: Wish, step: Step): string | null {
  if (isSame(past.intent.sentBackFrom.get(step.site), step.held)) return "2: a site gets what it was sent back from";
  return (
    judgeFleetPauses(past, wish) ??
    judgeRetry(past, step) ??
    judgeLateRecord(past, wish, step) ??
    judgeWindow(past, wish)
  );
}

/** The site has no way to the goal, or its next step may be closed to it until a person acts. */
export function mayBeStuckBelow(past: Past, { rollout }: Wish, site: string, goal: Release): boolean {
  const history = past.history(site, goal.bundle);
  if (unmetFrom(past, history, goal) === null) return false;
  const { intent, now } = past;
  const hasFailed = ({ file }: Stable) =>
    file.sites.some((each) => past.history(each, file.bundle).some((held) => held.hasFailed && isSame(held, file)));
  const isInDoubt = ({ file, isSure }: Stable) => !isSure || intent.stopsOf(file, rollout).length > 0;
  const steps = firstSteps(past, rollout, site, history, goal);
  // A permission to pass a pause of the fleet is for one run, and not for its steps.
  const isHeldBack = intent.sentBackFrom.has(site) || intent.fleetPausesAt(now).length > 0;
  return isHeldBack || steps.some(hasFailed) || steps.every(isInDoubt);
}
