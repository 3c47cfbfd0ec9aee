import { causeTrailers } from "../../shared/source/cause-trailer.ts";
import type { Repository } from "../git/repository.ts";
import { gitTextOrNull } from "../git/run-git.ts";

/**
 * Returns the trailers that name, for each rollout, the commits that have changed these paths after
 * the commit `since`. A shallow clone may lack that commit, and the rollout then gets no trailer.
 */
export async function causesOf(
  repository: Repository,
  paths: readonly string[],
  rollouts: readonly { name: string; since: string | undefined }[],
): Promise<string[]> {
  const trailers: string[] = [];
  for (const [since, same] of Map.groupBy(rollouts, (rollout) => rollout.since)) {
    const merges = await mergesSince(repository, paths, since);
    trailers.push(...same.flatMap(({ name }) => causeTrailers(name, merges)));
  }
  return trailers;
}

/** Lists the commits of `main` that have changed these paths after `since`, newest first. */
export async function mergesSince(
  { folder, commit }: Repository,
  paths: readonly string[],
  since: string | undefined,
): Promise<string[]> {
  const range = since === undefined ? commit : `${since}..${commit}`;
  const merges = await gitTextOrNull(folder, ["rev-list", "--first-parent", range, "--", ...paths]);
  return merges?.match(/\w+/g) ?? [];
}
