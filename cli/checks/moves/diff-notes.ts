import { keepMarkOf } from "../../../shared/kubernetes/keep-marks.ts";
import {
  formatRef,
  groupKindOf,
  type KubeObject,
  objectAt,
  objectsAt,
  refOf,
} from "../../../shared/kubernetes/kube-object.ts";
import { mayDelete, mayDeleteClaimsOf, type PruneAllow } from "../../../shared/render/data-protection.ts";
import type { BundleVersion } from "../../inspect/diff-bundles.ts";
import { objectsByIdentity } from "../site-content.ts";
import type { Move } from "./find-moves.ts";

const MOVE_NOTES: Partial<Record<Move["stage"], (other: string) => string>> = {
  gives: (other) => `moves to the bundle ${other}`,
  receives: (other) => `moves here from the bundle ${other}`,
  "handed-over": (other) => `stays with the bundle ${other}`,
  "left-behind": (other) => `stays, and the bundle ${other} takes it over`,
  leaves: (other) => `may be deleted before the bundle ${other} takes it over`,
};

/** Returns notes for the diff on the objects that stay or move, by the name of the object. */
export function diffNotes(
  before: BundleVersion | null,
  after: BundleVersion,
  moves: readonly Move[],
): Map<string, string> {
  const notes = new Map<string, string>();
  const add = (object: KubeObject, note: string | undefined) => note && notes.set(formatRef(refOf(object)), note);
  const next = objectsByIdentity(after);
  for (const [identity, object] of objectsByIdentity(before)) {
    const { apiVersion } = next.get(identity) ?? {};
    if (apiVersion === undefined) add(object, whatStays(object, after.manifest.prune.allow ?? []));
    else if (apiVersion !== object.apiVersion) add(object, `stays, as ${apiVersion}`);
  }
  for (const { object, stage, other } of moves) add(object, MOVE_NOTES[stage]?.(other));
  return notes;
}

function whatStays(object: KubeObject, allow: PruneAllow): string | undefined {
  const [ref, mark, spec] = [refOf(object), keepMarkOf(object), objectAt(object, "spec")];
  if (mark !== undefined) return `stays, because it has ${mark}`;
  if (!mayDelete(ref, allow)) return "stays, because prune.allow does not name it";
  if (groupKindOf(ref) !== "StatefulSet.apps" || objectsAt(spec, "volumeClaimTemplates").length === 0) return undefined;
  const deletesClaims = objectAt(spec, "persistentVolumeClaimRetentionPolicy")["whenDeleted"] === "Delete";
  return deletesClaims && mayDeleteClaimsOf(ref, allow) ? undefined : "its volume claims stay";
}
