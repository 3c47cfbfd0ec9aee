import type { BundleManifest } from "../../shared/documents/bundle-manifest.ts";
import { removesObject } from "../../shared/render/overlays.ts";
import { compareSemver, parseSemver } from "../../shared/semver.ts";
import type { ObjectFile } from "./content/manifests.ts";

/** Returns the highest of the agent versions that parts of a bundle require. */
export function highestMinAgent(...required: (string | undefined)[]): Pick<BundleManifest, "minAgent"> {
  const versions = required.flatMap((text) => {
    const version = text === undefined ? null : parseSemver(text);
    return text === undefined || version === null ? [] : [{ text, version }];
  });
  const [highest] = versions.toSorted((a, b) => compareSemver(b.version, a.version));
  return highest === undefined ? {} : { minAgent: highest.text };
}

/** Older agents refuse a manifest with one of these fields. */
export function minAgentForKeys({
  actions,
  drift,
  health,
  logs,
  repair,
  secretVariables,
}: Pick<BundleManifest, "actions" | "drift" | "health" | "logs" | "repair" | "secretVariables">): string | undefined {
  if (actions !== undefined || drift.ignore?.some(({ only }) => only !== undefined)) return "0.6.0";
  if (secretVariables !== undefined || repair !== undefined) return "0.4.0";
  return health.checks === undefined && logs === undefined ? undefined : "0.3.0";
}

/** Older agents refuse a patch that removes its object. */
export function minAgentForPatches(files: readonly ObjectFile[]): string | undefined {
  return files.some(({ object }) => removesObject(object)) ? "0.3.0" : undefined;
}
