/** Implements Semantic Versioning 2.0.0 (https://semver.org), for `requires` and `minAgent`. */

export interface Semver {
  /** The major, minor and patch numbers. */
  release: readonly [string, string, string];
  /** The pre-release identifiers. The list is empty for a normal release. */
  prerelease: readonly string[];
}

const NUMBER = "(0|[1-9]\\d*)";
const IDENTIFIER = "(?:0|[1-9]\\d*|\\d*[A-Za-z-][0-9A-Za-z-]*)";
const SEMVER = new RegExp(
  `^${NUMBER}\\.${NUMBER}\\.${NUMBER}(?:-(${IDENTIFIER}(?:\\.${IDENTIFIER})*))?(?:\\+[0-9A-Za-z-]+(?:\\.[0-9A-Za-z-]+)*)?$`,
);

/** Returns null if the text is not a semantic version, for example `1.2` or `2026-11`. */
export function parseSemver(text: string): Semver | null {
  const match = SEMVER.exec(text);
  if (match === null) return null;
  const [, major = "", minor = "", patch = "", pre] = match;
  return { release: [major, minor, patch], prerelease: pre?.split(".") ?? [] };
}

/** Works like `parseSemver`, but also accepts a leading `v`. */
export function parseBundleVersion(text: string): Semver | null {
  return parseSemver(text.replace(/^v(?=\d)/, ""));
}

/**
 * Orders versions as in section 11 of the specification: build metadata is ignored, and a
 * pre-release comes before its release.
 */
export function compareSemver(a: Semver, b: Semver): number {
  for (const [index, part] of a.release.entries()) {
    const order = compareNumbers(part, b.release[index] ?? "");
    if (order !== 0) return order;
  }
  if (a.prerelease.length === 0 || b.prerelease.length === 0) return b.prerelease.length - a.prerelease.length;
  for (const [index, part] of a.prerelease.entries()) {
    const other = b.prerelease[index];
    if (other === undefined) return 1;
    const order = compareIdentifiers(part, other);
    if (order !== 0) return order;
  }
  return a.prerelease.length - b.prerelease.length;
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

function compareIdentifiers(a: string, b: string): number {
  const [isNumber, otherIsNumber] = [/^\d+$/.test(a), /^\d+$/.test(b)];
  if (isNumber && otherIsNumber) return compareNumbers(a, b);
  if (isNumber !== otherIsNumber) return isNumber ? -1 : 1;
  return compareText(a, b);
}

/** Compares decimal numbers of any length, without leading zeros. */
function compareNumbers(a: string, b: string): number {
  return a.length - b.length || compareText(a, b);
}

function compareText(a: string, b: string): number {
  return a === b ? 0 : a < b ? -1 : 1;
}
