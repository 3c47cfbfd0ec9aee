import { compareVersionOrder, durationMs } from "../../shared/documents/schema-types.ts";
import { AppError } from "../../shared/errors.ts";
import type { Assignment } from "../../shared/messages/assignment.ts";
import { isReportOf, isSettled } from "../../shared/messages/report.ts";
import { ownValue } from "../../shared/own-value.ts";
import { isAtLeast } from "../../shared/semver.ts";
import type { Target } from "../common/waves/plan.ts";
import { commitsOf, versionKey } from "../fleet/commits.ts";
import type { Assigned, Commit, FleetMember } from "../fleet/site.ts";
import type { AnyRun, ArchivedRun } from "../rollout/archived-run.ts";
import { soakOf } from "../rollout/gates/wave-gate.ts";
import { isOver } from "../rollout/phase.ts";
import type { Effect, Run } from "../rollout/run.ts";
import { highestVersionOrder, itemOf } from "../rollout/sites/evidence.ts";

/** The items of a site's set, and by bundle which run and set introduced the one that runs. */
export interface SetContent {
  items: readonly Assignment[];
  assigned: Readonly<Record<string, Assigned>>;
}

export interface SetContext {
  runs: ReadonlyMap<string, Run>;
  archive: ReadonlyMap<string, ArchivedRun>;
  /** Term and number of the new set. */
  introduced: readonly [term: number, number: number];
  now: number;
}

type EffectOf<Kind extends Effect["kind"]> = Extract<Effect, { kind: Kind }>;
type BundleOfRun = Pick<EffectOf<"withdraw">, "bundle" | "run">;

const REMOVALS: ReadonlySet<Effect["kind"]> = new Set(["withdraw", "end", "unprepare"]);

/** Returns `before` itself if nothing changes. */
export function applyEffects(
  before: SetContent,
  effects: readonly Effect[],
  member: FleetMember,
  context: SetContext,
): SetContent {
  // Removals come first: a new run may assign a bundle in the turn in which the old run withdraws
  // it.
  const removals = effects.filter(({ kind }) => REMOVALS.has(kind));
  const others = effects.filter(({ kind }) => !REMOVALS.has(kind));
  const updated = updateEnded(updateReportIntervals(before, member.id, context), member, context);
  const after = [...removals, ...others].reduce(
    (content, effect) => applyEffect(content, effect, member, context),
    updated,
  );
  return markEmergencies(after, member, context);
}

/** Agents before 0.3.0 refuse a set with this field, also one to which the site has gone back. */
function markEmergencies(content: SetContent, { site }: FleetMember, { runs }: SetContext): SetContent {
  const items = content.items.map((item) => {
    const { emergency = false, ...rest } = item;
    const run = (item.mode === "run" ? ownValue(content.assigned, item.bundle)?.run : undefined) ?? item.run;
    const isEmergency = runs.get(run)?.spec.lane === "emergency" && isAtLeast(site.agent ?? "", "0.3.0");
    return isEmergency === emergency ? item : { ...rest, ...(isEmergency && { emergency: isEmergency }) };
  });
  return items.every((item, index) => item === content.items[index]) ? content : { ...content, items };
}

function applyEffect(content: SetContent, effect: Effect, member: FleetMember, context: SetContext): SetContent {
  switch (effect.kind) {
    case "withdraw":
      return withdraw(content, effect, member, context);
    case "end":
      return end(content, effect, context);
    case "unprepare":
      return unprepare(content, effect);
    case "assign":
      return assign(content, effect, member, context);
    case "prepare":
      return prepare(content, effect, member, context);
    case "again":
      return assignAgain(content, effect, member, context);
    case "allow":
      return allow(content, effect);
    case "notice":
      return content;
  }
}

/** What the site is asked to prepare, by bundle; undefined if nothing. */
export function preparationsOf(items: SetContent["items"]): FleetMember["prepares"] {
  const preparations = items.filter(({ mode }) => mode === "prepare");
  if (preparations.length === 0) return undefined;
  return Object.fromEntries(
    preparations.map(({ bundle, run, record, retry }) => [bundle, { run, record, ...(retry && { retry }) }]),
  );
}

function prepare(
  content: SetContent,
  { run, target, retry }: EffectOf<"prepare">,
  member: FleetMember,
  { runs }: SetContext,
): SetContent {
  const { reportEvery: _, ...item } = itemFor(runOf(runs, run), target, member.id, member.record);
  const others = content.items.filter(({ bundle, mode }) => bundle !== target.bundle || mode !== "prepare");
  return { ...content, items: sortItems([...others, { ...item, mode: "prepare", ...(retry && { retry }) }]) };
}

function unprepare(content: SetContent, { bundle, run }: BundleOfRun): SetContent {
  const items = content.items.filter((item) => item.bundle !== bundle || item.mode !== "prepare" || item.run !== run);
  return items.length === content.items.length ? content : { ...content, items };
}

function assign(
  content: SetContent,
  { run, bundle, target, back, retry, returnsWith, keptFrom }: EffectOf<"assign">,
  member: FleetMember,
  context: SetContext,
): SetContent {
  const before = ownValue(content.assigned, bundle);
  const isAssigned =
    before?.run === run && isTarget(before, target) && before.ended === undefined && !before.repeatsReport;
  if (isAssigned && retry === undefined && returnsWith === undefined) return content;
  const item = itemFor(runOf(context.runs, run), target, member.id, returnsWith ?? member.record);
  const marks =
    returnsWith === undefined
      ? {}
      : ({ isReturn: true, ...(back && { back }), ...(keptFrom !== undefined && { keptFrom, alone: true }) } as const);
  const again = retry === undefined ? {} : retryAs(retry.toString(36));
  return introduce(
    content,
    { ...item, ...(back && { back }), ...again },
    { run, values: target.values, ...marks },
    context,
  );
}

function allow(content: SetContent, { bundle }: EffectOf<"allow">): SetContent {
  const assigned = ownValue(content.assigned, bundle);
  if (assigned === undefined) return content;
  const { keptFrom: _, ...allowed } = assigned;
  return { ...content, assigned: { ...content.assigned, [bundle]: allowed } };
}

/** Sites retry a failed version once for each run, so each retry needs a name of its own. */
function retryAs(name: string): Pick<Assignment, "retry" | "run"> {
  return { retry: true, run: `again-${name}` };
}

/**
 * Replaces the assignment by the version that the site settled on, so that a site that loses its
 * disk still learns what to run. If no known run assigned that, the item is removed, which changes
 * nothing at the site.
 */
function withdraw(
  content: SetContent,
  { bundle, run }: BundleOfRun,
  member: FleetMember,
  context: SetContext,
): SetContent {
  const withdrawn = ownValue(content.assigned, bundle);
  if (withdrawn?.run !== run) return content;
  const report = member.site.report?.body;
  const found = fallbackFor(member, bundle, withdrawn, context);
  if (found === undefined) {
    const { [bundle]: _, ...assigned } = content.assigned;
    return { items: withoutRunning(content.items, bundle), assigned };
  }
  const { source, record } = found;
  const { pair, values } = source.target;
  const back = compareVersionOrder(highestVersionOrder(member.site, bundle) ?? pair, pair) > 0;
  const item = { ...itemFor(source, source.target, member.id, record), ...(back && { back }) };
  const replaced = introduce(content, item, { run: source.id, values, repeatsReport: true }, context);
  // A report from before this hub was restored may be outdated, so nothing may begin by it.
  const isFromEarlierTerm = context.introduced[0] > (report?.assignment?.[0] ?? FIRST_TERM);
  // The site may have gone back without a report, and must not go up again.
  const withdrawnPair = content.items.find((each) => each.bundle === bundle && each.mode === "run")?.pair ?? pair;
  const isUp = itemOf(member.site, bundle) !== undefined && compareVersionOrder(pair, withdrawnPair) > 0;
  const mayNotBegin = isFromEarlierTerm || isUp || source.takesBack === true;
  return mayNotBegin ? end(replaced, { bundle, run: source.id }, context) : replaced;
}

/**
 * The newest run with the version that the site has settled on. A machine that runs nothing gets
 * the last version that its site had committed, and that was not reverted.
 */
function fallbackFor(
  { id: site, site: reported, record }: FleetMember,
  bundle: string,
  withdrawn: Assigned,
  { runs, archive }: SetContext,
): { source: AnyRun; record: number } | undefined {
  const sourceOf = (version: Commit, isExcluded: (run: AnyRun) => boolean = () => false): AnyRun | undefined => {
    const isSource = (run: AnyRun) =>
      run.target.bundle === bundle && versionKey(run.target) === versionKey(version) && !isExcluded(run);
    const [live] = [...runs.values()]
      .filter((run) => isSource(run) && run.sites.has(site))
      .toSorted((a, b) => b.startedAt - a.startedAt);
    return live ?? [...archive.values()].findLast(isSource);
  };
  const item = itemOf(reported, bundle);
  if (item === undefined) {
    const sources = commitsOf(reported, bundle).map((commit) => sourceOf(commit));
    // A version of no run hides those before it: the site may not be able to go back to them.
    const source = sources.findLast((run) => run?.takesBack !== true);
    return source && { source, record };
  }
  // In a rollback, the target of the same run may be what the site settled on.
  const isWithdrawn = ({ id, target }: AnyRun) => id === withdrawn.run && isTarget(withdrawn, target);
  const source = isSettled(item) ? sourceOf(item, isWithdrawn) : undefined;
  return source && { source, record: item.record };
}

const FIRST_TERM = 1;

/** The same version with the site's current record. It stays introduced by the set of its run. */
function assignAgain(
  content: SetContent,
  { bundle, run, retry }: EffectOf<"again">,
  { record }: FleetMember,
  { introduced }: SetContext,
): SetContent {
  const assigned = ownValue(content.assigned, bundle);
  if (assigned?.run !== run || assigned.ended !== undefined) return content;
  const change = { record, ...(retry && retryAs(introduced.join("-"))) };
  return {
    items: changeRunning(content.items, bundle, (item) => ({ ...item, ...change })),
    assigned: { ...content.assigned, [bundle]: { ...assigned, record, alone: true } },
  };
}

/**
 * For a restored hub: its assignments may have been withdrawn since the backup, so none may begin.
 */
export function endAll(content: SetContent, context: SetContext): SetContent {
  return Object.entries(content.assigned).reduce(
    (ended, [bundle, { run }]) => end(ended, { bundle, run }, context),
    content,
  );
}

/** The site continues an update in progress, and begins no other. */
function end(content: SetContent, { bundle, run }: BundleOfRun, { introduced }: SetContext): SetContent {
  const assigned = ownValue(content.assigned, bundle);
  if (assigned?.run !== run) return content;
  return {
    items: changeRunning(content.items, bundle, (item) => ({ ...item, ended: true })),
    assigned: { ...content.assigned, [bundle]: { ...assigned, ended: introduced } },
  };
}

/**
 * Updates ended assignments when the site has acknowledged that and settled. If it settled on the
 * assigned version, it may start that again after a lost disk. If not, it gets what it settled on.
 * The same is done for runs that were over before a restored hub heard of the site.
 */
function updateEnded(before: SetContent, member: FleetMember, { runs, ...context }: SetContext): SetContent {
  const { items = [], assignment: acknowledged = [0, 0] as const } = member.site.report?.body ?? {};
  let content = before;
  for (const [bundle, assigned] of Object.entries(before.assigned)) {
    const { ended, ...rest } = assigned;
    const run = runs.get(assigned.run) ?? context.archive.get(assigned.run);
    const wasOver = run !== undefined && assigned.alone !== true && endedBefore(run, context.now);
    const since = ended ?? (wasOver ? assigned.introduced : undefined);
    const item = items.find((reported) => reported.bundle === bundle);
    if (since === undefined || compareVersionOrder(acknowledged, since) < 0) continue;
    // A restored hub does not know what a machine that runs nothing should run.
    if (item === undefined ? ended?.[0] !== assigned.introduced[0] : !isSettled(item)) continue;
    if (item === undefined || !isReportOf(item, assigned)) {
      content = withdraw(content, { bundle, run: assigned.run }, member, { runs, ...context });
    } else if (ended !== undefined) {
      content = {
        items: changeRunning(content.items, bundle, withoutEnded),
        assigned: { ...content.assigned, [bundle]: rest },
      };
    }
  }
  return content;
}

function withoutEnded(item: Assignment): Assignment {
  const { ended: _, ...rest } = item;
  return rest;
}

/** A run that ends in this turn has effects of its own for its assignments. */
function endedBefore({ phase }: AnyRun, now: number): boolean {
  return isOver({ phase }) && "at" in phase && phase.at < now;
}

/** Sites report often until the gate of their wave has passed, or until they are back. */
function updateReportIntervals(content: SetContent, site: string, { runs, archive }: SetContext): SetContent {
  const items = content.items.map((item) => {
    const id = ownValue(content.assigned, item.bundle)?.run ?? item.run;
    const run = runs.get(id) ?? archive.get(id);
    if (run === undefined || item.mode === "prepare") return item;
    const reportEvery = reportInterval(run, site);
    if (reportEvery === item.reportEvery) return item;
    const { reportEvery: _, ...rest } = item;
    return { ...rest, ...(reportEvery !== undefined && { reportEvery }) };
  });
  return items.every((item, index) => item === content.items[index]) ? content : { ...content, items };
}

function reportInterval(run: AnyRun, site: string): string | undefined {
  if (!("sites" in run)) return undefined;
  const { phase, spec, sites } = run;
  const { wave, returnTo } = sites.get(site) ?? {};
  if (phase.kind === "reverting") return typeof returnTo === "number" ? spec.site.reportEvery : undefined;
  const open = phase.kind === "rolling" ? phase.wave : phase.kind === "paused" ? phase.resume.wave : undefined;
  return open !== undefined && wave === open ? intervalOfWave(run, open) : undefined;
}

const MIN_REPORT_SECONDS = 10;
const MAX_REPORTS_PER_SECOND = 100;

/** Only a report ends a soak, so a short soak gets its reports sooner. */
function intervalOfWave(run: Run, index: number): string {
  const { reportEvery } = run.spec.site;
  const wave = run.plan.waves[index];
  if (wave === undefined || soakOf(run, wave) === 0) return reportEvery;
  const seconds = Math.max(wave.soakSeconds, MIN_REPORT_SECONDS, Math.ceil(wave.sites.length / MAX_REPORTS_PER_SECOND));
  return seconds * 1000 < durationMs(reportEvery) ? `${seconds}s` : reportEvery;
}

function itemFor(run: AnyRun, target: Target, site: string, record: number): Assignment {
  const { bundle, version, digest, pair, given: values } = target;
  // A summary does not tell the wave of a site. Sites decide nothing by it.
  const wave = ("sites" in run ? run.plan.waves[run.sites.get(site)?.wave ?? -1] : run.waves.at(-1))?.name;
  if (wave === undefined) throw new AppError("internal", `${run.id} has an effect for ${site}, which is in no wave`);
  const reportEvery = reportInterval(run, site);
  const item = { bundle, version, digest, pair, record, mode: "run" as const, run: run.id, wave, values };
  return { ...item, ...(reportEvery !== undefined && { reportEvery }) };
}

/** The new set introduces the item. Only reports that acknowledge this set count for the run. */
function introduce(
  content: SetContent,
  item: Assignment,
  by: Pick<Assigned, "run" | "values" | "isReturn" | "back" | "keptFrom" | "alone" | "repeatsReport">,
  context: SetContext,
): SetContent {
  const { bundle, digest, record } = item;
  const others = withoutRunning(unprepare(content, { bundle, run: by.run }).items, bundle);
  const assigned: Assigned = { ...by, digest, record, introduced: context.introduced, at: context.now };
  return { items: sortItems([...others, item]), assigned: { ...content.assigned, [bundle]: assigned } };
}

function changeRunning(
  items: readonly Assignment[],
  bundle: string,
  change: (item: Assignment) => Assignment,
): Assignment[] {
  return items.map((item) => (item.bundle === bundle && item.mode === "run" ? change(item) : item));
}

function withoutRunning(items: readonly Assignment[], bundle: string): Assignment[] {
  return items.filter((item) => item.bundle !== bundle || item.mode === "prepare");
}

function sortItems(items: readonly Assignment[]): Assignment[] {
  return items.toSorted((a, b) => (a.bundle === b.bundle ? (a.mode < b.mode ? -1 : 1) : a.bundle < b.bundle ? -1 : 1));
}

function isTarget({ digest, values }: Assigned, target: Target): boolean {
  return digest === target.digest && values === target.values;
}

function runOf(runs: ReadonlyMap<string, Run>, id: string): Run {
  const run = runs.get(id);
  if (run === undefined) throw new AppError("internal", `an effect names the run ${id}, which does not exist`);
  return run;
}
