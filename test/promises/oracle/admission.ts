/**
 * Why a run may not give its release to a site. Each function returns the promise that it would
 * break.
 */
import { AFTER_MS, canaryOf, type Held, isCommitted, isEarlier, isSame, LAST, WINDOW } from "./facts.ts";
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
  if (past.isLeftOut(wish, step.site)) return "2: a site that its run leaves out gets the version";
  const isShortcut = isRollbackToProven(past, wish, step);
  return (
    judgeRetry(past, step) ??
    judgeReplacedSecret(past, step) ??
    (wish.completedAt === null ? null : judgeLateRecord(past, wish, step)) ??
    (isShortcut ? null : (judgeAfter(past, wish) ?? judgeWaves(past, wish, step) ?? judgeWindow(past, wish)))
  );
}

/** A run from `start --records-only` has waves and windows like any other. */
export function judgeRecordsOnly(past: Past, wish: Wish, step: Step): string | null {
  const { file } = wish;
  const canary = past.history(canaryOf(file), file.bundle).at(-1);
  const isLater = file.soakMs !== undefined && step.site !== canaryOf(file) && wish.completedAt === null;
  if (isLater && isCounted(past, wish, canaryOf(file)) && canary !== undefined && canary.secret < step.held.secret)
    return "8: new values reach a site before the first wave";
  return (
    judgeStops(past, wish) ?? judgePauses(past, wish) ?? judgeReplacedSecret(past, step) ?? judgeWindow(past, wish)
  );
}

/**
 * A late site gets the newest record whose values have completed, and a new site its newest one.
 */
export function judgeLateRecord(past: Past, { rollout }: Wish, { site, held, earlier }: Step): string | null {
  const from = earlier.at(-1);
  if (held.bundle !== "pos" || isSame(from, held)) return null;
  const proven = Math.max(past.intent.provenSecret(rollout), from?.secret ?? 0);
  const isForbidden = past.deeds("secret set").some(({ secret, isNoReturn }) => isNoReturn && secret > proven);
  const expected = from === undefined || isForbidden ? past.secretAt(past.now) : proven;
  // The older records of a site that is new to the rollout have the labels of another one.
  const isNew = past.selectedSince(site) > (past.intent.stablesOf(rollout)[0]?.plannedAt ?? 0);
  const allowed = isNew ? past.secretAt(past.now) : expected;
  // A replaced machine has only the newest record, and `site retry` asks for that record.
  const getsNewest = Math.max(past.lastAt(site, "lose disk"), past.lastAt(site, "site retry")) > (from?.at ?? 0);
  if (getsNewest && held.secret === past.secretAt(past.now)) return null;
  if (held.secret > allowed) return "8: a late site gets values that have not completed";
  // An agent has only its newest record and those that it has used, so it may lack the proven one.
  const keepsItsOwn = expected < past.secretAt(past.now) && held.secret === from?.secret;
  // A later release does not bring a password that was reverted.
  const setAt = past.deeds("secret set").findLast(({ secret }) => secret === expected)?.at ?? 0;
  const wasReverted = past.intent.rollbacks.some((each) => each.rollout === rollout && each.at > setAt);
  if (wasReverted && !isForbidden && held.secret === from?.secret) return null;
  return held.secret < expected && !keepsItsOwn ? "8: a late site gets older values than it should" : null;
}

function judgeStops({ intent }: Past, wish: Wish): string | null {
  if (wish.end !== null) return "3: a run that was stopped gives its version to a site";
  return intent.stopsFor(wish).some(({ isSure }) => isSure) ? "3: a version that was stopped reaches a site" : null;
}

export function judgeFleetPauses({ intent, now }: Past, wish: Wish): string | null {
  const pause = intent.fleetPausesAt(now).find((each) => !wish.passes.has(each));
  if (pause !== undefined) return `4: a version passes ${pause.until === null ? "the pause of the fleet" : "a freeze"}`;
  return wish.pauses.has("restore") ? "4: a restored hub starts a version before a person resumes" : null;
}

export function judgePauses(past: Past, wish: Wish): string | null {
  const found = judgeFleetPauses(past, wish);
  if (found !== null) return found;
  if (wish.pauses.size > 0) return "4: a version passes the pause of a run";
  // A run that only brings new records gives no site the version of the file.
  const needsFile = wish.end === null && wish.completedAt === null && wish.beneath === null;
  return needsFile && wish.badFile !== null && !wish.badFile.isPassed ? "4: a run goes on without a valid file" : null;
}

/**
 * Of the rollouts that select a site, one changes it at a time, and the one that began last keeps
 * it.
 */
function judgeOwner(past: Past, wish: Wish, { site, earlier }: Step): string | null {
  if (!past.selects(wish.file, site)) return "2: a site gets the version of a file that does not select it";
  // A hub that has lost its records may still take a site down from a version of the same rollout.
  const wasNamed = (held: Held | undefined) =>
    past.lastAt(site, "label") < wish.askedAt &&
    past.deeds("commit").some(({ rollout, file }) => rollout === wish.rollout && file.version === held?.version);
  const isOfOthers = (history: readonly Held[]) => past.isAhead(wish, site, history) && !wasNamed(history.at(-1));
  if (isOfOthers(earlier.filter(isCommitted)) && isOfOthers(earlier))
    return "2: a site loses a newer version from another rollout";
  if (wish.beganAt !== null && isTakenOver(past, wish, site))
    return "2: a rollout changes a site that a later one has taken over";
  const isRolling = ({ end, badFile, phase }: Wish) => end === null && badFile === null && phase === "rolling";
  return past.rivals(wish, site).some(isRolling) ? "2: two rollouts change the same site at the same time" : null;
}

/** A later rollout keeps a site for which it has a version, even if its file is deleted. */
export function isTakenOver(past: Past, wish: Wish, site: string): boolean {
  const hasStable = ({ rollout }: Wish) =>
    past.intent.stablesOf(rollout).some(({ file, isSure }) => isSure && past.selects(file, site));
  return past
    .laterRivals(wish, site)
    .some((rival) => (rival.end === null && rival.beganAt !== null) || hasStable(rival));
}

/** The one shortcut. A release that was stopped has lost it until it completes again. */
function isRollbackToProven(past: Past, wish: Wish, { site, held, earlier }: Step): boolean {
  const { intent } = past;
  const from = earlier.at(-1);
  if (intent.stopsOf(held, wish.rollout).some(({ isSure }) => isSure)) return false;
  // A newer record may come with a return, but newer values have not proved themselves.
  const knowsSecret = earlier.some((each) => isCommitted(each) && each.secret === held.secret);
  if (isSame(from, held) && from?.secret !== held.secret && !knowsSecret) return false;
  const hasCompleted = intent.completionsOf(held).some(({ file }) => past.selects(file, site));
  const hasCommitted = earlier.some((each) => isCommitted(each) && isSame(each, held));
  return from !== undefined && isEarlier(held, from) ? hasCompleted || hasCommitted : wish.isDown && hasCompleted;
}

export function judgeRetry(past: Past, { held, earlier }: Step): string | null {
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
  const isReverted = isRevertedInStaging(past, wish) && wish.passesStaging !== true;
  return isStaged && !isReverted ? null : "3: production takes what staging has not proved";
}

export function isRevertedInStaging({ intent }: Past, { file }: Wish): boolean {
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
  if (file.soakMs === undefined || isInFirstWave(past, wish, site)) return null;
  if (file.needsApproval && !wish.isApproved && wish.completedAt === null)
    return "3: a wave opens without its approval";
  if (isCounted(past, wish, canaryOf(file))) {
    // A suspended canary is not counted, so another site of its wave may prove the version.
    const isSuspended = past.lastAt(canaryOf(file), "site suspend") >= 0;
    const witnesses = isSuspended ? file.sites.filter((each) => isInFirstWave(past, wish, each)) : [canaryOf(file)];
    if (!witnesses.some((each) => hasSoaked(past, wish, each))) return "3: a version skips the soak of its first wave";
    const canary = past.history(canaryOf(file), held.bundle);
    const isNew = held.secret > (from?.secret ?? 0) && wish.completedAt === null && past.lastAt(site, "lose disk") < 0;
    if (isNew && !canary.some((each) => isCommitted(each) && each.secret >= held.secret))
      return "8: new values reach a site before the first wave";
  }
  const isPlanned = past.selectedSince(site) <= wish.plannedAt;
  return site === LAST && isPlanned && file.sites.some((each) => holdsUpLastWave(past, wish, each))
    ? "3: the last wave opens, and a site of the wave before is not healthy"
    : null;
}

/** A late site joins the next wave that has not opened, and that can be the first one. */
function isInFirstWave(past: Past, { file, plannedAt, openedAt }: Wish, site: string): boolean {
  const joinedAt = past.selectedSince(site);
  return site === canaryOf(file) || (plannedAt < joinedAt && joinedAt < (openedAt ?? 0));
}

/** Whether the gate of its wave waits for this site. */
export function isCounted(past: Past, wish: Wish, site: string): boolean {
  const { file, askedAt } = wish;
  const { intent, facts } = past;
  return (
    past.selects(file, site) &&
    facts.signed.get(file.version)?.notFor !== site &&
    !intent.isPinnedAgainst(site, file) &&
    past.lastAt(site, "site revert") < askedAt &&
    !past.isAhead(wish, site)
  );
}

/**
 * Whether the site has been healthy on the release for the soak, and had it when it was asked for
 * or later.
 */
function hasSoaked(past: Past, { file, askedAt }: Wish, site: string): boolean {
  const history = past.history(site, file.bundle);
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

export function judgeWindow({ now }: Past, { file }: Wish): string | null {
  return file.hasWindow && now % WINDOW.everyMs >= WINDOW.forMs ? "7: a site starts outside its window" : null;
}
