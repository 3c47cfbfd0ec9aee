import { type HelmRelease, isOfRelease, RELEASE_NAME } from "../../shared/kubernetes/helm-releases.ts";
import { type KubeObject, objectAt, objectsAt, refOf } from "../../shared/kubernetes/kube-object.ts";
import { managedFieldsEntries } from "../../shared/kubernetes/managed-fields.ts";
import { VOLUME_CLAIM } from "../../shared/render/data-protection.ts";
import { type Kube, KubeError } from "../kube/kube.ts";

type Reader = Pick<Kube, "get" | "list">;

/** The agent protects data under a manager of its own, so that its applies do not undo that. */
export const GUARD = { manager: "skerry-data-guard", force: true, dryRun: false } as const;
const RESOURCE_POLICY = "helm.sh/resource-policy";

/**
 * Returns the chart that a HelmChartConfig configures, and any other object itself. A chart that
 * the agent cannot read is assumed to install into its own namespace.
 */
export async function chartOf(object: KubeObject, kube: Reader): Promise<KubeObject> {
  if (object.kind !== "HelmChartConfig") return object;
  const chart = { ...object, kind: "HelmChart", spec: {} };
  return (await unlessForbidden(kube.get(refOf(chart)))) ?? chart;
}

/**
 * An upgrade deletes a claim that the new chart or values do not have, unless the claim has Helm's
 * annotation `keep`. This adds the annotation, or removes it if the agent has added it.
 */
export async function keepInUpgrades(claim: KubeObject, keeps: boolean, kube: Pick<Kube, "apply">): Promise<void> {
  const present = objectAt(claim.metadata, "annotations");
  const isMarked = managedFieldsEntries(claim).some(({ manager }) => manager === GUARD.manager);
  if (keeps ? RESOURCE_POLICY in present || !(RELEASE_NAME in present) : !isMarked) return;
  const { name, namespace } = refOf(claim);
  const annotations = keeps && { annotations: { [RESOURCE_POLICY]: "keep" } };
  const metadata = { name, namespace, uid: String(claim.metadata["uid"]), ...annotations };
  // A claim that cannot be marked must still be tracked, so that its loss is reported.
  await kube.apply({ ...VOLUME_CLAIM, metadata }, GUARD).catch((error: unknown) => {
    if (!(error instanceof KubeError)) throw error;
  });
}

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
