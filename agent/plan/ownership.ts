import { formatRef, identityOf, type ObjectRef } from "../../shared/kubernetes/kube-object.ts";
import { canMoveBetween, movesToOf } from "../../shared/kubernetes/moves-to.ts";
import type { RenderedBundle } from "../../shared/render/render.ts";
import type { BundleContent } from "../sources/rendered-bundles.ts";
import type { BundleState, Revision } from "../store/store.ts";

/** The objects of one version. Objects are named by `identityOf`. */
export interface VersionObjects {
  all: ReadonlySet<string>;
  /** The receiving bundle of each object that has the annotation of a move. */
  movesTo: ReadonlyMap<string, string>;
}

/** The objects that one bundle has at the site. A version is null if its content is unavailable. */
export interface HeldObjects {
  runs: VersionObjects | null;
  committed: VersionObjects | null;
  /** This is a function, so that the previous version is rendered only if a decision needs it. */
  previous(): VersionObjects | null;
  /** This is true if the first version has failed, so that it stays only for lack of another. */
  hasFailed: boolean;
}

/** The objects that one bundle of the site has or will have. */
export interface BundleOwnership extends HeldObjects {
  /** The objects of the version that will start next, or null if there is none on disk. */
  wants: VersionObjects | null;
  /** This is true if the next version is not on disk yet, so that its objects are unknown. */
  isComing: boolean;
}

export type OwnershipByBundle = ReadonlyMap<string, BundleOwnership>;

const NO_OBJECTS: VersionObjects = { all: new Set(), movesTo: new Map() };
const OBJECTS = new WeakMap<RenderedBundle, VersionObjects>();

export function objectsOf(rendered: RenderedBundle): VersionObjects {
  const known = OBJECTS.get(rendered);
  if (known !== undefined) return known;
  const objects = { all: new Set<string>(), movesTo: new Map<string, string>() };
  for (const { ref, object } of rendered.objects) {
    const [identity, receiver] = [identityOf(ref), movesToOf(object)];
    objects.all.add(identity);
    if (receiver !== undefined) objects.movesTo.set(identity, receiver);
  }
  OBJECTS.set(rendered, objects);
  return objects;
}

/** Returns null if the content is not on disk, or cannot be rendered. */
export function objectsOfContent(content: BundleContent | null): VersionObjects | null {
  return content === null || "renderError" in content ? null : objectsOf(content.rendered);
}

export function heldObjects(
  state: Pick<BundleState, "state" | "running" | "committed" | "previous"> | null,
  contentOf: (revision: Revision) => BundleContent | null,
): HeldObjects {
  const of = (revision: Revision | null = null) =>
    revision === null ? NO_OBJECTS : objectsOfContent(contentOf(revision));
  return {
    runs: of(state?.running),
    committed: of(state?.committed),
    previous: () => of(state?.previous),
    hasFailed: state?.state === "failed",
  };
}

/** Returns true if the bundle runs the object, or would run it after a rollback. */
export function holds({ runs, committed }: HeldObjects, identity: string): boolean {
  return runs?.all.has(identity) === true || committed?.all.has(identity) === true;
}

/**
 * Returns the receiver that a bundle's copy of the object names. The committed version counts if it
 * has the object, so that a version that may still fail neither gives nor withdraws a consent.
 */
export function namedReceiver({ runs, committed }: HeldObjects, identity: string): string | undefined {
  return (committed?.all.has(identity) === true ? committed : runs)?.movesTo.get(identity);
}

/** Returns the bundle that owns this object or will take it over. */
export function owningBundle(ref: ObjectRef, ownership: OwnershipByBundle): string | null {
  const identity = identityOf(ref);
  return [...ownership].find(([, other]) => holds(other, identity) || other.wants?.all.has(identity))?.[0] ?? null;
}

/** Returns a bundle whose next version is not on disk yet. */
export function pendingBundle(ownership: OwnershipByBundle): string | null {
  return [...ownership].find(([, { isComing }]) => isComing)?.[0] ?? null;
}

/**
 * Returns true if the bundle in an object's label still owns the object. A bundle whose content is
 * unknown keeps its objects.
 */
export function isOwnedBy(bundle: string, ref: ObjectRef, ownership: OwnershipByBundle): boolean {
  const owner = ownership.get(bundle);
  return owner === undefined || owner.runs === null || owner.runs.all.has(identityOf(ref));
}

export interface OwnershipConflict {
  message: string;
  /** This is true if the other bundle will release the object with its next version. */
  isTemporary: boolean;
}

/**
 * Finds the first object that another bundle owns. A permanent conflict takes precedence over a
 * temporary one. An object that moves between the two bundles is no conflict.
 */
export function findOwnershipConflict(next: RenderedBundle, ownership: OwnershipByBundle): OwnershipConflict | null {
  const { bundle } = next;
  const { all, movesTo } = objectsOf(next);
  let temporary: OwnershipConflict | null = null;
  for (const [owner, other] of ownership) {
    if (other.runs === null || all.isDisjointFrom(other.runs.all)) continue;
    for (const identity of all) {
      if (!other.runs.all.has(identity)) continue;
      const receivers = [movesTo.get(identity), namedReceiver(other, identity)];
      if (receivers.some((each) => each === bundle || each === owner) && canMoveBetween(bundle, owner)) continue;
      const [name] = next.objects.flatMap(({ ref }) => (identityOf(ref) === identity ? formatRef(ref) : []));
      if (other.wants?.all.has(identity) !== false)
        return { message: `${name} belongs to bundle ${owner}, so ${bundle} cannot have it`, isTemporary: false };
      temporary ??= { message: `${name} belongs to bundle ${owner} until its update has started`, isTemporary: true };
    }
  }
  return temporary;
}

export function without<T>(bundle: string, all: ReadonlyMap<string, T>): ReadonlyMap<string, T> {
  const others = new Map(all);
  others.delete(bundle);
  return others;
}
