import type { LabelSelector } from "../../../shared/contract/documents/schema-types.ts";
import { readHistory } from "../../git/bundle-history.ts";
import { openRepository } from "../../git/repository.ts";
import { type DeclaredVersion, readDeclaredVersions } from "../../inspect/declared-versions.ts";
import type { Scopes } from "./values-file.ts";

/**
 * Returns the scopes of these bundles. A site needs a value before a version with a wider scope is
 * released, and until one with a narrower scope is. So bundle.yaml counts, and so do the versions
 * that rollouts name. Without either, the last published version counts.
 */
export async function readScopes(folder: string, bundles: Iterable<string>): Promise<Scopes> {
  const wanted = new Set(bundles);
  const declared = Map.groupBy(await readDeclaredVersions(folder, wanted), ({ name }) => name);
  const scopes = new Map<string, LabelSelector[]>();
  for (const bundle of wanted) {
    const versions = declared.get(bundle) ?? (await lastPublished(folder, bundle));
    if (versions.length === 0) continue;
    scopes.set(
      bundle,
      versions.flatMap(({ scope }) => scope.map(({ sites }) => sites)),
    );
  }
  return scopes;
}

async function lastPublished(folder: string, bundle: string): Promise<DeclaredVersion[]> {
  const { versions } = await readHistory(await openRepository(folder), bundle);
  return versions
    .map(({ manifest }) => manifest)
    .filter(({ remove }) => remove !== true)
    .slice(0, 1);
}
