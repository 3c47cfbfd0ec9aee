import { AppError } from "../../shared/errors.ts";
import { formatRef, type KubeObject, refOf } from "../../shared/kubernetes/kube-object.ts";
import type { Clock } from "../../shared/ports.ts";
import { ACTING_LEASE, readActingLease, writeActingLease } from "../features/upgrade/acting-lease.ts";
import { type Kube, KubeError } from "../kube/kube.ts";
import { claimObject } from "./agent-objects.ts";
import type { InstallPlan } from "./plan-install.ts";
import { pause, pollUntil } from "./poll.ts";
import { agentPods } from "./read-present.ts";

/** This manager owns the fields that the installer sets. Bundles use another field manager. */
const FIELD_MANAGER = "skerry-install";
const DELETION_MS = 300_000;
/**
 * Applies are retried, because a new namespace has no service account at first, and a new role
 * takes a moment to come into effect.
 */
const RETRIED_TIMES = 20;

/**
 * Runs the steps of a plan that follow the image check. They are idempotent. Returns a line for
 * each change. Throws `kube`.
 */
export async function applyInstall(kube: Kube, plan: InstallPlan, clock: Clock): Promise<string[]> {
  const claim = plan.volume === "replace" ? await kube.get(refOf(claimObject(null))) : null;
  const removed = claim === null ? plan.remove : [...plan.remove, claim];
  for (const object of removed) await removeObject(kube, object);
  if (plan.volume !== "keep") await waitForVolume(kube, claim, clock);
  return [
    ...removed.map((object) => `deleted ${formatRef(refOf(object))}`),
    ...((await setActing(kube, plan.acting)) ? [`applied ${formatRef(ACTING_LEASE)}`] : []),
    ...(await applyObjects(kube, plan.apply, clock)),
  ];
}

/** Returns a line for each change. Throws `KubeError`. */
export async function applyObjects(kube: Kube, objects: readonly KubeObject[], clock: Clock): Promise<string[]> {
  const changed: string[] = [];
  for (const object of objects) {
    const before = await kube.get(refOf(object));
    // An apply without any fields would count as a change each time.
    if (before !== null && object.kind === "Namespace" && Object.keys(object.metadata).length === 1) continue;
    const { object: after } = await applyWithRetries(kube, object, clock);
    const isSame = before?.metadata["resourceVersion"] === after.metadata["resourceVersion"];
    if (!isSame) changed.push(`applied ${formatRef(refOf(object))}`);
  }
  return changed;
}

async function applyWithRetries(kube: Kube, object: KubeObject, clock: Clock): ReturnType<Kube["apply"]> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await kube.apply(object, { manager: FIELD_MANAGER, force: true, dryRun: false });
    } catch (error) {
      const mayPass = error instanceof KubeError && /^(?:wait|throttled|terminating|conflict)$/.test(error.errorClass);
      if (!mayPass || attempt === RETRIED_TIMES) throw error;
      await pause(clock);
    }
  }
}

export async function removeObject(kube: Kube, object: KubeObject | null, graceSeconds?: number): Promise<void> {
  if (object === null) return;
  await kube.remove(refOf(object), { uid: String(object.metadata["uid"]), propagation: "Background", graceSeconds });
}

/**
 * Waits until the old Pods are gone. Two agents must never use one database, and Kubernetes keeps a
 * volume claim as long as a Pod uses it.
 */
async function waitForVolume(kube: Kube, deletedClaim: KubeObject | null, clock: Clock): Promise<void> {
  const isFree = await pollUntil(clock, DELETION_MS, async () => {
    const pods = await agentPods(kube);
    if (deletedClaim === null) return pods.length === 0;
    // A dead node never confirms that its Pods have ended.
    for (const pod of pods) await removeObject(kube, pod, 0);
    return (await kube.get(refOf(deletedClaim))) === null;
  });
  if (isFree) return;
  throw new AppError("kube", "the old volume of the agent is still in use", {
    fix: "see `kubectl -n skerry-system get pods,pvc`, and run this command again",
  });
}

/** Returns false if the Lease already names this Deployment. */
async function setActing(kube: Kube, acting: string): Promise<boolean> {
  for (;;) {
    const lease = await readActingLease(kube);
    if (lease?.holder === acting) return false;
    if (await writeActingLease(kube, lease, { holder: acting, predecessor: null })) return true;
  }
}
