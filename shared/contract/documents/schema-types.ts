import * as z from "zod/mini";

/** Schemas for the types that several documents share. */

/** The message replaces the pattern in errors, so it must describe the allowed text. */
export function textPattern(message: string, pattern: RegExp) {
  const messageFor = ({ input }: { input?: unknown }): string =>
    /number|boolean/.test(typeof input) && pattern.test(String(input)) ? "must be text: quote it" : message;
  return z.string({ error: messageFor }).check(z.regex(pattern, { error: message, abort: true }));
}

/** The name of a fleet, bundle, signing key, wave or rollout. */
export const dnsLabel = textPattern(
  "must be a name of at most 63 lower-case letters, digits and hyphens",
  /^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/,
);
/** `all` is reserved, because it has a special meaning in MQTT topics. */
export const siteId = textPattern(
  "must be a site id of at most 63 lower-case letters, digits and hyphens, and not `all`",
  /^(?!all$)[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/,
);
export const bundlePattern = textPattern(
  "must be a bundle name, a prefix with `*` such as pos-*, or `*`",
  /^(?:[a-z0-9][a-z0-9-]{0,62}\*?|\*)$/,
);
export const version = textPattern("must be a version such as 1.4.2", /^[0-9A-Za-z][0-9A-Za-z.+-]{0,62}$/);
export const sha256 = textPattern("must be a SHA-256 digest of 64 hexadecimal digits", /^[0-9a-f]{64}$/);
/**
 * In hand-written files, a digest may be upper case and start with `sha256:`, as tools print it.
 */
export const userSha256 = z.pipe(
  z.pipe(
    z.string("must be a SHA-256 digest of 64 hexadecimal digits"),
    z.transform((text: string) =>
      text
        .trim()
        .toLowerCase()
        .replace(/^sha256:/, ""),
    ),
  ),
  sha256,
);
/** The first half of a digest, which is enough to tell versions apart in messages. */
export const shortDigest = textPattern(
  "must be the first half of a SHA-256 digest, 32 hexadecimal digits",
  /^[0-9a-f]{32}$/,
);
export const imageDigest = textPattern(
  "must be an image digest: `sha256:` and 64 hexadecimal digits",
  /^sha256:[0-9a-f]{64}$/,
);
/** Shortens a digest to the form that reports and events carry. */
export function shortenDigest(digest: string): string {
  return digest.slice(0, 32);
}
/** A time in RFC 3339 format, in UTC and with whole seconds. */
export const timestamp = textPattern(
  "must be a UTC time such as 2026-01-31T12:00:00Z",
  /^\d{4}-(?:0[1-9]|1[0-2])-(?:0[1-9]|[12]\d|3[01])T(?:[01]\d|2[0-3]):[0-5]\d:[0-5]\dZ$/,
).check(
  z.refine((text) => isAtMostDay28(text) || formatTimestamp(Date.parse(text)) === text, "must be an existing date"),
);
/**
 * Every month has the days up to 28, so these dates can skip the slow full check. That matters for
 * reports, which contain many timestamps.
 */
function isAtMostDay28(time: string): boolean {
  return Number(time.slice(8, 10)) <= 28;
}
/** A duration such as `90s`, `10m`, `2h`, `1d` or `1h30m`, or `0` for none. */
export const duration = textPattern(
  "must be a duration such as 90s, 10m, 2h, 1d or 1h30m",
  /^(?:0|(?=\d)(?:\d{1,6}d)?(?:\d{1,6}h)?(?:\d{1,6}m)?(?:\d{1,6}s)?)$/,
);
export const percent = textPattern(
  "must be a percentage such as 2% or 99.5%",
  /^(?:100(?:\.0+)?|\d{1,2}(?:\.\d{1,3})?)%$/,
);
export const count = z.int().check(z.gte(0), z.lte(Number.MAX_SAFE_INTEGER));
export const positiveInteger = z.int().check(z.gte(1), z.lte(Number.MAX_SAFE_INTEGER));
/** The pair `[epoch, seq]`, which orders versions first by epoch and then by sequence number. */
export const versionOrder = z.tuple([positiveInteger, positiveInteger]);
export type VersionOrder = z.infer<typeof versionOrder>;

const labelValue = textPattern(
  "must be a label value: at most 63 letters, digits, `-`, `_` and `.`, with a letter or digit at both ends",
  /^(?:[A-Za-z0-9](?:[A-Za-z0-9_.-]{0,61}[A-Za-z0-9])?)?$/,
);
export const labelKey = textPattern(
  "must be a label name such as ring or example.com/ring: at most 63 letters, digits, `-`, `_` and `.`",
  /^(?:[a-z0-9.-]{1,253}\/)?[A-Za-z0-9](?:[A-Za-z0-9_.-]{0,61}[A-Za-z0-9])?$/,
);
export const labels = z.record(labelKey, labelValue);
export type Labels = z.infer<typeof labels>;

const labelExpression = z
  .strictObject({
    key: labelKey,
    operator: z.enum(["In", "NotIn", "Exists", "DoesNotExist"]),
    values: z.optional(z.array(labelValue)),
  })
  .check(
    z.refine(({ operator, values = [] }) => operator.endsWith("In") === values.length > 0, {
      message: "In and NotIn need values, Exists and DoesNotExist cannot have any",
      path: ["values"],
    }),
  );
/**
 * Either plain labels, or Kubernetes' `matchLabels` and `matchExpressions`. `{}` matches every
 * site.
 */
export const labelSelector = z.union(
  [
    z.strictObject({ matchLabels: z.optional(labels), matchExpressions: z.array(labelExpression) }),
    z.record(labelKey, labelValue),
  ],
  "must be labels of sites such as { ring: lab }, or {} for every site",
);
export type LabelSelector = z.infer<typeof labelSelector>;

export const variableName = textPattern(
  "must be a variable name of at most 63 capital letters, digits and underscores, such as TILL_COUNT",
  /^[A-Z][A-Z0-9_]{0,62}$/,
);
export const variableValue = z.union(
  [z.string().check(z.maxLength(1024)), z.int(), z.number(), z.boolean()],
  "must be text, a number, true or false",
);
export const variableValues = z.record(variableName, variableValue);
export type VariableValues = z.infer<typeof variableValues>;
/** A random value that an agent chooses anew each time it starts. */
export const bootNonce = textPattern("must be 16 hexadecimal digits", /^[0-9a-f]{16}$/);
/** The hash of a set of variable values, as `hashValues` computes it. */
export const valuesHash = textPattern("must be 16 hexadecimal digits, or empty", /^(?:[0-9a-f]{16})?$/);

export function compareVersionOrder(a: Readonly<VersionOrder>, b: Readonly<VersionOrder>): number {
  return a[0] - b[0] || a[1] - b[1];
}

/** A pattern is either an exact name or a prefix followed by `*`. */
export function matchesPattern(pattern: string, bundle: string): boolean {
  return pattern.endsWith("*") ? bundle.startsWith(pattern.slice(0, -1)) : pattern === bundle;
}

export function matchesAnyPattern(patterns: readonly string[], bundle: string): boolean {
  return patterns.some((pattern) => matchesPattern(pattern, bundle));
}

/** Whether any name could match both `pattern` and one of `patterns`. */
export function overlapsAnyPattern(patterns: readonly string[], pattern: string): boolean {
  return (
    matchesAnyPattern(patterns, pattern.replace(/\*$/, "")) ||
    patterns.some((other) => matchesPattern(pattern, other.replace(/\*$/, "")))
  );
}

const SECONDS: Readonly<Record<string, number>> = { d: 86_400, h: 3_600, m: 60, s: 1 };

/** Converts a duration to milliseconds. The caller must have validated the duration. */
export function durationMs(duration: string): number {
  let total = 0;
  let amount = 0;
  for (const char of duration) {
    const unit = SECONDS[char];
    if (unit === undefined) amount = 10 * amount + Number(char);
    else {
      total += amount * unit;
      amount = 0;
    }
  }
  return total * 1000;
}

/** Converts a percentage to a number from 0 to 1. The caller must have validated the percentage. */
export function percentToFraction(percentage: string): number {
  return Number(percentage.slice(0, -1)) / 100;
}

/** Formats a time as RFC 3339 with whole seconds. */
export function formatTimestamp(atMs: number): string {
  return `${new Date(atMs).toISOString().slice(0, 19)}Z`;
}
