import type { EventView } from "../../hub/common/contract/fleet.ts";
import { eventText } from "../../hub/common/texts/labels.ts";
import type { Cell } from "./table.ts";

/** The kind has a fixed width, so that events that are printed later line up too. */
export function eventRow({ storedAt, kind, site, bundle, version, code, object, words }: EventView): Cell[] {
  const subject = [site, [bundle, version].filter((part) => part !== null).join(" ")].filter((part) => part !== "");
  const parts = [...subject, code, object, eventText({ kind, code, words })].filter(
    (part) => part !== null && part !== "",
  );
  return [`${storedAt}  ${kind.padEnd(9)}`, parts.join(": ")];
}
