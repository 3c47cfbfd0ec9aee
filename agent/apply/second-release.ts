import { isSuspended, releaseOf } from "../../shared/kubernetes/helm-releases.ts";
import type { KubeObject } from "../../shared/kubernetes/kube-object.ts";
import type { Journal } from "../../shared/ports.ts";
import { journaled } from "../../shared/process/journaled.ts";
import type { Kube } from "../kube/kube.ts";
import type { Step } from "../plan/apply-plan.ts";
import { claimLostWithRelease } from "./claim-guard.ts";

/**
 * If a HelmChart gets another `targetNamespace`, k3s installs a second release and leaves the first
 * one running. On the way back, the site deletes the HelmChart first, so that k3s uninstalls the
 * second release, unless that has data. Returns the HelmChart that is being deleted, or a message
 * about the release that stays.
 */
export async function leaveSecondRelease(
  { ref, object, chart }: Extract<Step, { do: "apply" }>,
  { kube, journal }: { kube: Kube; journal: Journal },
): Promise<{ object: KubeObject | null } | { message: string } | null> {
  const live = chart !== undefined && ref.kind === "HelmChart" ? await kube.get(ref) : null;
  if (live === null || isSuspended(live)) return null;
  const { name, namespace } = releaseOf(live);
  if (namespace === releaseOf(object).namespace) return null;
  const message = `its release in ${namespace} keeps running`;
  if (chart?.isRollingBack !== true) return { message };
  if ((await claimLostWithRelease(live, [], kube)) !== null)
    return { message: `${message}; to delete it with its data, run \`helm uninstall ${name} -n ${namespace}\`` };
  const options = { uid: String(live.metadata["uid"]), propagation: "Background" } as const;
  await journaled(journal, "kube.delete", () => kube.remove(ref, options));
  return { object: await kube.get(ref) };
}
