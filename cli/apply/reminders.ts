/** A warning that the released version gets too is no news, so a plan shows it only at its end. */

import { tryBuild } from "../build/build-bundle.ts";
import { ErrorList } from "../build/error-list.ts";
import type { SigningContext } from "../checkout/signing-context.ts";
import { judgeByPolicies } from "../features/policies/enforce-policies.ts";
import { readSignedHistory } from "../git/bundle-history.ts";
import { roomWarnings } from "../release/checks/room-warnings.ts";
import { checkSteps } from "../release/checks/step-warnings.ts";
import { plannedContent } from "../release/describe-version.ts";
import type { ReleasePlan } from "../release/plan-release.ts";
import { reviewRelease } from "../release/review-release.ts";
import type { Comparison } from "./comparison.ts";

/** Returns a context whose warnings are added to the list. */
export function collecting(signing: SigningContext, warnings: string[]): SigningContext {
  return { ...signing, context: { ...signing.context, printNotes: (_kind, notes) => void warnings.push(...notes) } };
}

/** Returns those of the warnings that a release without any change would get. */
export async function remindersAmong(
  warnings: readonly string[],
  { signing, roots }: Comparison,
  plan: ReleasePlan,
): Promise<Set<string>> {
  const { before, draft, version } = plan;
  if (before === null || warnings.length === 0) return new Set();
  const { repository } = signing.checkout;
  const { commit, path } = before.manifest.source;
  const old = { ...draft, treeish: commit, path, edits: new Map() };
  const known: string[] = [];
  const quiet = collecting(signing, known);
  // If the released version cannot be checked any more, all warnings count as new.
  await new ErrorList().attempt(async () => {
    const history = async (name: string) => (await readSignedHistory(repository, name, roots.chain)).signed;
    const { built } = await tryBuild(repository, old, plan.root, history, version);
    if (built === null) return;
    known.push(...roomWarnings(before, before, () => true));
    const upgrade = { before, after: plannedContent({ ...plan, built }), rollouts: plan.outdated, mayBeSkipped: true };
    if (!plan.isPublished) known.push(...(await checkSteps(quiet.context, repository, upgrade)).warnings);
    await judgeByPolicies(quiet.context, repository, built);
    await reviewRelease(quiet, { ...plan, built, draft: old, outdated: [], isRevert: true }, [], {});
  }, undefined);
  const withoutLines = (text: string): string => text.replaceAll(/(?<=\.\w+):\d+\b(?![.\w])/g, "");
  const texts = new Set(known.map(withoutLines));
  return new Set(warnings.filter((text) => texts.has(withoutLines(text))));
}
