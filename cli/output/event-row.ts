import type { EventView } from "../../shared/contract/api/fleet.ts";
import { eventText, releaseName } from "../../shared/texts/labels.ts";
import { formatLogTime } from "../../shared/texts/time-text.ts";
import type { Cell } from "./table.ts";

/** The kind has a fixed width, so that events that are printed later line up too. */
export function eventRow(event: EventView): Cell[] {
  const { storedAt, site, bundle, version, removes, code, object } = event;
  const subject = bundle === null || version === null ? bundle : releaseName({ bundle, version, removes });
  const parts = [site, subject, code, object, eventText(event)].filter((part) => part !== null && part !== "");
  return [`${formatLogTime(storedAt)}  ${event.kind.padEnd(9)}`, parts.join(": ")];
}
