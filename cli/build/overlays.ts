import type { BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import type { AppError } from "../../shared/errors.ts";
import { withDetails } from "../error-details.ts";
import { type BundleFolder, missingPath, readCommittedText } from "../git/repository.ts";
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
  const patchFiles = new Map<string, ParsedManifests>();
  const overlays: Overlays["overlays"] = [];
  const warnings: string[] = [];
  for (const { sites, file: patch, where } of source.overlays) {
    const patches = patchFiles.get(patch) ?? (await readPatches(bundle, patch, where));
    patchFiles.set(patch, patches);
    if (patches.files.length + patches.faults.length === 0) {
      warnings.push(`${where}: ${bundle.path}/${patch} has no patch, only comments or nothing at all`);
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

async function readPatches(bundle: BundleFolder, patch: string, where: string): Promise<ParsedManifests> {
  const path = `${bundle.path}/${patch}`;
  const text = await readCommittedText(bundle, path);
  if (text === null) throw missingPath(path, where);
  const { files, faults, warnings } = readManifests([{ path, text }]);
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
