import { matchesLabels } from "../contract/documents/label-selector.ts";
import type { Rollout } from "../contract/documents/rollout.ts";
import { type Labels } from "../contract/documents/schema-types.ts";
import { abbreviationWarning, isTimeZone } from "../cron.ts";
import { listFirst } from "../list-first.ts";

/**
 * The label that holds a site's time zone. Label values cannot contain a slash, so `Europe/Berlin`
 * is written as `Europe.Berlin`.
 */
export const ZONE_LABEL = "zone";

/** Returns undefined if the site lacks the label, or if the zone is unknown. */
export function timeZoneOf(labels: Labels): string | undefined {
  const zone = labels[ZONE_LABEL]?.replaceAll(".", "/");
  return zone !== undefined && isTimeZone(zone) ? zone : undefined;
}

/** Warns of abbreviations in the windows of a rollout file, and in the labels that they use. */
export function zoneWarnings(
  { windows = [], sites: selector = {} }: Partial<Pick<Rollout, "windows" | "sites">>,
  fleet: readonly { id: string; labels: Labels }[] = [],
): string[] {
  const named = new Set(windows.map(({ zone }) => zone));
  const sites = named.has("site") ? fleet.filter(({ labels }) => matchesLabels(selector, labels)) : [];
  const ofLabels = [...Map.groupBy(sites, ({ labels }) => timeZoneOf(labels) ?? "")].flatMap(([zone, same]) => {
    const ids = same.map(({ id }) => id);
    return abbreviationWarning(zone, `the labels of ${listFirst(ids, 3)}`, "Europe.London") ?? [];
  });
  return [...[...named].flatMap((zone) => abbreviationWarning(zone, "a window") ?? []), ...ofLabels];
}
