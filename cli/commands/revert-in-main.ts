/** This is the second half of `skerry revert`, which takes the reverted change out of `main`. */

import { AppError } from "../../shared/errors.ts";
import { type EditsOnMain, followMain, pushEdits } from "../checkout/push-edits.ts";
import type { CliContext } from "../context.ts";
import { branchHead, fetchOrigin, objectId, openRepository, type Repository } from "../git/repository.ts";
import type { HubClient } from "../hub-client.ts";
import { confirm } from "../output/confirm.ts";
import type { SourceRevert } from "../release/revert-sources.ts";
import { chooseEdits, failIfChangeStays, planTakeOut, revertedNames, takeOutTitle } from "../release/take-out.ts";
import type { MessageOption } from "./options.ts";

export interface MainOptions extends MessageOption {
  reason: string;
  push?: true;
  branch?: string;
  withShared?: true;
}

/** `review` is left out for `main` itself. */
type Target = { review?: string } | "nowhere";

/**
 * Without `--push` and `--branch`, this asks the person. It returns false if `main` keeps the
 * change because the person has declined, or because there is no clone in which to ask.
 */
export async function revertInMain(
  context: CliContext,
  hub: HubClient,
  revert: SourceRevert,
  options: MainOptions,
): Promise<boolean> {
  const asks = options.push === undefined && options.branch === undefined;
  if (asks && !(await isInFleetClone(context))) return false;
  const repository = { ...(await openRepository(context.repo())), commitMessage: options.message };
  const main = await newestMain(context, repository, hub);
  const takeOut = await planTakeOut({ ...repository, commit: main }, revert);
  if (takeOut.edits.size === 0) {
    context.print(`main has no change of ${revertedNames(revert)}.`);
    return true;
  }
  const proposed = `revert/${revert.bundle}-${revert.versions.at(-1)}`;
  const named = options.branch === undefined ? {} : { review: options.branch };
  const target = asks ? await askForTarget(context, proposed) : named;
  if (target === "nowhere") return false;
  const edits = await chooseEdits(context, takeOut, options.withShared === true);
  const message = `${takeOutTitle(revert)}\n\nReason: ${options.reason.replaceAll(/\s+/g, " ")}`;
  const change = { main, edits, message };
  try {
    if (edits.size > 0) await push(context, repository, change, target.review);
  } catch (error) {
    const isProtected = target.review === undefined && error instanceof AppError && error.code === "config";
    if (!asks || !isProtected) throw error;
    context.printError(`main does not take the push: ${error.message}`);
    if (!(await confirm(context, `Push the branch ${proposed} for a pull request instead?`))) return false;
    await push(context, repository, change, proposed);
  }
  failIfChangeStays(context, takeOut, edits);
  return true;
}

async function isInFleetClone(context: CliContext): Promise<boolean> {
  try {
    return (await objectId(context.repo(), "HEAD:root/1.json")) !== null;
  } catch (error) {
    if (error instanceof AppError) return false;
    throw error;
  }
}

/** `--hub` may name the hub of another fleet, whose bundles have the same names and numbers. */
async function newestMain(context: CliContext, repository: Repository, hub: HubClient): Promise<string> {
  const { folder } = repository;
  await context.progress.during("fetching", () => fetchOrigin(repository), { mayPrompt: true });
  const main = await branchHead(repository, "main");
  if (main !== null) {
    const { commit } = await hub.rollouts({ run: "none", last: 1, commit: main });
    if (commit?.read !== false || commit.newest === undefined) return main;
    if ((await objectId(folder, `${commit.newest}^{commit}`)) !== null) return main;
  }
  throw new AppError("config", "this clone lacks the main that the hub reads, so nothing was taken out", {
    where: folder,
    fix: "run this command again in a clone of the hub's fleet repository",
  });
}

async function askForTarget(context: CliContext, review: string): Promise<Target> {
  const question = "Take the change out of main? Push a [b]ranch for a pull request, push to [m]ain, or [N]o: ";
  const reply = (await context.readLine?.(question))?.trim() ?? "";
  if (/^m(ain)?$/i.test(reply)) return {};
  // A bare "yes" gets the choice that somebody still reviews.
  return /^(b(ranch)?|y(es)?)$/i.test(reply) ? { review } : "nowhere";
}

async function push(context: CliContext, repository: Repository, change: EditsOnMain, review?: string): Promise<void> {
  await pushEdits(context, repository, change, review);
  if (review !== undefined)
    return context.print(`Pushed the branch ${review}. Merge it in a pull request to take the change out of main.`);
  const pull = (await followMain(repository, change.main)) ? "" : " To get that commit here, run `git pull`.";
  context.print(`Pushed a commit that takes the change out of main.${pull}`);
}
