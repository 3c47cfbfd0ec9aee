import type { Clock, Log } from "../../../shared/ports.ts";
import { upgradeWaitLines } from "../../../shared/texts/upgrade-text.ts";
import { EngineState } from "../../engine/engine-state.ts";
import { pausesAt } from "../../engine/freezes.ts";
import { versionKey } from "../../fleet/commits.ts";
import type { Pin, Site } from "../../fleet/site.ts";
import type { AcceptedRecord } from "../../repository/repository-state.ts";
import { type BundleFacts, factsOfBundle } from "../../rollout/facts/bundle-facts.ts";
import type { Revert, Run } from "../../rollout/model/run.ts";
import { rolloutOf, runNumber } from "../../rollout/model/run-id.ts";
import type { SeenRollout } from "../../rollout/model/seen-rollout.ts";
import { runFromStore, type StoredRun } from "../../rollout/model/stored-run.ts";
import { upgradeWaits } from "../../rollout/requests/upgrade-waits.ts";
import { notice } from "../../store/notice.ts";
import type { Store, StoredState, Writer } from "../../store/store.ts";
import { runsAfterDeletions } from "../upgrade-deleted-files.ts";
import { withUpgradeWaits, withWaitsForDeletions, withWaitsForFixes } from "../upgrade-waits.ts";
import { convertState, withSummary } from "./earlier-releases.ts";

interface UpgradeOptions {
  store: Store;
  writer: Pick<Writer, "commit">;
  records: ReadonlyMap<string, AcceptedRecord>;
  clock: Pick<Clock, "now">;
  log: Log;
}

/**
 * Converts what an earlier release has stored, and returns the state with which the engine starts.
 * The converted facts and the sites that wait are stored in one transaction, so a hub that is
 * killed never finds the one without the other.
 */
export async function upgradeStore(stored: StoredState, options: UpgradeOptions): Promise<StoredState> {
  const { storedBefore, ...meta } = stored.meta;
  if (storedBefore === undefined) return stored;
  const { store, writer, records, clock, log } = options;
  const now = clock.now();
  const isOld = storedBefore === "0.6.0";
  const old = isOld ? withFactsOf060(stored) : stored;
  const state = new EngineState(old, [], records);
  // A freeze may have begun or ended while no hub ran.
  const hub = { ...state.hubFacts(), fleetPauses: pausesAt(now, meta) };
  const names = [...new Set(old.runs.map(({ run }) => run.target.bundle))];
  const bundles = () => names.map((name) => factsOfBundle(name, hub, now));
  if (isOld) {
    const all = bundles();
    state.applyCommitted({ sites: old.sites.map((site) => all.reduce(withEndedPin, site)) });
  }
  const stable = await archivedStableRuns(bundles(), store);
  for (const run of stable) state.unarchive(runFromStore(run));
  if (isOld) state.applyCommitted({ sites: withUpgradeWaits(hub, now) });
  const before = { ...hub, runs: new Map(hub.runs) };
  const knewDeletions = storedBefore === "0.10.0";
  const changed = knewDeletions ? [] : bundles().flatMap((facts) => runsAfterDeletions(facts, hub));
  const changedRows = state.runRows(changed);
  state.setRuns(changed);
  if (!knewDeletions) state.applyCommitted({ sites: withWaitsForDeletions(before, hub, now) });
  state.applyCommitted({ sites: withWaitsForFixes(hub, now) });

  const messages = upgradeWaitLines(upgradeWaits(hub, now));
  await writer.commit("decide", {
    meta,
    runs: withLastOfEach([...(isOld ? old.runs : []), ...stable, ...changedRows]),
    archive: [...state.archive.values()],
    unarchived: stable.map(({ run }) => run.id),
    sites: state.timedState().sites,
    ...(isOld && { assignments: old.assignments, rollouts: old.rollouts.map(withKeptRefusal) }),
    notices: messages.map((message) => notice(now, "run", message)),
  });
  for (const message of messages) log.warn({}, message);
  return store.load();
}

function withFactsOf060(stored: StoredState): StoredState {
  const old = convertState(stored);
  const runs = old.runs.map(({ run, sites }) => ({ run: withReach(run), sites }));
  return { ...old, runs, archive: old.archive.map(withReach) };
}

/** A transaction writes each run and each of its sites only once. */
function withLastOfEach(rows: readonly StoredRun[]): StoredRun[] {
  return [...Map.groupBy(rows, ({ run }) => run.id).values()].map((all) => ({
    run: (all.at(-1) as StoredRun).run,
    sites: [...new Map(all.flatMap(({ sites }) => sites))],
  }));
}

/** Earlier releases archived a superseded run even if its version was still the stable one. */
async function archivedStableRuns(bundles: readonly BundleFacts[], store: Store): Promise<StoredRun[]> {
  const summaries = bundles.flatMap(({ current, history, hub }) =>
    current.flatMap(({ run }) => hub.archive.get(history.rollouts.get(run.rollout)?.stables[0]?.id ?? "") ?? []),
  );
  const runs: StoredRun[] = [];
  for (const summary of summaries) {
    const run = await store.run(summary.id);
    if (run !== null) runs.push(withSummary(run, summary));
  }
  return runs;
}

/**
 * In 0.5.0, only the text tells that a file was reverted to other values of the same content. A
 * version that was aborted or reverted before that stays stopped for all rollouts.
 */
function withReach<T extends Pick<Run, "revert" | "abort" | "milestones">>(run: T): T {
  if (run.revert === undefined) return run;
  const { forNewSites: _, ...revert }: Revert & { forNewSites?: unknown } = run.revert;
  const { because, at } = revert;
  const isOfValues = because.kind === "file" && because.message === "the file went back to earlier values";
  const wasStopped = run.abort !== undefined || (run.milestones?.reverted ?? at) < at;
  return { ...run, revert: isOfValues && !wasStopped ? { ...revert, isLocal: true } : revert };
}

function withEndedPin(site: Site, facts: BundleFacts): Site {
  const asked = site.asked?.[facts.bundle];
  if (asked?.pin === undefined || !hadEnded(asked.pin, site, facts)) return site;
  return { ...site, asked: { ...site.asked, [facts.bundle]: { ...asked, pin: { ...asked.pin, ended: true } } } };
}

/**
 * Release 0.5.0 kept a pin in the store, but ignored it once the file named another version, or
 * another rollout had begun to bring the site one.
 */
function hadEnded(pin: Pin, { id }: Site, { history, runs }: BundleFacts): boolean {
  const rollout = rolloutOf(pin.run);
  if (runNumber(pin.run) <= runNumber(history.rollouts.get(rollout)?.replaced?.id ?? "-0")) return true;
  return [...runs.values()].some(
    ({ run }) =>
      run.rollout !== rollout &&
      versionKey(run.target) !== pin.from &&
      (run.begunAt ?? 0) > pin.at &&
      run.sites.has(id),
  );
}

/** Only the refusal of a stopped version recommends `start`. */
function withKeptRefusal(seen: SeenRollout): SeenRollout {
  return seen.refused?.includes("`skerry rollout start ") ? { ...seen, staysRefused: true } : seen;
}
