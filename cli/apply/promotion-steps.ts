/** This file starts and withdraws versions that have waited, and explains those that still wait. */

import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { needsPerson } from "../../shared/promotion/decide.ts";
import { rolloutsToStart, waitingText } from "../../shared/promotion/waiting-text.ts";
import { causeTrailers } from "../../shared/source/cause-trailer.ts";
import { saveDraft } from "../checkout/draft.ts";
import type { SigningContext } from "../checkout/signing-context.ts";
import type { BuiltRelease } from "../release/plan-release.ts";
import { bundleRule } from "../release/review-release.ts";
import { type Comparison, keysOfRule, type Step, someOf, withOneSigner } from "./comparison.ts";
import { type RolloutPromotion, startsNewVersion } from "./promotions.ts";
import { keysToMove, versionStep, writeVersion } from "./rollout-edits.ts";
import type { RunPreview } from "./run-preview.ts";
import { saveWaitingFile } from "./waiting-files.ts";

/** Does what is left once the folder's content is published. */
export async function promoteWaiting(
  comparison: Comparison,
  release: BuiltRelease,
  promotions: readonly RolloutPromotion[],
  runs: RunPreview,
): Promise<void> {
  for (const promotion of promotions.filter((each) => !startsNewVersion(each))) {
    const step = await promotionStep(comparison, release, promotion, runs);
    if (step !== null && !(await comparison.step(step))) return;
  }
  await noteWaiting(comparison, release, promotions);
}

/** Returns null if neither the rollout's file nor its list changes. */
async function promotionStep(
  comparison: Comparison,
  release: BuiltRelease,
  promotion: RolloutPromotion,
  runs: RunPreview,
): Promise<Step | null> {
  const { signing } = comparison;
  const { rollout, list, listBefore } = promotion;
  const { name, file, spec } = rollout;
  const { version } = promotion.version;
  if (version === spec.version) return withdrawalStep(comparison, release, promotion);
  const step = await versionStep(comparison, { ...rollout, spec: { ...spec, version } }, release.history, runs);
  const started = listBefore.waiting.filter((each) => !list.waiting.includes(each));
  const merges = started.toReversed().flatMap((each) => each.merges);
  return {
    ...step,
    effects: [`${version} was merged earlier, and has waited for its turn`, ...step.effects],
    paths: [file, ...release.draft.paths],
    keys: keysToMove(comparison, spec.bundle),
    isScheduled: true,
    take: async () => {
      await commitLock(signing, release);
      await saveWaitingFile(signing, name, list);
      await writeVersion(
        comparison,
        rollout,
        version,
        `Roll out ${spec.bundle} ${version}`,
        causeTrailers(name, merges),
      );
    },
  };
}

function withdrawalStep(
  { signing }: Comparison,
  release: BuiltRelease,
  { rollout, list, newVersion }: RolloutPromotion,
): Step | null {
  const { name: bundle, root, draft } = release;
  const { checkout } = signing;
  const waiting = rollout.waiting.map(({ manifest }) => manifest.version);
  const left = list.waiting.map(({ version }) => version);
  // If a version was added, the step that has published it has also written the list.
  if (equalJson(waiting, left) || newVersion !== null) return null;
  const dropped = someOf(waiting.filter((version) => !left.includes(version)));
  return {
    title: `withdraw ${bundle} ${dropped}, which no site of ${rollout.name} has got`,
    effects: [`${rollout.name}: stays at ${rollout.spec.version}, and its run is left alone`],
    paths: draft.paths,
    keys: [keysOfRule(signing, bundle, withOneSigner(bundleRule(root, bundle)))],
    take: async () => {
      await commitLock(signing, release);
      await checkout.commit([await saveWaitingFile(signing, rollout.name, list)], `Withdraw ${bundle} ${dropped}`);
      await checkout.push();
    },
  };
}

/** After a revert, the lock needs the images again that the reverted change had replaced. */
async function commitLock({ context, checkout }: SigningContext, { name, draft }: BuiltRelease): Promise<void> {
  await saveDraft(draft, context.journal);
  await checkout.commit([...draft.edits.keys()], `Lock the sources of ${name}`);
}

async function noteWaiting(
  { hub, notice, signing }: Comparison,
  { name: bundle, draft }: BuiltRelease,
  promotions: readonly RolloutPromotion[],
): Promise<void> {
  const after = (name: string): string[] =>
    promotions.find((each) => each.name === name)?.rollout.spec.after?.map((each) => each.rollout) ?? [];
  for (const { name, rollout, version: present, waiting, wait } of promotions) {
    const version = waiting.at(-1)?.version;
    if (wait === null || version === undefined) continue;
    const run = (await hub?.readRuns(name))?.findLast((each) => each.rollout === name);
    const endsAt = run?.version === present.version ? (run.forecast?.end ?? undefined) : undefined;
    const rollouts = rolloutsToStart(name, promotions, after);
    const facts = { bundle, rollout: name, version, present: present.version, wait, endsAt, rollouts };
    const { message, next } = waitingText(facts, signing.context.now);
    const place = promotions.length > 1 ? `in the rollout ${name}, ` : "";
    notice(needsPerson(wait) ? "waiting" : "later", [...draft.paths, rollout.file], `${place}${message} ${next}`);
  }
}
