import { formatTimestamp, shortenDigest } from "../../shared/documents/schema-types.ts";
import type { BundleDetails } from "../common/contract/bundle.ts";
import type { Run } from "../rollout/run.ts";

/** More would not be seen in a plot. */
const MAX_TIMES = 200;

interface Change {
  at: number;
  site: string;
  /** That the site runs from then on. */
  digest: string;
}

/** How many sites ran each version of a bundle over time. `runs`: of this bundle, oldest first. */
export function bundleHistory(runs: readonly Run[]): BundleDetails["history"] {
  const lastRuns = new Map(runs.map((run) => [shortenDigest(run.target.digest), run]));
  const versions = [...lastRuns].map(([digest, run]) => ({
    version: run.target.version,
    digest,
    sites: [] as number[],
    ...(hasFailed(run) && { hasFailed: true as const }),
  }));
  const changes = runs.flatMap(changesOf).toSorted((a, b) => a.at - b.at);
  const moments = [...Map.groupBy(changes, ({ at }) => Math.floor(at / 1000))];
  const every = Math.ceil(moments.length / MAX_TIMES);
  const times: string[] = [];
  const current = new Map<string, string>();
  const counts = new Map<string, number>();
  for (const [index, [second, changed]] of moments.entries()) {
    for (const { site, digest } of changed) {
      const before = current.get(site);
      if (before !== undefined) counts.set(before, (counts.get(before) ?? 0) - 1);
      current.set(site, digest);
      counts.set(digest, (counts.get(digest) ?? 0) + 1);
    }
    if ((moments.length - 1 - index) % every !== 0) continue;
    times.push(formatTimestamp(second * 1000));
    for (const { digest, sites } of versions) sites.push(counts.get(digest) ?? 0);
  }
  return { times, versions };
}

/** A run can fail, be resumed and complete, and be reverted after that. */
function hasFailed({ phase, milestones = {} }: Run): boolean {
  const { failed = -1, reverted = -1, completed = -1 } = milestones;
  return phase.kind !== "rolling" && Math.max(failed, reverted) > completed;
}

function changesOf({ sites, target }: Run): Change[] {
  return [...sites].flatMap(([site, { outcome, since, returnTo }]): Change[] => {
    const isBack = outcome === "reverted" && returnTo != null;
    const reached = isBack ? returnTo : outcome === "succeeded" ? target : undefined;
    return reached === undefined ? [] : [{ at: since, site, digest: shortenDigest(reached.digest) }];
  });
}
