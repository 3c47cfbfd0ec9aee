import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { Command } from "commander";
import type { Rollout } from "../../shared/contract/documents/rollout.ts";
import type { SigningRole } from "../../shared/contract/documents/root.ts";
import { AppError } from "../../shared/errors.ts";
import { plainText } from "../../shared/plain-text.ts";
import { inOrderOfAfter } from "../../shared/repository/order-of-rollouts.ts";
import { APPLY_TRAILER } from "../../shared/source/cause-trailer.ts";
import { execute } from "../apply/execute.ts";
import { planPhases } from "../apply/plan-phases.ts";
import { attempt, type Job } from "../apply/reading.ts";
import { unreadInWorkTree } from "../build/content/unread-files.ts";
import { Checkout } from "../checkout/checkout.ts";
import { mendInterruptedApply, whileApplying } from "../checkout/interrupted-apply.ts";
import { type CommitOptions, openSigningContext, type SigningContext } from "../checkout/signing-context.ts";
import type { CliContext } from "../context.ts";
import { allVersions, readHistory } from "../git/bundle-history.ts";
import { branchHead } from "../git/repository.ts";
import { gitText } from "../git/run-git.ts";
import { readRolloutsIn } from "../inspect/exclusive-sites.ts";
import type { PublishedSites } from "../plan/documents/plan-documents.ts";
import type { Action, Notice, Plan } from "../plan/plan.ts";
import { forwardRevertMarkdown, stepLines } from "../plan/plan-text.ts";
import { readRootChain } from "../sign/root-chain.ts";
import { STALE_DRAFTS_FILE } from "../sign/stale-drafts.ts";
import { collect, withHub } from "./options.ts";
import { type WatchOptions, watchRollouts, withPushOptions, withWatchOptions } from "./release.ts";

/** The command reads and writes these, so it can undo a step only if they are all committed. */
const FLEET_PATHS = ["bundles", "rollouts", "sites", "sealed", "root", "head.json", "signatures", STALE_DRAFTS_FILE];
const NOT_YET = 3;

interface ApplyOptions extends CommitOptions, WatchOptions {
  catchUp?: true;
  markdown?: string;
  nextSigner?: string[];
}

export function applyCommand(context: CliContext): Command {
  const command = new Command("apply")
    .description("sign, publish and roll out what main says, as far as your keys allow; does nothing if nothing is new")
    .option(
      "--catch-up",
      `for a scheduled job: also deliver earlier values and labels, and exit with ${NOT_YET} if main still differs`,
    )
    .option(
      "--next-signer <key>",
      `another job signs with this key of the root, so do not exit with ${NOT_YET} if a version lacks only that`,
      collect,
    )
    .option("--markdown <file>", "if a revert goes forward, write a comment for its pull request to this file");
  return withWatchOptions(withPushOptions(command)).action(async (options: ApplyOptions) => {
    await mendInterruptedApply(context);
    const signing: SigningContext = {
      ...(await openSigningContext(withHub(context, options), { ...options, trailer: APPLY_TRAILER })),
      publishes: "versions",
    };
    const { checkout } = signing;
    const localFiles = await unreadLocalFiles(checkout);
    await requireMerged(checkout, localFiles);
    const notices: Notice[] = [];
    const report = (found: readonly Notice[]): void => {
      for (const notice of found) {
        const isRepeated = notices.some(({ kind, text }) => kind === notice.kind && text === notice.text);
        if (!isRepeated) context.printError(plainText(`${notice.kind}: ${notice.text}`));
        notices.push(notice);
      }
    };
    let steps = 0;
    const request = { command: "apply", isDryRun: false, catchesUp: options.catchUp === true } as const;
    const change = { base: checkout.repository.commit, changed: new Set<string>() };
    const applyAll = (): Promise<void> =>
      planPhases(signing, request, change, (plan, job) => {
        steps += plan.steps.length;
        return takeSteps(job, plan, report, localFiles);
      });
    await whileApplying(checkout, { paths: FLEET_PATHS, kept: localFiles }, () => checkout.replaceReview(applyAll));
    if (steps === 0) context.print("nothing to apply");
    const seen = new Set(notices.map(({ kind }) => kind));
    const reverts = notices.filter(({ kind }) => kind === "no rollback");
    if (options.markdown !== undefined && reverts.length > 0)
      await writeFile(
        context.path(options.markdown),
        forwardRevertMarkdown(await mergesOf(checkout, reverts), reverts),
      );
    if (seen.has("error")) return context.setExitCode(1);
    const unsigned = await keysOfNoJob(signing, notices, options.nextSigner);
    if (unsigned.length > 0) {
      context.print(`no job is going to sign what was merged; it waits for the holders of ${unsigned.join(", ")}`);
      return context.setExitCode(NOT_YET);
    }
    const awaitsMerge =
      checkout.review !== undefined && (await branchHead(checkout.repository, checkout.review)) !== null;
    if (options.catchUp && (seen.has("waiting") || seen.has("not checked") || awaitsMerge)) {
      context.print("the sites may lack a part of main; the lines above say what a person must do");
      return context.setExitCode(NOT_YET);
    }
    if (!options.watch) return;
    if (!(await watchRollouts(signing, await publishedRollouts(checkout), options))) return;
    if (!seen.has("waiting") && !seen.has("later")) return;
    const cause = seen.has("waiting") ? "a person" : "the next `skerry apply`";
    context.print(`the runs have completed, but a part of main waits for ${cause}`);
    context.setExitCode(NOT_YET);
  });
}

/**
 * Names the keys for which a version waits, unless the next job has enough of them. A job that
 * signs only sites says nothing about the jobs for bundles, so it gets no names.
 */
async function keysOfNoJob(
  { checkout, keys }: SigningContext,
  notices: readonly Notice[],
  next: readonly string[] = [],
): Promise<string[]> {
  const open = notices
    .flatMap(({ signers }) => signers ?? [])
    .filter((signers) => signers.keys.filter((name) => next.includes(name)).length < signers.count);
  if (open.length === 0) return [];
  const root = (await readRootChain(checkout.repository.folder)).newest.document;
  const holds = async (role: SigningRole): Promise<boolean> => (await keys.filesFor({ root, role })).length > 0;
  const signsBundles = (await Promise.all(root.bundles.map(holds))).includes(true);
  if (!signsBundles && (await holds(root.roles.site))) return [];
  return [...new Set(open.flatMap((signers) => signers.keys))];
}

/** Returns the last merge that has changed the files of each notice. */
async function mergesOf({ repository }: Checkout, notices: readonly Notice[]): Promise<string[]> {
  const last = ["rev-list", "-1", "--first-parent", repository.commit, "--"];
  return [...new Set(await Promise.all(notices.map(({ paths }) => gitText(repository.folder, [...last, ...paths]))))];
}

/** The hub would wait for ever for a version that lacks its key. */
async function publishedRollouts({ repository }: Checkout): Promise<(Rollout & { name: string })[]> {
  const published: (Rollout & { name: string })[] = [];
  const rollouts = await readRolloutsIn(join(repository.folder, "rollouts"));
  for (const { name, spec } of inOrderOfAfter(rollouts, (each) =>
    (each.spec.after ?? []).map(({ rollout }) => rollout),
  )) {
    const versions = allVersions(await readHistory(repository, spec.bundle));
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

/** A step that fails is undone, and holds up only the later steps of its folder. */
async function takeSteps(
  job: Job,
  { steps, notices }: Plan,
  report: (notices: readonly Notice[]) => void,
  localFiles: ReadonlySet<string>,
): Promise<PublishedSites> {
  const { context, checkout } = job.signing;
  const done = new Map<Action, readonly string[]>();
  const failed = new Set<string>();
  report(notices);
  for (const step of steps) {
    const { action, folder, paths } = step;
    if (folder !== undefined && failed.has(folder)) continue;
    context.print(step.stops ?? [], stepLines(step));
    if (action === undefined) continue;
    const sites = await attempt(job, paths, () => execute(job, action));
    report(job.log.notices.splice(0));
    if (sites !== null) done.set(action, sites);
    else await checkout.discard(FLEET_PATHS, localFiles);
    if (sites === null && folder !== undefined) failed.add(folder);
  }
  return done;
}
