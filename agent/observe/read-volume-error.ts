import { type ObjectRef, objectAt, objectsAt } from "../../shared/kubernetes/kube-object.ts";
import { type CauseDeps, readWarnings } from "./read-cause.ts";

const FAILED = "ProvisioningFailed: ";

/**
 * A Pod that waits for its volume shows no reason, because the provisioner writes its error into an
 * event of the claim. `waiting` is such a Pod, or the claim itself. Returns null if there is none.
 */
export async function readVolumeError(waiting: ObjectRef, kube: CauseDeps["kube"]): Promise<string | null> {
  const { namespace, kind, name } = waiting;
  const spec = kind === "Pod" ? objectAt((await kube.get(waiting)) ?? {}, "spec") : {};
  // A Pod gets its node only when its volumes exist, so an error in the events would be an old one.
  if ("nodeName" in spec) return null;
  const ofPod = objectsAt(spec, "volumes").flatMap(
    (volume) => objectAt(volume, "persistentVolumeClaim")["claimName"] ?? [],
  );
  for (const claimName of kind === "Pod" ? ofPod.map(String) : [name]) {
    const warnings = await readWarnings(kube, namespace, (event) => {
      const about = objectAt(event, "involvedObject");
      return about["kind"] === "PersistentVolumeClaim" && about["name"] === claimName;
    });
    const error = warnings.findLast((warning) => warning.startsWith(FAILED))?.slice(FAILED.length);
    if (error !== undefined)
      return `the claim ${claimName} gets no volume: ${error.replace(/^failed to provision volume with StorageClass "[^"]*": /, "")}`;
  }
  return null;
}
