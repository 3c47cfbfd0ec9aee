/** Decides which Jobs run again when a secret variable that they read gets a new value. */
import { sha256Hex } from "../crypto/sha256.ts";
import { formatRef, groupKindOf, type Json, type KubeObject, objectAt } from "../kubernetes/kube-object.ts";
import { ALL_KEYS, type ConfigRead, configReadsOf } from "./config-readers.ts";

/** A Job opts in by setting this annotation to `"true"`. */
export const RERUN_ANNOTATION = "skerry.dev/rerun-on-secret-change";

export function rerunAnnotationOf(object: KubeObject): Json | undefined {
  return groupKindOf(object) === "Job.batch" ? objectAt(object.metadata, "annotations")[RERUN_ANNOTATION] : undefined;
}

/** For each Secret, by name, the keys whose values contain a secret variable. */
export type SecretKeys = ReadonlyMap<string, readonly string[]>;

/** Returns the keys in `secretKeys` that an object's Pods read. */
export function secretReadsOf(object: KubeObject, secretKeys: SecretKeys): ConfigRead[] {
  return configReadsOf(object).flatMap(({ ref, key }) =>
    (secretKeys.get(formatRef(ref)) ?? []).flatMap((each) =>
      key === ALL_KEYS || key === each ? [{ ref, key: each }] : [],
    ),
  );
}

/**
 * Gives each annotated Job a hash of the secret values that it reads, computed from their
 * placeholders.
 */
export function withSecretValues<T extends { ref: ConfigRead["ref"]; object: KubeObject; hash: string }>(
  objects: readonly T[],
  secretKeys: SecretKeys,
): readonly (T & { secretValues?: string })[] {
  const placeholderOf = ({ ref, key }: ConfigRead): Json | undefined =>
    objectAt(objects.find((each) => formatRef(each.ref) === formatRef(ref))?.object ?? {}, "data")[key];
  return objects.map((each) => {
    const reads = rerunAnnotationOf(each.object) === "true" ? secretReadsOf(each.object, secretKeys) : [];
    if (reads.length === 0) return each;
    const secretValues = sha256Hex(reads.map(placeholderOf).join());
    return { ...each, secretValues, hash: sha256Hex(`${each.hash},${secretValues}`) };
  });
}
