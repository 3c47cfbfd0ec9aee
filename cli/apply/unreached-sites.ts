/** This file names the sites that a change misses, because their version does not get it. */

import { join } from "node:path";
import { jsonPointer } from "../../shared/contract/documents/validate.ts";
import { isJsonObject, type JsonObject, objectAt } from "../../shared/kubernetes/kube-object.ts";
import { listFirst } from "../../shared/list-first.ts";
import { objectsByName } from "../../shared/mirror/compare-versions.ts";
import { changedFields } from "../../shared/promotion/stopped-changes.ts";
import { isHigherVersion } from "../../shared/semver.ts";
import { readYamlDocuments } from "../../shared/yaml/yaml-documents.ts";
import { isHotfix, SHARED_FILES } from "../build/content/hotfix-files.ts";
import { ErrorList } from "../build/error-list.ts";
import { readHistory } from "../git/bundle-history.ts";
import { remembered } from "../git/git-session.ts";
import { findBlobs } from "../git/repository.ts";
import { type BundleVersion, changesField, diffObjects } from "../inspect/diff-bundles.ts";
import { fieldChanges } from "../inspect/field-changes.ts";
import { findVersion } from "../inspect/versions.ts";
import type { BuiltRelease } from "../release/plan-release.ts";
import { readTextOrEmpty } from "../sign/signed-files.ts";
import { publishedVersion } from "./choose-versions.ts";
import { type Comparison, type OpenRollout, type SourceFolder, someOf, touches } from "./comparison.ts";
import { rolloutAtBase } from "./fleet-files.ts";
import type { RunPreview } from "./run-preview.ts";
import { isSelected } from "./site-moves.ts";

interface Change {
  /** These rollouts get the change. */
  moved: readonly string[];
  before: BundleVersion | null;
  after: BundleVersion;
  isRevert: boolean;
  paths: readonly string[];
}

/** Returns a line for each other rollout of the bundle whose sites do not get the change. */
export async function otherRollouts(comparison: Comparison, change: Change, runs: RunPreview): Promise<string[]> {
  const { rollouts, folders, changed, notice } = comparison;
  const { name: bundle, version, source } = change.after.manifest;
  const lines: string[] = [];
  for (const rollout of rollouts.filter(({ name, spec }) => spec.bundle === bundle && !change.moved.includes(name))) {
    const { name, file, spec } = rollout;
    const sites = sitesOf([rollout], runs);
    if (sites === "" || spec.version === version || runs.starting.has(name)) continue;
    const owner = folders.find((each) => each.rollouts?.includes(rollout));
    // A folder with the reverted change in it would release that change again.
    const remedy = owner
      ? `revert that change in ${owner.path}`
      : `write \`version: ${version}\` into that file after this merge`;
    if (change.isRevert && !touches(changed, [file]) && (await hasRevertedChange(comparison, change, spec.version)))
      notice(
        owner ? "warning" : "waiting",
        change.paths,
        `the sites of ${file} keep ${spec.version}, which has the reverted change: ${sites}. To move them too, ${remedy}`,
      );
    else if (owner !== undefined && owner.path !== source.path) {
      const kind = isHotfix(owner.path, owner.source) ? "the hotfix " : "";
      lines.push(`${name}: not at ${sites}, because ${file} gets its versions from ${kind}${owner.path}`);
    } else if (!changed.has(file) && isHigherVersion(version, spec.version) && !change.isRevert)
      lines.push(`${name}: not at ${sites}, because ${file} keeps ${spec.version} until you promote ${version}`);
  }
  return lines;
}

function sitesOf(rollouts: readonly OpenRollout[], { records }: RunPreview): string {
  const selected = [...records.values()].filter(({ record }) => rollouts.some(({ spec }) => isSelected(spec, record)));
  return someOf(selected.map(({ record }) => record.id));
}

async function hasRevertedChange(
  { signing }: Comparison,
  { before, after }: Change,
  version: string,
): Promise<boolean> {
  const { repository } = signing.checkout;
  const { name } = after.manifest;
  const { versions } = await readHistory(repository, name);
  if (before === null || versions.every(({ manifest }) => manifest.version !== version)) return false;
  const kept = changedFields(after, await findVersion(repository, name, version));
  return [...changedFields(after, before)].some(
    ([field, value]) => !field.startsWith("bundle.json /floor") && kept.get(field) === value,
  );
}

/** Warns of the edits in shared files that the folder overrides, or that a hotfix does not read. */
export async function noteOverridden(
  comparison: Comparison,
  { path, rollouts }: SourceFolder,
  release: BuiltRelease,
  runs: RunPreview,
): Promise<void> {
  const { signing, changed, notice } = comparison;
  const { repository } = signing.checkout;
  const { built, name, draft } = release;
  const commit = built.manifest.source.inputs[SHARED_FILES];
  const shared = draft.paths.filter((each) => each !== path);
  const files = [...changed].filter((file) => touches(new Set([file]), shared));
  const version =
    files.length === 0 ? undefined : (await rolloutAtBase(comparison, rollouts?.at(-1)?.file ?? ""))?.version;
  if (version === undefined || publishedVersion(release, version) === undefined) return;
  const warn = (what: string, why: string): void =>
    notice(
      "warning",
      files,
      `the change of ${what} does not reach ${sitesOf(rollouts ?? [], runs) || "any site"}, because ${why}`,
    );
  if (commit !== undefined)
    return warn(someOf(files), `${path} reads the shared files of ${commit.slice(0, 9)}. Patch them in that folder`);
  const objects = objectsByName(built, []);
  const diffs = diffObjects(objectsByName(await findVersion(repository, name, version), []), objects);
  for (const file of files) {
    const edits = await remembered(["edits in", file], () => editsIn(comparison, file));
    const hidden = edits.flatMap(({ kind, title, pointers }) => {
      // A file of Helm values has no objects, so only a change without any effect can be found.
      if (kind === undefined)
        return release.source.content?.by === "helm" && diffs.every((each) => each.name === "bundle.json")
          ? pointers
          : [];
      const own = [...objects.keys()].filter(
        (each) => each.includes(` ${kind} `) && each.split(/[ /]/).at(-1)?.includes(title),
      );
      const isHidden = (pointer: string): boolean =>
        own.length > 0 && !diffs.some((diff) => own.includes(diff.name) && changesField(diff, pointer));
      return pointers.filter(isHidden);
    });
    if (hidden.length > 0) warn(`${listFirst(hidden, 3)} in ${file}`, `an overlay or a value of ${path} overrides it`);
  }
}

/** Returns the changed fields of each document that the file had before, too. */
async function editsIn({ signing, base }: Comparison, file: string) {
  const { folder } = signing.checkout.repository;
  const [old] = await findBlobs(folder, [`${base}:${file}`]);
  const documentsOf = (text: string): Promise<JsonObject[]> =>
    new ErrorList().attempt(
      () =>
        readYamlDocuments(text, file)
          .map(({ value }) => value)
          .filter(isJsonObject),
      [],
    );
  const titleOf = (document: JsonObject): string => String(objectAt(document, "metadata")["name"]);
  const before = await documentsOf(String(old ?? ""));
  return (await documentsOf(await readTextOrEmpty(join(folder, file)))).flatMap((document) => {
    const [kind, title] = [document["kind"], titleOf(document)];
    const former = before.find((each) => each["kind"] === kind && titleOf(each) === title);
    const pointers = fieldChanges(former ?? document, document).map(({ path }) => jsonPointer(path));
    return { kind, title, pointers };
  });
}
