import { isTimeZone } from "../cron.ts";
import { type Labels } from "../documents/schema-types.ts";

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
