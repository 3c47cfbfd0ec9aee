import { writeFile } from "node:fs/promises";
import { Command } from "commander";
import type { Rollout } from "../../shared/contract/documents/rollout.ts";
import { AppError } from "../../shared/errors.ts";
import { plainText } from "../../shared/plain-text.ts";
import { APPLY_TRAILER } from "../../shared/source/cause-trailer.ts";
import { compareFleet } from "../apply/compare-fleet.ts";
import { attempt, type NeededKey, type Notice, type Receiver, type Step } from "../apply/comparison.ts";
import { readRolloutFiles } from "../apply/fleet-files.ts";
import { forwardRevertMarkdown, stepLines } from "../apply/plan-text.ts";
import { unreadInWorkTree } from "../build/content/unread-files.ts";
import { Checkout } from "../checkout/checkout.ts";
import { type CommitOptions, openSigningContext, type SigningContext } from "../checkout/signing-context.ts";
import type { CliContext } from "../context.ts";
import { allVersions, readHistory } from "../git/bundle-history.ts";
import { branchHead } from "../git/repository.ts";
import { gitText } from "../git/run-git.ts";
import { STALE_DRAFTS_FILE } from "../sign/stale-drafts.ts";
import { withHub } from "./options.ts";
import { type WatchOptions, watchRollouts, withPushOptions, withWatchOptions } from "./release.ts";

/** The command reads and writes these, so it can undo a step only if they are all committed. */
const FLEET_PATHS = ["bundles", "rollouts", "sites", "sealed", "root", "head.json", "signatures", STALE_DRAFTS_FILE];
const NOT_YET = 3;

interface ApplyOptions extends CommitOptions, WatchOptions {
  catchUp?: true;
  markdown?: string;
}

export function applyCommand(context: CliContext): Command {
  const command = new Command("apply")
    .description("sign, publish and roll out what main says, as far as your keys allow; does nothing if nothing is new")
    .option(
      "--catch-up",
      `for a scheduled job: also deliver earlier values and labels, and exit with ${NOT_YET} if main still differs`,
    )
    .option("--markdown <file>", "if a revert goes forward, write a comment for its pull request to this file");
  return withWatchOptions(withPushOptions(command)).action(async (options: ApplyOptions) => {
    const signing: SigningContext = {
      ...(await openSigningContext(withHub(context, options), { ...options, trailer: APPLY_TRAILER })),
      publishes: "versions",
    };
    const { checkout } = signing;
    const localFiles = await unreadLocalFiles(checkout);
    await requireMerged(checkout, localFiles);
    const seen = new Set<Notice["kind"] | "step">();
    const reverts: Notice[] = [];
    const notice: Receiver["notice"] = (kind, paths, text) => {
      if (kind === "no rollback") reverts.push({ kind, paths, text });
      seen.add(kind);
      context.printError(plainText(`${kind}: ${text}`));
    };
    const step: Receiver["step"] = (each) => {
      seen.add("step");
      return takeStep(signing, each, notice, localFiles);
    };
    const change = {
      base: checkout.repository.commit,
      changed: new Set<string>(),
      catchesUp: options.catchUp === true,
    };
    await checkout.replaceReview(() => compareFleet(signing, { notice, step }, change));
    if (!seen.has("step")) context.print("nothing to apply");
    if (options.markdown !== undefined && reverts.length > 0)
      await writeFile(
        context.path(options.markdown),
        forwardRevertMarkdown(await mergesOf(checkout, reverts), reverts),
      );
    if (seen.has("error")) return context.setExitCode(1);
    const awaitsMerge =
      checkout.review !== undefined && (await branchHead(checkout.repository, checkout.review)) !== null;
    if (options.catchUp && (seen.has("waiting") || seen.has("not checked") || awaitsMerge)) {
      context.print("the sites may lack a part of main; the lines above say what a person must do");
      return context.setExitCode(NOT_YET);
    }
    if (!options.watch) return;
    if (!(await watchRollouts(signing, await publishedRollouts(signing, notice), options))) return;
    if (!seen.has("waiting") && !seen.has("later")) return;
    const cause = seen.has("waiting") ? "a person" : "the next `skerry apply`";
    context.print(`the runs have completed, but a part of main waits for ${cause}`);
    context.setExitCode(NOT_YET);
  });
}

/** Returns the last merge that has changed the files of each notice. */
async function mergesOf({ repository }: Checkout, notices: readonly Notice[]): Promise<string[]> {
  const last = ["rev-list", "-1", "--first-parent", repository.commit, "--"];
  return [...new Set(await Promise.all(notices.map(({ paths }) => gitText(repository.folder, [...last, ...paths]))))];
}

/** The hub would wait for ever for a version that lacks its key. */
async function publishedRollouts(
  signing: SigningContext,
  notice: Receiver["notice"],
): Promise<(Rollout & { name: string })[]> {
  const published: (Rollout & { name: string })[] = [];
  for (const { name, spec } of await readRolloutFiles({ signing, notice })) {
    const versions = allVersions(await readHistory(signing.checkout.repository, spec.bundle));
    if (versions.some(({ version }) => version === spec.version)) published.push({ name, ...spec });
  }
  return published;
}

/** A release leaves files such as `.env` on the disk, so they must not stop this command. */
async function unreadLocalFiles(checkout: Checkout): Promise<Set<string>> {
  const changed = await checkout.changedFiles(["bundles"]);
  const folders = new Set(changed.map((file) => file.split("/", 2).join("/")));
  const unread: string[] = [];
  for (const folder of folders) unread.push(...(await unreadInWorkTree(checkout.repository, folder)));
  return new Set(unread);
}

/** Nothing may reach a site before it is on `main`. */
async function requireMerged(checkout: Checkout, localFiles: ReadonlySet<string>): Promise<void> {
  const where = (await checkout.changedFiles(FLEET_PATHS)).find((file) => !localFiles.has(file));
  if (where === undefined && checkout.repository.commit === checkout.main) return;
  throw new AppError("usage", "this checkout has changes that main of origin lacks, and only main is applied", {
    where,
    fix: "commit and push or merge them first, or put them aside; `skerry plan` shows what they would do",
  });
}

async function takeStep(
  { context, checkout }: SigningContext,
  step: Step,
  notice: Receiver["notice"],
  localFiles: ReadonlySet<string>,
): Promise<boolean> {
  const lacking: NeededKey[] = [];
  for (const key of step.keys ?? []) if (!(await key.isHeld())) lacking.push(key);
  if (lacking.length > 0) {
    const advice = lacking.some(({ isShared }) => isShared)
      ? "their holders sign in turn, with `skerry release`, `skerry site sign` or `skerry rollout sign`"
      : "a key holder runs `skerry apply`";
    notice(
      "waiting",
      step.paths,
      `${step.title}, which needs ${lacking.map(({ name }) => name).join(" and ")}; ${advice}`,
    );
    return false;
  }
  context.print(step.stops ?? [], stepLines(step));
  const hasFailed = (await attempt({ notice }, step.paths, () => step.take?.())) === null;
  if (hasFailed) await checkout.discard(FLEET_PATHS, localFiles);
  return !hasFailed;
}
