import { CANARY, type Commit, type Held, isOlder, isSame, name, SUSPENDED_MS } from "./facts.ts";
import { ACCEPTED_MS, type Past, type Wish } from "./past.ts";

/** Somebody must have wanted each step of a cluster. Returns the promise that it breaks. */
export function judgeStep(past: Past, site: string, held: Held): string | null {
  const history = past.history(site);
  const earlier = history.slice(0, history.indexOf(held));
  const from = earlier.at(-1);
  const committed = earlier.filter(({ healthyAt }) => healthyAt !== null);
  const isRedeploy = isSame(from, held);
  if (isRedeploy && from?.record === held.record) return null;
  const owed = past.returns.get(site);
  const isOwnRollback = from?.healthyAt === null && isSame(committed.at(-1), held);
  if (!isRedeploy && (owed?.mayStay || !isSame(owed?.from, held))) past.returns.delete(site);
  if (!isOwnRollback && isSuspended(past, site)) return "4: a version reaches a suspended site";
  if (isOwnRollback || owed?.to.some((release) => isSame(release, held))) return null;

  const kept = past.kept.get(site);
  if (kept?.mayEnd === false && isSame(kept.from, held)) return "2: a site that was sent back gets the version again";
  if (isWayBack(past, earlier, held)) return null;
  const wish = past.wishFor(site);
  if (wish === undefined) return "2: a site changes that no rollout selects";
  const isWanted = isSame(wish.release, held);
  // A machine without a disk can get only the newest record.
  const isReplaced = past.facts.deeds.some((deed) => deed.did === "lose disk" && deed.site === site);
  if (isRedeploy) return isReplaced ? null : judgePause(past, wish, isWanted, "a redeploy");
  if (isWanted && isNamedAsFinishing(past, site)) return null;
  // The revert has left the other sites on what an earlier run had brought.
  const joinsOthers =
    from === undefined && wish.stop?.by === "revert" && isSame(past.history(CANARY.site).at(-1), held);
  if (joinsOthers && past.hasCompleted(held)) return null;
  if (!(isWanted && wish.stop === null) && holds(past, past.stopped.get(name(held))))
    return "3: a version that was stopped reaches a site";
  if (isWanted && holds(past, wish.stop?.at)) return "3: an edit starts a version that was stopped";
  if (isUnaskedRetry(past, history, held)) return "5: a version that has failed runs again, and nobody has asked";
  const asked = [...past.asked];
  if (!isWanted && asked.indexOf(name(held)) <= asked.indexOf(name(from))) {
    if (owed === undefined) return "1: a site goes back that the version did not change";
    return owed.to.length === 0 ? "1: a site goes back that may not" : "1: a revert goes to the wrong version";
  }
  const previous = committed.findLast((each) => name(each) !== name(from));
  const passesPauses = isSame(previous, held) && !past.doubted.has(name(held));
  const isUp = isWanted && isOlder(from?.version ?? "v0", held.version);
  return (
    (passesPauses ? null : judgePause(past, wish, isWanted, "a version")) ??
    (isUp ? judgeGates(past, wish, site) : null)
  );
}

/**
 * A site may leave a release that the file went down from, also if the file has changed again. And
 * the hub may take back values of which it cannot know that the site has them.
 */
function isWayBack(past: Past, earlier: readonly Held[], held: Held): boolean {
  const heard = earlier.slice(0, earlier.findLastIndex(({ isUnreported }) => !isUnreported) + 1);
  const last = heard.at(-1);
  if (last === undefined || past.stopped.has(name(held))) return false;
  if (isSame(last, held)) return heard.length < earlier.length && earlier.at(-1)?.version === held.version;
  // As of its last report, it may still have to leave a reverted release.
  const isOwed = heard.length < earlier.length || !past.stopped.has(name(last));
  const wasLeft = isOwed && past.doubted.has(name(last)) && isOlder(held.version, last.version);
  return wasLeft && past.waysBack(heard, last).some((release) => isSame(release, held));
}

/** A site that had accepted may finish, and is then named. */
function isNamedAsFinishing(past: Past, site: string): boolean {
  return past.lines(/^pos/).at(-1)?.split("may still finish:")[1]?.includes(`${site} (deferred)`) === true;
}

function isSuspended({ facts, now }: Past, site: string): boolean {
  const own = facts.deeds.filter((deed) => "site" in deed && deed.site === site && deed.at < now);
  const last = own.findLast(({ did }) => did === "site suspend" || did === "lose disk");
  return last?.did === "site suspend" && now < last.at + SUSPENDED_MS;
}

function holds({ now }: Past, since: number | null | undefined): boolean {
  return since != null && now > since + ACCEPTED_MS;
}

function isUnaskedRetry({ facts, now }: Past, history: readonly Held[], held: Held): boolean {
  const crash = history.slice(0, history.indexOf(held)).findLast((each) => each.hasFailed && isSame(each, held));
  if (crash?.record !== held.record) return false;
  const givenUpAt = history[history.indexOf(crash) + 1]?.at ?? now;
  return !facts.deeds.some(({ did, at }) => did !== "watch" && at > givenUpAt - ACCEPTED_MS && at <= now);
}

function judgePause(past: Past, wish: Wish, isWanted: boolean, what: string): string | null {
  if (holds(past, past.fleetPausedAt) && !wish.passesFleet) return `4: ${what} passes the pause of the fleet`;
  // A bad file pauses only a run that is under way.
  const since = wish.pause?.at ?? (past.hasCompleted(wish.release) ? null : wish.badFile?.at);
  return isWanted && holds(past, since) ? `4: ${what} passes the pause of a run` : null;
}

/** Of a site that goes up to the version of the file. */
function judgeGates(past: Past, wish: Wish, site: string): string | null {
  const { version } = wish.release;
  if (!past.isStaged(wish) && !past.hasCompleted(wish.release) && version === `v${past.facts.signed.size}`)
    return "3: production takes what staging does not run";
  // An abort does not undo that a version has passed all waves.
  const stops =
    past.lines(new RegExp(`^pos.* ${version} completed:`), wish.askedAt).length > 0 ? "revert" : "(revert|abort)";
  const wasStopped = past.lines(new RegExp(`^pos.* ${version} ${stops}`), wish.askedAt).length > 0;
  if (!wasStopped || site === CANARY.site || !wish.sites.includes(CANARY.site)) return null;
  const hasSoaked = past.history(CANARY.site).some((held, index, all) => {
    const until = all[index + 1]?.at ?? past.now;
    return held.version === version && until >= wish.askedAt && until - (held.healthyAt ?? until) >= CANARY.soakMs;
  });
  return hasSoaked ? null : "3: a version that was stopped skips its waves";
}

/** A file starts no run only for a version that was stopped, or that a site may not run. */
export function judgeRefusal(past: Past, { release, sites, refusal }: Commit): string | null {
  const wasStopped = past.lines(new RegExp(` ${release.version} (revert|abort)`)).length > 0;
  if (refusal === null || (wasStopped && /was (reverted|aborted)/.test(refusal))) return null;
  const isTrue = /floor|irreversible|scope/.test(refusal) && sites.some((site) => past.cannotRun(site, release));
  return isTrue ? null : "2: a file is refused without a true reason";
}

/** The hub stops a run by itself only for a site that has failed, or for a wave without sites. */
export function judgeStop(past: Past, rollout: string, line: string): string | null {
  const wish = past.wishes.get(rollout);
  if (wish === undefined || past.stopByHub(wish, line) === null || !past.isStaged(wish)) return null;
  const { version } = wish.release;
  if (line.includes("no site can show") && past.kept.has(CANARY.site)) return null;
  const hasFailed = (site: string) =>
    past.isBelowFloor(site, version) || past.history(site).some((held) => held.hasFailed && held.version === version);
  return wish.sites.some(hasFailed) ? null : "5: a run stops, and no site has failed";
}
