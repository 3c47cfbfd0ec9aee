/** This file reads and writes the cells of a list of sites that hold the values of variables. */
import type { SiteRecord } from "../../shared/documents/site-record.ts";
import type { Value } from "../../shared/render/variable-values.ts";

/** An integer, a boolean and a text in double quotes are read as in JSON. All else is text. */
export function parseValueCell(cell: string): Value {
  // Spreadsheets save booleans in capitals.
  if (/^(?:true|false)$/i.test(cell)) return cell.toLowerCase() === "true";
  if (/^(?:0|-?[1-9]\d{0,14})$/.test(cell)) return Number(cell);
  return /^"(?:[^"\\\p{Cc}]|\\["\\/bfnrt]|\\u[0-9a-fA-F]{4})*"$/u.test(cell) ? (JSON.parse(cell) as string) : cell;
}

/** Quotes each text that a spreadsheet or the reader of the list could change. */
export function formatValueCell(value: Value): string {
  if (typeof value !== "string") return String(value);
  if (/^[a-z/](?: ?[!-~])*$/i.test(value) && !/;\W/.test(value) && parseValueCell(value) === value) return value;
  const escaped = (char: string): string => `\\u${char.charCodeAt(0).toString(16).padStart(4, "0")}`;
  return JSON.stringify(value).replaceAll(/[^ -~À-ž]|(?<= ) |;(?=\W)/g, escaped);
}

/** A variable that `added` does not name keeps its value. */
export function withSiteValues(values: SiteRecord["values"], added: SiteRecord["values"] = {}): SiteRecord["values"] {
  const merged = Object.entries(added).map(([bundle, own]) => [bundle, { ...values[bundle], ...own }]);
  return { ...values, ...Object.fromEntries(merged) };
}
