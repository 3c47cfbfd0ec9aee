import type { SiteRecord } from "../../../shared/contract/documents/site-record.ts";
import { secretsOf } from "../../../shared/contract/documents/site-secrets.ts";
import { ownValue } from "../../../shared/own-value.ts";
import type { EntryIds } from "../fleet-state.ts";

/** Each rollout asks for these ids, and parsing them again for thousands of sites would be slow. */
const knownIds = new WeakMap<SiteRecord, EntryIds>();

export function entryIdsOf(record: SiteRecord): EntryIds {
  return knownIds.getOrInsertComputed(record, () =>
    Object.fromEntries(
      Object.entries(secretsOf(record).bundles).flatMap(([bundle, { values }]) =>
        Object.entries(values).map(([name, { entry }]) => [`${bundle}/${name}`, entry]),
      ),
    ),
  );
}

/** Returns the plain values of a site for one bundle, and the ids of its secret values. */
export function valuesAt(
  record: SiteRecord,
  bundle: string,
  entries: EntryIds = entryIdsOf(record),
): Record<"values" | "secrets", object> {
  const secrets = Object.entries(entries).filter(([name]) => name.startsWith(`${bundle}/`));
  return { values: ownValue(record.values, bundle) ?? {}, secrets: Object.fromEntries(secrets) };
}
