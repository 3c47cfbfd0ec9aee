import { runInNewContext } from "node:vm";
import satisfies from "semver/functions/satisfies.js";
import { AppError } from "../../shared/errors.ts";
import { compareSemver, parseBundleVersion } from "../../shared/semver.ts";
import type { ImageRule } from "../build/bundle-source.ts";

const NATURAL = new Intl.Collator("en", { numeric: true });
/** This limit applies to each batch of tags. An ordinary pattern needs less than a millisecond. */
const MATCH_LIMIT_MS = 3000;
const TAGS_PER_BATCH = 1000;

/**
 * Returns the highest tag that the rule allows, or null if there is none. Digits are compared as
 * numbers. Throws `schema` if the pattern is too slow.
 */
export function chooseTag(tags: readonly string[], { semver, pattern }: ImageRule): string | null {
  const parts = pattern === undefined ? tags : comparedParts(tags, pattern);
  const candidates = tags.flatMap((tag, index) => {
    const part = parts[index] ?? null;
    if (part === null) return [];
    const version = semver === undefined ? null : parseBundleVersion(part);
    const isAllowed = semver === undefined || (version !== null && satisfies(part, semver));
    return isAllowed ? [{ tag, part, version }] : [];
  });
  const sorted = candidates.toSorted((a, b) => {
    const order = a.version && b.version ? compareSemver(a.version, b.version) : NATURAL.compare(a.part, b.part);
    // The order of the registry's list must not decide between `1.2.0` and `v1.2.0`.
    return order || (a.tag < b.tag ? -1 : 1);
  });
  return sorted.at(-1)?.tag ?? null;
}

/**
 * Returns for each tag the pattern's first group, or the whole tag without a group, or null if the
 * tag does not match.
 */
function comparedParts(tags: readonly string[], pattern: string): (string | null)[] {
  const expression = new RegExp(pattern);
  const parts: (string | null)[] = [];
  const matchBatch = (): void => {
    for (const tag of tags.slice(parts.length, parts.length + TAGS_PER_BATCH)) {
      const match = expression.exec(tag);
      parts.push(match === null ? null : (match[1] ?? tag));
    }
  };
  try {
    // Only the timeout of a script can interrupt a match.
    while (parts.length < tags.length) runInNewContext("matchBatch()", { matchBatch }, { timeout: MATCH_LIMIT_MS });
    return parts;
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== "ERR_SCRIPT_EXECUTION_TIMEOUT") throw cause;
    const message = `the pattern ${pattern} takes more than ${MATCH_LIMIT_MS / 1000} s on the tag ${tags[parts.length]}`;
    throw new AppError("schema", message, {
      fix: "do not repeat a group that has a repetition in it: write [\\w-]+ instead of (\\w+-?)+",
      cause,
    });
  }
}
