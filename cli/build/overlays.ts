import { posix } from "node:path";
import type { BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import type { AppError } from "../../shared/errors.ts";
import { withDetails } from "../error-details.ts";
import { type BundleFolder, filesBelow, missingPath, readTexts } from "../git/repository.ts";
import type { BundleSource } from "./bundle-source.ts";
import { formatYamlWarning, type ParsedManifests, readManifests } from "./content/manifests.ts";

export interface Overlays {
  overlays: NonNullable<BundleManifest["overlays"]>;
  /** Each patch becomes a file of the bundle. */
  files: ParsedManifests["files"];
  faults: AppError[];
  warnings: string[];
}

/**
 * Turns each document of a patch file into one overlay and one file `<patch file>/<document>.json`.
 * A document with a list `patch` is a JSON patch, and any other is a strategic merge patch.
 */
export async function readOverlays(bundle: BundleFolder, source: BundleSource): Promise<Overlays> {
  const texts = await readPatchTexts(bundle, source);
  const patchFiles = new Map<string, ParsedManifests>();
  const overlays: Overlays["overlays"] = [];
  const warnings: string[] = [];
  for (const { sites, file: patch, where } of source.overlays) {
    const path = posix.join(bundle.path, patch);
    const text = texts.get(path);
    if (text === undefined) throw missingPath(path, where);
    const patches = patchFiles.getOrInsertComputed(patch, () => parsePatches(patch, { path, text }));
    if (patches.files.length + patches.faults.length === 0) {
      warnings.push(`${where}: ${path} has no patch, only comments or nothing at all`);
    }
    for (const { path, object } of patches.files) {
      overlays.push({ sites, patch: path, type: Array.isArray(object["patch"]) ? "json" : "strategic" });
    }
  }
  const all = [...patchFiles.values()];
  return {
    overlays,
    files: all.flatMap(({ files }) => files),
    faults: all.flatMap(({ faults }) => faults),
    warnings: [...all.flatMap((patches) => patches.warnings.map(formatYamlWarning)), ...warnings],
  };
}

/** Git reads a whole folder for each path that it looks up, so each folder is listed only once. */
async function readPatchTexts(bundle: BundleFolder, { overlays }: BundleSource): Promise<Map<string, string>> {
  const paths = new Set(overlays.map(({ file }) => posix.join(bundle.path, file)));
  const folders = new Set(Array.from(paths, (path) => posix.dirname(path)));
  const files = (await filesBelow(bundle, [...folders])).filter(({ path }) => paths.has(path));
  return new Map((await readTexts(bundle.folder, files)).map(({ path, text }) => [path, text]));
}

function parsePatches(patch: string, source: { path: string; text: string }): ParsedManifests {
  const { files, faults, warnings } = readManifests([source]);
  return {
    files: files.map((file) => ({ ...file, path: `${patch}/${file.path}` })),
    faults: faults.map(explainPatchError),
    warnings,
  };
}

function explainPatchError(error: AppError): AppError {
  if (error.subcode !== "no-object") return error;
  return withDetails(error, {
    message: `${error.message}; a patch must name the object that it changes`,
    fix: "write apiVersion, kind and metadata, then the changed fields, or `patch:` with a list of JSON patch operations",
  });
}
