import { keepMarkOf } from "../../../shared/kubernetes/keep-marks.ts";
import { identityOf, isJob, type KubeObject, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { movesToOf } from "../../../shared/kubernetes/moves-to.ts";
import { mayDelete } from "../../../shared/render/data-protection.ts";
import type { BundleVersion } from "../../inspect/diff-bundles.ts";
import type { OtherBundle } from "../check-facts.ts";
import { objectsByIdentity } from "../site-content.ts";

/** What a release means for an object that another bundle has, or is meant to get. */
export interface Move {
  object: KubeObject;
  /** This is the name of the other bundle. It is empty for `finished`. */
  other: string;
  stage:
    | "gives" // Both bundles have the object, and this bundle is the giver.
    | "receives" // Both bundles have the object, and this bundle is the receiver.
    | "handed-over" // This bundle drops its copy of an annotated object.
    | "left-behind" // This bundle drops an object that sites keep, and the other bundle has it.
    | "no-receiver" // The annotation names a bundle that does not have the object.
    | "lost" // This bundle drops an annotated object that its receiver does not have.
    | "leaves" // The object leaves this bundle for the other one, without the annotation.
    | "arrives" // The object leaves the other bundle for this one, without the annotation.
    | "shared" // Both bundles have the object, without the annotation.
    | "finished"; // Only the receiver has the object, but it is still annotated.
}

export interface ObjectChanges {
  dropped: KubeObject[];
  /** These objects are new, and have no annotation of a move. */
  added: KubeObject[];
  annotated: KubeObject[];
}

export function objectChanges(before: BundleVersion | null, after: BundleVersion): ObjectChanges {
  const [old, next] = [objectsByIdentity(before), objectsByIdentity(after)];
  const lacking = (from: typeof old, other: typeof old) =>
    [...from].flatMap(([identity, object]) => (other.has(identity) ? [] : [object]));
  const canMove = (object: KubeObject) => !isJob(refOf(object));
  return {
    dropped: lacking(old, next).filter(canMove),
    added: lacking(next, old).filter((object) => movesToOf(object) === undefined),
    annotated: [...next.values()].filter((object) => movesToOf(object) !== undefined && canMove(object)),
  };
}

export function findMoves(
  after: BundleVersion,
  { dropped, added, annotated }: ObjectChanges,
  others: readonly OtherBundle[],
): Move[] {
  return [
    ...dropped.flatMap((object) => moveOfDropped(object, after, others) ?? []),
    ...added.flatMap((object) => moveOfAdded(object, after, others) ?? []),
    ...annotated.map((object) => moveOfAnnotated(object, after, others)),
  ];
}

export function copyIn(content: OtherBundle["released"] | undefined, object: KubeObject): KubeObject | undefined {
  return content?.objects.get(identityOf(refOf(object)));
}

function moveOfDropped(object: KubeObject, { manifest }: BundleVersion, others: readonly OtherBundle[]): Move | null {
  const receiver = movesToOf(object);
  const holders = others.filter(({ next }) => copyIn(next, object) !== undefined);
  const holder = holders.find(({ name }) => name === receiver) ?? holders[0];
  const stays = keepMarkOf(object) !== undefined || !mayDelete(refOf(object), manifest.prune.allow ?? []);
  if (holder === undefined)
    return receiver === undefined || receiver === manifest.name || stays
      ? null
      : { object, other: receiver, stage: "lost" };
  const released = copyIn(holder.released, object);
  const isAnnounced = receiver !== undefined || (released !== undefined && movesToOf(released) !== undefined);
  return { object, other: holder.name, stage: isAnnounced ? "handed-over" : stays ? "left-behind" : "leaves" };
}

function moveOfAdded(object: KubeObject, { manifest }: BundleVersion, others: readonly OtherBundle[]): Move | null {
  const holder = others.find(({ released }) => copyIn(released, object) !== undefined);
  const released = copyIn(holder?.released, object);
  if (holder === undefined || released === undefined) return null;
  const next = copyIn(holder.next, object);
  if (movesToOf(next ?? released) === manifest.name) return { object, other: holder.name, stage: "receives" };
  if (next !== undefined) return { object, other: holder.name, stage: "shared" };
  const stays =
    keepMarkOf(released) !== undefined || !mayDelete(refOf(object), holder.next.version?.manifest.prune.allow ?? []);
  return stays || isJob(refOf(object)) ? null : { object, other: holder.name, stage: "arrives" };
}

function moveOfAnnotated(object: KubeObject, { manifest }: BundleVersion, others: readonly OtherBundle[]): Move {
  const receiver = movesToOf(object) ?? "";
  if (receiver !== manifest.name) {
    const hasCopy = copyIn(others.find(({ name }) => name === receiver)?.next, object) !== undefined;
    return { object, other: receiver, stage: hasCopy ? "gives" : "no-receiver" };
  }
  const giver = others.find(({ released, next }) => copyIn(next, object) ?? copyIn(released, object));
  return giver === undefined
    ? { object, other: "", stage: "finished" }
    : { object, other: giver.name, stage: "receives" };
}
