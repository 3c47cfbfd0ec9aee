import { isTimeZone } from "../../../shared/cron.ts";
import { type Labels } from "../../../shared/documents/schema-types.ts";

/**
 * The label with a site's time zone. Labels have no slash, so `Europe/Berlin` is written
 * `Europe.Berlin`.
 */
export const ZONE_LABEL = "zone";

/** Undefined if the site has no such label, or an unknown zone. */
export function timeZoneOf(labels: Labels): string | undefined {
  const zone = labels[ZONE_LABEL]?.replaceAll(".", "/");
  return zone !== undefined && isTimeZone(zone) ? zone : undefined;
}
