import type { BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { compareVersionOrder } from "../../shared/contract/documents/schema-types.ts";
import { CHECKED_STOPS, checkedStopInputs } from "../../shared/promotion/stopped-changes.ts";
import type { BuiltBundle } from "./build-bundle.ts";
import { differsOnlyInDefaults, type SignedContent, withSignedContent } from "./other-defaults.ts";

const PLACE = ["version", "epoch", "seq", "prev", "from", "createdAt"] as const;

/** These entries of `source.inputs` depend on the machine. The others come from the commit. */
const TOOLS: readonly string[] = ["helm", "kubernetes", "kustomize"];

/** Returns the tools of a build, as in `kustomize v5.8.1`. */
export function toolsOf({ source }: BundleManifest): string[] {
  return TOOLS.flatMap((tool) => (source.inputs[tool] === undefined ? [] : [`${tool} ${source.inputs[tool]}`]));
}

/** Returns true if both were built from the same commits of other repositories and shared files. */
export function hasSameInputs(a: BundleManifest, b: BundleManifest): boolean {
  return equalJson(a.source.inputs, b.source.inputs, [...TOOLS, CHECKED_STOPS]);
}

/**
 * Returns the build with a record of the stopped versions that the release has compared it with.
 * The hub compares it with all others. The record depends on what the hub said at that moment, so
 * two builds that differ in nothing else are the same version.
 */
export function withCheckedStops(built: BuiltBundle, versions: readonly string[]): BuiltBundle {
  if (versions.length === 0) return built;
  const { manifest, files } = built;
  const inputs = { ...manifest.source.inputs, ...checkedStopInputs(versions) };
  return withSignedContent(built, { manifest: { ...manifest, source: { ...manifest.source, inputs } }, files });
}

/**
 * The address of the clone, the versions of the tools, and the defaults of `skerry` differ from one
 * machine to the next. If `built` differs from `signed` in nothing else, this returns the build
 * with the bytes of `signed`. Otherwise it returns null. If only one person vouches for `signed`,
 * `trusted` is the newest published version, and no other default than its own is accepted.
 */
export function asSameVersion(built: BuiltBundle, signed: SignedContent, trusted?: BundleManifest): BuiltBundle | null {
  const ours = built.manifest;
  const theirs = signed.manifest;
  const isSame =
    PLACE.every((key) => equalJson(ours[key], theirs[key])) &&
    allowsFloor(built, theirs) &&
    equalJson(ours.source, theirs.source, ["repo", "inputs"]) &&
    hasSameInputs(ours, theirs) &&
    differsOnlyInDefaults(built, signed, trusted);
  return isSame ? withSignedContent(built, signed) : null;
}

/** A lower floor would let the hub roll sites back further than this signer means to allow. */
function allowsFloor({ manifest, written }: BuiltBundle, { floor }: BundleManifest): boolean {
  if (equalJson(floor, manifest.floor)) return true;
  const isHigher = compareVersionOrder(floor, manifest.floor) > 0;
  const allowsRollback = compareVersionOrder(floor, [manifest.epoch, manifest.seq]) < 0;
  return written.defaults.includes("/floor") && isHigher && allowsRollback;
}
