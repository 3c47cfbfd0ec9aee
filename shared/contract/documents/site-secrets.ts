import * as z from "zod/mini";
import { ownValue } from "../../own-value.ts";
import { stringifySorted } from "./canonical-json.ts";
import type { SiteRecord } from "./site-record.ts";

/**
 * A site record stores the values of secret variables in its `values`, as if they were for a bundle
 * with this name. An agent ignores the values for bundles that it does not run.
 */
export const SECRETS_KEY = "skerry-secrets";

/**
 * A value in a record may be at most this long, so the JSON text is split into `PART_0`, `PART_1`,
 * and so on.
 */
const PART_LENGTH = 1024;

export const sealedValue = z.object({
  /** The id of the entry in `sealed/values.json` that the value comes from. */
  entry: z.string(),
  /** An age file for the site's box key. See `sealValue`. */
  sealed: z.string(),
});

const bundleSecrets = z.object({
  /** A site that runs this record does not roll back to a record with a lower number. */
  floor: z.optional(z.int()),
  values: z.record(z.string(), sealedValue),
});

const siteSecrets = z.object({
  /** The number of `sealed/values.json` when these values last changed. */
  number: z.int(),
  bundles: z.record(z.string(), bundleSecrets),
});

export type SealedValue = z.infer<typeof sealedValue>;
export type SiteSecrets = z.infer<typeof siteSecrets>;
type WithValues = Pick<SiteRecord, "values">;

export const NO_SECRETS: SiteSecrets = { number: 0, bundles: {} };

/**
 * Unreadable secrets are treated as no secrets, so that the site reports which value is missing.
 */
export function secretsOf({ values }: WithValues): SiteSecrets {
  const parts = values[SECRETS_KEY];
  if (parts === undefined) return NO_SECRETS;
  const texts = Object.keys(parts).map((_, index) => parts[`PART_${index}`]);
  try {
    return siteSecrets.parse(JSON.parse(texts.join("")));
  } catch {
    return NO_SECRETS;
  }
}

export function withSecrets(values: SiteRecord["values"], secrets: SiteSecrets): SiteRecord["values"] {
  const { [SECRETS_KEY]: _, ...others } = values;
  if (Object.keys(secrets.bundles).length === 0) return others;
  const text = stringifySorted(secrets);
  const parts = Array.from({ length: Math.ceil(text.length / PART_LENGTH) }, (_, index) => [
    `PART_${index}`,
    text.slice(index * PART_LENGTH, (index + 1) * PART_LENGTH),
  ]);
  return { ...others, [SECRETS_KEY]: Object.fromEntries(parts) };
}

/** Returns a bundle's sealed values, keyed by the name of the variable. */
export function sealedValuesOf(record: WithValues, bundle: string): Readonly<Record<string, SealedValue>> {
  return ownValue(secretsOf(record).bundles, bundle)?.values ?? {};
}

/**
 * Returns the lowest record number that a site may roll back to after it has run the bundle with
 * this record.
 */
export function recordFloor(record: WithValues, bundle: string): number {
  return ownValue(secretsOf(record).bundles, bundle)?.floor ?? 0;
}
