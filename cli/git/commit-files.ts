import { runWithHooks } from "./hooks.ts";
import type { Repository } from "./repository.ts";
import { gitText, runGit } from "./run-git.ts";
import { fullMessage, missingUser } from "./write-commit.ts";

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
  const commit = ["commit", "--quiet", "--only", ...by, "-m", fullMessage(commitMessage, message), ...PATHS_FROM_INPUT];
  await runWithHooks(folder, commit, { input, env: { ...env, GIT_LITERAL_PATHSPECS: "1" } });
  return gitText(folder, ["rev-parse", "--short", "HEAD"]);
}
