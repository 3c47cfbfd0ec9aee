/**
 * Why a run may not give its release to a site. Each function returns the promise that it would
 * break.
 */
import { AFTER_MS, CANARY, type Held, isCommitted, isEarlier, isSame, LAST, WINDOW } from "./facts.ts";
import type { Wish } from "./intent.ts";
import type { Past } from "./past.ts";

/** A cluster takes `held`. `earlier` is what it had of the bundle before. */
export interface Step {
  site: string;
  held: Held;
  earlier: readonly Held[];
}

/** Sites report whole seconds of health. */
const ROUNDING_MS = 1_000;

export function judgeAdmission(past: Past, wish: Wish, step: Step): string | null {
  const found = judgeStops(past, wish) ?? judgePauses(past, wish) ?? judgeOwner(past, wish, step);
  if (found !== null) return found;
  const isShortcut = isWayBackToProven(past, wish, step);
  return (
    judgeRetry(past, step) ??
    judgeReplacedSecret(past, step) ??
    (isShortcut ? null : (judgeAfter(past, wish) ?? judgeWaves(past, wish, step) ?? judgeWindow(past, wish)))
  );
}

function judgeStops({ intent }: Past, wish: Wish): string | null {
  if (wish.end !== null) return "3: a run that was stopped gives its version to a site";
  return intent.stopsFor(wish).some(({ isSure }) => isSure) ? "3: a version that was stopped reaches a site" : null;
}

export function judgePauses({ intent, now }: Past, wish: Wish): string | null {
  const pause = intent.fleetPausesAt(now).find((each) => !wish.passes.has(each));
  if (pause !== undefined) return `4: a version passes ${pause.until === null ? "the pause of the fleet" : "a freeze"}`;
  if (wish.pauses.has("restore")) return "4: a restored hub starts a version before a person resumes";
  if (wish.pauses.size > 0) return "4: a version passes the pause of a run";
  const needsFile = wish.end === null && wish.completedAt === null;
  return needsFile && wish.badFile !== null && !wish.badFile.isPassed ? "4: a run goes on without a valid file" : null;
}

/**
 * Of the rollouts that select a site, one changes it at a time, and the one that began last keeps
 * it.
 */
function judgeOwner(past: Past, wish: Wish, { site, earlier }: Step): string | null {
  const { intent } = past;
  if (!past.selects(wish.file, site)) return "2: a site gets the version of a file that does not select it";
  // A hub that has lost its records may still take a site down from a version of the same rollout.
  const wasNamed = (held: Held | undefined) =>
    past.deeds("commit").some(({ rollout, file }) => rollout === wish.rollout && file.version === held?.version);
  const isOfOthers = (held: Held | undefined) => intent.isAhead(wish, held) && !wasNamed(held);
  if (isOfOthers(earlier.findLast(isCommitted)) && isOfOthers(earlier.at(-1)))
    return "2: a site loses a newer version from another rollout";
  for (const rival of past.rivals(wish, site)) {
    if (rival.end !== null || rival.badFile !== null || rival.beganAt === null) continue;
    if (rival.beganAt > (wish.beganAt ?? past.now))
      return "2: a rollout changes a site that a later one has taken over";
    if (rival.phase === "rolling") return "2: two rollouts change the same site at the same time";
  }
  return null;
}

/** The one shortcut. A release that was stopped has lost it until it completes again. */
function isWayBackToProven({ intent }: Past, wish: Wish, { site, held, earlier }: Step): boolean {
  const from = earlier.at(-1);
  if (intent.stopsOf(held).some(({ isSure }) => isSure)) return false;
  // A newer record may come with a return, but newer values have not proved themselves.
  if (isSame(from, held) && from?.secret !== held.secret) return false;
  const hasCompleted = intent.completionsOf(held).some(({ file }) => file.sites.includes(site));
  const hasCommitted = earlier.some((each) => isCommitted(each) && isSame(each, held));
  return from !== undefined && isEarlier(held, from) ? hasCompleted || hasCommitted : wish.isDown && hasCompleted;
}

function judgeRetry(past: Past, { held, earlier }: Step): string | null {
  const crash = earlier.findLast((each) => isSame(each, held));
  if (crash?.hasFailed !== true || crash.record !== held.record) return null;
  const requests = past.deeds("retry", "site retry", "site redeploy", "start", "commit", "lose disk");
  return requests.some(({ at }) => at > crash.at)
    ? null
    : "5: a version that has failed runs again, and nobody has asked";
}

function judgeReplacedSecret(past: Past, { held }: Step): string | null {
  const isReplaced = past.deeds("secret set").some(({ secret, isNoReturn }) => isNoReturn && secret > held.secret);
  return isReplaced && held.bundle === "pos" ? "8: a run delivers a value that --no-return has replaced" : null;
}

function judgeAfter(past: Past, wish: Wish): string | null {
  const { after, version } = wish.file;
  const { intent, now } = past;
  if (after === undefined || intent.completionsOf(wish.file).some(({ rollout }) => rollout === wish.rollout))
    return null;
  const isStaged = intent.completions.some(
    ({ rollout, file, at }) => rollout === after && file.version === version && at + AFTER_MS <= now + ROUNDING_MS,
  );
  const isTakenBack = isTakenBackInStaging(past, wish) && wish.passesStaging !== true;
  return isStaged && !isTakenBack ? null : "3: production takes what staging has not proved";
}

export function isTakenBackInStaging({ intent }: Past, { file }: Wish): boolean {
  const spare = intent.wishes.get(file.after ?? "")?.file.sites ?? [];
  return intent.rollbacks.some(
    ({ rollout, release, force, sites }) =>
      rollout === file.after &&
      release.version === file.version &&
      force === "owed" &&
      spare.some((site) => sites.has(site)),
  );
}

function judgeWaves(past: Past, wish: Wish, step: Step): string | null {
  const { file } = wish;
  const { site, held, earlier } = step;
  const from = earlier.at(-1);
  // The hub cannot know what a site has taken of which it has heard nothing since.
  const isUnheard = from?.isUnreported === true && held.isUnreported;
  if (wish.completedAt !== null && isSame(from, held) && from?.hasFailed === false && !isUnheard) {
    const signed = past.deeds("new record").find((deed) => deed.site === site && deed.number === held.record);
    if (signed !== undefined && signed.at > wish.completedAt) return "8: a new record reaches a site without a run";
  }
  // A late site joins the next wave that has not opened, and that can be the first one.
  const joinedAt = past.selectedSince(site);
  const isInFirstWave = site === CANARY.site || (wish.plannedAt < joinedAt && joinedAt < (wish.openedAt ?? 0));
  if (file.soakMs === undefined || isInFirstWave) return null;
  if (file.needsApproval && !wish.isApproved && wish.completedAt === null)
    return "3: a wave opens without its approval";
  if (isCounted(past, wish, CANARY.site)) {
    if (!hasSoaked(past, wish)) return "3: a version skips the soak of its first wave";
    const canary = past.history(CANARY.site, held.bundle);
    const isNew = held.secret > (from?.secret ?? 0) && wish.completedAt === null && past.lastAt(site, "lose disk") < 0;
    if (isNew && !canary.some((each) => isCommitted(each) && each.secret >= held.secret))
      return "8: new values reach a site before the first wave";
  }
  return site === LAST && joinedAt <= wish.plannedAt && file.sites.some((each) => holdsUpLastWave(past, wish, each))
    ? "3: the last wave opens, and a site of the wave before is not healthy"
    : null;
}

/** Whether the gate of its wave waits for this site. */
export function isCounted(past: Past, wish: Wish, site: string): boolean {
  const { file, askedAt } = wish;
  const { intent, facts } = past;
  return (
    past.selects(file, site) &&
    facts.signed.get(file.version)?.notFor !== site &&
    !intent.pins.has(site) &&
    past.lastAt(site, "site revert") < askedAt &&
    !intent.isAhead(wish, past.history(site, file.bundle).at(-1))
  );
}

/**
 * Whether the canary has been healthy on the release for the soak, and had it when it was asked for
 * or later.
 */
function hasSoaked(past: Past, { file, askedAt }: Wish): boolean {
  const history = past.history(CANARY.site, file.bundle);
  return history.some((held, index) => {
    if (!isSame(held, file) || held.healthyAt === null) return false;
    const until = history.slice(index).find((each) => !isSame(each, file))?.at ?? past.now;
    return until >= askedAt && until - held.healthyAt >= (file.soakMs ?? 0) - ROUNDING_MS;
  });
}

/** The site took the release when the second wave opened, and has not been healthy on it. */
function holdsUpLastWave(past: Past, wish: Wish, site: string): boolean {
  const { file, askedAt, completedAt } = wish;
  const tries = past.history(site, file.bundle).filter((held) => isSame(held, file));
  const isHeard = tries.some(({ at, isUnreported }) => at >= askedAt && at < past.now - ROUNDING_MS && !isUnreported);
  const wasAway = site === "offline" || site === "held" || site === "late" || site === LAST;
  const isExcused = wasAway || past.facts.signed.get(file.version)?.laterAt?.includes(site) === true;
  if (!isHeard || isExcused || completedAt !== null || past.lastAt(site, "site suspend") >= 0) return false;
  return isCounted(past, wish, site) && !tries.some(({ healthyAt }) => healthyAt !== null && healthyAt <= past.now);
}

function judgeWindow({ now }: Past, { file }: Wish): string | null {
  return file.hasWindow && now % WINDOW.everyMs >= WINDOW.forMs ? "7: a site starts outside its window" : null;
}
