import type { Loss } from "../../shared/contract/messages/losses.ts";
import { installsRelease, isOfRelease, releaseOf } from "../../shared/kubernetes/helm-releases.ts";
import { formatRef, identityOf, isJob, type KubeObject, refOf } from "../../shared/kubernetes/kube-object.ts";
import type { RenderedBundle } from "../../shared/render/render.ts";
import { isKept, type WaitingObject } from "../plan/apply-plan.ts";
import { nameInBundle } from "./live-cluster.ts";

/** Holds the versions that decide what the update of one bundle loses at a site. */
export interface Update {
  /** This is null for a first version. */
  earlier: RenderedBundle | null;
  running: RenderedBundle;
  /** Lists the objects that the running version lacks, and that the site has not deleted. */
  leftOver: readonly WaitingObject[];
  others: readonly RenderedBundle[];
}

export function objectsBefore({ earlier, others }: Pick<Update, "earlier" | "others">): KubeObject[] {
  return merged([...others.flatMap(({ objects }) => objects), ...(earlier?.objects ?? [])]);
}

/** Returns the objects of all bundles as they are once the site has pruned. */
export function objectsAfter({ earlier, running, leftOver, others }: Update): KubeObject[] {
  const staying = new Set(leftOver.flatMap((each) => (isKept(each) || each.reason === "handover" ? each.object : [])));
  return merged([
    ...(earlier?.objects ?? []).filter(({ ref }) => staying.has(formatRef(ref))),
    ...[...others, running].flatMap(({ objects }) => objects),
  ]);
}

/** Two bundles have an object while it moves. A Job has run, and needs no further Pod. */
function merged(objects: RenderedBundle["objects"]): KubeObject[] {
  return [...new Map(objects.flatMap(({ ref, object }) => (isJob(ref) ? [] : [[identityOf(ref), object]]))).values()];
}

/** Returns the objects of both versions of the bundle. */
export function ownObjects({ earlier, running }: Update): KubeObject[] {
  return merged([...(earlier?.objects ?? []), ...running.objects]);
}

/** Returns true if the live object or Pod comes from a manifest or a Helm release of the bundle. */
export function isOwn(live: KubeObject, { earlier, running }: Update): boolean {
  const name = nameInBundle(live);
  return [...(earlier?.objects ?? []), ...running.objects].some(
    ({ ref, object }) => formatRef(ref) === name || (installsRelease(ref) && isOfRelease(live, releaseOf(object))),
  );
}

/** Names the objects that the site deletes once it has committed the running version. */
export function droppedObjects(update: Update): Set<string> {
  const staying = new Set(objectsAfter(update).map((object) => identityOf(refOf(object))));
  const dropped = (update.earlier?.objects ?? []).filter(({ ref }) => !staying.has(identityOf(ref)));
  return new Set(dropped.map(({ ref }) => formatRef(ref)));
}

export function withOwner<Each extends Loss>(loss: Each, { others }: Pick<Update, "others">): Each {
  const owner = others.find(({ objects }) => objects.some(({ ref }) => formatRef(ref) === loss.object));
  return owner === undefined ? loss : { ...loss, bundle: owner.bundle };
}
