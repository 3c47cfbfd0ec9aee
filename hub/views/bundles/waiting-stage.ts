/** This file says when a commit can reach the sites if its version has no run yet. */

import type { CommitStage } from "../../../shared/contract/api/commits.ts";
import { shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import { waitingVersions, waitingView } from "../runs/promotion-view.ts";
import { nextRunForecast, runForecast } from "../runs/run-forecast.ts";
import type { RunSnapshot, Snapshot } from "../snapshot.ts";

type Progress = Pick<CommitStage, "version" | "end" | "waitsFor" | "waiting"> & { state: "waiting" };

/**
 * `present` is the rollout's last run, and `withCommit` has the short digests of the versions that
 * have the commit. Returns undefined unless such a version waits.
 */
export function waitingStage(
  present: RunSnapshot,
  withCommit: ReadonlySet<string>,
  snapshot: Snapshot,
): Progress | undefined {
  const waiting = waitingVersions(snapshot).get(present.run.rollout);
  const published = waiting && snapshot.bundles.get(waiting.bundle)?.get(waiting.version);
  if (waiting === undefined || published?.kind !== "accepted") return undefined;
  if (!withCommit.has(shortenDigest(published.digest))) return undefined;
  const known = { state: "waiting", version: waiting.version, waiting: waitingView(waiting) } as const;
  const fleet = { ...snapshot, members: new Map(snapshot.members.map((member) => [member.id, member])) };
  const { wait } = waiting;
  const followsRun = wait?.kind === "run" || wait?.kind === "step";
  const from = wait === null ? snapshot.now : Date.parse((followsRun && runForecast(present, fleet)?.end) || "");
  if (Number.isNaN(from) || present.isPartial) return { ...known, end: null };
  const { end, waitsFor } = nextRunForecast(present, from, fleet);
  return { ...known, end, waitsFor };
}

/** Returns the merges that have caused the rollout's waiting versions, with the folder of each. */
export function waitingMerges(rollout: string, bundle: string, snapshot: Snapshot): { merge: string; path: string }[] {
  const listed = snapshot.rolloutFiles?.get(rollout)?.waiting?.waiting ?? [];
  return listed.flatMap(({ version, merges }) => {
    const published = snapshot.bundles.get(bundle)?.get(version);
    if (published?.kind !== "accepted") return [];
    return merges.map((merge) => ({ merge, path: published.publication.source.path }));
  });
}
