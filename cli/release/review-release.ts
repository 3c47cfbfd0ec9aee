/** This file checks a planned release and shows it, before anything is written or signed. */

import { BUNDLE_NAMESPACE } from "../../shared/contract/documents/bundle-manifest.ts";
import { delegationFor, type RootDocument } from "../../shared/contract/documents/root.ts";
import { shellLine } from "../../shared/shell-line.ts";
import { combineErrors } from "../build/error-list.ts";
import { requireDelegation } from "../build/history-position.ts";
import { pathsToCommit } from "../checkout/draft.ts";
import { editYaml, withVersion } from "../checkout/edit-yaml.ts";
import { printNextRoot, rootPaths } from "../checkout/extend-root.ts";
import { rolloutRule } from "../checkout/half-signed.ts";
import type { SigningRule } from "../checkout/own-keys.ts";
import { printCommit } from "../checkout/print-commit.ts";
import type { RolloutOfBundle } from "../checkout/rollout-files.ts";
import type { SigningContext } from "../checkout/signing-context.ts";
import type { Move } from "../checks/moves/find-moves.ts";
import { verifyImageSignatures } from "../features/images/verify-signatures.ts";
import { judgeByPolicies } from "../features/policies/enforce-policies.ts";
import { type ChangeLine, foldLongValues } from "../inspect/field-changes.ts";
import type { RootChain } from "../sign/root-chain.ts";
import { firstRolloutYaml } from "./first-files.ts";
import type { ReleasePlan } from "./plan-release.ts";
import { compareWithWaiting } from "./signatures/next-signer.ts";

export interface ReleaseReview {
  moves: readonly Move[];
  /** These rollout files get the version, or a further signature. */
  toSign: readonly RolloutOfBundle[];
}

/** Checks a folder that makes no new version. Throws if a policy or cosign refuses its content. */
export async function checkContent(
  { context, checkout }: SigningContext,
  { built, draft }: Pick<ReleasePlan, "built" | "draft">,
): Promise<{ notes: string[]; warnings: string[] }> {
  const { notes, warnings, faults } = await judgeByPolicies(context, checkout.repository, built);
  if (faults.length > 0) throw combineErrors(faults);
  const ofCosign = await verifyImageSignatures(context, draft, built.manifest);
  return { notes: [...notes, ...ofCosign.notes], warnings: [...warnings, ...ofCosign.warnings] };
}

/** `changes` and `effects` are the lines that `skerry plan` would show. */
interface ShownRelease {
  review: ReleaseReview;
  changes: readonly ChangeLine[];
  effects: readonly string[];
  stops?: string | undefined;
}

export async function printRelease(
  signing: SigningContext,
  roots: RootChain,
  plan: ReleasePlan,
  shown: ShownRelease,
): Promise<void> {
  signing.context.print(shown.stops ?? [], plan.summary ?? []);
  await printDelegation(signing, roots, plan);
  printVersion(signing, plan, shown);
  if (!plan.isPublished) await compareWithWaiting(signing, plan, bundleRule(plan.root, plan.name));
  await printRollouts(signing, plan, shown);
}

async function printDelegation(signing: SigningContext, roots: RootChain, plan: ReleasePlan): Promise<void> {
  const { name, root, newDelegation } = plan;
  if (newDelegation === null) return;
  await printNextRoot(signing, roots, root, newDelegation);
  const { threshold } = newDelegation;
  const hasVersions = plan.isPublished || plan.before !== null;
  if (hasVersions && threshold > (delegationFor(roots.newest.document, name)?.threshold ?? threshold)) {
    const note = `sites keep the version of ${name} that they run, but accept no other with fewer than ${threshold} signatures`;
    signing.context.printNotes("warning", [note]);
  }
}

function printVersion({ context, dryRun }: SigningContext, plan: ReleasePlan, shown: ShownRelease): void {
  const { name, version, before } = plan;
  const changes = before === null ? "" : `, with these changes since ${before.manifest.version}`;
  context.print(`${plan.isPublished ? "use the published" : "sign"} ${name}@${version}${changes}:`);
  // The whole content of a first version would fill the terminal.
  const lines = shown.changes.filter(({ weight }) => weight !== "log" && (before !== null || weight !== "field"));
  const diff = shellLine("skerry", "bundle", "diff", `${name}@${before?.manifest.version}`, `${name}@${version}`);
  const shownBy = `\`${dryRun && !plan.isPublished ? "skerry plan" : diff}\``;
  context.print(foldLongValues(lines, shownBy).map(({ text }) => `  ${text}`));
}

/** Anyone who can push can change a rollout file, so its signers are shown the whole file. */
async function printRollouts(signing: SigningContext, plan: ReleasePlan, shown: ShownRelease): Promise<void> {
  const { toSign } = shown.review;
  const { context } = signing;
  const { version, draft } = plan;
  const sources = await pathsToCommit(signing.checkout, draft);
  await printCommit(signing, [...sources, ...rootFilesOf(plan), ...toSign.map(({ file }) => file)], draft.edits);
  for (const rollout of plan.outdated) {
    const { file, deployed, written } = rollout;
    context.print(`roll out with ${file}: ${deployed ?? "new"} -> ${version}`);
    if (deployed !== null && written !== deployed && written !== version)
      context.printNotes("warning", [`${version} replaces the version ${written} that you have written into ${file}`]);
  }
  context.print(shown.effects.map((line) => `  ${line}`));
  for (const rollout of rolloutRule(plan.root) === null ? [] : toSign) {
    const lines = nextRollout(plan, rollout).trimEnd().split(/\r?\n/);
    context.print(
      `sign ${rollout.file}:`,
      lines.map((line) => `  ${line}`),
    );
  }
}

/** Only a release that can sign a root commits the root's files. */
export function rootFilesOf({ root, name, newDelegation, before, delegates }: ReleasePlan): string[] {
  return newDelegation !== null || before === null || delegates ? rootPaths(delegationFor(root, name)) : [];
}

export function bundleRule(root: RootDocument, name: string): SigningRule {
  return { root, role: requireDelegation(root, name, `root/${root.number}.json`), namespace: BUNDLE_NAMESPACE };
}

export function nextRollout({ name, version, built }: ReleasePlan, { text, firstText }: RolloutOfBundle): string {
  const next = withVersion(text ?? firstText ?? firstRolloutYaml(name, version), version);
  // A removal has no variables, and the hub refuses values for variables that do not exist.
  const dropsValues = built.manifest.remove === true && /^values:/m.test(next);
  return dropsValues ? editYaml(next, (yaml) => yaml.delete("values")) : next;
}
