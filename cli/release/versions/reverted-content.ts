import { jsonPointer } from "../../../shared/contract/documents/validate.ts";
import { listFirst } from "../../../shared/list-first.ts";
import { isHigherVersion } from "../../../shared/semver.ts";
import { sourceRevertCommand } from "../../../shared/texts/source-revert.ts";
import { askHub } from "../../agents/ask-hub.ts";
import type { Harm } from "../../build/harms.ts";
import { namedVersions } from "../../checkout/rollout-files.ts";
import type { SigningContext } from "../../checkout/signing-context.ts";
import type { CliContext } from "../../context.ts";
import { type BundleVersion, changesBetween } from "../../inspect/diff-bundles.ts";
import { findVersion } from "../../inspect/versions.ts";
import type { ReleasePlan } from "../plan-release.ts";
import { hasContentOf } from "./choose-version.ts";

/** The build fills these in, so they stay when a person takes a change out of the sources. */
const OF_THE_BUILD =
  /^bundle\.json \/(?:floor|from|minAgent|health\/(?:holdFor|checks))|\/imagePullPolicy |skerry\.dev(?:~1|\/)restart/;

/**
 * Finds what a release brings back although people have taken it back, by a rollout file or at the
 * hub. A fix may keep most of such a change, so one name accepts all of a reverted version.
 */
export async function revertedContent({ context, checkout }: SigningContext, plan: ReleasePlan): Promise<Harm[]> {
  const { name, version, history, outdated } = plan;
  const { repository } = checkout;
  const manifests = new Map(history.versions.map(({ manifest }) => [manifest.version, manifest]));
  const harms: Harm[] = [];
  const atHub = manifests.size > 1 && outdated.length > 0 ? await stoppedRollouts(context) : new Map<string, string>();
  for (const rollout of outdated) {
    const named = (await namedVersions(repository.folder, rollout.file))
      .map((each) => each.version)
      .filter((each) => manifests.has(each));
    const [present, previous] = named;
    if (present === undefined || previous === undefined) continue;
    const reverted = named.filter(
      (each, index) => isHigherVersion(each, named[index - 1] ?? "") && named.indexOf(each) === index,
    );
    const stable = atHub.get(rollout.name);
    // If the file names the stable version, only a change of values was stopped.
    const isStopped = stable !== undefined && stable !== present;
    const last = isStopped ? present : reverted[0] === previous ? previous : undefined;
    const good = isStopped ? (manifests.has(stable) ? stable : previous) : present;
    if (isStopped) reverted.unshift(...named.slice(0, Math.max(1, named.indexOf(good))));
    // A person who names the reverted version itself wants to try it again.
    if (reverted.includes(version)) continue;
    const same = reverted.flatMap((each) => manifests.get(each) ?? []).find((each) => hasContentOf(plan, each));
    const how = isStopped ? "reverted or aborted" : "reverted";
    const refuse = (bad: string, message: string): void => {
      const command = sourceRevertCommand({ bundle: name, versions: [bad], to: good });
      const fix =
        bad === last ? `take it out of main with \`${command}\`` : `take that change out of ${plan.draft.path}`;
      harms.push({ kind: "reverted", subject: bad, message, fix });
    };
    if (same !== undefined)
      refuse(same.version, `${name} ${version} has the content of ${same.version}, which was ${how}`);
    // Only the next version after a rollback is compared field by field.
    if (same !== undefined || last === undefined) continue;
    const [before, bad] = [await findVersion(repository, name, good), await findVersion(repository, name, last)];
    const kept = keptChanges(plan.built, before, bad);
    if (kept.length > 0)
      refuse(last, `${name} ${version} still has a change of ${last}, which was ${how}: ${listFirst(kept, 3)}`);
  }
  return harms;
}

/** Maps each rollout whose version is stopped to its stable version, or to an empty text. */
async function stoppedRollouts(context: CliContext): Promise<Map<string, string>> {
  const { rollouts = [] } = (await askHub(context, (hub) => hub.rolloutsWithoutRuns())) || {};
  return new Map(
    rollouts.filter(({ isStopped }) => isStopped).map(({ name, stable }) => [name, stable?.version ?? ""]),
  );
}

function keptChanges(next: BundleVersion, good: BundleVersion, bad: BundleVersion): string[] {
  const present = changedFields(good, next);
  return [...changedFields(good, bad)]
    .filter(([field, value]) => present.get(field) === value && !OF_THE_BUILD.test(`${field} ${value}`))
    .map(([field]) => field);
}

/** Maps the name of each changed field, or of a new or deleted object, to what it has become. */
export function changedFields(before: BundleVersion, after: BundleVersion): Map<string, string> {
  return new Map(
    changesBetween(before, after).flatMap(({ name, action, fields }): [string, string][] =>
      action === "change"
        ? fields.map((field) => [`${name} ${jsonPointer(field.path)}`, JSON.stringify(field.after ?? null)])
        : [[name, action]],
    ),
  );
}
