/**
 * This file pushes a commit that is built on origin's `main`, and not on the checkout. The checkout
 * may therefore be behind, on another branch, or in the middle of other work.
 */

import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import type { CliContext } from "../context.ts";
import { pushToOrigin } from "../git/push.ts";
import { branchHead, objectId, type Repository } from "../git/repository.ts";
import { gitText, gitTextOrNull, runGit } from "../git/run-git.ts";
import { writeCommit, writeEditedTree } from "../git/write-commit.ts";
import { MAIN, NAMES_OF_MAIN, requireReplaceable, requireReviewBranch, TRAILER } from "./checkout.ts";
import type { Draft } from "./draft.ts";

export interface EditsOnMain {
  /** This is the commit of origin's `main` to which the edits apply. */
  main: string;
  edits: Draft["edits"];
  message: string;
}

/** Pushes to the branch `review`, or else to `main`. Throws what `pushToOrigin` throws. */
export async function pushEdits(
  context: CliContext,
  repository: Repository,
  { main, edits, message }: EditsOnMain,
  review?: string,
): Promise<void> {
  const { folder } = repository;
  const branch = review ?? MAIN;
  if (review !== undefined) await requireReviewBranch(folder, review);
  const tree = await writeEditedTree(folder, main, edits);
  const remote = await branchHead(repository, branch);
  // A new commit with the same content would only end the approvals of the pull request.
  if (remote !== null && (await objectId(folder, `${remote}^{tree}`)) === tree) return;
  if (review !== undefined && remote !== null) await requireReplaceable(folder, `${main}..${remote}`, review);
  const at = formatTimestamp(context.now);
  const commit = await writeCommit(repository, { tree, parent: main, message: `${message}\n\n${TRAILER}`, at });
  const lease = review === undefined ? [] : [`--force-with-lease=refs/heads/${review}:${remote ?? ""}`];
  const push = () =>
    pushToOrigin(repository, [...lease, "origin", `${commit}:refs/heads/${branch}`], context.journal, {
      busy: "run this command again",
      config: `if ${branch} is protected, run this command again with --branch NAME`,
    });
  await context.progress.during(`pushing ${branch}`, push, { mayPrompt: true });
  // A single-branch clone does not update the remote refs of other branches by itself.
  await runGit(folder, ["update-ref", `refs/remotes/origin/${branch}`, commit]);
}

/**
 * Moves the checkout on to origin's `main`, and returns whether that has worked. It does so only
 * from the commit `before`, because people must not sign commits that they have not seen.
 */
export async function followMain({ folder, commit }: Repository, before: string): Promise<boolean> {
  if (commit !== before || !NAMES_OF_MAIN.has(await gitText(folder, ["branch", "--show-current"]))) return false;
  const merge = ["merge", "--quiet", "--ff-only", "--no-autostash", `refs/remotes/origin/${MAIN}`];
  return (await gitTextOrNull(folder, merge)) !== null;
}
