import { sha256Hex } from "../../shared/crypto/sha256.ts";
import type { BundleManifest } from "../../shared/documents/bundle-manifest.ts";
import { canonicalJson, equalJson } from "../../shared/documents/canonical-json.ts";
import type { BuiltBundle } from "./build-bundle.ts";

/** These entries of `source.inputs` depend on the machine. The others come from the commit. */
const TOOLS: readonly string[] = ["helm", "kubernetes", "kustomize"];

/** Returns the tools of a build, as in `kustomize v5.8.1`. */
export function toolsOf({ source }: BundleManifest): string[] {
  return TOOLS.flatMap((tool) => (source.inputs[tool] === undefined ? [] : [`${tool} ${source.inputs[tool]}`]));
}

/**
 * A manifest records the address of the clone and the versions of the tools, which differ from one
 * machine to the next. If `built` differs from `signed` in nothing else, this returns the build
 * with the bytes of `signed`. Otherwise it returns null.
 */
export function asSameVersion(built: BuiltBundle, signed: BundleManifest): BuiltBundle | null {
  const { source } = built.manifest;
  const isSame =
    equalJson(built.manifest, signed, ["source"]) &&
    equalJson(source, signed.source, ["repo", "inputs"]) &&
    equalJson(source.inputs, signed.source.inputs, TOOLS);
  if (!isSame) return null;
  const manifest = { ...built.manifest, source: signed.source };
  const body = Buffer.from(canonicalJson(manifest));
  return { ...built, manifest, body, digest: sha256Hex(body) };
}
