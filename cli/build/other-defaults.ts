/**
 * What the sources leave open, Skerry fills in, and a later release may fill it in differently.
 * This file recognizes a signed version that differs from a build in nothing else.
 */

import type { BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import { canonicalJson, equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { jsonPointer } from "../../shared/contract/documents/validate.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { type Difference, differences, valueAt } from "../../shared/kubernetes/json-differences.ts";
import type { Json, JsonObject } from "../../shared/kubernetes/kube-object.ts";
import type { BuiltBundle } from "./build-bundle.ts";

export interface SignedContent {
  manifest: BundleManifest;
  files: readonly { path: string; bytes: Uint8Array }[];
}

/** The callers compare where, when and at which place in the history a version was built. */
const NO_SETTINGS = new Set(["version", "epoch", "seq", "prev", "floor", "from", "createdAt", "source", "files"]);

/**
 * Returns false if the manifest alone shows a difference that people have made. A setting that
 * bundle.yaml leaves out may have any value, or only that of `trusted` if this is given.
 */
export function mayDifferOnlyInDefaults(built: BuiltBundle, signed: BundleManifest, trusted = signed): boolean {
  const { manifest, written } = built;
  const isDefault = ({ path, before }: Difference): boolean =>
    written.defaults.includes(jsonPointer(path)) && equalJson(before, valueAt(trusted as JsonObject, path));
  const isChoice = ({ path, before }: Difference): boolean =>
    written.choices.some(
      (choice) => String(path[0]) in choice && equalJson(before, valueAt(choice as JsonObject, path)),
    );
  const settings = differences(signed as JsonObject, manifest as JsonObject).filter(
    ({ path }) => !NO_SETTINGS.has(String(path[0])),
  );
  if (!settings.every((each) => isDefault(each) || isChoice(each)) || signed.files.length !== manifest.files.length)
    return false;
  return signed.files.every((file, index) => {
    if (file.path !== manifest.files[index]?.path) return false;
    return equalJson(file, manifest.files[index]) || hasAdditions(built, file.path);
  });
}

/** Wherever an object differs from that of the build, it must have what the sources say. */
export function differsOnlyInDefaults(built: BuiltBundle, signed: SignedContent, trusted?: BundleManifest): boolean {
  if (!mayDifferOnlyInDefaults(built, signed.manifest, trusted)) return false;
  return signed.manifest.files.every(({ path, sha256, size }, index) => {
    if (equalJson({ path, sha256, size }, built.manifest.files[index])) return true;
    const bytes = signed.files.find((file) => file.path === path)?.bytes;
    if (bytes === undefined || bytes.byteLength !== size || sha256Hex(bytes) !== sha256) return false;
    const object = parseObject(bytes);
    const asWritten = objectIn(built.written.files, path);
    return differences(object, objectIn(built.sources, path)).every(
      (difference) => object !== undefined && equalJson(difference.before, valueAt(asWritten, difference.path)),
    );
  });
}

/** Returns the build with the manifest and the files that were signed for its sources. */
export function withSignedContent(built: BuiltBundle, { manifest, files }: SignedContent): BuiltBundle {
  const body = Buffer.from(canonicalJson(manifest));
  const known = new Map([...built.files, ...files].map(({ bytes }) => [sha256Hex(bytes), bytes]));
  const content = manifest.files.map(({ path, sha256 }) => ({ path, bytes: known.get(sha256) ?? Buffer.alloc(0) }));
  return { ...built, manifest, body, digest: sha256Hex(body), files: content };
}

function hasAdditions({ written, sources }: BuiltBundle, path: string): boolean {
  return !equalJson(objectIn(written.files, path), objectIn(sources, path));
}

function objectIn(files: BuiltBundle["sources"], path: string): Json | undefined {
  return files.find((file) => file.path === path)?.object;
}

/** Returns undefined unless the bytes are in the one form that a build writes. */
function parseObject(bytes: Uint8Array): Json | undefined {
  try {
    const object = JSON.parse(Buffer.from(bytes).toString()) as Json;
    return Buffer.from(canonicalJson(object)).equals(bytes) ? object : undefined;
  } catch {
    return undefined;
  }
}
