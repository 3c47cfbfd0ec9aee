import { runWithHooks } from "./hooks.ts";
import { objectId, type Repository } from "./repository.ts";
import { gitText, runGit } from "./run-git.ts";
import { fullMessage, missingUser } from "./write-commit.ts";

const NAMED_PATHS = 50;
const PATHS_FROM_INPUT = ["--pathspec-from-file=-", "--pathspec-file-nul"];

/**
 * Commits only these files, under the operator's own name. Returns the commit, or null if the files
 * did not change. `author` is used only if Git knows no user, as in a pipeline.
 */
export async function commitFiles(
  { folder, commitMessage }: Pick<Repository, "folder" | "commitMessage">,
  files: readonly string[],
  message: string,
  author?: string,
): Promise<string | null> {
  const input = files.join("\0");
  // Unlike `git add`, this accepts a file that `git rm` has deleted.
  await runGit(folder, ["update-index", "--add", "--remove", "-z", "--stdin"], { input });
  const staged = (await gitText(folder, ["diff", "--cached", "--no-renames", "--name-only", "-z"])).split("\0");
  const wanted = new Set(files);
  if (!staged.some((file) => wanted.has(file))) return null;
  const env = await missingUser(folder);
  const by = env === null || author === undefined ? [] : [`--author=${author}`];
  // Git compares every file with every path, so many paths are named only if others are staged too.
  const needsPaths = files.length <= NAMED_PATHS || staged.some((file) => file !== "" && !wanted.has(file));
  // With paths, Git refuses to commit during a merge. Without them, it would conclude the merge.
  const only = needsPaths || (await objectId(folder, "MERGE_HEAD")) !== null ? ["--only", ...PATHS_FROM_INPUT] : [];
  const commit = ["commit", "--quiet", ...by, "-m", fullMessage(commitMessage, message), ...only];
  await runWithHooks(folder, commit, { input, env: { ...env, GIT_LITERAL_PATHSPECS: "1" } });
  return gitText(folder, ["rev-parse", "--short", "HEAD"]);
}
