import type { V1DeploymentSpec } from "@kubernetes/client-node";
import { healthOf } from "../../../shared/health/health.ts";
import type { AsJson, Metadata } from "../../../shared/kubernetes/api-types.ts";
import type { HealthVerdict } from "../../../shared/kubernetes/health.ts";
import { type KubeObject, type ObjectRef, objectAt } from "../../../shared/kubernetes/kube-object.ts";
import type { Clock } from "../../../shared/ports.ts";
import { sleep } from "../../../shared/process/sleep.ts";
import type { Kube } from "../../kube/kube.ts";

/**
 * This manager owns the annotation. So the annotation is not drift, and no later apply of the
 * bundle removes it.
 */
const MANAGER = "skerry-restart";
const ANNOTATION = "skerry.dev/restarted";

/**
 * This is less than the hub waits for an answer (20 s), and more than the hub caches a list of
 * objects (10 s).
 */
const WAIT_MS = 12_000;
const POLL_MS = 1_000;
/**
 * The workload must be ready in this many consecutive polls, because a container without a
 * readiness probe is ready for a moment before it crashes.
 */
const READY_POLLS = 3;

/** Returns why a new Pod template would not replace all Pods, or null if it would. */
export function whyNoRestart(workload: KubeObject): string | null {
  const spec = objectAt(workload, "spec");
  const strategy = objectAt(spec, "updateStrategy");
  if (spec["replicas"] === 0) return "it has 0 replicas";
  if (spec["paused"] === true) return "it is paused";
  if (strategy["type"] === "OnDelete") return "its update strategy is OnDelete";
  return Number(objectAt(strategy, "rollingUpdate")["partition"] ?? 0) > 0 ? "its updates have a partition" : null;
}

/** Works like `kubectl rollout restart`, so the controller replaces the Pods as in an update. */
export async function restartWorkload(
  live: KubeObject,
  ref: ObjectRef,
  kube: Pick<Kube, "apply">,
): Promise<KubeObject> {
  const { apiVersion, kind, namespace, name } = ref;
  // The resource version is always a new value, even if the clock is wrong.
  const annotations = { [ANNOTATION]: String(live.metadata["resourceVersion"]) };
  const patch = {
    apiVersion,
    kind,
    metadata: { name, namespace } satisfies Metadata,
    spec: { template: { metadata: { annotations } } } satisfies Pick<AsJson<V1DeploymentSpec>, "template">,
  };
  return (await kube.apply(patch, { manager: MANAGER, force: true, dryRun: false })).object;
}

/**
 * Returns the health of a restarted workload as soon as it is healthy, or when the hub needs its
 * answer.
 */
export async function healthAfterRestart(
  ref: ObjectRef,
  { kube, clock }: { kube: Pick<Kube, "get">; clock: Clock },
): Promise<HealthVerdict> {
  const end = clock.monotonic() + WAIT_MS;
  let problem = "its Pods have only just started";
  for (let readyPolls = 0; clock.monotonic() < end;) {
    await sleep(clock, POLL_MS);
    const live = await kube.get(ref).catch(() => null);
    const verdict = live === null ? null : healthOf(live);
    readyPolls = verdict?.health === "healthy" ? readyPolls + 1 : 0;
    if (verdict === null) problem = "the site cannot read it";
    else if (verdict.health !== "healthy") problem = verdict.reason;
    else if (readyPolls === READY_POLLS) return verdict;
    else problem = "its Pods have only just started";
  }
  return { health: "progressing", reason: problem };
}
