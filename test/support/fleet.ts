import { signSsh } from "../../cli/sign/sign-ssh.ts";
import type { BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import { BUNDLE_NAMESPACE } from "../../shared/contract/documents/bundle-manifest.ts";
import { canonicalJson, stringifySorted } from "../../shared/contract/documents/canonical-json.ts";
import { type FleetHead, HEAD_NAMESPACE } from "../../shared/contract/documents/fleet-head.ts";
import {
  ROLLOUT_AUTHORIZATION_NAMESPACE,
  type RolloutAuthorization,
} from "../../shared/contract/documents/rollout-authorization.ts";
import { ROOT_NAMESPACE, type RootDocument } from "../../shared/contract/documents/root.ts";
import { SITE_NAMESPACE, type SiteRecord } from "../../shared/contract/documents/site-record.ts";
import { type AgeIdentity, ageIdentityFrom } from "../../shared/crypto/age-key.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { ed25519FromSeed } from "../../shared/crypto/ssh-private-key.ts";
import { formatPublicKey, type PrivateKey } from "../../shared/crypto/ssh-public-key.ts";
import type { KubeObject } from "../../shared/kubernetes/kube-object.ts";
import type { SignedDocument } from "../../shared/ports.ts";
import { type VerifiedFile, verifyStoredFile } from "../../shared/verify/bundle-file.ts";
import { type TrustedRoot, verifyPinnedRoot } from "../../shared/verify/root.ts";

/** Signed documents of a small fleet, for tests: the same keys and bytes every time. */

export const CREATED = "2026-11-01T08:00:00Z";
export const NOW = Date.parse("2026-11-02T08:00:00Z");

export const keys = {
  root: key(1),
  root2: key(2),
  site: key(3),
  assign: key(4),
  pos: key(5),
  stranger: key(6),
  report: key(7),
  pos2: key(8),
  head: key(9),
  move: key(10),
};

function key(seed: number): PrivateKey {
  return ed25519FromSeed(new Uint8Array(32).fill(seed));
}

export function boxOf(site: string): AgeIdentity {
  return ageIdentityFrom(Buffer.from(sha256Hex(site), "hex"));
}

export function line(of: PrivateKey): string {
  return formatPublicKey(of.public);
}

export function sign(
  document: unknown,
  namespace: string,
  signers: Readonly<Record<string, PrivateKey>>,
): SignedDocument {
  const body = Buffer.from(canonicalJson(document));
  return signBytes(body, namespace, signers);
}

export function signBytes(
  body: Uint8Array,
  namespace: string,
  signers: Readonly<Record<string, PrivateKey>>,
): SignedDocument {
  const signatures = new Map(Object.entries(signers).map(([name, signer]) => [name, signSsh(body, namespace, signer)]));
  return { body, signatures };
}

export function rootDocument(changes: Partial<RootDocument> = {}): RootDocument {
  return {
    fleet: "shops",
    number: 1,
    createdAt: CREATED,
    keys: Object.fromEntries(Object.entries(keys).map(([name, value]) => [name, line(value)])),
    roles: {
      root: { keys: ["root"], threshold: 1 },
      site: { keys: ["site"], threshold: 1 },
      assign: { keys: ["assign"], threshold: 1 },
    },
    hubs: [{ url: "mqtt://hub.invalid:1883", ca: "" }],
    bundles: [{ pattern: "pos*", keys: ["pos"], threshold: 1, epoch: 1, namespaces: ["shop"], kinds: ["*"] }],
    ...changes,
  };
}

export function signedRoot(
  changes: Partial<RootDocument> = {},
  signers: Readonly<Record<string, PrivateKey>> = { root: keys.root },
): SignedDocument {
  return sign(rootDocument(changes), ROOT_NAMESPACE, signers);
}

/** The pinned root, verified. */
export function trustedRoot(changes: Partial<RootDocument> = {}): TrustedRoot {
  const document = signedRoot(changes);
  return verifyPinnedRoot(document, sha256Hex(document.body));
}

export function siteDocument(changes: Partial<SiteRecord> = {}): SiteRecord {
  return {
    fleet: "shops",
    id: "s-1",
    number: 1,
    createdAt: CREATED,
    labels: { ring: "lab" },
    values: {},
    bundles: ["pos"],
    reportKeys: [line(keys.report)],
    groups: {},
    floors: {},
    root: 1,
    ...changes,
  };
}

export function signedSite(changes: Partial<SiteRecord> = {}, signer: PrivateKey = keys.site): SignedDocument {
  return sign(siteDocument(changes), SITE_NAMESPACE, { site: signer });
}

export function signedHead(changes: Partial<FleetHead> = {}, signer: PrivateKey = keys.head): SignedDocument {
  const head: FleetHead = { fleet: "shops", number: 1, createdAt: CREATED, root: 1, newest: {}, ...changes };
  return sign(head, HEAD_NAMESPACE, { head: signer });
}

export function signedAuthorization(
  move: Omit<RolloutAuthorization, "fleet"> & { fleet?: string },
  signer = keys.move,
): SignedDocument {
  return sign({ fleet: "shops", ...move }, ROLLOUT_AUTHORIZATION_NAMESPACE, { move: signer });
}

export function configMap(name: string, data: Record<string, string> = { greeting: "hello" }): KubeObject {
  return { apiVersion: "v1", kind: "ConfigMap", metadata: { name, namespace: "shop" }, data };
}

export interface SignedBundle {
  document: SignedDocument;
  digest: string;
  /** Bytes by path. */
  files: ReadonlyMap<string, Uint8Array>;
  /** The verified files, by SHA-256. */
  checked: ReadonlyMap<string, VerifiedFile>;
}

export function signedBundle(
  changes: Partial<BundleManifest> = {},
  objects: readonly KubeObject[] = [configMap("till")],
  signers: Readonly<Record<string, PrivateKey>> = { pos: keys.pos },
): SignedBundle {
  const files = new Map(
    objects.map((object, index) => {
      // The MAC of SOPS depends on the order of the fields.
      const text = "sops" in object ? JSON.stringify(object) : stringifySorted(object);
      return [`${index}-${object.metadata.name.replaceAll(":", "-")}.json`, Buffer.from(text)];
    }),
  );
  const document = sign(bundleDocument(files, changes), BUNDLE_NAMESPACE, signers);
  const checked = new Map(
    [...files.values()].map((bytes) => [sha256Hex(bytes), verifyStoredFile(sha256Hex(bytes), bytes)]),
  );
  return { document, digest: sha256Hex(document.body), files, checked };
}

/** A signed document and its signatures, as files of a branch. */
export function signedFiles(path: string, { body, signatures }: SignedDocument): Record<string, string | Uint8Array> {
  const entries = [...signatures].map(([key, armored]) => [`${path}.${key}.sig`, armored] as const);
  return { [path]: body, ...Object.fromEntries(entries) };
}

/** A bundle, as files of its branch. */
export function filesOfBundle(bundle: Pick<SignedBundle, "document" | "files">): Record<string, string | Uint8Array> {
  const content = [...bundle.files].map(([path, bytes]) => [`files/${path}`, bytes] as const);
  return { ...signedFiles("bundle.json", bundle.document), ...Object.fromEntries(content) };
}

function bundleDocument(files: ReadonlyMap<string, Uint8Array>, changes: Partial<BundleManifest>): BundleManifest {
  const seq = changes.seq ?? 1;
  return {
    fleet: "shops",
    name: "pos",
    version: `1.${seq - 1}.0`,
    epoch: 1,
    seq,
    floor: [1, Math.max(1, seq - 1)],
    prev: null,
    createdAt: CREATED,
    scope: [{ sites: {} }],
    // Without `holdFor: "0"` each version of a test would wait before it is committed.
    health: { holdFor: "0", deadline: "10s" },
    drift: { mode: "correct" },
    prune: { share: "50%" },
    images: [],
    source: { repo: "", commit: "0".repeat(40), path: "bundles/pos", inputs: {} },
    files: [...files].map(([path, bytes]) => ({ path, sha256: sha256Hex(bytes), size: bytes.byteLength })),
    ...changes,
  };
}
