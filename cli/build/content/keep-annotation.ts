import { canonicalJson } from "../../../shared/documents/canonical-json.ts";
import { keepMarkOf, PRUNE_ANNOTATION } from "../../../shared/kubernetes/keep-marks.ts";
import { objectAt } from "../../../shared/kubernetes/kube-object.ts";
import type { ObjectFile } from "./manifests.ts";

/**
 * Adds Skerry's own annotation, because older agents do not know the annotations of other tools and
 * would prune the object.
 */
export function addPruneAnnotation(file: ObjectFile): ObjectFile {
  const { metadata } = file.object;
  const annotations = objectAt(metadata, "annotations");
  if (keepMarkOf(file.object) === undefined || annotations[PRUNE_ANNOTATION] !== undefined) return file;
  const object = {
    ...file.object,
    metadata: { ...metadata, annotations: { ...annotations, [PRUNE_ANNOTATION]: "never" } },
  };
  return { ...file, object, bytes: Buffer.from(canonicalJson(object)) };
}
