/** Built versions stay in `.skerry/<name>/<version>/`, which Git ignores. */
import { rename, rm } from "node:fs/promises";
import { join } from "node:path";
import {
  BUNDLE_MAX_BYTES,
  type BundleManifest,
  bundleManifest,
} from "../../shared/contract/documents/bundle-manifest.ts";
import { parseCanonicalJson } from "../../shared/contract/documents/canonical-json.ts";
import { validate } from "../../shared/contract/documents/validate.ts";
import { AppError } from "../../shared/errors.ts";
import type { Journal, SignedDocument } from "../../shared/ports.ts";
import { shellLine } from "../../shared/shell-line.ts";
import { readBytes, readBytesOrNull, readSignedDocument, writeWhole } from "../sign/signed-files.ts";
import type { BuiltBundle } from "./build-bundle.ts";

export const STAGING_FOLDER = ".skerry";

export interface StagedBundle {
  /** This is the absolute path of `bundle.json`. */
  file: string;
  manifest: BundleManifest;
  document: SignedDocument;
  /** The files are in the order of the manifest. */
  files: { path: string; bytes: Uint8Array }[];
}

export function stagedManifest(repository: string, name: string, version: string): string {
  return join(repository, STAGING_FOLDER, name, version, "bundle.json");
}

/** Writes a built version atomically. If the content is unchanged, its signatures are kept. */
export async function stageBundle(repository: string, built: BuiltBundle, journal: Journal): Promise<string> {
  const { name, version } = built.manifest;
  const file = stagedManifest(repository, name, version);
  const present = await readBytesOrNull(file);
  if (present !== null && Buffer.compare(present, built.body) === 0) return file;
  const final = join(file, "..");
  const unfinished = join(repository, STAGING_FOLDER, name, `.${version}.unfinished`);
  journal("build.write", "before");
  await writeWhole(join(repository, STAGING_FOLDER, ".gitignore"), "*\n");
  await rm(unfinished, { recursive: true, force: true });
  for (const { path, bytes } of built.files) await writeWhole(join(unfinished, "files", path), bytes);
  await writeWhole(join(unfinished, "bundle.json"), built.body);
  journal("build.write", "between");
  await rm(final, { recursive: true, force: true });
  await rename(unfinished, final);
  journal("build.write", "after");
  return file;
}

/** Throws `not-found` if the version was not built here. */
export async function readStagedBundle(repository: string, name: string, version: string): Promise<StagedBundle> {
  const file = stagedManifest(repository, name, version);
  const document = await readSignedDocument(file);
  if (document === null) {
    throw new AppError("not-found", `${name}@${version} is not built`, {
      where: file,
      fix: `run \`skerry bundle build bundles/${shellLine(name)}\``,
    });
  }
  const manifest = validate(bundleManifest, parseCanonicalJson(document.body, file, BUNDLE_MAX_BYTES), file);
  const files = await Promise.all(
    manifest.files.map(async ({ path }) => ({ path, bytes: await readBytes(join(file, "..", "files", path)) })),
  );
  return { file, manifest, document, files };
}
