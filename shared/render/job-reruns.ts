/** Which Jobs run again when a secret variable that they read gets a new value. */
import { sha256Hex } from "../crypto/sha256.ts";
import { formatRef, groupKindOf, type Json, type KubeObject, objectAt } from "../kubernetes/kube-object.ts";
import { ALL_KEYS, type ConfigRead, configReadsOf } from "./config-readers.ts";

/** `"true"` on such a Job. Older agents and hubs would refuse a new key of the manifest. */
export const RERUN_ANNOTATION = "skerry.dev/rerun-on-secret-change";

export function rerunAnnotationOf(object: KubeObject): Json | undefined {
  return groupKindOf(object) === "Job.batch" ? objectAt(object.metadata, "annotations")[RERUN_ANNOTATION] : undefined;
}

/** The keys whose values have a secret variable, by the name of their Secret. */
export type SecretKeys = ReadonlyMap<string, readonly string[]>;

/** Those of these keys that the Pods of an object read. */
export function secretReadsOf(object: KubeObject, secretKeys: SecretKeys): ConfigRead[] {
  return configReadsOf(object).flatMap(({ ref, key }) =>
    (secretKeys.get(formatRef(ref)) ?? []).flatMap((each) =>
      key === ALL_KEYS || key === each ? [{ ref, key: each }] : [],
    ),
  );
}

/** Gives each Job with the annotation a hash of the placeholders of the values that it reads. */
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
