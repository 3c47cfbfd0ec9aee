import type { V1OwnerReference } from "@kubernetes/client-node";
import type { AsJson, Metadata } from "../../shared/kubernetes/api-types.ts";
import type { Kube } from "../kube/kube.ts";
import { removeObject } from "./apply-install.ts";
import { INSTALLER_BINDING, INSTALLER_OBJECTS } from "./k3s-manifest.ts";

/**
 * This is the last step of the Job for k3s. Without its ClusterRoleBinding the Job can delete
 * nothing. So the binding becomes the owner of the other objects, and Kubernetes deletes them with
 * it. Throws `KubeError`.
 */
export async function removeInstaller(kube: Kube): Promise<void> {
  const binding = await kube.get(INSTALLER_BINDING);
  if (binding === null) return;
  const { namespace: _, ...owner } = INSTALLER_BINDING;
  const ownerReferences = [{ ...owner, uid: String(binding.metadata["uid"]) }] satisfies AsJson<V1OwnerReference>[];
  for (const { apiVersion, kind, ...metadata } of INSTALLER_OBJECTS) {
    const object = { apiVersion, kind, metadata: { ...metadata, ownerReferences } satisfies Metadata };
    await kube.apply(object, { manager: "skerry-install", force: true, dryRun: false });
  }
  await removeObject(kube, binding);
}
