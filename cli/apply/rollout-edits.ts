/** This file checks the rollout files that no release changes, and what people have deleted. */

import { existsSync } from "node:fs";
import { join } from "node:path";
import type { RolloutList } from "../../shared/contract/api/fleet.ts";
import { AppError, formatError } from "../../shared/errors.ts";
import { isHigherVersion } from "../../shared/semver.ts";
import { APPLY_TRAILER } from "../../shared/source/cause-trailer.ts";
import { formatCount } from "../../shared/texts/labels.ts";
import { sourceAt } from "../build/content/source-paths.ts";
import { withVersion } from "../checkout/edit-yaml.ts";
import { rolloutRule } from "../checkout/half-signed.ts";
import { missingSigners } from "../checkout/own-keys.ts";
import { allVersions, type BundleHistory, readHistory, readNewestManifests } from "../git/bundle-history.ts";
import { gitText } from "../git/run-git.ts";
import { weighted } from "../inspect/field-changes.ts";
import { findVersion } from "../inspect/versions.ts";
import { describeVersion, stopSentence } from "../release/describe-version.ts";
import { bundleRule } from "../release/review-release.ts";
import { readSignedDocument, writeJournaled, writeUnsigned } from "../sign/signed-files.ts";
import { draftAuthorization, writeRolloutAuthorization } from "../sign/write-rollout-authorization.ts";
import { requireChecks } from "./check-bridge.ts";
import {
  attempt,
  type Comparison,
  keysOfRule,
  type NeededKey,
  type OpenRollout,
  type Step,
  someOf,
  withOneSigner,
} from "./comparison.ts";
import { describeMove, moveTitle } from "./describe-move.ts";
import { diffAtSites } from "./describe-sites.ts";
import { rolloutAtBase } from "./fleet-files.ts";
import { obstacleTo, returnableVersions, rollbackAdvice, rollbackRemarks, trackRollouts } from "./rollbacks.ts";
import { RunPreview } from "./run-preview.ts";
import { otherRollouts } from "./unreached-sites.ts";

export async function compareRollouts(comparison: Comparison, runs: RunPreview): Promise<void> {
  const { rollouts, folders } = comparison;
  const histories = new Map<string, BundleHistory>();
  for (const rollout of rollouts) {
    const { name, file, spec, where } = rollout;
    const { bundle, version } = spec;
    noteAwaited(comparison, rollout);
    if (runs.starting.has(name)) continue;
    await attempt(comparison, [file], async () => {
      const history = histories.get(bundle) ?? (await readHistory(comparison.signing.checkout.repository, bundle));
      histories.set(bundle, history);
      const hasFolder = folders.some(({ source, rollouts: own }) => own?.includes(rollout) ?? source.name === bundle);
      if (!hasFolder && (await revertHotfix(comparison, rollout, history, runs))) return;
      if (allVersions(history).some((each) => each.version === version))
        return await compareRollout(comparison, rollout, history, runs);
      const folder = folders.find(
        ({ source, rollouts: own }) => source.name === bundle && source.version === version && own?.length !== 0,
      );
      if (folder?.rollouts?.includes(rollout)) return;
      if (folder)
        return comparison.notice(
          "warning",
          [file],
          `the sites of ${file} get ${version} as soon as ${folder.path} is released`,
        );
      throw new AppError("not-found", `version ${version} of ${bundle} is not published`, {
        where: where("/version"),
        fix: `name a published version: ${someOf(allVersions(history).map((each) => each.version)) || "there is none yet"}`,
      });
    });
  }
}

/**
 * If a revert has deleted the folder of a hotfix, its rollout file may belong to no folder any
 * more. Returns true if that file is reverted.
 */
async function revertHotfix(
  comparison: Comparison,
  rollout: OpenRollout,
  history: BundleHistory,
  runs: RunPreview,
): Promise<boolean> {
  const { signing, notice } = comparison;
  const { folder } = signing.checkout.repository;
  const { name, file, spec } = rollout;
  const path = history.versions.find(({ manifest }) => manifest.version === spec.version)?.manifest.source.path;
  if (path === undefined || existsSync(join(folder, path, "bundle.yaml"))) return false;
  const [tracked] = await trackRollouts(folder, null, [rollout], history.versions);
  const target =
    tracked && returnableVersions(tracked).find(({ published }) => published?.manifest.source.path !== path);
  const keeps = `the sites of ${file} keep ${spec.version} from the deleted folder ${path}`;
  if (tracked?.change !== "reverted" || target === undefined || (await precedesUpgrade(folder, path))) {
    // The merge of a revert may have lost its mark.
    const hadFile = (await sourceAt({ folder, path, treeish: tracked?.present.commit ?? "HEAD" }))?.rollouts?.includes(
      name,
    );
    if (hadFile && target) notice("waiting", [path], `${keeps}. Write the version that they should run into that file`);
    return false;
  }
  const obstacle = await obstacleTo(comparison, tracked, target, runs);
  if (obstacle !== null) {
    const advice = [
      "Promote a newer version, or undo the change inside that folder instead",
      ...rollbackAdvice(file, obstacle.rollback),
    ];
    notice("waiting", [path], [`${keeps}, because ${obstacle.why}`, ...advice].join(". "));
    return false;
  }
  const { version } = target;
  const step = await versionStep(comparison, { ...rollout, spec: { ...spec, version } }, history, runs);
  await comparison.step({
    ...step,
    effects: [...step.effects, ...(await rollbackRemarks(comparison, tracked, version, runs))],
    paths: [file, path],
    keys: keysToMove(comparison, spec.bundle),
    take: () => writeVersion(comparison, rollout, version, `Revert to ${spec.bundle} ${version}`),
  });
  return true;
}

/** Lists the keys that a job needs to write a published version into a rollout file. */
export function keysToMove({ signing, roots }: Comparison, bundle: string): NeededKey[] {
  const root = roots.newest.document;
  const rule = rolloutRule(root);
  return [
    keysOfRule(signing, bundle, withOneSigner(bundleRule(root, bundle))),
    ...(rule === null ? [] : [keysOfRule(signing, "rollout files", rule)]),
  ];
}

/** Writes the version into the rollout file, and pushes that with all changes in its folder. */
export async function writeVersion(
  { signing, roots }: Comparison,
  { name, file, text }: OpenRollout,
  version: string,
  subject: string,
  trailers: readonly string[] = [],
): Promise<void> {
  const { context, checkout, keys } = signing;
  const { folder } = checkout.repository;
  const rule = rolloutRule(roots.newest.document);
  await writeJournaled(join(folder, file), withVersion(text, version), context.journal);
  if (rule !== null)
    await keys.sign(await writeRolloutAuthorization(folder, name, roots.newest, context.journal), rule);
  await checkout.commit(["rollouts"], subject, undefined, trailers);
  await checkout.push();
}

/**
 * A revert without `APPLY_TRAILER` in its history is from a time when `apply` ignored the revert of
 * a hotfix. The sites may have run that hotfix for months since, so they must not roll back now.
 */
async function precedesUpgrade(folder: string, deleted: string): Promise<boolean> {
  const revert = await gitText(folder, ["rev-list", "-1", "--first-parent", "HEAD", "--", deleted]);
  return (await gitText(folder, ["rev-list", "-1", `--grep=^${APPLY_TRAILER}$`, revert])) === "";
}

async function compareRollout(
  comparison: Comparison,
  rollout: OpenRollout,
  history: BundleHistory,
  runs: RunPreview,
): Promise<void> {
  const authorization = await authorizationStep(comparison, rollout);
  if (comparison.changed.has(rollout.file) || authorization !== null) {
    await comparison.step({ ...(await versionStep(comparison, rollout, history, runs)), ...authorization });
    return;
  }
  // The hub was asked before this job published the version.
  if (runs.planned.has(`${rollout.spec.bundle}@${rollout.spec.version}`)) return;
  const refusal = refusalOf(comparison.hub, rollout);
  // The sites keep a stable version that another rollout has stopped. The scheduled job goes on to
  // compare each site, so it fails only if one of them lacks the version.
  const seen = comparison.hub?.rollouts.find(({ name }) => name === rollout.name);
  const isKept = seen?.refused === null && seen.candidate === null && seen.stable?.version === rollout.spec.version;
  if (refusal !== null)
    comparison.notice(isKept || comparison.catchesUp ? "warning" : "waiting", [rollout.file], refusal);
}

/** A new file is compared with the bundle's newest version. */
export async function versionStep(
  comparison: Comparison,
  rollout: OpenRollout,
  history: BundleHistory,
  runs: RunPreview,
): Promise<Step> {
  const { signing } = comparison;
  const { name, file, spec } = rollout;
  const { versions } = history;
  const atBase = await rolloutAtBase(comparison, file);
  const from = atBase?.version;
  const since = from ?? versions[0]?.manifest.version;
  const [before = null, after] = await Promise.all(
    [since, spec.version].map(async (version = "") =>
      versions.some(({ manifest }) => manifest.version === version)
        ? await findVersion(signing.checkout.repository, spec.bundle, version)
        : null,
    ),
  );
  if (!after)
    throw new AppError("not-found", `the branch of ${spec.bundle} no longer has the content of ${spec.version}`, {
      where: file,
      fix: "name a newer version",
    });
  const isRollback = isHigherVersion(from ?? "", spec.version);
  const sources = comparison.folders.map(({ source }) => source).filter(({ name: bundle }) => bundle === spec.bundle);
  const acceptance = { file, names: sources.flatMap((each) => each.acceptance.names) };
  const mayBeSkipped = sources.some((each) => each.mayBeSkipped);
  const given = { after, isPublished: true, folder: null, acceptance, mayBeSkipped, history, rollouts: [rollout] };
  await requireChecks(
    comparison,
    { ...given, before: atBase === null ? after : before, isKnownGood: isRollback, paths: [file] },
    { draft: null, root: comparison.roots.newest.document, mirror: {} },
    runs,
  );
  const move = {
    before,
    after,
    target: after,
    history,
    by: isRollback ? "rollback" : "person",
    paths: [file],
  } as const;
  const { schedule, sites, preface, changes, rollsBack } = await describeMove(comparison, rollout, move, runs);
  // The sites of a new file may have the bundle from another file.
  const old =
    atBase === null && sites.length > 0 ? (sites.find((site) => site.before.version)?.before.version ?? after) : before;
  const isSame = since === spec.version && sites.length === 0;
  const lines = isSame ? [] : describeVersion(old, after, history, diffAtSites(sites));
  const change = { moved: [name], before, after, isRevert: isRollback, paths: [file] };
  return {
    title: moveTitle(spec.bundle, from, spec.version, rollsBack),
    bundle: spec.bundle,
    changes: [
      ...weighted(
        "vital",
        since === from || isSame || sites.length > 0 ? [] : [`compared with the newest version, ${since}:`],
      ),
      ...preface,
      ...lines,
      ...changes,
    ],
    effects: [schedule, ...(from === spec.version ? [] : await otherRollouts(comparison, change, runs))],
    rollsBack,
    stops: isRollback || atBase === null ? undefined : stopSentence(before, after, [atBase.values, spec.values]),
    paths: [file],
  };
}

/** Returns null unless the root has the role `move`, and the file lacks its signatures. */
async function authorizationStep(
  { signing, roots }: Comparison,
  { name }: OpenRollout,
): Promise<Pick<Step, "keys" | "take"> | null> {
  const { context, checkout, keys } = signing;
  const rule = rolloutRule(roots.newest.document);
  if (rule === null) return null;
  const { file, content } = await draftAuthorization(checkout.repository.folder, name, roots.newest);
  const signed = content === null ? await readSignedDocument(file) : null;
  if (signed !== null && missingSigners(signed, rule) === null) return null;
  return {
    keys: [keysOfRule(signing, "rollout files", rule)],
    take: async () => {
      if (content !== null) await writeUnsigned(file, content, context.journal);
      await keys.sign(file, rule);
      await checkout.commit(["rollouts"], `Authorize the rollout ${name}`);
      await checkout.push();
    },
  };
}

/** Returns null unless the hub has read the file's version, and gives it to no further site. */
export function refusalOf(hub: Pick<RolloutList, "rollouts"> | null, { name, file, spec }: OpenRollout): string | null {
  const seen = hub?.rollouts.find((each) => each.name === name && each.version === spec.version);
  if (seen?.isStopped)
    return `${file} names ${spec.version}, which is stopped at the hub. Revert or correct its change in a pull request`;
  return seen?.refused ? `the hub starts no run for ${file}: ${seen.refused}` : null;
}

/** The hub would let such a run wait for ever. */
function noteAwaited({ notice, rollouts: all, folders }: Comparison, rollout: OpenRollout): void {
  const ownerOf = (name: string): string | undefined =>
    folders.find(({ rollouts }) => rollouts?.some((each) => each.name === name))?.path;
  const { file, spec } = rollout;
  const own = ownerOf(rollout.name);
  for (const { rollout: name } of spec.after ?? []) {
    const other = ownerOf(name);
    if (all.every((each) => each.name !== name))
      notice(
        "warning",
        [file, `rollouts/${name}.yaml`],
        `${file} waits for the rollout ${name}, which has no valid file`,
      );
    else if (own !== undefined && other !== undefined && own !== other)
      notice(
        "error",
        [file, own],
        formatError(
          new AppError("config", `the rollout waits for ${name}, which never gets the versions of ${own}`, {
            where: rollout.where("/after"),
            fix: "remove `after` for as long as the file belongs to that folder",
          }),
        ),
      );
  }
}

/** Deleting files removes nothing from the sites, so that no mistake can empty the fleet. */
export async function noteDeletions({ signing, notice, folders }: Comparison, runs: RunPreview): Promise<void> {
  const { repository } = signing.checkout;
  const exists = (path: string): boolean => existsSync(join(repository.folder, path));
  for (const { name, remove, source } of await readNewestManifests(repository)) {
    if (exists(`${source.path}/bundle.yaml`) || folders.some((each) => each.source.name === name)) continue;
    const sites = (await runs.fleet()).sites.filter((site) => site.runs.some(({ bundle }) => bundle === name));
    if (remove === true || ((await runs.knowsSites()) && sites.length === 0)) continue;
    const where = sites.length === 0 ? "its sites" : formatCount(sites.length, "site");
    notice(
      "waiting",
      [source.path],
      `${name} keeps running at ${where}, although ${source.path} is deleted. To remove it, keep the folder and its rollout files, and replace \`content\` in bundle.yaml with \`remove: true\``,
    );
  }
}
