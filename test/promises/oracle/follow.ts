/** What each deed means for the intent of people, according to the manual. */
import { isRevertedInStaging, type Step } from "./admission.ts";
import {
  type Commit,
  type DatedDeed,
  type Facts,
  isEarlier,
  isOlder,
  isSame,
  type Release,
  type Restore,
  type RolloutFile,
  type RunCommand,
} from "./facts.ts";
import { type FleetPause, Intent, type Rollback, type Stop, type Wish } from "./intent.ts";
import { Past } from "./past.ts";
import { isPinnedTo } from "./rollbacks.ts";
import { readLine } from "./texts.ts";

type Event = DatedDeed | (Step & { at: number });

/** What people did and what clusters took, in the order of time. */
export function eventsOf({ deeds, clusters }: Facts): Event[] {
  const steps = [...clusters.values()]
    .flatMap((sites) => [...sites])
    .flatMap(([site, history]) =>
      history.map((held, index) => ({ at: held.at, site, held, earlier: history.slice(0, index) })),
    );
  return [...deeds, ...steps].toSorted((a, b) => a.at - b.at);
}

/** The state of affairs just before a deed, or at a time. */
export function replay(facts: Facts, end: DatedDeed | number): Past {
  const past = new Past(facts);
  past.now = typeof end === "number" ? end : end.at;
  const { now } = past;
  for (const event of eventsOf(facts)) {
    if (event === end || event.at > now) break;
    follow(past, event);
  }
  past.now = now;
  return past;
}

export function follow(past: Past, deed: Event): void {
  const { intent } = past;
  past.now = deed.at;
  if (!("did" in deed)) return endPin(past, deed);
  switch (deed.did) {
    case "start records":
      return startRecords(past, deed.rollout);
    case "skip":
      return void intent.wishes.get(deed.rollout)?.skipped.add(deed.site);
    case "commit":
      return commit(past, deed);
    case "delete":
      return deleteFile(past, deed.rollout);
    case "watch":
      return watch(past, deed.rollout, deed.line);
    case "fleet pause":
      return void intent.fleetPauses.push({ from: deed.at, until: null });
    case "freeze":
      return void intent.fleetPauses.push({ from: deed.from, until: deed.until });
    case "fleet resume":
      return resumeFleet(past);
    case "restore":
      return restore(past, deed, past.deeds("backup").at(-1));
    case "new hub":
      return restore(past, deed, undefined);
    case "site hold":
      return void intent.holds.add(deed.site);
    case "site release":
      return void intent.holds.delete(deed.site);
    case "site revert":
      return pinSite(past, deed.site, deed.awaySince);
    case "site retry":
      intent.sentBackFrom.delete(deed.site);
      return void intent.pins.delete(deed.site);
    default:
      if ("isLimited" in deed) command(past, deed);
  }
}

/** A site that is away may have rolled back by itself. People mean what they last saw there. */
function pinSite(past: Past, site: string, awaySince: number = past.now): void {
  const { intent, now } = past;
  const files = [...intent.wishes.values()].map(({ file }) => file);
  const named = files.filter((file) => file.bundle === "pos" && past.selects(file, site));
  const left = past.history(site, "pos").findLast(({ at }) => at <= awaySince);
  intent.sentBackFrom.set(site, left);
  intent.pins.set(site, { at: now, left, named, mayHaveEnded: false, waitsForResume: false });
}

/** A pin ends when a run admits the site to something else. `steps.ts` judges that admission. */
function endPin(past: Past, { site, held, earlier }: Step): void {
  const pin = past.intent.pins.get(site);
  if (pin === undefined || held.bundle !== "pos" || isSame(earlier.at(-1), held)) return;
  if (!isPinnedTo(past, site, pin, held)) past.intent.pins.delete(site);
}

function commit(past: Past, { rollout, file, refusal }: Commit): void {
  const { intent } = past;
  const before = intent.wishes.get(rollout);
  const files = intent.files.get(rollout) ?? [];
  const replaced = files.at(-1);
  intent.files.set(rollout, [...files, file]);
  // Taking back values that started no run asks for nothing new.
  const isOther = replaced?.version !== file.version && !undoesRefusedCommit(past, before, file);
  const isDown = replaced !== undefined && isRevertInGit(past, rollout, replaced, file);
  if (before !== undefined && isDown && !mayFollowHotfix(past, before, files, file)) goDown(past, before, file);
  intent.unpassed.set(rollout, [...(intent.unpassed.get(rollout) ?? []), file]);
  if (refusal !== null) {
    if (before !== undefined) before.badFile = { refused: file };
  } else if (before === undefined || isOther || !isSame(before.file, file)) ask(past, rollout, file, isDown);
  else edit(past, before, file);
}

/**
 * With names that are no semantic versions, such as `v4`, a file never steps back from a completed
 * version to content that is new to the rollout. To a new hub, all earlier content is new.
 */
function mayFollowHotfix({ intent }: Past, from: Wish, known: readonly RolloutFile[], to: RolloutFile): boolean {
  if (to.version.includes(".") || known.some(({ version }) => version === to.version)) return false;
  return intent.completionsOf(from.file).some(({ rollout, at }) => rollout === from.rollout && !intent.isForgotten(at));
}

/** Undoing a commit that started no run does not ask for a version that a person had reverted. */
function undoesRefusedCommit(past: Past, before: Wish | undefined, file: RolloutFile): boolean {
  if (before?.end !== "revert" || JSON.stringify(before.file) !== JSON.stringify(file)) return false;
  return past.deeds("revert").some(({ rollout, at }) => rollout === before.rollout && at >= before.plannedAt);
}

/** A file steps back to a lower number, or to earlier values that had completed in its rollout. */
export function isRevertInGit({ intent }: Past, rollout: string, from: Release, to: Release): boolean {
  if (from.version !== to.version) return isOlder(to.version, from.version);
  const isKnown = ({ at }: { at: number }) => !intent.isForgotten(at);
  return isEarlier(to, from) && intent.completionsOf(to).some((each) => each.rollout === rollout && isKnown(each));
}

/** A file that steps back reverts every release that it passes, whether or not it starts a run. */
function goDown(past: Past, wish: Wish, file: RolloutFile): void {
  const { rollout } = wish;
  const { passed = [], kept = [] } = Object.groupBy(past.intent.unpassed.get(rollout) ?? [], (each) =>
    isRevertInGit(past, rollout, each, file) ? "passed" : "kept",
  );
  past.intent.unpassed.set(rollout, kept);
  // Another version in the file ends these pauses, even if it starts no run.
  if (file.version !== wish.file.version) for (const pause of ["person", "failure"] as const) wish.pauses.delete(pause);
  // Steps back add up, so the stops of a content's other values now reach as far as its own stop.
  const contents = new Set(passed.flatMap(({ version }) => (version === file.version ? [] : version)));
  for (const each of past.intent.stops.filter(
    ({ onlyIn, release }) => onlyIn === rollout && contents.has(release.version),
  ))
    stop(past, wish, { ...each, onlyIn: null, liftedIn: [], at: past.now, isSure: false });
  for (const release of passed) {
    const sites = new Set([...release.sites, ...(isSame(release, wish.file) ? wish.listed : [])]);
    takeBack(past, wish, { release, sites }, release.version === file.version ? rollout : null);
  }
}

/** A person asks for a release, by the file or by `start`. */
function ask(past: Past, rollout: string, file: RolloutFile, isDown: boolean): Wish {
  const { intent, now } = past;
  const before = intent.wishes.get(rollout);
  const isSameVersion = before?.file.version === file.version;
  const completions = intent.completionsOf(file).filter((each) => each.rollout === rollout);
  const isRollback = isDown && completions.length > 0;
  const wish: Wish = {
    ...newRun(past, before),
    rollout,
    file,
    listed: new Set(file.sites),
    askedAt: now,
    liftedAt: isDown || before === undefined ? -1 : now,
    unfinishedAt: now,
    isDown,
    brings: isRollback ? (completions.every(({ at }) => intent.isForgotten(at)) ? "either" : "nothing") : "version",
    end: null,
    // Other values may be the cure for failures, so they end only that pause.
    pauses: new Set(isSameVersion ? [...before.pauses].filter((pause) => pause !== "failure") : []),
    passes: isSameVersion ? before.passes : new Map(),
    isApproved: false,
    skipped: new Set(),
  };
  if (intent.isRestored) wish.pauses.add("restore");
  intent.wishes.set(rollout, wish);
  if (isDown) return wish;
  for (const each of intent.stopsOf(file)) each.isLifted = true;
  for (const each of before === undefined ? [] : intent.stopsOf(file, rollout))
    each.liftedIn = [...(each.liftedIn ?? []), rollout];
  for (const rollback of intent.rollbacks)
    if (isSame(rollback.release, file) && rollback.rollout === rollout)
      Object.assign(rollback, { force: "allowed", liftedAt: rollback.liftedAt ?? now });
  return wish;
}

/**
 * Another line of the file has changed. The new run keeps the pauses and the end of the last one.
 */
function edit(past: Past, before: Wish, file: RolloutFile): void {
  const isUnchanged = JSON.stringify(before.file) === JSON.stringify(file);
  if (isUnchanged || (before.beneath ?? before).end !== null) return void (before.badFile = null);
  const mayBeRecords = past.intent.completionsOf(file).length > 0 && past.hasNewerRecords(file);
  past.intent.wishes.set(before.rollout, {
    ...before,
    ...newRun(past, before),
    file,
    listed: new Set([...before.listed, ...file.sites]),
    unfinishedAt: before.completedAt === null ? before.unfinishedAt : past.now,
    brings: before.brings === "version" && !mayBeRecords ? "version" : "either",
  });
}

function newRun({ now }: Past, before: Wish | undefined) {
  return {
    plannedAt: now,
    phase: "planned",
    beganAt: null,
    openedAt: null,
    completedAt: null,
    badFile: null,
    earlierBeganAt: before?.beganAt ?? before?.earlierBeganAt ?? -1,
    beneath: null,
  };
}

function deleteFile({ intent }: Past, rollout: string): void {
  const wish = intent.wishes.get(rollout);
  if (wish !== undefined) wish.badFile = { refused: null };
}

function command(past: Past, { did, rollout, isLimited }: RunCommand): void {
  const wish = past.intent.wishes.get(rollout);
  if (wish === undefined) return;
  if (did === "pause") wish.pauses.add("person");
  if (did === "approve") wish.isApproved = true;
  if (did === "retry" && wish.pauses.delete("failure")) return;
  if (did === "resume" || did === "retry") resume(past, wish, isLimited);
  if (did === "start") start(past, wish);
  if (did === "revert") revert(past, wish, true);
  if (did === "abort") abort(past, wish);
}

/**
 * It ends one kind of pause, and never another one with it. Only a role without limits is the first
 * to go on after a restore, or lets a run pass a pause of the fleet.
 */
function resume(past: Past, wish: Wish, isLimited: boolean): void {
  const { intent, now } = past;
  if (wish.pauses.delete("person")) return;
  if (wish.pauses.delete("failure")) {
    wish.troubleAcceptedAt = now;
    return;
  }
  if (wish.pauses.has("restore")) return isLimited && intent.isRestored ? undefined : endRestore(past, [wish]);
  const holding = firstKindOf(intent.fleetPausesAt(now).filter((pause) => !wish.passes.has(pause)));
  if (!isLimited) for (const pause of holding) wish.passes.set(pause, now);
  if (holding.length > 0) return;
  if (wish.badFile !== null && !wish.badFile.isPassed) wish.badFile.isPassed = true;
  else if (wish.beganAt !== null && isRevertedInStaging(past, wish)) wish.passesStaging = true;
  else wish.troubleAcceptedAt = now;
}

/** Pauses without dates end before freezes do. */
function firstKindOf(pauses: FleetPause[]): FleetPause[] {
  const undated = pauses.filter(({ until }) => until === null);
  return undated.length > 0 ? undated : pauses;
}

/** It ends the pauses without dates, or else the pause after a restore, or else the freezes. */
function resumeFleet(past: Past): void {
  const { intent, now } = past;
  const wishes = [...intent.wishes.values()];
  const ended = firstKindOf(intent.fleetPausesAt(now));
  const isRestored = intent.isRestored || wishes.some(({ pauses }) => pauses.has("restore"));
  if (isRestored && ended[0]?.until !== null) return endRestore(past, wishes);
  intent.fleetPauses = intent.fleetPauses.filter((pause) => !ended.includes(pause));
}

function endRestore(past: Past, wishes: readonly Wish[]): void {
  const { intent } = past;
  intent.isRestored = false;
  for (const wish of wishes) {
    const { rollout, pauses, listed, file } = wish;
    const hasVersion = (site: string) => isSame(past.history(site, file.bundle).at(-1), file);
    const heard = past.selected(file).filter((site) => site !== "offline" && site !== "mute");
    if (pauses.delete("restore") && wish.mayBeOfRecords && past.hasNewerRecords(file) && heard.every(hasVersion))
      wish.brings = "either";
    for (const rollback of intent.rollbacks) if (rollback.rollout === rollout) rollback.waitsForResume = false;
    for (const [site, pin] of intent.pins) if (listed.has(site)) pin.waitsForResume = false;
  }
}

function start(past: Past, before: Wish): void {
  const { intent } = past;
  const file = before.badFile?.refused ?? before.file;
  const isInPlace = intent.completionsOf(file).length > 0 && !intent.stopsOf(file).some(({ isSure }) => isSure);
  const wish = ask(past, before.rollout, file, false);
  // A restore pauses the runs that the hub finds or plans, and not one that a person starts.
  wish.pauses.delete("restore");
  if (isInPlace) wish.brings = before.end === null && past.hasNewerRecords(file) ? "records" : "either";
}

/** `start --records-only` lifts no stop, and ends no pin and no rollback. */
function startRecords(past: Past, rollout: string): void {
  const before = past.intent.wishes.get(rollout);
  if (before === undefined) return;
  past.intent.wishes.set(rollout, {
    ...before,
    ...newRun(past, before),
    badFile: before.badFile,
    beneath: before.beneath ?? before,
    brings: "records",
    end: null,
    pauses: new Set(),
    isApproved: false,
  });
}

function revert(past: Past, wish: Wish, isByPerson: boolean): void {
  const { brings, plannedAt, file } = wish;
  const isRepeated = wish.end === "revert";
  Object.assign(wish, { end: "revert", pauses: new Set([...wish.pauses].filter((pause) => pause === "restore")) });
  dropProvenSecret(past, wish.rollout, plannedAt);
  if (wish.beneath !== null) {
    for (const release of [...past.intent.files.values()].flat())
      past.intent.rollbacks.push(rollbackOf(past, wish, { release, isByPerson, isOfRecords: true, since: plannedAt }));
    return;
  }
  if (brings === "nothing") {
    // The rollback that the file has asked for is owed again, also after an abort or a restore.
    for (const rollback of isByPerson ? rollbacksOfRun(past, wish) : [])
      if (rollback.force !== "allowed") Object.assign(rollback, { force: "owed", waitsForResume: false });
    return;
  }
  if (brings !== "version") {
    const force = brings === "records" ? "owed" : "allowed";
    takeBack(past, wish, { isByPerson, isOfRecords: true, since: plannedAt, force });
  }
  if (brings === "records" && !isRepeated)
    return takeBack(past, wish, { isByPerson, since: plannedAt, force: "allowed" });
  const force = brings === "version" ? "owed" : "allowed";
  const completion = past.intent.completionsOf(file).findLast(({ rollout }) => rollout === wish.rollout);
  if (isByPerson || completion === undefined) return takeBack(past, wish, { isByPerson, force });
  // A site that ran nothing gets the release because it is stable, and not from the failed run.
  const isNew = (site: string) =>
    completion.file.sites.includes(site) && past.history(site, file.bundle).every((held) => isSame(held, file));
  const sites = new Set([...wish.listed].filter((site) => !isNew(site)));
  takeBack(past, wish, { isByPerson, force, sites, since: wish.unfinishedAt });
  // The completed run may have served more sites since, and a restored hub may not know of that
  // run.
  takeBack(past, wish, {
    isByPerson,
    force: "allowed",
    since: past.intent.isForgotten(completion.at) ? 0 : completion.at,
  });
}

function rollbackOf({ now }: Past, wish: Wish, details: Partial<Rollback>): Rollback {
  return {
    release: wish.file,
    rollout: wish.rollout,
    sites: new Set(wish.listed),
    regions: wish.file.regions,
    plannedAt: wish.plannedAt,
    since: 0,
    at: now,
    isByPerson: true,
    isOfRecords: false,
    force: "owed",
    liftedAt: null,
    waitsForResume: false,
    pace: wish.file.pace,
    ...details,
  };
}

/** `onlyIn` is the reach of the stop. */
function takeBack(past: Past, wish: Wish, details: Partial<Rollback>, onlyIn: string | null = null): void {
  const { intent, now } = past;
  const rollback = rollbackOf(past, wish, details);
  const { release, force, isOfRecords, since } = rollback;
  // Taking a release back again does not renew a stop that another rollout has lifted.
  const isRepeated = intent.rollbacks.some(
    (each) =>
      each.rollout === wish.rollout && isSame(each.release, release) && each.force !== "allowed" && !each.isOfRecords,
  );
  intent.rollbacks.push(rollback);
  stop(past, wish, {
    release,
    onlyIn: isRepeated ? wish.rollout : onlyIn,
    by: "revert",
    at: now,
    isSure: force === "owed" && !isOfRecords,
  });
  // A release stays stable if the sites with which it completed keep it.
  if (since > 0) return;
  const reverted = intent.stables.filter(({ rollout, file }) => rollout === wish.rollout && isSame(file, release));
  for (const { plannedAt } of force === "owed" ? reverted : []) dropProvenSecret(past, wish.rollout, plannedAt);
  if (force === "owed") intent.stables = intent.stables.filter((each) => !reverted.includes(each));
  else for (const each of reverted) each.isSure = false;
}

/** Sites roll back with their older records, so the password of a reverted run is not proven. */
function dropProvenSecret({ intent }: Past, rollout: string, plannedAt: number): void {
  intent.provenSecrets = intent.provenSecrets.filter(
    (each) => each.rollout !== rollout || each.plannedAt !== plannedAt,
  );
}

function stop(past: Past, { rollout }: Wish, mark: Stop): void {
  past.intent.stops.push(mark);
  if (mark.onlyIn === null) past.stoppedContent.push({ rollout, version: mark.release.version });
}

/** A run stands for the rollback of its own release, and of the releases that its file has left. */
function rollbacksOfRun({ intent }: Past, wish: Wish): Rollback[] {
  const ofRollout = intent.rollbacks.filter(({ rollout }) => rollout === wish.rollout);
  const left = ofRollout.filter(({ at, force }) => at >= wish.askedAt && force !== "allowed");
  const releases = [wish.file, ...left.map(({ release }) => release)];
  return ofRollout.filter(({ release }) => releases.some((each) => isSame(each, release)));
}

/** It ends the run, and the rollbacks that the run stands for. Without a file, the rollout ends. */
function abort(past: Past, wish: Wish): void {
  const { now } = past;
  if (wish.badFile?.refused === null) {
    wish.badFile.isEnded = true;
    if (["completed", "reverted", "aborted"].includes(wish.phase)) return;
  }
  Object.assign(wish, { end: "abort", pauses: new Set() });
  const ended = rollbacksOfRun(past, wish).filter(({ isOfRecords }) => wish.beneath === null || isOfRecords);
  for (const rollback of ended) if (rollback.force === "owed") rollback.force = "aborted";
  if (wish.beneath === null) stop(past, wish, { release: wish.file, onlyIn: null, by: "abort", at: now, isSure: true });
}

/**
 * Only the hub knows when a run begins, completes or stops by itself. `requests.ts` judges that.
 */
function watch(past: Past, rollout: string, line: string): void {
  const { intent, now } = past;
  const wish = intent.wishes.get(rollout);
  const { version, phase, isByFailures } = readLine(line);
  // A run that only brings records does not show the version of the file.
  if (wish === undefined || (wish.beneath === null && version !== wish.file.version)) return;
  wish.phase = phase;
  if (["preparing", "rolling", "completed"].includes(phase) && wish.beganAt === null) begin(past, wish);
  if (phase === "rolling") wish.openedAt ??= now;
  if (wish.end !== null) return;
  if (phase === "rolling") wish.completedAt = null;
  if (phase === "completed" && wish.completedAt === null) complete(past, wish);
  if (isByFailures && phase === "paused") wish.pauses.add("failure");
  if (isByFailures && phase.startsWith("revert")) revert(past, wish, false);
}

function begin(past: Past, wish: Wish): void {
  wish.beganAt = past.now;
  if (wish.beneath !== null) return;
  for (const [site, pin] of past.intent.pins)
    pin.mayHaveEnded ||= past.selects(wish.file, site) && isPinnedTo(past, site, pin, wish.file);
}

/** A stopped release has proved itself when a run that was allowed to pass the stop completes. */
function complete(past: Past, wish: Wish): void {
  const { intent, now } = past;
  const { rollout, file, plannedAt, skipped } = wish;
  wish.completedAt = now;
  if (intent.stopsFor(wish).some(({ isSure }) => isSure)) return;
  intent.provenSecrets.push({ rollout, plannedAt, secret: past.secretAt(now) });
  if (wish.beneath !== null) return;
  intent.completions.push({ rollout, file, at: now });
  intent.stables.push({ rollout, file, at: now, plannedAt, skipped, isSure: true });
  const ended = intent.stopsOf(file, rollout);
  intent.stops = intent.stops.filter((stop) => !ended.includes(stop));
  // The stop ends for all rollouts, but the sites of another rollout's revert still go back.
  for (const rollback of intent.rollbacks.filter(({ release }) => isSame(release, file))) {
    if (rollback.rollout === rollout) rollback.force = "allowed";
    const sites = rollback.rollout === rollout ? file.sites : past.selected(file);
    for (const site of sites) rollback.sites.delete(site);
  }
}

/** The hub knows what it knew at the backup, and reads the newest files from Git. */
function restore(past: Past, { refusals }: Restore, backup: DatedDeed | undefined): void {
  const { intent: lost, now } = past;
  const intent = backup === undefined ? new Intent() : replay(past.facts, backup).intent;
  past.intent = Object.assign(intent, {
    isRestored: true,
    gaps: [...lost.gaps, { from: backup?.at ?? 0, until: now }],
  });
  intent.completions = lost.completions;
  // Only what is in the backup waits. A file that has stepped back since is a present wish.
  for (const each of [...intent.rollbacks, ...intent.pins.values()]) each.waitsForResume = true;
  for (const [rollout, files] of lost.files) {
    const file = files.at(-1);
    const known = intent.files.get(rollout)?.at(-1);
    if (file === undefined) continue;
    const last = past.deeds("commit", "delete").findLast((deed) => deed.rollout === rollout);
    if (last?.did === "delete") deleteFile(past, rollout);
    else if (file !== known) commit(past, { did: "commit", rollout, file, refusal: refusals[rollout] ?? null });
  }
  for (const wish of intent.wishes.values()) {
    wish.pauses.add("restore");
    if (backup === undefined) wish.mayBeOfRecords = true;
  }
}
