import type { Tone as PageTone } from "../../shared/texts/labels.ts";
import type { Cell, Tone } from "./table.ts";

const TONES: Readonly<Partial<Record<PageTone, Tone>>> = {
  good: "good",
  bad: "bad",
  warn: "warn",
  moving: "moving",
  away: "quiet",
  unknown: "warn",
};

/** Returns a cell with the same colour that the web UI uses. */
export function toned(text: string, tone: PageTone): Cell {
  const known = TONES[tone];
  return known === undefined ? text : { text, tone: known };
}
