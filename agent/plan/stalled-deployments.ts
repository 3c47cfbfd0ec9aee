import type { HealthVerdict } from "../../shared/kubernetes/health.ts";
import { type KubeObject, objectAt } from "../../shared/kubernetes/kube-object.ts";
import type { RenderedObject } from "../../shared/render/render.ts";
import { lacksRoom } from "../observe/pod-health.ts";
import type { InventoryRow } from "../store/store.ts";
import type { PlanInput } from "./apply-plan.ts";

interface LiveFacts {
  name: string;
  row: InventoryRow | undefined;
  verdict: HealthVerdict;
}

/**
 * Changes a Deployment that cannot start its Pods because of an earlier version, until it is
 * healthy. Returns `wanted` itself for all other objects. Each change has a hash of its own, so the
 * inventory remembers it, and any agent undoes it later.
 */
export function withHelpToStart(
  wanted: RenderedObject,
  { name, row, verdict }: LiveFacts,
  { isUpdating, goesBack, live, desired }: PlanInput,
): RenderedObject {
  if (!isUpdating || verdict.health === "healthy" || !row?.desired.startsWith(wanted.hash)) return wanted;
  const [roomHash, retryHash] = [`${wanted.hash}+room`, `${wanted.hash}+${desired.digest}`];
  // An update must not give up a working Pod for one that is untested.
  const mayStopPod = goesBack === true || (live.pods?.get(name) ?? []).every(({ isReady }) => !isReady);
  if (row.desired === roomHash || (mayStopPod && lacksRoom(name, live)))
    return { ...wanted, hash: roomHash, object: withRoom(wanted.object) };
  const { podRefusal, failedSince } = live.objects.get(name) ?? {};
  if (row.desired === retryHash || (podRefusal !== undefined && failedSince !== undefined && !goesBack))
    return { ...wanted, hash: retryHash, object: withRetry(wanted.object, desired.digest) };
  return wanted;
}

/**
 * The Pod of a bad version can keep the port, device, memory or quota that its successor needs.
 * Deleting that Pod does not help, because its ReplicaSet replaces it.
 */
function withRoom(deployment: KubeObject): KubeObject {
  const spec = objectAt(deployment, "spec");
  const strategy = objectAt(spec, "strategy");
  const rollingUpdate = { ...objectAt(strategy, "rollingUpdate"), maxUnavailable: 1 };
  return { ...deployment, spec: { ...spec, strategy: { ...strategy, rollingUpdate } } };
}

/**
 * A ReplicaSet whose Pods were refused waits up to 1,000 s for its next try, even if this version
 * adds the missing service account. It inherits the annotation, and then tries at once.
 */
function withRetry(deployment: KubeObject, digest: string): KubeObject {
  const annotations = { ...objectAt(deployment.metadata, "annotations"), "skerry.dev/retry-for": digest };
  return { ...deployment, metadata: { ...deployment.metadata, annotations } };
}
