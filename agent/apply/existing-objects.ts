import { installsRelease, releaseOf } from "../../shared/kubernetes/helm-releases.ts";
import { isPartOfK3s } from "../../shared/kubernetes/keep-marks.ts";
import { FIELD_MANAGER, isSecret, type KubeObject, objectAt, refOf } from "../../shared/kubernetes/kube-object.ts";
import { appliedFields } from "../../shared/kubernetes/managed-fields.ts";
import { journaled } from "../../shared/process/journaled.ts";
import { isProtected } from "../../shared/render/data-protection.ts";
import { BUNDLE_LABEL } from "../../shared/render/render.ts";
import type { Kube } from "../kube/kube.ts";
import type { Step } from "../plan/apply-plan.ts";
import type { Origin } from "../plan/object-history.ts";
import { type ApplyDeps, applyObject } from "./apply-object.ts";
import { earlierOwnership, packValues, restoringManifest, unpackValues } from "./earlier-values.ts";
import { claimsOfRelease } from "./release-claims.ts";

/**
 * Finds out what the cluster has in the place of an object that the bundle is about to apply for
 * the first time. Returns null if a bundle has applied the object that is there.
 */
export async function readOrigin(desired: KubeObject, kube: Kube): Promise<Origin | null> {
  const live = await kube.get(refOf(desired));
  if (live === null || live.metadata["deletionTimestamp"] !== undefined) {
    // A new HelmChart can adopt a release that somebody has installed by hand.
    const isNew = installsRelease(desired) && (await claimsOfRelease(releaseOf(desired), kube))?.length === 0;
    return { is: isNew ? "new-release" : "new" };
  }
  if (BUNDLE_LABEL in objectAt(live.metadata, "labels") && !isPartOfK3s(live)) return null;
  return {
    is: "existing",
    uid: String(live.metadata["uid"]),
    // The agent writes no plaintext of a Secret to its disk.
    values: isSecret(live) ? null : packValues(live),
    isTouched: appliedFields(live, FIELD_MANAGER) !== null,
  };
}

/**
 * Gives an object its earlier values and field managers back. The step can be repeated after a
 * kill. Returns false if the object has to be recreated, and is still being deleted.
 */
export async function restoreObject(
  { ref, stage, uid, values }: Extract<Step, { do: "restore" }>,
  deps: ApplyDeps,
): Promise<boolean> {
  const { kube, journal } = deps;
  const earlier = unpackValues(values);
  const live = await kube.get(refOf(earlier));
  if (live !== null && appliedFields(live, FIELD_MANAGER) === null) return true;
  const mayRecreate = live?.metadata["uid"] !== uid && !isProtected(ref);
  if (live === null && !mayRecreate) return true;
  const manifest = restoringManifest(earlier, live);
  const step = { do: "apply", stage, ref: refOf(earlier), object: manifest, hash: "", because: "changed" } as const;
  const remedy = mayRecreate && ({ ifImmutable: "recreate-keeping-data" } as const);
  const { outcome, object } = await applyObject({ ...step, readFirst: true, ...remedy }, deps);
  if (outcome === "deleting" || object === null) return false;
  await journaled(journal, "kube.reown", () => kube.setManagedFields(object, earlierOwnership(earlier, object)));
  return true;
}
