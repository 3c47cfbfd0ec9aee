import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import {
  type JsonObject,
  type KubeObject,
  objectAt,
  objectsAt,
  refOf,
} from "../../../shared/kubernetes/kube-object.ts";
import { mayDelete, withClaimsRetained } from "../../../shared/render/data-protection.ts";
import { mayRecreate } from "../../../shared/render/recreate.ts";
import type { PublishedVersion } from "../../git/bundle-history.ts";
import { findBlobs, type Repository } from "../../git/repository.ts";
import type { ObjectFile } from "../content/manifests.ts";
import { type Harm } from "../harms.ts";

/** Warns if a bundle asks to delete data that `prune.allow` does not permit it to delete. */
export function dataWarnings(
  { recreate, prune: { allow = [] } }: Pick<BundleManifest, "recreate" | "prune">,
  files: readonly ObjectFile[],
): string[] {
  return files.flatMap(({ object, where }) => {
    const ref = refOf(object);
    const fix = `unless prune.allow has { kind: ${ref.kind}, name: ${ref.name} }`;
    if (withClaimsRetained(object, allow) !== object)
      return [`${where("/spec/persistentVolumeClaimRetentionPolicy")}: Delete loses data, so sites use Retain ${fix}`];
    if (!mayRecreate(recreate, ref) || mayDelete(ref, allow)) return [];
    return [`${where("")}: \`recreate\` loses the data of this object, so sites refuse it ${fix}`];
  });
}

/**
 * Finds each CustomResourceDefinition whose storage version is missing from the bundle's last
 * published version.
 */
export async function newStorageVersions(
  { folder }: Repository,
  last: PublishedVersion | undefined,
  files: readonly ObjectFile[],
): Promise<Harm[]> {
  const definitions = files.filter(({ object }) => object.kind === "CustomResourceDefinition");
  if (last === undefined || definitions.length === 0) return [];
  const published = last.manifest.files.filter(({ path }) => /-CustomResourceDefinition/i.test(path));
  const blobs = await findBlobs(
    folder,
    published.map(({ path }) => `${last.commit}:files/${path}`),
  );
  const earlier = blobs
    .filter((blob, index) => blob !== null && sha256Hex(blob) === published[index]?.sha256)
    .map((blob) => JSON.parse(String(blob)) as KubeObject);
  return definitions.flatMap(({ object, where }): Harm[] => {
    const before = earlier.find(({ metadata }) => metadata.name === object.metadata.name);
    const storage = versionsOf(object).find((version) => version["storage"] === true)?.["name"];
    if (before === undefined || typeof storage !== "string" || versionsOf(before).some(({ name }) => name === storage))
      return [];
    return [
      {
        kind: "storage-version",
        subject: `${object.metadata.name}/${storage}`,
        message: `${last.manifest.version} does not have the storage version ${storage}, and a rollback cannot remove it`,
        fix: "first publish a version that has it with `storage: false`",
        where: where("/spec/versions"),
      },
    ];
  });
}

function versionsOf(definition: KubeObject): JsonObject[] {
  return objectsAt(objectAt(definition, "spec"), "versions");
}
