/** This file finds what the rollouts' versions and the bundle.yaml files declare about sites. */
import { join } from "node:path";
import type { BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import { matchesLabels } from "../../shared/contract/documents/label-selector.ts";
import { type LabelSelector, matchesAnyPattern } from "../../shared/contract/documents/schema-types.ts";
import type { SiteRecord } from "../../shared/contract/documents/site-record.ts";
import type { VariableDeclaration } from "../../shared/contract/documents/variable.ts";
import { listFolder } from "../../shared/files/list-folder.ts";
import { readBundleSource } from "../build/bundle-source.ts";
import { ErrorList } from "../build/error-list.ts";
import { readHistory } from "../git/bundle-history.ts";
import { openRepository, type Repository } from "../git/repository.ts";
import { readText } from "../sign/signed-files.ts";
import { openRolloutOnce } from "./open-rollout.ts";

/** `sites` is the selector of the rollout that names the version. A bundle.yaml has none. */
export type DeclaredVersion = Pick<BundleManifest, "name" | "version" | "scope" | "variables" | "secretVariables"> & {
  sites?: LabelSelector;
};

/** The key is a name such as `pos/PUMPS`. */
export type DeclaredVariables = ReadonlyMap<string, VariableDeclaration>;

/** A bundle.yaml counts last, because people set values before they release their declaration. */
export async function readDeclaredVariables(folder: string): Promise<DeclaredVariables> {
  const entries = (await readDeclaredVersions(folder)).flatMap(({ name: bundle, variables = {} }) =>
    Object.entries(variables).map(([name, declaration]) => [`${bundle}/${name}`, declaration] as const),
  );
  return new Map(entries);
}

/**
 * Reads all bundles, or `only` these. Files that cannot be read are left out. The commands that
 * need them report their errors.
 */
export async function readDeclaredVersions(folder: string, only?: ReadonlySet<string>): Promise<DeclaredVersion[]> {
  const isWanted = (bundle: string): boolean => only?.has(bundle) ?? true;
  const ignored = new ErrorList();
  const versions: DeclaredVersion[] = [];
  let repository: Promise<Repository> | undefined;
  const ofRollout = async (file: string): Promise<void> => {
    const { spec } = await openRolloutOnce(await readText(join(folder, file)), file);
    const { bundle, version, sites } = spec;
    if (!isWanted(bundle)) return;
    repository ??= openRepository(folder);
    const history = await readHistory(await repository, bundle);
    const manifest = history.versions.find((each) => each.manifest.version === version)?.manifest;
    if (manifest !== undefined && manifest.remove !== true) versions.push({ ...manifest, sites });
  };
  const ofSource = async (file: string): Promise<void> => {
    const { name, version, policy } = readBundleSource(await readText(join(folder, file)), file);
    if (isWanted(name) && policy.remove !== true) versions.push({ name, version, ...policy });
  };
  for (const name of await listFolder(join(folder, "rollouts")))
    if (name.endsWith(".yaml")) await ignored.attempt(() => ofRollout(`rollouts/${name}`), undefined);
  for (const name of await listFolder(join(folder, "bundles")))
    await ignored.attempt(() => ofSource(`bundles/${name}/bundle.yaml`), undefined);
  return versions;
}

export function reaches(
  { name, scope, sites = {} }: DeclaredVersion,
  { labels, bundles, retired }: Pick<SiteRecord, "labels" | "bundles"> & { retired?: boolean | undefined },
): boolean {
  const isSelected = matchesLabels(sites, labels) && scope.some((entry) => matchesLabels(entry.sites, labels));
  return retired !== true && matchesAnyPattern(bundles, name) && isSelected;
}
