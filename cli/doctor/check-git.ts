/** This file checks the settings of Git that can stop a release, or change what it contains. */
import { AppError } from "../../shared/errors.ts";
import { bad, type Finding, note, ok } from "../../shared/finding.ts";
import { LINE_ENDING_RULE } from "../build/checks/work-tree.ts";
import type { Repository } from "../git/repository.ts";
import { gitText, gitTextOrNull } from "../git/run-git.ts";
import { missingUser, writeCommit } from "../git/write-commit.ts";

const PROBE = "bundles/any/start.sh";

export async function checkGit(repository: Repository): Promise<Finding[]> {
  return [await checkCommits(repository), await checkLineEndings(repository)];
}

/** The trial commit is on no branch, so Git deletes it later. */
async function checkCommits(repository: Repository): Promise<Finding> {
  const { folder, commit, committedAt } = repository;
  try {
    await writeCommit(repository, {
      tree: `${commit}^{tree}`,
      parent: null,
      message: "trial",
      at: `${committedAt} +0000`,
    });
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    const fix = "if commit.gpgSign is set, make its key usable, or run `git config commit.gpgSign false`";
    return bad("commits", `Git cannot commit: ${error.message}`, fix);
  }
  if ((await missingUser(folder)) === null) {
    return ok("commits", `by ${(await gitText(folder, ["var", "GIT_AUTHOR_IDENT"])).replace(/ \d+ \S+$/, "")}`);
  }
  const fix = "set user.name and user.email with `git config`";
  return note("commits", "Git knows no user, so commits are made as `skerry`", fix);
}

async function checkLineEndings({ folder }: Repository): Promise<Finding> {
  const attributes = await gitText(folder, ["check-attr", "text", "eol", "--", PROBE]);
  if (!/text: unset/.test(attributes) && /text: (?:set|auto)|eol: (?:lf|crlf)/.test(attributes)) {
    return ok("newlines", "Git's attributes make it commit text files with LF");
  }
  const autocrlf = await gitTextOrNull(folder, ["config", "core.autocrlf"]);
  const setting = autocrlf === null ? "" : ` (here, core.autocrlf is ${autocrlf})`;
  const fix = `if anyone uses Windows, make \`${LINE_ENDING_RULE}\` the first line of .gitattributes`;
  return note("newlines", `the line endings of a version depend on each person's editor and Git${setting}`, fix);
}
