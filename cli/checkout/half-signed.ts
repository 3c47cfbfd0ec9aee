/** This file finds what one person has signed, and another still has to sign. */
import { join } from "node:path";
import { ROLLOUT_AUTHORIZATION_NAMESPACE } from "../../shared/contract/documents/rollout-authorization.ts";
import type { RootDocument } from "../../shared/contract/documents/root.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { listFolder } from "../../shared/files/list-folder.ts";
import type { BundleSource } from "../build/bundle-source.ts";
import { filesAt } from "../git/repository.ts";
import { readSignedDocument } from "../sign/signed-files.ts";
import type { Checkout } from "./checkout.ts";
import { missingSigners, type SigningRule } from "./own-keys.ts";
import { type RolloutOfBundle, rolloutsToRelease } from "./rollout-files.ts";

/** A version's signatures are collected in this folder in Git until there are enough. */
export function signaturesPath(bundle: string): string {
  return `signatures/${bundle}`;
}

/** Returns the committed files of each version that waits for a signature, by bundle. */
export async function storedSignatures(folder: string): Promise<Map<string, string[]>> {
  const files = (await filesAt(folder, "HEAD", signaturesPath(""))).map(({ path }) => path);
  const ofBundles = files.filter((file) => file.split("/").length > 2);
  return Map.groupBy(ofBundles, (file) => file.split("/")[1] ?? "");
}

export function rolloutRule(root: RootDocument): SigningRule | null {
  const role = root.roles.move;
  return role === undefined ? null : { root, role, namespace: ROLLOUT_AUTHORIZATION_NAMESPACE };
}

/**
 * Returns the rollouts that name the version, and whose authorization another person has begun to
 * sign.
 */
export async function halfSigned(
  { repository }: Checkout,
  { root, rollouts, version }: { root: RootDocument; rollouts: readonly RolloutOfBundle[]; version: string },
): Promise<RolloutOfBundle[]> {
  const rule = rolloutRule(root);
  const found: RolloutOfBundle[] = [];
  for (const rollout of rollouts.filter(({ deployed }) => deployed === version)) {
    const signed = await readSignedDocument(join(repository.folder, "rollouts", `${rollout.name}.move.json`));
    const isOfFile = signed !== null && Buffer.from(signed.body).includes(sha256Hex(rollout.text ?? ""));
    if (rule !== null && isOfFile && missingSigners(signed, rule) !== null) found.push(rollout);
  }
  return found;
}

/** Returns true if the version in bundle.yaml, or its rollout, waits for a further signature. */
export async function isHalfSigned(checkout: Checkout, root: RootDocument, source: BundleSource): Promise<boolean> {
  if ((await listFolder(join(checkout.repository.folder, signaturesPath(source.name)))).length > 0) return true;
  const rollouts = await rolloutsToRelease(checkout, source);
  return (await halfSigned(checkout, { root, rollouts, version: source.version })).length > 0;
}
