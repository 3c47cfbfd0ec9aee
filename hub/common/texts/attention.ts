import type { SiteOutcome } from "../../../shared/documents/rollout.ts";
import { listFirst } from "../../../shared/list-first.ts";
import type { DependencyView } from "../contract/dependencies.ts";
import type { FleetView, RunView } from "../contract/fleet.ts";
import type { SentenceView } from "../contract/run-status.ts";
import type { RolloutWarningCode } from "../contract/standing.ts";
import type { AttentionItem, DraftItem, Told } from "./attention-item.ts";
import { sitesBehind } from "./behind-groups.ts";
import { crashItems, isToldByCrashes } from "./crash-items.ts";
import { dependencyText, needsPerson, usedDependencies } from "./dependency-text.ts";
import { pauseText, RESTORED_ADVICE, RESTORED_TITLE } from "./freeze-text.ts";
import { failedFirst, formatCount, hasFailed, type IconName, PHASE, phaseLabel } from "./labels.ts";
import { rolloutHref, runHref } from "./links.ts";
import { withSiteProblems } from "./site-items.ts";
import { blockersOf, judgeRun, verdictOf } from "./verdict.ts";
import type { WaitingMachine } from "./waiting-machines.ts";

const CATCH_UP_PAUSED: RolloutWarningCode = "catch-up-paused";
/** The warning with this code names the sites that are behind for this reason. */
const BEHIND_IN_WARNING: ReadonlyMap<string, string> = new Map<RolloutWarningCode, string>([
  [CATCH_UP_PAUSED, "failures"],
  ["stable-stopped", "stopped"],
]);
const FILE_DELETED: RolloutWarningCode = "file-deleted";
const FAILED_OUTCOMES: ReadonlySet<SiteOutcome> = new Set(["failed", "reverted", "timedOut"]);
const MAX_ALARMS = 5;
const BAD = { tone: "bad", icon: "cross" } as const satisfies { tone: string; icon: IconName };
const WARN = { tone: "warn", icon: "bang" } as const satisfies { tone: string; icon: IconName };
const WAITING = { tone: "moving", icon: "clock" } as const satisfies { tone: string; icon: IconName };

/**
 * Returns what needs a person's attention, most urgent first. Offline sites are not listed, because
 * being offline is normal.
 */
export function attentionItems(fleet: FleetView, machines: readonly WaitingMachine[]): AttentionItem[] {
  const alarms = new Set(machines.flatMap(({ alarm }) => alarm ?? []));
  const items = [
    ...usedDependencies(fleet).filter(needsPerson).map(dependencyItem),
    ...restoredHub(fleet),
    ...[...alarms].slice(0, MAX_ALARMS).map((alarm): AttentionItem => {
      const reason = "find out which one is right before you accept one";
      return { key: alarm, sign: BAD, title: alarm, reason, since: null, href: "#waiting" };
    }),
    ...crashItems(fleet),
    ...failedFirst(fleet.runs, (run) => run)
      .filter((run) => verdictOf(run).needsPerson && !waitsOnlyForFleet(run, fleet) && !isToldByCrashes(run))
      .filter((run) => !waitsOnlyForFile(run, fleet))
      .map((run) => runItem(run, fleet)),
    ...rolloutWarnings(fleet),
    ...pausedFleet(fleet),
    ...refusedRollouts(fleet),
  ];
  return [...withSiteProblems(items, fleet.sites), ...joinItem(machines)];
}

function dependencyItem({ name, state, message }: DependencyView): AttentionItem {
  const { title, next } = dependencyText(name);
  const sign = state === "warning" ? WARN : BAD;
  return { key: `hub ${name}`, sign, title, reason: message, next, since: null, href: "#hub" };
}

function restoredHub({ restored: reason }: FleetView): AttentionItem[] {
  if (reason === undefined) return [];
  return [
    {
      key: "restored",
      sign: BAD,
      title: RESTORED_TITLE,
      reason,
      next: RESTORED_ADVICE,
      since: null,
      href: "/rollouts",
    },
  ];
}

/** A paused or restored fleet has one item, however many runs wait for it. */
function waitsOnlyForFleet(run: RunView, { paused, restored }: FleetView): boolean {
  const others = blockersOf(run, paused).filter(
    ({ kind }) => kind !== "fleet" && (kind !== "restore" || restored === undefined),
  );
  return !judgeRun({ status: run.because, blockers: others }).needsPerson;
}

/** The rollout of a deleted file has a warning of its own, which names its sites. */
function waitsOnlyForFile(run: RunView, { rollouts, runs }: FleetView): boolean {
  const warnings = rollouts.find(({ name }) => name === run.rollout)?.warnings ?? [];
  const blockers = blockersOf(run);
  // The item of the run says how the run that waits behind it can continue.
  const isAwaited = runs.some(({ because }) => because.kind === "queued" && because.run === run.id);
  return (
    warnings.some(({ code }) => code === FILE_DELETED) && blockers.every(({ kind }) => kind === "file") && !isAwaited
  );
}

export function pausedFleet({ paused, freezes = [] }: FleetView): AttentionItem[] {
  if (paused == null) return [];
  const ends = freezes.filter(({ hasBegun }) => hasBegun).map(({ until }) => until);
  const isFrozen = paused.by.every(({ isFreeze }) => isFreeze);
  const end = isFrozen && ends.every((until) => until !== null) ? ends.toSorted().at(-1) : undefined;
  return [
    {
      key: "paused",
      sign: { icon: PHASE.paused.icon, tone: "away" },
      title: `The fleet is ${isFrozen ? "frozen" : "paused"}`,
      reason: `All rollouts were paused ${pauseText(paused)}`,
      next:
        end === undefined
          ? "To continue, run `skerry fleet resume --reason TEXT`."
          : `The freeze ends by itself at ${end}.`,
      since: paused.since,
      href: "/rollouts",
    },
  ];
}

export function rolloutWarnings(fleet: FleetView): DraftItem[] {
  return fleet.rollouts.flatMap(({ name, warnings = [] }) =>
    warnings.map(({ code, title, message, sentences, next }) => {
      const told = toldByWarning(code, name, namedIn(sentences), fleet);
      return {
        key: `${code} ${name}`,
        sign: code === CATCH_UP_PAUSED ? BAD : WARN,
        title,
        reason: message,
        sentences,
        told,
        next,
        sites: [...new Set([...namedIn(sentences), ...told.keys()])],
        since: null,
        href: rolloutHref(name),
      };
    }),
  );
}

/** The sites that a paused catching up names have either failed, or stay behind. */
function toldByWarning(code: string, rollout: string, named: string[], { runs, sites }: FleetView): Map<string, Told> {
  const bundle = runs.findLast((run) => run.rollout === rollout)?.bundle;
  const failed = code === CATCH_UP_PAUSED ? [...named, ...sitesBehind(sites, rollout, "failed")] : [];
  return new Map<string, Told>([
    ...failed.map((id) => [id, { failed: bundle }] as const),
    ...sitesBehind(sites, rollout, BEHIND_IN_WARNING.get(code)).map((id) => [id, { behindIn: rollout }] as const),
  ]);
}

function namedIn(sentences: readonly SentenceView[] = []): string[] {
  return sentences.flatMap(({ sites = [] }) => sites);
}

/** Returns the sites whose failures have paused the run. */
function failedSites(run: RunView): string[] {
  if (!blockersOf(run).some(({ kind }) => kind === "gate") || !hasFailed(run)) return [];
  return run.waves.flatMap(({ sites }) =>
    sites.flatMap(({ site, outcome }) => (FAILED_OUTCOMES.has(outcome) ? site : [])),
  );
}

/** The item of a run is about the sites that have stopped it, and about those that it names. */
function sitesOfItem(run: RunView, sentences: readonly SentenceView[]): string[] {
  const inConflict = run.waves.flatMap(({ sites }) =>
    sites.flatMap(({ site, code }) => (code === "claimed" ? site : [])),
  );
  return [...new Set([...failedSites(run), ...("conflict" in run.because ? inConflict : []), ...namedIn(sentences)])];
}

/** Returns an item for each rollout file that the hub has refused. */
export function refusedRollouts({ rollouts }: FleetView): AttentionItem[] {
  return rollouts.flatMap(({ name, refused }) => {
    if (refused === null) return [];
    const title = `rollouts/${name}.yaml starts no run`;
    return [{ key: title, sign: BAD, title, reason: refused, since: null, href: rolloutHref(name) }];
  });
}

/** The item of a failed run quotes the most common cause that its sites have reported. */
function runItem(run: RunView, { runs }: FleetView): DraftItem {
  const { id, rollout, bundle, version, recordsOnly, because, words, next, since } = run;
  const [cause] = hasFailed(run) ? run.reasons : [];
  const quote = cause && { text: `${cause.first[0]} reports: ${cause.words}`, sites: cause.first.slice(0, 1) };
  const sentences = [...(run.sentences ?? [{ text: words }]), ...(quote ? [quote] : [])];
  const subject = recordsOnly ? `The run with new site records for ${bundle}` : `${bundle} ${version}`;
  const where = hasSeveralRollouts(bundle, runs) ? ` in rollout ${rollout}` : "";
  const item = {
    key: id,
    reason: quote ? `${words} ${quote.text}` : words,
    sentences,
    told: new Map(failedSites(run).map((site) => [site, { failed: bundle }])),
    next,
    sites: sitesOfItem(run, sentences),
    since,
    href: runHref(run),
  };
  if (because.kind === "approval") return { ...item, sign: WAITING, title: `${subject} needs an approval${where}` };
  const title = `${subject} ${"conflict" in because ? "conflicts with another bundle" : "is paused"}${where}`;
  return { ...item, sign: hasFailed(run) ? BAD : phaseLabel(run), title };
}

export function hasSeveralRollouts(bundle: string, runs: readonly RunView[]): boolean {
  return new Set(runs.flatMap((run) => (run.bundle === bundle ? run.rollout : []))).size > 1;
}

function joinItem(machines: readonly WaitingMachine[]): AttentionItem[] {
  if (machines.length === 0) return [];
  const title = `${formatCount(machines.length, "machine")} waiting to join`;
  const batches = [...new Set(machines.flatMap(({ batch }) => batch ?? []))];
  const reason = batches.length === 0 ? "without a join file" : `batch ${listFirst(batches, 5)}`;
  return [{ key: "waiting", sign: WAITING, title, reason, since: null, href: "#waiting" }];
}
