/** This file reads and writes the cells of a list of sites that hold the values of variables. */
import type { SiteRecord } from "../../shared/contract/documents/site-record.ts";
import type { VariableDeclaration } from "../../shared/contract/documents/variable.ts";
import type { Value } from "../../shared/render/variable-values.ts";

const QUOTED = /^"(?:[^"\\\p{Cc}]|\\["\\/bfnrt]|\\u[0-9a-fA-F]{4})*"$/u;
/** Matches long numbers as a spreadsheet saves them if their cells are not formatted as text. */
export const SHORTENED_NUMBER: RegExp = /^\d+(?:[.,]\d+)?e\+\d+$/i;

/**
 * Reads a cell by the type of its variable. A text in double quotes is read as in JSON. Without a
 * declaration, the cell's form decides. Call `cellProblem` first.
 */
export function parseValueCell(cell: string, declaration?: VariableDeclaration): Value {
  if (QUOTED.test(cell)) return JSON.parse(cell) as string;
  const type = declaration === undefined ? guessType(cell) : (declaration.type ?? "string");
  if (type === "string") return cell;
  return type === "boolean" ? cell.toLowerCase() === "true" : Number(cell);
}

/** Returns why the cell is no value of this variable, or null if it is one. */
export function cellProblem(cell: string, declaration?: VariableDeclaration): string | null {
  if (SHORTENED_NUMBER.test(cell)) return "was shortened by a spreadsheet: format the column as text";
  if (declaration === undefined) {
    const isAmbiguous = /^-?\d+(?:[.,]\d+)+$/.test(cell) && cell.includes(",");
    return isAmbiguous ? "may be a number or a text: declare the variable in bundle.yaml first" : null;
  }
  const { type = "string" } = declaration;
  if (type === "boolean") return guessType(cell) === "boolean" ? null : "must be true or false";
  if (type === "integer") return /^-?\d{1,15}$/.test(cell) ? null : "must be an integer with only digits, as in 1200";
  if (type === "string" || /^-?\d{1,15}(?:\.\d+)?$/.test(cell)) return null;
  return "must be a number with a decimal point and no other separator, as in 1200.5";
}

function guessType(cell: string): "boolean" | "integer" | "string" {
  // Spreadsheets save booleans in capitals.
  if (/^(?:true|false)$/i.test(cell)) return "boolean";
  return /^(?:0|-?[1-9]\d{0,14})$/.test(cell) ? "integer" : "string";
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
