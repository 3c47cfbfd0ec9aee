import { canonicalJson } from "../../../shared/documents/canonical-json.ts";
import { objectAt, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { isRestartable, RESTART_ANNOTATION, restartAnnotationOf } from "../../../shared/render/config-readers.ts";
import type { Overlay } from "../../../shared/render/overlays.ts";
import type { ObjectFile } from "./manifests.ts";

/**
 * Passes `restartOnChange` to the sites as an annotation, because older agents and hubs would
 * refuse a new field in the manifest.
 */
export function addRestartAnnotations(files: readonly ObjectFile[], overlays: readonly Overlay[]): ObjectFile[] {
  const patches = new Set(overlays.map(({ patch }) => patch));
  return files.map((file) => {
    const { object: given, path } = file;
    if (!isRestartable(refOf(given)) || restartAnnotationOf(given) !== undefined || patches.has(path)) return file;
    const annotations = { ...objectAt(given.metadata, "annotations"), [RESTART_ANNOTATION]: "true" };
    const object = { ...given, metadata: { ...given.metadata, annotations } };
    return { ...file, object, bytes: Buffer.from(canonicalJson(object)) };
  });
}
