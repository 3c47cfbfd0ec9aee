import {
  BUNDLE_MAX_BYTES,
  BUNDLE_NAMESPACE,
  type BundleManifest,
  bundleManifest,
} from "../contract/documents/bundle-manifest.ts";
import { parseCanonicalJson } from "../contract/documents/canonical-json.ts";
import { matchesLabels } from "../contract/documents/label-selector.ts";
import { type Delegation, delegationFor } from "../contract/documents/root.ts";
import { compareVersionOrder, durationMs, type VersionOrder } from "../contract/documents/schema-types.ts";
import type { SiteRecord } from "../contract/documents/site-record.ts";
import { validate } from "../contract/documents/validate.ts";
import type { BundleFlag } from "../contract/messages/report.ts";
import { sha256Hex } from "../crypto/sha256.ts";
import { AppError, isRefusal } from "../errors.ts";
import type { KubeObject } from "../kubernetes/kube-object.ts";
import { ownValue } from "../own-value.ts";
import type { SignedDocument } from "../ports.ts";
import { compareSemver, parseSemver } from "../semver.ts";
import { VERSION } from "../version.ts";
import { parseKubeObject, type VerifiedFile } from "./bundle-file.ts";
import { delegationSigners, type TrustedRoot } from "./root.ts";
import { requireThreshold } from "./threshold.ts";

declare const opened: unique symbol;
declare const verified: unique symbol;

/** A verified manifest, without its files. Only this module creates one. */
export interface VerifiedManifest {
  readonly manifest: BundleManifest;
  readonly digest: string;
  readonly delegation: Delegation;
  /** The number of the root with which the manifest was verified. */
  readonly root: number;
  /** The names of the keys that signed the manifest. */
  readonly signedBy: readonly string[];
  readonly [opened]: true;
}

/** A bundle with verified files. Only this module creates one. */
export interface VerifiedBundle {
  readonly manifest: BundleManifest;
  readonly digest: string;
  readonly delegation: Delegation;
  readonly root: number;
  /** The files in the order of the manifest. */
  readonly files: readonly { path: string; object: KubeObject }[];
  readonly [verified]: true;
}

/** What the site knows, for the checks in `verifyForSite`. */
export interface SiteContext {
  record: SiteRecord;
  /**
   * The order of the bundle's highest committed version, and its floor. It is null until the site
   * has committed a version.
   */
  marks: { pair: VersionOrder; floor: VersionOrder } | null;
  /** Other accepted versions of this bundle. */
  known: readonly { pair: VersionOrder; digest: string }[];
  /** The wall clock in ms. `synced` says whether the clock is synchronised. */
  now: number;
  synced: boolean;
}

const DAY = 86_400_000;

/**
 * Runs the checks that both the hub and the sites make. Each check is a function that is named
 * after what it refuses.
 */
export function verifyManifest(document: SignedDocument, name: string, root: TrustedRoot): VerifiedManifest {
  const where = `bundles/${name} bundle.json`;
  refuseEndlessData(document, where);
  const delegation = refuseUndelegatedName(name, root);
  const signedBy = requireThreshold(document, BUNDLE_NAMESPACE, delegationSigners(root, delegation), where); // refuses arbitrary installs
  const manifest = validate(bundleManifest, parseCanonicalJson(document.body, where, BUNDLE_MAX_BYTES), where);
  refuseOtherFleet(manifest, root, where);
  refuseOtherName(manifest, name, where);
  refuseFloorAboveVersion(manifest, where);
  refuseOldEpoch(manifest, delegation, where);
  refuseFutureEpoch(manifest, delegation, where);
  const digest = sha256Hex(document.body);
  return { manifest, digest, delegation, root: root.document.number, signedBy } as unknown as VerifiedManifest;
}

/**
 * Adds the checks that only a site can make. `earliestStart` and `requirements.ts` are not among
 * them. They are checked when the version starts, because it may be downloaded earlier.
 */
export function verifyForSite(
  document: SignedDocument,
  name: string,
  root: TrustedRoot,
  site: SiteContext,
): VerifiedManifest {
  const where = `bundles/${name} bundle.json`;
  const result = verifyManifest(document, name, root);
  refuseOldAgent(result.manifest, where);
  refuseOutOfScope(result.manifest, site, where);
  refuseBelowFloor(result.manifest, site, where);
  refuseEquivocation(result, site, where);
  refuseFutureDate(result.manifest, site, where);
  return result;
}

/**
 * Adds the files to a manifest. Throws `digest` for a missing file, and `malformed` for a file that
 * is not a Kubernetes object.
 */
export function verifyFiles(result: VerifiedManifest, files: ReadonlyMap<string, VerifiedFile>): VerifiedBundle {
  const objects = result.manifest.files.map(({ path, sha256, size }) => {
    const file = files.get(sha256);
    if (file === undefined || file.size !== size)
      throw new AppError("digest", "the file is missing", { where: `files/${path}` });
    return { path, object: parseKubeObject(file, path) };
  });
  const { manifest, digest, delegation, root } = result;
  return { manifest, digest, delegation, root, files: objects } as unknown as VerifiedBundle;
}

/**
 * Checks whether the current root would still accept a bundle. Returns `key-left` if the bundle's
 * signatures are no longer enough, and `epoch` if its delegation requires a higher epoch. The flags
 * only inform people, and the bundle keeps running.
 */
export function currentFlags(
  manifest: BundleManifest,
  document: SignedDocument,
  currentRoot: TrustedRoot,
): BundleFlag[] {
  const delegation = delegationFor(currentRoot.document, manifest.name);
  if (delegation === undefined) return ["key-left"];
  const flags: BundleFlag[] = hasThreshold(document, delegation, currentRoot) ? [] : ["key-left"];
  return manifest.epoch < delegation.epoch ? [...flags, "epoch"] : flags;
}

function hasThreshold(document: SignedDocument, delegation: Delegation, root: TrustedRoot): boolean {
  try {
    requireThreshold(document, BUNDLE_NAMESPACE, delegationSigners(root, delegation), "bundle.json");
    return true;
  } catch (error) {
    if (isRefusal(error)) return false;
    throw error;
  }
}

/**
 * Returns when the signed waiting time after `createdAt` ends, or null if there is no need to wait.
 */
export function earliestStart(
  manifest: Pick<BundleManifest, "scope" | "createdAt">,
  record: Pick<SiteRecord, "labels">,
  now: number,
): number | null {
  const entry = manifest.scope.find((candidate) => matchesLabels(candidate.sites, record.labels));
  if (entry?.after === undefined) return null;
  const due = Date.parse(manifest.createdAt) + durationMs(entry.after);
  return now < due ? due : null;
}

function refuseEndlessData(document: SignedDocument, where: string): void {
  if (document.body.byteLength <= BUNDLE_MAX_BYTES) return;
  const message = `the manifest has ${document.body.byteLength} bytes, the limit is ${BUNDLE_MAX_BYTES}`;
  throw new AppError("too-large", message, { where });
}

function refuseUndelegatedName(name: string, root: TrustedRoot): Delegation {
  const delegation = delegationFor(root.document, name);
  if (delegation !== undefined) return delegation;
  throw new AppError("undelegated", `the root has no delegation for a bundle named ${name}`, {
    where: `root/${root.document.number}.json /bundles`,
    fix: "add a delegation to the root, or use a name that has one",
  });
}

function refuseOtherFleet(manifest: BundleManifest, root: TrustedRoot, where: string): void {
  if (manifest.fleet === root.document.fleet) return;
  throw new AppError("fleet", `the bundle is for fleet ${manifest.fleet}, not ${root.document.fleet}`, {
    where: `${where} /fleet`,
  });
}

function refuseOtherName(manifest: BundleManifest, name: string, where: string): void {
  if (manifest.name === name) return;
  throw new AppError("undelegated", `the source has bundle ${manifest.name} in place of ${name}`, {
    where: `${where} /name`,
  });
}

function refuseOldAgent({ minAgent }: BundleManifest, where: string): void {
  const [wanted, own] = [parseSemver(minAgent ?? VERSION), parseSemver(VERSION)];
  if (wanted === null || own === null || compareSemver(wanted, own) <= 0) return;
  throw new AppError("unsupported", `the bundle needs agent ${minAgent}, this is ${VERSION}`, {
    where: `${where} /minAgent`,
    fix: "update the agent first",
  });
}

function refuseFloorAboveVersion(manifest: BundleManifest, where: string): void {
  if (compareVersionOrder(manifest.floor, [manifest.epoch, manifest.seq]) <= 0) return;
  throw new AppError("floor", "the floor is above the version itself, which could then never run", {
    where: `${where} /floor`,
  });
}

function refuseOldEpoch(manifest: BundleManifest, delegation: Delegation, where: string): void {
  if (manifest.epoch >= delegation.epoch) return;
  throw new AppError("floor", `epoch ${manifest.epoch} is below epoch ${delegation.epoch}, which the root requires`, {
    where: `${where} /epoch`,
    fix: "publish this content again, in the current epoch of the delegation",
  });
}

/**
 * Otherwise somebody with a stolen key could sign a very high epoch, which would make all later
 * versions from the owners count as too old.
 */
export function refuseFutureEpoch(manifest: BundleManifest, delegation: Delegation, where: string): void {
  if (manifest.epoch <= delegation.epoch) return;
  const message = `epoch ${manifest.epoch} is above epoch ${delegation.epoch} of the root`;
  throw new AppError("undelegated", message, { where: `${where} /epoch`, fix: "raise the epoch in the root first" });
}

export function isInScope({ scope }: Pick<BundleManifest, "scope">, { labels }: Pick<SiteRecord, "labels">): boolean {
  return scope.some(({ sites }) => matchesLabels(sites, labels));
}

function refuseOutOfScope(manifest: BundleManifest, site: SiteContext, where: string): void {
  if (isInScope(manifest, site.record)) return;
  throw new AppError("scope", `the bundle's scope does not include site ${site.record.id}`, {
    where: `${where} /scope`,
  });
}

function refuseBelowFloor(manifest: BundleManifest, site: SiteContext, where: string): void {
  const own: VersionOrder = [manifest.epoch, manifest.seq];
  const floors = [site.marks?.floor, ownValue(site.record.floors, manifest.name)].filter(
    (floor) => floor !== undefined,
  );
  const above = floors.find((floor) => compareVersionOrder(own, floor) < 0);
  if (above === undefined) return;
  throw new AppError("floor", `version order ${own.join(".")} is below the floor ${above.join(".")}`, {
    where: `${where} /seq`,
  });
}

function refuseEquivocation(result: VerifiedManifest, site: SiteContext, where: string): void {
  const own: VersionOrder = [result.manifest.epoch, result.manifest.seq];
  const other = site.known.find(({ pair, digest }) => compareVersionOrder(pair, own) === 0 && digest !== result.digest);
  if (other === undefined) return;
  const message = `bundle ${other.digest.slice(0, 12)} already has the version order ${own.join(".")}`;
  throw new AppError("equivocation", message, {
    where: `${where} /seq`,
    fix: "find out who signed two versions with the same number",
  });
}

function refuseFutureDate(manifest: BundleManifest, site: SiteContext, where: string): void {
  if (!site.synced || Date.parse(manifest.createdAt) <= site.now + DAY) return;
  throw new AppError("future", `the bundle is from ${manifest.createdAt}, more than a day ahead of the clock`, {
    where: `${where} /createdAt`,
  });
}
