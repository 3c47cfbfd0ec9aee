import type { BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import { hubCheckOf } from "../../shared/contract/documents/health-check.ts";
import { SINCE } from "../../shared/features.ts";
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
  return highestMinAgent(
    hubCheckOf(health.checks) && SINCE.hubCheck,
    actions && SINCE.actions,
    drift.ignore?.find(({ only }) => only !== undefined) && SINCE.ignoredDigests,
    secretVariables && SINCE.secretVariables,
    repair && SINCE.repair,
    health.checks && SINCE.checks,
    logs && SINCE.logs,
  ).minAgent;
}

/** Older agents refuse a patch that removes its object. */
export function minAgentForPatches(files: readonly ObjectFile[]): string | undefined {
  return files.some(({ object }) => removesObject(object)) ? SINCE.removingPatches : undefined;
}
