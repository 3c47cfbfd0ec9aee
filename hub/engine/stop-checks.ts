/**
 * A release works without the hub, and a version may be published before another one is stopped.
 * So the hub compares the version of each run with the stopped versions that nobody has checked.
 */
import { compareVersionOrder } from "../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../shared/errors.ts";
import type { VersionContent } from "../../shared/mirror/compare-versions.ts";
import { keptChanges } from "../../shared/promotion/stopped-changes.ts";
import type { RepositoryState } from "../repository/repository-state.ts";
import { factsOfBundle } from "../rollout/facts/bundle-facts.ts";
import type { History } from "../rollout/facts/history.ts";
import {
  acceptedBefore,
  isStoppedContent,
  runAgainstStops,
  type StoppedVersion,
} from "../rollout/facts/stopped-versions.ts";
import { isFinal, type Run, type StopCheck } from "../rollout/model/run.ts";
import type { EngineState } from "./engine-state.ts";

/** A pause names only a few changes, and the run stores them. */
const MAX_CHANGES = 10;

/** All versions are given by their names. */
export interface DueCheck {
  run: string;
  bundle: string;
  next: string;
  stopped: string;
  good: string;
  /** People have accepted what these versions have. */
  accepted: readonly string[];
  /** A branch keeps only the newest versions, so `stopped` or `good` may be gone for ever. */
  isGone: boolean;
}

export type ReadFiles = (bundle: string, version: string) => Promise<VersionContent>;

export function dueChecks(state: EngineState, now: number): DueCheck[] {
  const open = [...state.runs.values()].filter(
    (run) => run.stopChecks !== undefined && run.stage.kind !== "completed" && !isFinal(run),
  );
  return [...Map.groupBy(open, ({ target }) => target.bundle)].flatMap(([bundle, runs]) => {
    const { history } = factsOfBundle(bundle, state.hubFacts(), now);
    return runs.flatMap((run) =>
      runAgainstStops(run, history, now).due.map((stop) => ({
        run: run.id,
        bundle,
        next: run.target.version,
        stopped: stop.stopped.version,
        good: stop.good.version,
        accepted: acceptedVersions(run, stop, history, state.bundles),
        isGone: [stop.stopped, stop.good].some(({ version }) => state.bundles.get(bundle)?.has(version) !== true),
      })),
    );
  });
}

/** A release that knew the stop has passed only with changes that a person has accepted. */
function acceptedVersions(
  run: Run,
  stop: StoppedVersion,
  history: History,
  bundles: RepositoryState["bundles"],
): string[] {
  const { bundle, pair, version: own } = run.target;
  const published = bundles.get(bundle) ?? new Map<string, never>();
  const checked = [...published].findLast(
    ([, each]) =>
      each.kind === "accepted" &&
      each.checkedStops?.includes(stop.stopped.version) === true &&
      compareVersionOrder(each.pair, pair) < 0 &&
      !isStoppedContent(each, history),
  );
  const names = [...acceptedBefore(run, stop, history).map(({ version }) => version), ...(checked ? [checked[0]] : [])];
  return [...new Set(names)].filter((name) => name !== own && published.get(name)?.kind === "accepted");
}

/** Returns the results by run. A check stays due if its files may be readable later. */
export async function runChecks(
  due: readonly DueCheck[],
  read: ReadFiles,
  onError: (error: unknown) => void,
): Promise<Map<string, StopCheck[]>> {
  const results = new Map<string, StopCheck[]>();
  for (const check of due) {
    try {
      const result = { version: check.stopped, kept: await compare(check, read) };
      results.set(check.run, [...(results.get(check.run) ?? []), result]);
    } catch (error) {
      onError(error);
    }
  }
  return results;
}

async function compare(check: DueCheck, read: ReadFiles): Promise<StopCheck["kept"]> {
  const filesOf = (version: string): Promise<VersionContent> => read(check.bundle, version);
  const next = await filesOf(check.next);
  if (check.isGone) return [];
  try {
    const stop = { stopped: await filesOf(check.stopped), good: await filesOf(check.good) };
    const accepted: VersionContent[] = [];
    for (const version of check.accepted) accepted.push(await filesOf(version));
    return keptChanges(next, stop, ...accepted).slice(0, MAX_CHANGES);
  } catch (error) {
    if (!(error instanceof AppError) || error.code === "unreachable" || error.code === "storage") throw error;
    return null;
  }
}

/** Returns the runs that get a result. A run may have been archived while the files were read. */
export function withResults(runs: ReadonlyMap<string, Run>, results: ReadonlyMap<string, readonly StopCheck[]>): Run[] {
  return [...results].flatMap(([id, checks]) => {
    const run = runs.get(id);
    return run?.stopChecks === undefined ? [] : { ...run, stopChecks: [...run.stopChecks, ...checks] };
  });
}
