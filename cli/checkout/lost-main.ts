import { AppError } from "../../shared/errors.ts";
import { findBlobs } from "../git/repository.ts";
import { gitText } from "../git/run-git.ts";

const REMOTE = "refs/remotes/origin/";

/**
 * Call this if origin has no `main` after a fetch. It throws unless the fleet is new, because the
 * next push would otherwise make any branch the one that the hub reads.
 */
export async function refuseLostMain(folder: string): Promise<void> {
  const refs = await gitText(folder, ["for-each-ref", "--format=%(refname)", REMOTE]);
  const branches = refs
    .split("\n")
    .map((ref) => ref.slice(REMOTE.length))
    .filter((branch) => !["", "HEAD", "trust"].includes(branch));
  const roots = await findBlobs(
    folder,
    branches.map((branch) => `${REMOTE}${branch}:root/1.json`),
  );
  if (roots.every((root) => root === null) && !branches.some((branch) => branch.startsWith("bundles/"))) return;
  throw new AppError("not-found", "origin has a fleet, but no branch main, which is the only one that the hub reads", {
    fix: "if main was renamed, give it its name back at the Git server; if it was deleted, restore it with `git push origin COMMIT:refs/heads/main`",
  });
}
