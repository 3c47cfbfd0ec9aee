/** This file shows a planned release, before anything is written or signed. */

import { delegationFor } from "../../shared/contract/documents/root.ts";
import { shellLine } from "../../shared/shell-line.ts";
import { pathsToCommit } from "../checkout/draft.ts";
import { printNextRoot } from "../checkout/extend-root.ts";
import { rolloutRule } from "../checkout/half-signed.ts";
import { printCommit } from "../checkout/print-commit.ts";
import type { SigningContext } from "../checkout/signing-context.ts";
import { foldLongValues } from "../inspect/field-changes.ts";
import type { ReleaseAction, Step } from "../plan/plan.ts";
import type { RootChain } from "../sign/root-chain.ts";
import type { BuiltRelease } from "./build-release.ts";
import { bundleRule, type ReleaseOrder, rootFilesOf } from "./run-release.ts";
import { compareWithWaiting } from "./signatures/next-signer.ts";

export interface ShownRelease extends Step {
  action: ReleaseAction;
}

/** Returns the warnings, which would scroll away above a long diff. */
export async function printRelease(
  signing: SigningContext,
  roots: RootChain,
  step: ShownRelease,
  { summary, rollouts }: BuiltRelease,
  order: ReleaseOrder,
): Promise<string[]> {
  const { context, checkout } = signing;
  const { action } = step;
  const { version, isPublished } = action;
  const { name, root, draft } = action.build;
  context.print(step.stops ?? [], summary ?? []);
  const warnings = await printDelegation(signing, roots, action);
  printVersion(signing, step);
  if (!isPublished) await compareWithWaiting(signing, action, bundleRule(root, name));
  if (!isPublished && signing.publishes === "nothing") context.print(laterSigners(action));
  const files = action.rollouts.map(({ file }) => file);
  const sources = await pathsToCommit(checkout, draft);
  await printCommit(signing, [...sources, ...rootFilesOf(action, order), ...files], draft.edits);
  for (const { file, deployed, written } of rollouts.filter((each) => files.includes(each.file))) {
    if (deployed === version) continue;
    context.print(`roll out with ${file}: ${deployed ?? "new"} -> ${version}`);
    if (deployed !== null && written !== deployed && written !== version)
      warnings.push(`${version} replaces the version ${written} that you have written into ${file}`);
  }
  context.print(indented(step.effects));
  // Anyone who can push can change a rollout file, so its signers are shown the whole file.
  for (const { file, text } of rolloutRule(root) === null ? [] : action.rollouts)
    context.print(`sign ${file}:`, indented(text.trimEnd().split(/\r?\n/)));
  return warnings;
}

/** The keys that a person has named for a proposal sign only its root. */
function laterSigners({ build: { root, name }, version }: ReleaseAction): string[] {
  const { keys, threshold } = bundleRule(root, name).role;
  if (threshold === 1) return [];
  return [
    `${name}@${version} is signed only after the merge, and then needs ${threshold} of the keys ${keys.join(", ")}. Each signs with \`skerry apply\`, in a job of the pipeline or by hand`,
  ];
}

function indented(lines: readonly string[]): string[] {
  return lines.map((line) => `  ${line}`);
}

async function printDelegation(signing: SigningContext, roots: RootChain, action: ReleaseAction): Promise<string[]> {
  const { name, root, newDelegation } = action.build;
  if (newDelegation === null) return [];
  await printNextRoot(signing, roots, root, newDelegation);
  const { threshold } = newDelegation;
  const hasVersions = action.isPublished || action.before !== null;
  if (!hasVersions || threshold <= (delegationFor(roots.newest.document, name)?.threshold ?? threshold)) return [];
  return [
    `sites keep the version of ${name} that they run, but accept no other with fewer than ${threshold} signatures`,
  ];
}

function printVersion({ context, dryRun }: SigningContext, { action, changes = [] }: ShownRelease): void {
  const { build, version, before, isPublished } = action;
  const { name } = build;
  const since = before === null ? "" : `, with these changes since ${before.manifest.version}`;
  context.print(`${isPublished ? "use the published" : "sign"} ${name}@${version}${since}:`);
  // The whole content of a first version would fill the terminal.
  const lines = changes.filter(({ weight }) => weight !== "log" && (before !== null || weight !== "field"));
  const diff = shellLine("skerry", "bundle", "diff", `${name}@${before?.manifest.version}`, `${name}@${version}`);
  const shownBy = `\`${dryRun && !isPublished ? "skerry plan" : diff}\``;
  context.print(indented(foldLongValues(lines, shownBy).map(({ text }) => text)));
}
