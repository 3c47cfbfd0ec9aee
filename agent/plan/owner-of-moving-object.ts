import { formatRef, identityOf, isJob, type LiveView, unseenReason } from "../../shared/kubernetes/kube-object.ts";
import type { RenderedBundle } from "../../shared/render/render.ts";
import { type HeldObjects, holds, namedReceiver, type OwnershipByBundle, objectsOf } from "./ownership.ts";

/**
 * While an object moves, two bundles contain it. These functions decide which of them applies it.
 * Each bundle asks with the same facts, so both get the same answer.
 */

/** The owner of each moving object of a version, by the name of the object. */
export type Moves = ReadonlyMap<string, string>;

export const NO_MOVES: Moves = new Map();

/** One bundle's copy of a moving object. */
interface Copy {
  bundle: string;
  movesTo: string | undefined;
  /** This is true if the bundle's running version has the object, and has not failed. */
  isActive: boolean;
  isCommitted: boolean;
  /** Returns the receiver that the bundle's previous version named. */
  movedTo(): string | undefined;
}

/**
 * `own` describes the bundle of `rendered`. Jobs never move, because each bundle runs its own. An
 * object is left out while its kind is not listed, because the answer depends on its label.
 */
export function findMoves(
  rendered: RenderedBundle,
  own: HeldObjects,
  others: OwnershipByBundle,
  live: LiveView,
): Moves {
  const bundles = [[rendered.bundle, own] as const, ...others];
  if (!bundles.some(([, { runs, committed }]) => runs?.movesTo.size || committed?.movesTo.size)) return NO_MOVES;
  const moves = new Map<string, string>();
  for (const { ref } of rendered.objects) {
    if (isJob(ref) || unseenReason(live, ref) !== undefined) continue;
    const [name, identity] = [formatRef(ref), identityOf(ref)];
    const copies = bundles.filter(([, held]) => holds(held, identity)).map((entry) => copyOf(identity, ...entry));
    if (copies.every(({ movesTo }) => movesTo === undefined)) continue;
    const label = live.objects.get(name)?.bundle ?? "";
    moves.set(name, isUnknown(label, identity, others) ? label : ownerAmong(copies, label));
  }
  return moves;
}

/** Returns the moves as they would be if the bundle started `next` now. */
export function movesAfterStart(
  next: RenderedBundle,
  own: HeldObjects,
  others: OwnershipByBundle,
  live: LiveView,
): Moves {
  return findMoves(next, { ...own, runs: objectsOf(next), hasFailed: false }, others, live);
}

/** Returns the version without the objects that it leaves to other bundles. */
export function ownedPart(rendered: RenderedBundle, moves: Moves): RenderedBundle {
  const { bundle, objects } = rendered;
  if (countLeftToOthers(bundle, moves) === 0) return rendered;
  return { ...rendered, objects: objects.filter(({ ref }) => (moves.get(formatRef(ref)) ?? bundle) === bundle) };
}

export function countLeftToOthers(bundle: string, moves: Moves = NO_MOVES): number {
  return [...moves.values()].filter((owner) => owner !== bundle).length;
}

function copyOf(identity: string, bundle: string, held: HeldObjects): Copy {
  return {
    bundle,
    movesTo: namedReceiver(held, identity),
    isActive: held.runs?.all.has(identity) === true && !held.hasFailed,
    isCommitted: held.committed?.all.has(identity) === true,
    movedTo: () => held.previous()?.movesTo.get(identity),
  };
}

/**
 * Returns true if the site cannot tell yet whether this bundle consents. Its content is damaged, or
 * the site has lost its disk and has not started the bundle again.
 */
function isUnknown(bundle: string, identity: string, others: OwnershipByBundle): boolean {
  const other = others.get(bundle);
  if (other === undefined) return false;
  const { runs, wants, isComing } = other;
  return runs === null || (runs.all.size === 0 && !holds(other, identity) && (isComing || !!wants?.all.has(identity)));
}

/**
 * The object stays with the bundle in its label, unless that bundle consents or a giver takes the
 * object back. So a third bundle gains nothing by naming itself as the receiver.
 */
function ownerAmong(copies: readonly Copy[], label: string): string {
  const holder = copies.find(({ bundle }) => bundle === label) ?? firstOwner(copies);
  const receiver = lastReceiver(holder, copies);
  if (receiver !== holder) return receiver.bundle;
  return (copies.find((copy) => takesBack(copy, holder)) ?? holder).bundle;
}

/** An object that no bundle holds begins with its giver. */
function firstOwner(copies: readonly Copy[]): Copy {
  const rank = (copy: Copy): number => (copy.isActive ? 0 : 2) + (isReceiver(copy) ? 1 : 0);
  return copies.toSorted((a, b) => rank(a) - rank(b) || (a.bundle < b.bundle ? -1 : 1))[0] as Copy;
}

/** Follows the consents from `giver`. If they form a circle, the object stays with `giver`. */
function lastReceiver(giver: Copy, copies: readonly Copy[]): Copy {
  let current = giver;
  for (let steps = 0; steps < copies.length; steps += 1) {
    const { movesTo } = current;
    const next = copies.find(({ bundle, isActive }) => bundle === movesTo && isActive);
    if (next === undefined || next === current) return current;
    current = next;
  }
  return giver;
}

function takesBack(giver: Copy, holder: Copy): boolean {
  if (!giver.isActive || isReceiver(giver) || giver === holder) return false;
  // The receiver has rolled back, or has failed.
  if (giver.movesTo === holder.bundle) return !holder.isActive;
  // Once the receiver has committed the object, only a bundle that gave it can take it back.
  return isReceiver(holder) && (!holder.isCommitted || giver.movedTo() === holder.bundle);
}

function isReceiver({ bundle, movesTo }: Copy): boolean {
  return movesTo === bundle;
}
