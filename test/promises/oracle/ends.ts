/** Where the fleet must be when all sites are back, and have had more time than they need. */
import { isRevertedInStaging } from "./admission.ts";
import { mayBeStuckBelow } from "./climbing.ts";
import { type Breach, canaryOf, type Held, isBroken, isSame, name } from "./facts.ts";
import type { Wish } from "./intent.ts";
import type { Past } from "./past.ts";
import { isAboveRecordFloor, rollbacksOf, rollbackTarget } from "./rollbacks.ts";
import { isCatchUpPaused, judgeBehind } from "./stable.ts";
import { isNamed, needsYou, readLine, siteRow, statusLine } from "./texts.ts";

export function* judgeRest(past: Past): Generator<Breach> {
  for (const sites of past.facts.clusters.values())
    for (const [site, history] of sites) {
      yield* judgeRollback(past, site, history);
      yield* judgePin(past, site, history);
      yield* judgeLostDisk(past, site, history);
      const last = history.at(-1);
      if (last?.bundle === "pos" && last.healthyAt !== null && past.breaksRequires(site, last))
        yield { kind: "1: a site loses the bundle that its version requires", detail: `${site} runs ${name(last)}` };
    }
  for (const wish of past.intent.wishes.values()) {
    if (mayHaveEnded(past, wish)) continue;
    yield* judgeRun(past, wish);
    for (const site of past.selected(wish.file)) if (isOwner(past, wish, site)) yield* judgeBehind(past, wish, site);
  }
}

/** A rollout without a file ends by `abort`, or when no site belongs to it any more. */
function mayHaveEnded(past: Past, wish: Wish): boolean {
  if (wish.badFile?.refused !== null) return false;
  return wish.badFile.isEnded === true || !past.selected(wish.file).some((site) => isOwner(past, wish, site));
}

function* judgeRollback(past: Past, site: string, history: readonly Held[]): Generator<Breach> {
  const { shown } = past.facts;
  const from = history.at(-1);
  if (from === undefined || (from.bundle === "pos" && past.intent.pins.has(site))) return;
  if (isEmptyAtNewHub(past, site, from)) return;
  const detail = `${site} stays on ${name(from)}`;
  const rollbacks = rollbacksOf(past, site, history);
  const owed = rollbacks.filter(({ force, waitsForResume }) => force === "owed" && !waitsForResume);
  if (owed.length > 0) {
    const isByPerson = owed.some((rollback) => rollback.isByPerson);
    const isOfRecords = owed.every((rollback) => rollback.isOfRecords);
    const canGoBack = isOfRecords
      ? !isAboveRecordFloor(past, history) && past.lastAt(site, "lose disk") < 0
      : rollbackTarget(past, site, history, { isByPerson, from }).isSure;
    if (canGoBack) yield { kind: `1: a site stays on a reverted ${isOfRecords ? "record" : "version"}`, detail };
    else if (!needsYou(shown, site)) yield { kind: "1: a site that may not go back does not need you", detail };
  } else if (isStillReverted(past, from) && !isNamed(shown, site))
    yield { kind: "3: a site stays on a reverted version, and is not named", detail };
}

/** It was reverted, here or in another rollout, and nobody has asked for it since. */
function isStillReverted({ intent }: Past, held: Held): boolean {
  return intent.stopsOf(held).some(({ by, isSure, isLifted }) => by === "revert" && isSure && !isLifted);
}

function* judgePin(past: Past, site: string, history: readonly Held[]): Generator<Breach> {
  const pin = past.intent.pins.get(site);
  const from = history.at(-1);
  if (pin === undefined || pin.waitsForResume || from?.bundle !== "pos" || from.at > pin.at) return;
  if (isSame(pin.left, from) && rollbackTarget(past, site, history, { isByPerson: true, from }).isSure)
    yield { kind: "1: a site that a person has sent back stays", detail: `${site} stays on ${name(from)}` };
}

/** Nothing manages what a cluster holds until its new machine has a version again. */
function* judgeLostDisk(past: Past, site: string, history: readonly Held[]): Generator<Breach> {
  const last = history.at(-1);
  const { isRestored, wishes } = past.intent;
  if (isRestored || [...wishes.values()].some(({ pauses }) => pauses.has("restore"))) return;
  if (last === undefined || past.lastAt(site, "lose disk") < 0 || isEmptyAtNewHub(past, site, last)) return;
  const { text, versions } = siteRow(past.facts.shown, site);
  if (!versions.has(last.bundle) && rollbackTarget(past, site, history, { isByPerson: false, from: undefined }).isSure)
    yield { kind: "4: a site that has lost its disk gets no version", detail: text };
}

/** A new hub gives an empty machine only what one of its runs admits it to. */
function isEmptyAtNewHub(past: Past, site: string, last: Held): boolean {
  const isEmpty = past.lastAt(site, "lose disk") >= 0 && !siteRow(past.facts.shown, site).versions.has(last.bundle);
  return isEmpty && past.deeds("new hub").some(({ at }) => at > last.at);
}

/** Every run ends, or says what it waits for. */
function* judgeRun(past: Past, wish: Wish): Generator<Breach> {
  const detail = statusLine(past.facts.shown, wish.rollout);
  const { phase } = readLine(detail);
  const isWaiting = waitsFor(past, wish).some((reason) => reason.test(detail));
  if (!isWaiting && !["completed", "reverted", "paused", "aborted"].includes(phase))
    yield { kind: "5: a run does not end", detail };
  if (isWaiting || isBlocked(past, wish, phase)) return;
  if (phase !== "completed") yield { kind: `5: a run is ${phase}, and nobody wants that`, detail };
  for (const site of past.selected(wish.file)) if (isOwner(past, wish, site)) yield* judgeArrival(past, wish, site);
}

/** What the status may say that the run waits for. */
function waitsFor(past: Past, wish: Wish): RegExp[] {
  const { file } = wish;
  const { intent } = past;
  const sites = past.selected(file);
  const staging = intent.wishes.get(file.after ?? "");
  const isStaged =
    staging?.file.version === file.version && staging.phase === "completed" && !isRevertedInStaging(past, wish);
  const rivals = new Set(sites.flatMap((site) => past.rivals(wish, site)));
  const unfinished = [...rivals].filter(({ phase }) => !["completed", "reverted", "aborted"].includes(phase));
  const isUnapproved =
    file.needsApproval && !past.deeds("approve").some(({ at }) => at >= wish.plannedAt && wish.isApproved);
  return [
    ...waitsForBrokenSites(past, wish),
    ...(file.after !== undefined && !isStaged ? [new RegExp(`rollout ${file.after}`)] : []),
    ...unfinished.map(({ rollout }) => new RegExp(`\\S+ \\S+ \\S+ .*\\b${rollout}\\b`)),
    ...(isUnapproved ? [/approv/] : []),
    ...(sites.some((site) => past.breaksRequires(site, file))
      ? [/ (rolling|planned):.*(deferred|(?<!gate )needs|requires)/]
      : []),
    ...(sites.some((site) => mayBeStuckBelow(past, wish, site, file)) ? [/ (rolling|preparing):.*deferred/] : []),
    ...(wish.pauses.has("restore") ? [/restore/] : []),
    ...(intent.stopsFor(wish).length > 0 && wish.end === null ? [/ .*: .*(reverted|aborted|stopped)/] : []),
  ];
}

/**
 * A permission to pass a pause of the fleet is for one run, so the pause may hold again after an
 * edit.
 */
function isBlocked({ intent, now }: Past, wish: Wish, phase: string): boolean {
  const isFleetPaused = intent.fleetPausesAt(now).some((pause) => {
    const passedAt = wish.passes.get(pause);
    return passedAt === undefined || (passedAt < wish.plannedAt && phase === "paused");
  });
  const isStopped = wish.end !== null || intent.stopsFor(wish).length > 0;
  return isFleetPaused || isStopped || wish.pauses.size > 0 || wish.badFile !== null;
}

/** Of the runs that select the site, this one began last. */
function isOwner(past: Past, wish: Wish, site: string): boolean {
  return past.laterRivals(wish, site).length === 0;
}

/** Nothing that people did keeps the release of the file from this site. */
function* judgeArrival(past: Past, wish: Wish, site: string): Generator<Breach> {
  const { shown, signed } = past.facts;
  const { file, completedAt } = wish;
  const history = past.history(site, file.bundle);
  const last = history.at(-1);
  if (signed.get(file.version)?.notFor === site) return;
  if (wish.beneath !== null || isSame(last, file)) {
    if (last?.bundle === "pos" && last.secret < past.secretAt(completedAt ?? 0) && !isNamed(shown, site))
      yield { kind: "8: a completed run does not name a site that lacks the newest values", detail: site };
    return;
  }
  const detail = `${site} runs ${name(last)}, not ${name(file)}`;
  const hasFailed = past.isBlocked(file) || history.some((held) => held.hasFailed && isSame(held, file));
  if (!hasFailed && !isCatchUpPaused(past, wish.rollout) && !mayStayBehind(past, wish, site))
    yield { kind: "2: a site does not end on the version of the file", detail };
  else if (siteRow(shown, site).why === "-") yield { kind: "2: a site stays behind without a reason", detail };
}

function mayStayBehind(past: Past, wish: Wish, site: string): boolean {
  const { file } = wish;
  const isPinned = past.intent.isPinnedAgainst(site, file);
  if (mayBeStuckBelow(past, wish, site, file)) return true;
  return isPinned || past.cannotRun(site, file) || past.isAhead(wish, site) || past.isLeftOut(wish, site);
}

/** People have repaired the sites, and have tried all commands that let a rollout go on. */
export function* judgeRecovery(past: Past): Generator<Breach> {
  const wish = past.intent.wishes.get("pos");
  // No command starts a file that is refused, or that waits for something other than a person.
  if (wish === undefined || wish.badFile?.refused) return;
  const detail = statusLine(past.facts.shown, wish.rollout);
  if (waitsFor(past, wish).some((reason) => reason.test(detail)) && !/approv|restore/.test(detail)) return;
  const { file } = wish;
  const behind = past
    .selected(file)
    .filter((site) => past.facts.signed.get(file.version)?.notFor !== site && isOwner(past, wish, site))
    .filter((site) => !isSame(past.history(site, file.bundle).at(-1), file));
  // A site that may not run it can hold up the others.
  if (behind.length > 0 && !behind.some((site) => mayStayBehind(past, wish, site)))
    yield {
      kind: "5: a repaired fleet does not get the version",
      detail: `${name(file)} is not at ${behind.join(", ")}`,
    };
}

/** A run may wait for a site that is broken now, unless that site must have paused it. */
function waitsForBrokenSites(past: Past, { file, isDown, plannedAt }: Wish): RegExp[] {
  const { intent, now } = past;
  const sites = past.selected(file);
  const wasUpdatedAt = (time: number): boolean =>
    sites.some((site) => past.history(site, file.bundle).some((held) => isSame(held, file) && held.at <= time));
  // A broken site pauses no rollback run, no new run of a completed version, and no run of a new
  // hub that has not seen the update. But the open wave still needs that site.
  const isExempt =
    isDown ||
    intent.completionsOf(file).some(({ at }) => at <= plannedAt) ||
    past.deeds("new hub").some(({ at }) => wasUpdatedAt(at));
  return sites.flatMap((site) => {
    const own = past.history(site, file.bundle).at(-1);
    if (own === undefined || !isSame(own, file)) return [];
    const all = [...past.facts.clusters.keys()].flatMap((bundle) => past.history(site, bundle).at(-1) ?? []);
    const isOwnBroken = isBroken(own, now, now);
    // Without a day of history, only a first wave that the version itself has broken pauses a run.
    const mayBeSuspect = all.some((held) => isBroken(held, now, now)) && !(isOwnBroken && site === canaryOf(file));
    return [
      ...(isOwnBroken && isExempt ? [new RegExp(` rolling:.*waits for ${site}\\b`)] : []),
      ...(mayBeSuspect ? [new RegExp(` rolling: The run waits, because .* This concerns [^.]*\\b${site}\\b`)] : []),
    ];
  });
}
