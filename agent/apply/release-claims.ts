import { type HelmRelease, isOfRelease } from "../../shared/kubernetes/helm-releases.ts";
import { type KubeObject, objectsAt, refOf } from "../../shared/kubernetes/kube-object.ts";
import { VOLUME_CLAIM } from "../../shared/render/data-protection.ts";
import { type Kube, KubeError } from "../kube/kube.ts";

type Reader = Pick<Kube, "get" | "list">;

/** Returns the volume claims of a Helm release, or null if the agent may not list claims. */
export async function claimsOfRelease(release: HelmRelease, kube: Reader): Promise<KubeObject[] | null> {
  // A chart can put objects into other namespaces than that of its release.
  const listed =
    (await unlessForbidden(kube.list(VOLUME_CLAIM, {}))) ??
    (await unlessForbidden(kube.list(VOLUME_CLAIM, { namespace: release.namespace })));
  if (listed === undefined) return null;
  const claims: KubeObject[] = [];
  for (const claim of listed.objects)
    if (isOfRelease(claim, release) || (await hasOwnerIn(release, claim, kube))) claims.push(claim);
  return claims;
}

/**
 * The claim of a database operator is deleted with the custom resource that a chart has installed.
 * An owner that the agent may not read could be such a resource.
 */
async function hasOwnerIn(release: HelmRelease, claim: KubeObject, kube: Reader): Promise<boolean> {
  const { namespace } = refOf(claim);
  if (namespace !== release.namespace) return false;
  for (const { apiVersion, kind, name } of objectsAt(claim.metadata, "ownerReferences")) {
    const ref = { apiVersion: String(apiVersion), kind: String(kind), namespace, name: String(name) };
    const owner = await unlessForbidden(kube.get(ref));
    if (owner === undefined || (owner !== null && isOfRelease(owner, release))) return true;
  }
  return false;
}

export async function unlessForbidden<T>(answer: Promise<T>): Promise<T | undefined> {
  try {
    return await answer;
  } catch (error) {
    if (error instanceof KubeError && error.errorClass === "forbidden") return undefined;
    throw error;
  }
}
