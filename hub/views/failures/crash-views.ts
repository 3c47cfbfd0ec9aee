import type { CrashesView } from "../../../shared/contract/api/crashes.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { command } from "../../../shared/texts/behind-reasons.ts";
import { crashSentences, crashTitle } from "../../../shared/texts/crash-text.ts";
import { revertCommand } from "../../../shared/texts/revert-advice.ts";
import { crashCounts, sitesOfEntry } from "../../features/crashes/crash-counts.ts";
import { type CrashEntry, isListed, type RollbackTarget, verdictOf } from "../../features/crashes/crash-entry.ts";
import { versionKey } from "../../fleet/commits.ts";
import { isRollbackRun } from "../../rollout/model/purpose.ts";
import { hasPause, isFinal, type Run } from "../../rollout/model/run.ts";
import { revertFactsOf } from "../../rollout/status/revert-facts.ts";
import { joinSentences } from "../../rollout/status/sentences.ts";
import { forbidsLogs } from "../bundles/version-traits.ts";
import type { Snapshot } from "../snapshot.ts";
import { traitsInCommon } from "./failure-traits.ts";

/** Each entry takes a pass over all sites, and several parts of one answer need the entries. */
const VIEWS = new WeakMap<Snapshot, CrashesView[]>();

/** Describes the versions that crash more than before, with the counts of the snapshot's sites. */
export function crashViews(snapshot: Snapshot): CrashesView[] {
  const views =
    VIEWS.get(snapshot) ??
    (snapshot.crashes ?? []).flatMap(({ entries, ...of }) =>
      entries.filter(isListed).flatMap((entry) => crashView(entry, of, snapshot) ?? []),
    );
  VIEWS.set(snapshot, views);
  return views;
}

/** Only the newest run of a rollout shows crashes, because a person acts on that run. */
export function crashesOfRun({ rollout, target, superseded }: Run, views: readonly CrashesView[]): CrashesView[] {
  if (superseded !== undefined) return [];
  return views.filter(({ bundle, rollouts }) => bundle === target.bundle && rollouts.includes(rollout));
}

type Bundle = Omit<NonNullable<Snapshot["crashes"]>[number], "entries">;

function crashView(entry: CrashEntry, { bundle, isPartial }: Bundle, snapshot: Snapshot): CrashesView | null {
  const { members, now } = snapshot;
  const sites = sitesOfEntry(bundle, entry, members, now);
  if (sites.counting.length === 0) return null;
  const [digest = "", values = ""] = entry.version.split(" ");
  const runs = snapshot.runs
    .map(({ run }) => run)
    .filter((run) => run.superseded === undefined && versionKey(run.target) === entry.version);
  const paused = runs.filter((run) => hasPause(run, "crashes") && run.revert === undefined && !isFinal(run));
  const holdsLateSites = snapshot.runs.some(
    ({ run }) =>
      run.lateSites.pause?.kind === "crashes" && run.revert === undefined && versionKey(run.target) === entry.version,
  );
  const target = entry.blame?.wayBack;
  const facts = {
    bundle,
    version: entry.name,
    digest,
    values,
    verdict: verdictOf(entry),
    listedAt: formatTimestamp(entry.since),
    ...(entry.passedFrom && { replaces: entry.passedFrom.name }),
    rollouts: [...entry.rollouts],
    pausedRuns: paused.map(({ id }) => id),
    ...crashCounts(entry, sites, now),
    ...(isPartial && { partial: isPartial }),
    ...(holdsLateSites && { holdsLateSites }),
    revertsTo: target?.kind === "back" ? target.name : null,
  };
  const results = sites.counting.map(({ member, recent }) => ({ member, hasFailed: recent.crashes > 0 }));
  const toResume =
    paused.length > 0 ? paused.map(({ rollout }) => rollout) : isPartial ? [] : entry.rollouts.slice(0, 1);
  return {
    ...facts,
    inCommon: entry.state === "open" ? traitsInCommon(results, "crashing") : [],
    title: crashTitle(facts),
    words: crashSentences(facts),
    next: joinSentences([
      target ? adviceForVersion(entry, target, runs) : adviceWithoutBlame(entry),
      adviceForLogs(facts, snapshot),
      toResume.length > 0 &&
        `To accept the crashes so far${paused.length > 0 ? " and continue" : ""}, run ${commands("resume", toResume)}`,
    ]),
  };
}

function commands(verb: string, rollouts: readonly string[]): string {
  return rollouts.map((rollout) => command(`rollout ${verb} ${rollout}`)).join(" and ");
}

const NO_ROLLBACK: Readonly<Record<string, string>> = {
  floor: "a floor or a migration of data forbids the earlier version",
  requires: "another bundle needs this version",
};

/** `runs` are the last runs of the rollouts whose files name the version. */
function adviceForVersion({ rollouts, passedFrom }: CrashEntry, target: RollbackTarget, runs: readonly Run[]): string {
  if (target.kind === "none")
    return `Release a fix. Sites cannot roll back, because ${NO_ROLLBACK[target.code] ?? "they have no earlier version"}`;
  if (passedFrom?.versions.includes(target.version) === true)
    return `Release another fix. A revert would lead to ${target.name}, which crashed too`;
  const toRevert = runs.filter((run) => run.revert?.covers !== "rollout" && !isRollbackRun(run));
  const reverts = new Set(toRevert.map((run) => revertCommand(revertFactsOf(run))));
  if (reverts.size > 0) return `To revert to ${target.name}, run ${[...reverts].join(" and ")}`;
  if (runs.some(({ revert }) => revert !== undefined))
    return `The version is reverted, and its sites roll back to ${target.name} as soon as they can`;
  const files = rollouts.map((rollout) => `rollouts/${rollout}.yaml`).join(" and ") || "a rollout file";
  return `Replace it with a fix, or revert it by setting the version ${target.name} in ${files}`;
}

function adviceWithoutBlame({ state, isCleared }: CrashEntry): string {
  if (state === "watched") return "This entry ends by itself after a quiet day";
  const verdict = isCleared
    ? "Other versions crash as much, so the cause is probably outside"
    : "The hub does not blame this version";
  return `${verdict}. Check what the sites depend on, such as a backend`;
}

function adviceForLogs(
  { bundle, version, first: [site] }: Pick<CrashesView, "bundle" | "version" | "first">,
  { bundles, members }: Snapshot,
): string | null {
  const member = members.find(({ id }) => id === site);
  if (member === undefined) return null;
  const published = bundles.get(bundle)?.get(version);
  const list = "To list the sites, run `skerry site ls --state crashing`";
  return published?.kind === "accepted" && forbidsLogs(published, member)
    ? list
    : `${list}, and for a log \`skerry site logs ${site} --crashed\``;
}
