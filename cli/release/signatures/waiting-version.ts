/**
 * A version that needs more signatures waits in `signatures/<bundle>/` on `main`. The folder has
 * the signatures, the manifest that they cover, and each new file under the name of its hash. The
 * next signer builds the version again, and compares the stored files with that build.
 */

import { rm } from "node:fs/promises";
import { join } from "node:path";
import { type BundleManifest, bundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { canonicalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { AppError } from "../../../shared/errors.ts";
import { listFolder } from "../../../shared/files/list-folder.ts";
import type { Journal, SignedDocument } from "../../../shared/ports.ts";
import { shellLine } from "../../../shared/shell-line.ts";
import type { BuiltBundle } from "../../build/build-bundle.ts";
import { signaturesPath } from "../../checkout/half-signed.ts";
import { type SigningRule, signersOf } from "../../checkout/own-keys.ts";
import { readHistory } from "../../git/bundle-history.ts";
import { filesAt, findBlobs, openRepository, type Repository } from "../../git/repository.ts";
import type { BundleVersion } from "../../inspect/diff-bundles.ts";
import { readTextOrEmpty, writeJournaled } from "../../sign/signed-files.ts";

const MANIFEST = "bundle.json";

/** A file that is neither stored nor published is missing from `files`. */
export interface WaitingVersion extends BundleVersion {
  /** Names the keys that have signed. The list is never empty. */
  signers: string[];
}

/** A checkout may have changed the line endings of these files. */
async function readStored(repository: string, bundle: string, name: string): Promise<string> {
  return (await readTextOrEmpty(join(repository, signaturesPath(bundle), name))).replaceAll("\r\n", "\n");
}

/**
 * Returns the stored signatures, whether valid or not, by the names of their files without `.sig`.
 */
export async function readSignatures(repository: string, bundle: string): Promise<Map<string, string>> {
  const signatures = new Map<string, string>();
  for (const name of await listFolder(join(repository, signaturesPath(bundle)))) {
    if (name.endsWith(".sig"))
      signatures.set(name.slice(0, -".sig".length), await readStored(repository, bundle, name));
  }
  return signatures;
}

/** Anyone who can push can write the folder, so a manifest counts only with a valid signature. */
export async function readWaitingVersion(
  repository: string,
  bundle: string,
  rule: SigningRule,
): Promise<WaitingVersion | null> {
  const body = Buffer.from(await readStored(repository, bundle, MANIFEST));
  const signers = signersOf({ body, signatures: await readSignatures(repository, bundle) }, rule);
  const manifest = signers.length === 0 ? undefined : parseManifest(body);
  if (manifest?.name !== bundle) return null;
  return { manifest, signers, files: await readWaitingFiles(repository, manifest) };
}

/** Returns undefined unless the bytes are a manifest in the form that this release writes. */
export function parseManifest(body: Uint8Array): BundleManifest | undefined {
  const text = Buffer.from(body).toString();
  try {
    const { data } = bundleManifest.safeParse(JSON.parse(text));
    return canonicalJson(data) === text ? data : undefined;
  } catch {
    return undefined;
  }
}

/** The folder lacks the files that a published version has too. */
async function readWaitingFiles(repository: string, manifest: BundleManifest): Promise<BundleVersion["files"]> {
  const { versions } = await readHistory(await openRepository(repository), manifest.name);
  const blobs = new Map(
    versions.flatMap(({ commit, manifest: { files } }) =>
      files.map(({ path, sha256 }) => [sha256, `${commit}:files/${path}`] as const),
    ),
  );
  const files: { path: string; bytes: Uint8Array }[] = [];
  for (const { path, sha256 } of manifest.files) {
    const blob = blobs.get(sha256);
    const [known] = blob === undefined ? [] : await findBlobs(repository, [blob]);
    const bytes = known ?? Buffer.from(await readStored(repository, manifest.name, sha256));
    if (sha256Hex(bytes) === sha256) files.push({ path, bytes });
  }
  return files;
}

/** Replaces the content of the folder. The files of the version `before` are left out. */
export async function writeWaitingVersion(
  repository: string,
  { manifest, files }: BuiltBundle,
  { body, signatures }: SignedDocument,
  before: BundleManifest | undefined,
  journal: Journal,
): Promise<void> {
  const folder = join(repository, signaturesPath(manifest.name));
  const published = new Set(before?.files.map(({ sha256 }) => sha256));
  const content = new Map<string, string | Uint8Array>([
    ...files.map(({ bytes }) => [sha256Hex(bytes), bytes] as const).filter(([hash]) => !published.has(hash)),
    [MANIFEST, body],
    ...[...signatures].map(([signer, text]) => [`${signer}.sig`, text] as const),
  ]);
  for (const name of await listFolder(folder))
    if (!content.has(name)) await rm(join(folder, name), { recursive: true });
  for (const [name, bytes] of content) await writeJournaled(join(folder, name), bytes, journal);
}

/** If Git ignored a signature, the signers would wait for each other for ever. */
export async function requireCommitted({ folder }: Repository, bundle: string): Promise<void> {
  const path = signaturesPath(bundle);
  const committed = new Set((await filesAt(folder, "HEAD", `${path}/`)).map((file) => file.path));
  const where = (await listFolder(join(folder, path)))
    .map((name) => `${path}/${name}`)
    .find((file) => !committed.has(file));
  if (where === undefined) return;
  throw new AppError("config", "Git ignores this file, so the next signer would not get it", {
    where,
    fix: `run \`git add --force ${shellLine(path)}\`, and this command again`,
  });
}
