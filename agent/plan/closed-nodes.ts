/**
 * A node can be closed to new Pods while its old Pods keep running. An update would then stop Pods,
 * and neither it nor its rollback could start new ones.
 */

import { isHelmChart } from "../../shared/kubernetes/helm-releases.ts";
import {
  formatRef,
  isJob,
  type JsonObject,
  type LiveView,
  type ObservedPod,
  objectAt,
  unseenReason,
} from "../../shared/kubernetes/kube-object.ts";
import { replicasIn } from "../../shared/kubernetes/replicas.ts";
import { mountedClaims } from "../../shared/render/losses.ts";
import { podTemplatesOf } from "../../shared/render/pod-template.ts";
import type { RenderedBundle, RenderedObject } from "../../shared/render/render.ts";
import { type ClusterNode, CORDON, mayRunOn, untolerated } from "../observe/nodes.ts";
import { hasPods } from "../observe/observe-pod.ts";
import { podsHash } from "./scaled-workloads.ts";

/** Describes the Pods of an update that no node would accept now. */
export interface UnplacedPods {
  message: string;
  /** This is true if the update would replace a ready Pod with one of them. */
  replacesReadyPod: boolean;
}

interface UpdateAtSite {
  /** This is null for a first version. */
  running: RenderedBundle | null;
  next: RenderedBundle;
  runsAllJobs: boolean;
  nodes: readonly ClusterNode[];
  live: LiveView;
}

/** Returns null if each Pod finds a node, or if a Pod would not find one on open nodes either. */
export function unplacedPods(update: UpdateAtSite): UnplacedPods | null {
  const found = update.next.objects.flatMap((wanted): UnplacedPods[] => {
    const name = formatRef(wanted.ref);
    const old = update.running?.objects.find(({ ref }) => formatRef(ref) === name);
    const cause = createsPods(wanted, old, update) ? whyNoNode(wanted, old, update) : null;
    if (cause === null) return [];
    const isReplaced = podsHash(update.running, name) !== podsHash(update.next, name);
    // A revert also deletes the workload whose place a renamed one takes.
    const replaced = old === undefined ? droppedWorkloads(update) : isReplaced ? [old] : [];
    const replacesReadyPod = replaced.some((each) => hasReadyPod(each, update.live));
    const { kind, namespace, name: own } = wanted.ref;
    return [{ message: `no new Pod of ${kind} ${namespace}/${own} could start, because ${cause}`, replacesReadyPod }];
  });
  return found.find(({ replacesReadyPod }) => replacesReadyPod) ?? found[0] ?? null;
}

function droppedWorkloads({ running, next }: UpdateAtSite): RenderedObject[] {
  const staying = new Set(next.objects.map(({ ref }) => formatRef(ref)));
  return (running?.objects ?? []).filter(({ ref }) => hasPods(ref) && !staying.has(formatRef(ref)));
}

/** Just after its start, the agent may have seen neither the workload nor its Pods. */
function hasReadyPod({ ref, object }: RenderedObject, live: LiveView): boolean {
  if (!hasPods(ref) || isJob(ref) || replicasIn(object) === 0) return false;
  const pods = live.pods?.get(formatRef(ref));
  if (pods !== undefined) return pods.some(({ isReady }) => isReady);
  const workload = live.objects.get(formatRef(ref));
  return unseenReason(live, ref) !== undefined || (workload?.verdict.health === "healthy" && workload.scaledTo !== 0);
}

/** k3s installs a HelmChart with a Job. A DaemonSet's Pods tolerate a cordon and pressure. */
function createsPods(wanted: RenderedObject, old: RenderedObject | undefined, update: UpdateAtSite): boolean {
  const { ref, object, hash, secretValues } = wanted;
  if (isHelmChart(ref)) return hash !== old?.hash && objectAt(object, "spec")["bootstrap"] !== true;
  if (isJob(ref)) return update.runsAllJobs || secretValues !== old?.secretValues;
  if (!hasPods(ref) || ref.kind === "DaemonSet" || replicasIn(object) === 0) return false;
  const isChanged = podsHash(update.running, formatRef(ref)) !== podsHash(update.next, formatRef(ref));
  return isChanged || old === undefined || replicasIn(object) > replicasIn(old.object);
}

function whyNoNode(wanted: RenderedObject, old: RenderedObject | undefined, update: UpdateAtSite): string | null {
  const [spec, oldSpec] = [specOf(wanted), specOf(old)];
  if (spec["nodeName"]) return null;
  const pods = update.live.pods?.get(formatRef(wanted.ref)) ?? [];
  const places = update.nodes.flatMap((node) => {
    // A taint that the running Pod does not tolerate was set after that Pod had started.
    const later = pods.some((pod) => pod.node === node.name) ? untolerated(oldSpec, node.taints) : [];
    const fits = mayRunOn(spec, { ...node, taints: node.taints.filter((taint) => !later.includes(taint)) });
    const [taint] = untolerated(spec, [...node.temporaryTaints, ...later]);
    return node.isReady && fits ? [{ name: node.name, taint }] : [];
  });
  const closed = places.filter(({ taint }) => taint !== undefined);
  const users = podsWithClaimsOf(wanted, update);
  // The agent may not read volumes, so it assumes that they are local, as those of k3s are.
  const withVolume = closed.find(({ name }) => users.some(({ node, unscheduled }) => node === name || unscheduled));
  const { name, taint } = (closed.length === places.length ? closed[0] : withVolume) ?? {};
  if (taint === undefined) return null;
  const node = closed.length === places.length ? `node ${name}` : `its volume is on node ${name}, which`;
  const others = closed.length === places.length && update.nodes.length > 1 ? ", and no other node accepts it" : "";
  return taint["key"] === CORDON
    ? `${node} is cordoned${others}. Run \`kubectl uncordon ${name}\` at the site`
    : `${node} has the taint ${taint["key"]}${others}`;
}

function specOf(workload: RenderedObject | undefined): JsonObject {
  return (workload && !isHelmChart(workload.ref) && podTemplatesOf(workload.object)[0]?.spec) || {};
}

/** Returns the live Pods that use one of the workload's claims. */
function podsWithClaimsOf({ object }: RenderedObject, { running, live }: UpdateAtSite): ObservedPod[] {
  const claims = mountedClaims(object);
  return (running?.objects ?? [])
    .filter(({ ref }) => ref.namespace === object.metadata["namespace"])
    .filter((each) => mountedClaims(each.object).some((claim) => claims.includes(claim)))
    .flatMap(({ ref }) => live.pods?.get(formatRef(ref)) ?? []);
}
