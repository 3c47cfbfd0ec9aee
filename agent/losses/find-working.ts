/**
 * These functions note what works in the cluster, so that the site can see what an update loses.
 */
import { installsRelease, releaseOf } from "../../shared/kubernetes/helm-releases.ts";
import { formatRef, type KubeObject, refOf } from "../../shared/kubernetes/kube-object.ts";
import {
  backendsOf,
  lostOffers,
  mountedClaims,
  needsOf,
  offersOf,
  portsOf,
  protocolOf,
} from "../../shared/render/losses.ts";
import { podTemplatesOf } from "../../shared/render/pod-template.ts";
import { isCronJob, isJob, workloadOf } from "../observe/observe-pod.ts";
import type { PossibleLoss } from "../store/store.ts";
import { isReady, judgePlacement, judgeQuotas, podsBehind, targetOf } from "./judge-loss.ts";
import type { LiveCluster } from "./live-cluster.ts";
import { isOwn, objectsAfter, objectsBefore, ownObjects, type Update } from "./update.ts";

/** Returns everything that works now, and that a change of the bundle's objects could break. */
export async function findWorking(update: Update, cluster: LiveCluster): Promise<PossibleLoss[]> {
  const found: PossibleLoss[] = [];
  const places = Map.groupBy(ownObjects(update), (object) =>
    installsRelease(object) ? releaseOf(object).namespace : refOf(object).namespace,
  );
  places.delete("");
  for (const [namespace, objects] of places) {
    // The manifests only spare the site the lists in which the bundle can have nothing.
    const mayHave = (matches: (object: KubeObject) => boolean) =>
      objects.some((object) => installsRelease(object) || matches(object));
    if (mayHave((object) => ["Service", "Ingress"].includes(object.kind) || podTemplatesOf(object).length > 0))
      found.push(...(await workingRoutes(namespace, update, cluster)));
    if (mayHave((object) => mountedClaims(object).length > 0))
      found.push(...claimsInUse((await cluster.list("Pod", namespace)) ?? [], update));
    const daemonSets = mayHave(({ kind }) => kind === "DaemonSet") ? await cluster.list("DaemonSet", namespace) : [];
    const cronJobs = (update.earlier?.objects ?? []).filter(({ ref }) => ref.namespace === namespace && isCronJob(ref));
    for (const workload of [...(daemonSets ?? []), ...cronJobs.map(({ object }) => object)])
      if (isOwn(workload, update) && (await judgePlacement(workload, cluster)).is === "intact")
        found.push({ kind: "nodes", object: formatRef(refOf(workload)), what: "" });
    if (objects.some(({ kind }) => kind === "ResourceQuota") && (await judgeQuotas(namespace, cluster)).is === "intact")
      found.push({ kind: "refused", object: `v1 Namespace ${namespace}`, what: "" });
  }
  return found;
}

async function workingRoutes(namespace: string, update: Update, cluster: LiveCluster): Promise<PossibleLoss[]> {
  const services = (await cluster.list("Service", namespace)) ?? [];
  if (services.length === 0) return [];
  const pods = (await cluster.list("Pod", namespace))?.filter(isReady);
  if (pods === undefined) {
    cluster.failure ??= `the agent may not list the Pods of the namespace ${namespace}`;
    return [];
  }
  const ofServices = services.flatMap((service): PossibleLoss[] => {
    const [object, behind] = [formatRef(refOf(service)), podsBehind(service, pods) ?? []];
    if (behind.length === 0 || ![service, ...behind].some((each) => isOwn(each, update))) return [];
    const ports = portsOf(service).flatMap((port): PossibleLoss[] => {
      const { number, isDeclared } = targetOf(port, behind) ?? {};
      const loss = { kind: "port", object, what: String(port["port"]), route: String(protocolOf(port)) } as const;
      return number === undefined ? [] : [{ ...loss, target: { number, isDeclared: isDeclared === true } }];
    });
    return [{ kind: "pods", object, what: "" }, ...ports];
  });
  const ofIngresses = ((await cluster.list("Ingress", namespace)) ?? []).flatMap((ingress) =>
    [...backendsOf(ingress)].flatMap(([route, what]): PossibleLoss[] => {
      const service = services.find(({ metadata }) => what.startsWith(`Service ${namespace}/${metadata.name}:`));
      if (service === undefined || podsBehind(service, pods)?.length === 0) return [];
      const isConcerned = isOwn(ingress, update) || isOwn(service, update);
      const loss = { kind: "backend", object: formatRef(refOf(ingress)), what, route, before: [what] } as const;
      return isConcerned && offersOf(service).includes(what) ? [loss] : [];
    }),
  );
  return [...ofServices, ...ofIngresses];
}

/** Only the first Pod of a workload counts, because a StatefulSet may be scaled down. */
function claimsInUse(pods: readonly KubeObject[], update: Update): PossibleLoss[] {
  return [...Map.groupBy(pods, workloadOf)].flatMap(([object, [first]]) =>
    (first && isOwn(first, update) && !isJob(object) ? mountedClaims(first) : []).map((what): PossibleLoss => {
      const users = new Set(pods.filter((pod) => mountedClaims(pod).includes(what)).map(workloadOf));
      return { kind: "claim", object, what, before: [...users] };
    }),
  );
}

/**
 * Returns what the next Pods need, and the update deletes. The running Pods stand in for the
 * workloads that no manifest shows, such as those of charts and operators.
 */
export async function deletedNeeds(update: Update, cluster: LiveCluster): Promise<PossibleLoss[]> {
  const [before, after] = [objectsBefore(update), objectsAfter(update)];
  const gone = lostOffers(before, after);
  if (gone.size === 0) return [];
  const readers = new Map(after.map((object) => [formatRef(refOf(object)), object]));
  const givers = before.filter((object) => offersOf(object).some((offer) => gone.has(offer)));
  for (const giver of givers)
    for (const pod of (await cluster.list("Pod", refOf(giver).namespace)) ?? [])
      if (!readers.has(workloadOf(pod)) && !isJob(workloadOf(pod))) readers.set(workloadOf(pod), pod);
  return [...readers].flatMap(([object, reader]) =>
    needsOf(reader).flatMap((what): PossibleLoss[] => (gone.has(what) ? [{ kind: "needed", object, what }] : [])),
  );
}
