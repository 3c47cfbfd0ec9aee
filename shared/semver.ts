/** Reads versions as in Semantic Versioning 2.0.0 (https://semver.org). */
import type { SemVer } from "semver";
import parse from "semver/functions/parse.js";

/** Returns null if the text is not a semantic version, for example `1.2` or `2026-11`. */
export function parseSemver(text: string): SemVer | null {
  // The library also accepts spaces and a leading `v`, which the specification does not.
  return /^\d\S*$/.test(text) ? parse(text) : null;
}

/** Works like `parseSemver`, but also accepts a leading `v`. */
export function parseBundleVersion(text: string): SemVer | null {
  return parseSemver(text.replace(/^v/, ""));
}

/** Build metadata is ignored, and a pre-release comes before its release. */
export function compareSemver(a: SemVer, b: SemVer): number {
  return a.compare(b);
}

/** A version that is not a semantic version meets no requirement. */
export function isAtLeast(version: string, wanted: string): boolean {
  const [own, least] = [parseBundleVersion(version), parseSemver(wanted)];
  return own !== null && least !== null && compareSemver(own, least) >= 0;
}

/** Returns false unless both versions of a bundle are semantic versions. */
export function isHigherVersion(version: string, other: string): boolean {
  const [a, b] = [parseBundleVersion(version), parseBundleVersion(other)];
  return a !== null && b !== null && compareSemver(a, b) > 0;
}
