import {
  MAX_PODS,
  OBJECT_TEXT_MAX_LENGTH,
  OBJECTS_MAX_BYTES,
  type SiteObject,
  type SiteObjects,
  type SitePod,
} from "../../shared/contract/messages/site-objects.ts";
import type { HealthVerdict } from "../../shared/kubernetes/health.ts";
import type { ApplyPlan } from "../plan/apply-plan.ts";
import { type WorkloadPods, workloadNamespace } from "./workload-pods.ts";

/** The objects of a bundle, as its last cycle saw them. */
export interface ObservedObjects {
  health: readonly (readonly [object: string, verdict: HealthVerdict])[];
  drifted: ApplyPlan["drifted"];
}

export interface ObservedBundle {
  bundle: string;
  observed: ObservedObjects | null;
}

/** Returns the namespaces with workloads, whose Pods are part of the answer to the hub. */
export function workloadNamespaces(bundles: Iterable<ObservedBundle>): ReadonlySet<string> {
  const objects = [...bundles].flatMap(({ observed }) => observed?.health ?? []);
  return new Set(objects.map(([object]) => workloadNamespace(object)).filter((namespace) => namespace !== null));
}

/**
 * Builds the answer to the hub's question about objects, which is at most `maxBytes` long.
 * Unhealthy and drifted objects come first, so that only healthy objects are left out, if possible.
 * Pods get the remaining space, in the same order.
 */
export function siteObjects(
  bundles: Iterable<ObservedBundle & { isSuspended?: boolean }>,
  { pods, problems }: WorkloadPods,
  maxBytes = OBJECTS_MAX_BYTES,
): SiteObjects {
  const answer: SiteObjects = [];
  const entries: { bundle: SiteObjects[number]; entry: SiteObject }[] = [];
  for (const { bundle: name, observed, isSuspended } of bundles) {
    if (observed === null) continue;
    const { health, drifted } = observed;
    const healthy = health.filter(([, verdict]) => verdict.health === "healthy").length;
    const problem = health.map(([object]) => problems.get(workloadNamespace(object) ?? "")).find(Boolean);
    const bundle = {
      bundle: name,
      total: health.length,
      healthy,
      drifted: drifted.length,
      objects: [],
      ...(problem !== undefined && { podsMissing: cut(problem) }),
    };
    answer.push(bundle);
    const outlook = isSuspended ? "the change stays during the suspension" : "the agent is undoing that";
    const drifts = new Map(
      drifted.map(({ object, message }) => [object, message || `someone changed it, and ${outlook}`]),
    );
    for (const [object, verdict] of health)
      entries.push({ bundle, entry: entryOf(object, verdict, drifts.get(object), pods.get(object)?.length) });
  }
  let left = maxBytes - Buffer.byteLength(JSON.stringify(answer));
  const add = <T>(list: T[], item: T) => {
    left -= Buffer.byteLength(JSON.stringify(item)) + 1;
    if (left >= 0) list.push(item);
  };
  for (const { bundle, entry } of entries.toSorted((a, b) => rankOf(a.entry) - rankOf(b.entry)))
    add(bundle.objects, entry);
  const byRank = (a: SitePod, b: SitePod) => podRankOf(a) - podRankOf(b);
  const shown = answer
    .flatMap(({ objects }) => objects)
    .flatMap(({ object, pods: { first } = { first: [] } }) =>
      (pods.get(object) ?? [])
        .toSorted(byRank)
        .slice(0, MAX_PODS)
        .map((pod) => ({ first, pod })),
    );
  for (const { first, pod } of shown.toSorted((a, b) => byRank(a.pod, b.pod))) add(first, pod);
  return answer;
}

function entryOf(
  object: string,
  verdict: HealthVerdict,
  drift: string | undefined,
  pods: number | undefined,
): SiteObject {
  return {
    object,
    ...(verdict.health !== "healthy" && { health: verdict.health, reason: cut(verdict.reason) }),
    ...(drift !== undefined && { drift: cut(drift) }),
    ...(pods !== undefined && { pods: { total: pods, first: [] } }),
  };
}

function cut(text: string): string {
  return text.slice(0, OBJECT_TEXT_MAX_LENGTH).toWellFormed();
}

function rankOf({ health, drift }: SiteObject): number {
  if (health !== undefined) return health === "failed" ? 0 : 1;
  return drift === undefined ? 3 : 2;
}

function podRankOf({ health, reason }: SitePod): number {
  if (health === "failed") return 0;
  if (reason !== undefined) return 1;
  return health === "progressing" ? 2 : 3;
}
