/** This file checks the rollout files that no release changes, and what people have deleted. */

import { existsSync } from "node:fs";
import { join } from "node:path";
import { type Rollout } from "../../shared/documents/rollout.ts";
import { AppError, formatError } from "../../shared/errors.ts";
import { openRolloutFile } from "../../shared/repository/open-rollout-file.ts";
import { isHigherVersion } from "../../shared/semver.ts";
import { formatCount } from "../../shared/texts/labels.ts";
import { ErrorList } from "../build/error-list.ts";
import { rolloutRule } from "../checkout/half-signed.ts";
import { missingSigners } from "../checkout/own-keys.ts";
import { namedVersions, rolloutsOf } from "../checkout/rollout-files.ts";
import { allVersions, type BundleHistory, readHistory, readNewestManifests } from "../git/bundle-history.ts";
import { findBlobs } from "../git/repository.ts";
import { findVersion } from "../inspect/versions.ts";
import { stepBackWarnings } from "../release/versions/step-back.ts";
import { readSignedDocument, writeUnsigned } from "../sign/signed-files.ts";
import { draftAuthorization } from "../sign/write-rollout-authorization.ts";
import { attempt, type Comparison, keysOfRule, type Step, someOf } from "./comparison.ts";
import { type OpenRollout, type SourceFolder } from "./fleet-files.ts";
import { RunPreview } from "./run-preview.ts";
import { describeVersion, moveTitle } from "./version-text.ts";

export async function compareRollouts(
  comparison: Comparison,
  rollouts: readonly OpenRollout[],
  folders: readonly SourceFolder[],
  runs: RunPreview,
): Promise<void> {
  const histories = new Map<string, BundleHistory>();
  for (const rollout of rollouts) {
    const { name, file, spec, where } = rollout;
    const { bundle, version } = spec;
    noteAwaited(comparison, rollout, rollouts, folders);
    if (runs.starting.has(name)) continue;
    await attempt(comparison, [file], async () => {
      const history = histories.get(bundle) ?? (await readHistory(comparison.signing.checkout.repository, bundle));
      histories.set(bundle, history);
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

/** Returns null if the file is new, or was not valid. */
export async function rolloutAtBase({ signing, base }: Comparison, file: string): Promise<Rollout | null> {
  const [bytes] = await findBlobs(signing.checkout.repository.folder, [`${base}:${file}`]);
  return bytes ? await new ErrorList().attempt<Rollout | null>(() => openRolloutFile(bytes, file).spec, null) : null;
}

async function compareRollout(
  comparison: Comparison,
  rollout: OpenRollout,
  { versions }: BundleHistory,
  runs: RunPreview,
): Promise<void> {
  const { signing, changed } = comparison;
  const { file, spec } = rollout;
  const authorization = await authorizationStep(comparison, rollout);
  if (!changed.has(file) && authorization === null) return noteRefusal(comparison, rollout);
  const from = (await rolloutAtBase(comparison, file))?.version;
  const [before = null, after] = await Promise.all(
    [from, spec.version].map(async (version = "") =>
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
  await warnOfTakenBack(comparison, rollout, from);
  for (const warning of isRollback ? stepBackWarnings(versions, from ?? "", spec.version) : [])
    comparison.notice("warning", [file], warning);
  await comparison.step({
    title: moveTitle(spec.bundle, from, spec.version, isRollback),
    changes: from === spec.version ? [] : describeVersion(before, after),
    effects: [await runs.describe(rollout, after, [], isRollback)],
    isRollback,
    paths: [file],
    ...authorization,
  });
}

/** A promotion may name a version that this rollout or another one has taken back. */
async function warnOfTakenBack(
  { signing, hub, notice }: Comparison,
  { file, spec }: OpenRollout,
  from?: string,
): Promise<void> {
  const { bundle, version } = spec;
  for (const other of await rolloutsOf(signing.checkout, bundle)) {
    const named = from === version ? [] : await namedVersions(signing.checkout.repository.folder, other.file);
    const wentBack = named.some(
      (each, index) => each.version === version && isHigherVersion(version, named[index - 1]?.version ?? ""),
    );
    if (
      wentBack ||
      hub?.rollouts.some((each) => each.name === other.name && each.version === version && each.isStopped)
    )
      notice("warning", [file], `${file} names ${version}, which was taken back in the rollout ${other.name}`);
  }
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

function noteRefusal({ hub, notice }: Comparison, { name, file, spec }: OpenRollout): void {
  const seen = hub?.rollouts.find((each) => each.name === name && each.version === spec.version);
  if (seen?.isStopped)
    notice(
      "waiting",
      [file],
      `${file} names ${spec.version}, which is stopped at the hub. Revert or correct its change in a pull request, or run \`skerry rollout start ${name} --reason TEXT\``,
    );
  else if (seen?.refused) notice("waiting", [file], `the hub starts no run for ${file}: ${seen.refused}`);
}

/** The hub would let such a run wait for ever. */
function noteAwaited(
  { notice }: Comparison,
  rollout: OpenRollout,
  all: readonly OpenRollout[],
  folders: readonly SourceFolder[],
): void {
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
export async function noteDeletions(
  { signing, hub, changed, notice }: Comparison,
  folders: readonly SourceFolder[],
  runs: RunPreview,
): Promise<void> {
  const { repository } = signing.checkout;
  const exists = (path: string): boolean => existsSync(join(repository.folder, path));
  for (const { name, remove, source } of await readNewestManifests(repository)) {
    if (exists(`${source.path}/bundle.yaml`) || folders.some((each) => each.source.name === name)) continue;
    const sites = (await runs.fleet()).sites.filter((site) => site.runs.some(({ bundle }) => bundle === name));
    if (remove === true || (hub !== null && sites.length === 0)) continue;
    const where = hub === null ? "its sites" : formatCount(sites.length, "site");
    notice(
      "waiting",
      [source.path],
      `${name} keeps running at ${where}, although ${source.path} is deleted. To remove it, keep the folder and its rollout files, and replace \`content\` in bundle.yaml with \`remove: true\``,
    );
  }
  for (const file of changed) {
    const name = /^rollouts\/(.+)\.yaml$/.exec(file)?.[1];
    if (name !== undefined && !exists(file))
      notice("warning", [file], `without ${file}, its sites keep what they run, until another rollout selects them`);
  }
}
