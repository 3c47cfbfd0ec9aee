/**
 * `skerry release` does for a folder of the work tree what `skerry apply` does for one on `main`,
 * and commits the folder first.
 */

import { plainText } from "../../shared/plain-text.ts";
import { openRolloutFile } from "../../shared/repository/open-rollout-file.ts";
import { ANSWER_MS } from "../agents/ask-hub.ts";
import { halfSigned } from "../checkout/half-signed.ts";
import type { RolloutOfBundle } from "../checkout/rollout-files.ts";
import type { SigningContext } from "../checkout/signing-context.ts";
import type { MirrorOptions } from "../features/images/version-images.ts";
import { findBlobs } from "../git/repository.ts";
import { HubClient } from "../hub-client.ts";
import { movedTagNotes } from "../lock/update-lock.ts";
import { mayFetch } from "../lock/update-repositories.ts";
import type { RecordChange } from "../records/change-records.ts";
import { planRelease, type ReleasePlan, type ReleaseRequest } from "../release/plan-release.ts";
import { checkContent, nextRollout, printRelease, type ReleaseReview } from "../release/review-release.ts";
import { commandOf, copyPublished, noteUntouchedFiles, proposeRelease, signRelease } from "../release/run-release.ts";
import { planCorrections, signCorrections } from "../release/sign-corrections.ts";
import { type RootChain, readRootChain } from "../sign/root-chain.ts";
import { readSiteRecords } from "../sign/write-site-records.ts";
import type { Comparison, Notice, OpenRollout } from "./comparison.ts";
import { readFolders, readRolloutFiles } from "./fleet-files.ts";
import { readHub } from "./read-hub.ts";
import { type ReviewedVersion, reviewVersion } from "./review-version.ts";
import { RunPreview } from "./run-preview.ts";

interface PreparedRelease {
  plan: ReleasePlan;
  /** This is null if nothing is new. */
  review: ReleaseReview | null;
  corrections: RecordChange[];
}

/**
 * Commits, builds, signs and publishes a bundle, and then changes its rollout files. Each step is
 * idempotent, so the same call continues after an interruption, or for a second signer.
 */
export async function release(
  signing: SigningContext,
  request: ReleaseRequest,
  mirror: MirrorOptions,
): Promise<ReleasePlan> {
  const { context, checkout } = signing;
  // The notices come after the diff, which would otherwise scroll them away.
  const warnings: string[] = [];
  const notices: Notice[] = [];
  const { plan, review, corrections } = await prepare(
    holdingWarnings(signing, warnings),
    request,
    mirror,
    notices,
  ).finally(() => {
    context.printNotes("warning", warnings);
    for (const { kind, text } of notices) context.printError(plainText(`${kind}: ${text}`));
  });
  if (notices.some(({ kind }) => kind === "error")) context.setExitCode(1);
  if (review === null || signing.dryRun) return plan;
  const order = { command: commandOf(request), verb: request.remove ? "Remove" : "Release", mirror } as const;
  if (signing.publishes === "nothing") await proposeRelease(signing, plan, review, order);
  else {
    await signCorrections(signing, corrections, order.command);
    await signRelease(signing, plan, review, order);
  }
  if (checkout.review !== undefined) context.print(`merge the branch ${checkout.review} to roll out ${plan.version}`);
  return plan;
}

function holdingWarnings(signing: SigningContext, warnings: string[]): SigningContext {
  const { printNotes } = signing.context;
  const hold: typeof printNotes = (kind, notes) =>
    kind === "warning" ? void warnings.push(...notes) : printNotes(kind, notes);
  return { ...signing, context: { ...signing.context, printNotes: hold } };
}

/** Builds, checks and shows a release. */
async function prepare(
  signing: SigningContext,
  request: ReleaseRequest,
  mirror: MirrorOptions,
  notices: Notice[],
): Promise<PreparedRelease> {
  const { context, checkout } = signing;
  const roots = await readRootChain(checkout.repository.folder);
  const planning = () => planRelease(context, checkout, roots, request);
  const mayPrompt = await mayFetch(checkout.repository.folder, `bundles/${request.folder}`);
  const plan = await context.progress.during(`building bundles/${request.folder}`, planning, { mayPrompt });
  context.print(plan.notes);
  const toSign = [...plan.outdated, ...(await halfSigned(checkout, plan))];
  await noteUntouchedFiles(signing, plan, toSign);
  if (plan.isPublished && !signing.dryRun) await copyPublished(signing, roots, plan, mirror);
  if (plan.isPublished && toSign.length === 0) {
    const checked = await checkContent(signing, plan);
    context.printNotes("warning", checked.warnings);
    context.print(checked.notes, `${plan.name}@${plan.version}: nothing is new`);
    if (request.images.length === 0) context.printNotes("left out", await movedTagNotes(plan.draft));
    return { plan, review: null, corrections: [] };
  }
  // After the merge of a proposal, `skerry apply` signs the drafts.
  const corrections = signing.publishes === "nothing" ? [] : await planCorrections(signing, roots, plan);
  const reviewed = await reviewAsApply({ signing, roots, notices }, { plan, toSign, mirror }, corrections);
  await printRelease(signing, roots, plan, reviewed);
  return { plan, review: reviewed.review, corrections };
}

/** Reviews the version as `skerry apply` would after the commit, but reads no other change. */
async function reviewAsApply(
  { signing, roots, notices }: { signing: SigningContext; roots: RootChain; notices: Notice[] },
  version: { plan: ReleasePlan; toSign: readonly RolloutOfBundle[]; mirror: MirrorOptions },
  corrections: readonly RecordChange[],
): Promise<ReviewedVersion> {
  const { plan } = version;
  const { repository, main } = signing.checkout;
  const base = main ?? repository.commit;
  const notice: Comparison["notice"] = (kind, paths, text) => void notices.push({ kind, paths, text });
  // An error in the files of another bundle is not this command's business.
  const ofOthers = { signing, notice: () => {} };
  const files = await readRolloutFiles(ofOthers);
  const client = new HubClient(signing.context, {});
  try {
    const comparison: Comparison = {
      signing,
      roots,
      base,
      changed: await editedRollouts(repository.folder, base, plan.rollouts),
      policyPaths: [],
      rollouts: files,
      folders: await readFolders(ofOthers, files),
      hub: (await client.isInUse()) ? await readHub(client, { notice }, true, ANSWER_MS) : null,
      notice,
      step: async () => false,
    };
    const records = new Map((await readSiteRecords(repository.folder)).map((record) => [record.id, record]));
    for (const { next } of corrections) records.set(next.id, next);
    const runs = new RunPreview(
      comparison,
      new Map([...records].map(([id, record]) => [id, { before: record, record }])),
    );
    const rollouts = plan.outdated.map((each) => afterRelease(plan, each));
    const { isRevert } = plan;
    return await reviewVersion(
      comparison,
      { ...version, rollouts, isRollback: isRevert, undoesChange: isRevert, printsNotes: true },
      runs,
    );
  } finally {
    await client.close();
  }
}

async function editedRollouts(
  folder: string,
  base: string,
  rollouts: readonly RolloutOfBundle[],
): Promise<Set<string>> {
  const pushed = await findBlobs(
    folder,
    rollouts.map(({ file }) => `${base}:${file}`),
  );
  return new Set(rollouts.filter(({ text }, index) => text !== pushed[index]?.toString()).map(({ file }) => file));
}

function afterRelease(plan: ReleasePlan, rollout: RolloutOfBundle): OpenRollout {
  const text = nextRollout(plan, rollout);
  return { ...rollout, text, ...openRolloutFile(Buffer.from(text), rollout.file) };
}
