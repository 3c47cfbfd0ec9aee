import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";

export const version = (objects: KubeObject[], manifest: object = {}) => ({
  manifest: { prune: {}, health: {}, ...manifest } as BundleManifest,
  files: objects.map((object, index) => ({ path: `${index}.json`, bytes: Buffer.from(JSON.stringify(object)) })),
});
