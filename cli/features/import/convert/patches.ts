import { equalJson, stringifySorted } from "../../../../shared/contract/documents/canonical-json.ts";
import { jsonPointer } from "../../../../shared/contract/documents/validate.ts";
import {
  isJsonObject,
  type Json,
  type JsonObject,
  type KubeObject,
  objectAt,
  objectsAt,
  refOf,
} from "../../../../shared/kubernetes/kube-object.ts";
import { isRestartable } from "../../../../shared/render/config-readers.ts";

/** Returns the overlay that turns an object into `wanted`, or that leaves it out. */
export function patchFor(built: KubeObject, wanted: KubeObject | undefined): KubeObject[] {
  const { apiVersion, kind, name, namespace } = refOf(built);
  const patch = operations(annotated(built), wanted && annotated(wanted), "");
  return patch.length === 0
    ? []
    : [{ apiVersion, kind, metadata: { name, ...(namespace !== "" && { namespace }) }, patch }];
}

/** People edit manifests, and a variant's own value still holds after such an edit. */
export function withoutValueTests(patch: KubeObject, stays = (_value: string) => false): KubeObject {
  const all = objectsAt(patch, "patch");
  const isValueTest = ({ op, path }: JsonObject, index: number): boolean =>
    op === "test" && all[index + 1]?.["path"] === path;
  return {
    ...patch,
    patch: all.filter((each, index) => !isValueTest(each, index) || stays(JSON.stringify(each["value"]))),
  };
}

/** The build adds an annotation to each workload, so a patch must not replace all annotations. */
function annotated(object: KubeObject): KubeObject {
  const metadata = { ...object.metadata, annotations: objectAt(object.metadata, "annotations") };
  return isRestartable(refOf(object)) ? { ...object, metadata } : object;
}

/** Kustomize drops some empty fields, which makes no difference to the API server. */
export function isUnset(value: Json | undefined, key: unknown): boolean {
  return (value ?? null) === null || ((key === "annotations" || key === "labels") && equalJson(value ?? null, {}));
}

export function operations(before: Json | undefined, after: Json | undefined, path: string): JsonObject[] {
  if ([before, after].every((value) => isUnset(value, path.split("/").at(-1)))) return [];
  if (after === undefined) return [{ op: "remove", path }];
  if (before === undefined) return [{ op: "add", path, value: after }];
  if (isJsonObject(before) && isJsonObject(after)) {
    return Object.keys({ ...before, ...after }).flatMap((key) =>
      operations(before[key], after[key], path + jsonPointer([key])),
    );
  }
  const inList = Array.isArray(before) && Array.isArray(after) ? listOperations(before, after, path) : null;
  return (
    inList ??
    (equalJson(before, after)
      ? []
      : [
          { op: "test", path, value: before },
          { op: "replace", path, value: after },
        ])
  );
}

/**
 * Returns null unless all items keep their order. The `test` operations make a later build fail if
 * the chart or its values change, where the patch would otherwise change the wrong item.
 */
function listOperations(before: readonly Json[], after: readonly Json[], path: string): JsonObject[] | null {
  const identityOf = (item: Json): string => stringifySorted(isJsonObject(item) ? (item["name"] ?? item) : item);
  const identities = before.map(identityOf);
  const isKept = (item: Json): boolean => identities.includes(identityOf(item));
  const kept = after.filter(isKept);
  if (!equalJson(kept.map(identityOf), identities)) return null;
  const changes = before.flatMap((item, index) => {
    const inner = operations(item, kept[index], `${path}/${index}`);
    return inner.length > 0 && isJsonObject(item)
      ? [{ op: "test", path: `${path}/${index}/name`, value: item["name"] ?? null }, ...inner]
      : [];
  });
  return [
    ...changes,
    ...after.flatMap((value, index) => (isKept(value) ? [] : [{ op: "add", path: `${path}/${index}`, value }])),
  ];
}
