import { ageDecrypt, ageEncrypt } from "../../shared/crypto/age-file.ts";
import type { AgeIdentity } from "../../shared/crypto/age-key.ts";
import { installsRelease, releaseOf } from "../../shared/kubernetes/helm-releases.ts";
import { isPartOfK3s } from "../../shared/kubernetes/keep-marks.ts";
import { FIELD_MANAGER, isSecret, type KubeObject, objectAt, refOf } from "../../shared/kubernetes/kube-object.ts";
import { appliedFields } from "../../shared/kubernetes/managed-fields.ts";
import { newSiteKeys, SITE_KEYS_ANNOTATION, SITE_KEYS_MANAGER } from "../../shared/kubernetes/site-keys.ts";
import { journaled } from "../../shared/process/journaled.ts";
import { isProtected } from "../../shared/render/data-protection.ts";
import { BUNDLE_LABEL } from "../../shared/render/render.ts";
import type { Step } from "../plan/apply-plan.ts";
import type { Origin } from "../plan/object-history.ts";
import { type ApplyDeps, applyObject } from "./apply-object.ts";
import { earlierOwnership, packValues, restoringManifest, unpackValues } from "./earlier-values.ts";
import { claimsOfRelease } from "./release-claims.ts";

export interface TakeoverDeps extends Pick<ApplyDeps, "kube" | "journal"> {
  /** The agent writes no plaintext of a Secret to its disk, so it encrypts a copy for this key. */
  boxKey: AgeIdentity;
}

/**
 * Finds out what the cluster has in the place of an object that the bundle is about to apply for
 * the first time. Returns null if a rollback needs to know nothing, because the place is empty, or
 * a bundle has applied the object. Otherwise the keys that only the site has are protected first.
 */
export async function prepareTakeover(
  step: Extract<Step, { do: "apply" }>,
  deps: TakeoverDeps,
): Promise<Origin | null> {
  const { kube, boxKey } = deps;
  const desired = step.object;
  const live = step.isKnownAbsent ? null : await kube.get(step.ref);
  if (live === null || live.metadata["deletionTimestamp"] !== undefined) {
    if (!installsRelease(desired)) return null;
    // A new HelmChart can adopt a release that somebody has installed by hand.
    const isNew = (await claimsOfRelease(releaseOf(desired), kube))?.length === 0;
    return { is: isNew ? "new-release" : "new" };
  }
  if (BUNDLE_LABEL in objectAt(live.metadata, "labels") && !isPartOfK3s(live)) return null;
  await noteSiteKeys(live, desired, deps);
  const packed = packValues(live);
  const copy = isSecret(live)
    ? { values: null, sealed: ageEncrypt(Buffer.from(packed), boxKey.recipient) }
    : { values: packed };
  return {
    is: "existing",
    uid: String(live.metadata["uid"]),
    ...copy,
    isTouched: appliedFields(live, FIELD_MANAGER) !== null,
  };
}

async function noteSiteKeys(live: KubeObject, desired: KubeObject, { kube, journal }: TakeoverDeps): Promise<void> {
  const keys = newSiteKeys(live, desired);
  if (keys === null) return;
  const { name, namespace } = live.metadata;
  const metadata = { name, namespace, annotations: { [SITE_KEYS_ANNOTATION]: keys } };
  const note = { apiVersion: live.apiVersion, kind: live.kind, metadata } as KubeObject;
  const options = { manager: SITE_KEYS_MANAGER, force: true, dryRun: false };
  await journaled(journal, "kube.apply", () => kube.apply(note, options));
}

/**
 * Gives an object its earlier values and field managers back. The step can be repeated after a
 * kill. Returns false if the object has to be recreated, and is still being deleted.
 */
export async function restoreObject(
  { ref, stage, uid, values }: Extract<Step, { do: "restore" }>,
  deps: ApplyDeps & TakeoverDeps,
): Promise<boolean> {
  const { kube, journal, boxKey } = deps;
  const earlier = unpackValues(isSecret(ref) ? ageDecrypt(values, [boxKey]).toString() : values);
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
