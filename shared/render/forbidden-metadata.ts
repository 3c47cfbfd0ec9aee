import { AppError } from "../errors.ts";
import { formatRef, type KubeObject, refOf } from "../kubernetes/kube-object.ts";

/** Metadata that the API server writes, or that refers to other objects of one cluster. */
export const SERVER_METADATA = [
  "creationTimestamp",
  "deletionGracePeriodSeconds",
  "deletionTimestamp",
  "generateName",
  "generation",
  "managedFields",
  "ownerReferences",
  "resourceVersion",
  "selfLink",
  "uid",
] as const;

/**
 * Yields `schema` for metadata that belongs to the API server: an object with an owner would be
 * deleted together with that owner, and a uid or resource version fits only one cluster. Yields
 * `unsupported` for a list of objects, because no other check looks inside a list.
 */
export function* metadataRefusals(object: KubeObject, path: string): Generator<AppError> {
  const where = `files/${path} ${formatRef(refOf(object))}`;
  for (const key of SERVER_METADATA) {
    if ((object.metadata[key] ?? null) === null) continue;
    yield new AppError("schema", `an object of a bundle cannot have metadata.${key}`, {
      where: `${where} /metadata/${key}`,
      fix: "remove it: it belongs to the cluster that the object was read from",
    });
  }
  if (object.kind.endsWith("List") && Array.isArray(object["items"])) {
    yield new AppError("unsupported", "lists of objects are not supported", {
      where: `${where} /items`,
      fix: "write each item as its own document, separated by `---`",
    });
  }
}
