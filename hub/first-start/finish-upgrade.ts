/**
 * This is the last step of a migration. It asks today's rules which sites they would move, so it
 * needs the verified site records and the time, which only a starting hub has.
 */
import type { Clock, Log } from "../../shared/ports.ts";
import { upgradeWaitLines } from "../../shared/texts/upgrade-text.ts";
import { EngineState } from "../engine/engine-state.ts";
import { pausesAt } from "../engine/freezes.ts";
import { versionKey } from "../fleet/commits.ts";
import type { Pin, Site } from "../fleet/site.ts";
import type { AcceptedRecord } from "../repository/repository-state.ts";
import { type BundleFacts, factsOfBundle } from "../rollout/facts/bundle-facts.ts";
import { rolloutOf, runNumber } from "../rollout/model/run-id.ts";
import { runFromStore, type StoredRun } from "../rollout/model/stored-run.ts";
import { upgradeWaits } from "../rollout/requests/upgrade-waits.ts";
import { notice } from "../store/notice.ts";
import type { Store, StoredState, Writer } from "../store/store.ts";
import { runsAfterDeletions } from "./deleted-files.ts";
import { withUpgradeWaits, withWaitsForDeletions, withWaitsForFixes } from "./upgrade-waits.ts";

interface UpgradeOptions {
  store: Store;
  writer: Pick<Writer, "commit">;
  records: ReadonlyMap<string, AcceptedRecord>;
  clock: Pick<Clock, "now">;
  log: Log;
}

/**
 * Returns the state with which the engine starts. The changes and the end of `storedBefore` are
 * stored in one transaction, so they happen once, also if the hub is killed.
 */
export async function finishUpgrade(stored: StoredState, options: UpgradeOptions): Promise<StoredState> {
  const { storedBefore, ...meta } = stored.meta;
  if (storedBefore === undefined) return stored;
  const { store, writer, records, clock, log } = options;
  const now = clock.now();
  const isOld = storedBefore === "0.6.0";
  const state = new EngineState(stored, [], records);
  // A freeze may have begun or ended while no hub ran.
  const hub = { ...state.hubFacts(), fleetPauses: pausesAt(now, meta) };
  const names = [...new Set(stored.runs.map(({ run }) => run.target.bundle))];
  const bundles = () => names.map((name) => factsOfBundle(name, hub, now));
  if (isOld) {
    const all = bundles();
    state.applyCommitted({ sites: stored.sites.map((site) => all.reduce(withEndedPin, site)) });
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
    runs: withLastOfEach(changedRows),
    unarchived: stable.map(({ run }) => run.id),
    sites: state.timedState().sites,
    notices: messages.map((message) => notice(now, "run", message)),
  });
  for (const message of messages) log.warn({}, message);
  return store.load();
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
    if (run !== null) runs.push(run);
  }
  return runs;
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
