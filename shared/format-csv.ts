import { plainText } from "./plain-text.ts";

/** A spreadsheet runs a cell that begins with one of these as a formula. */
const FORMULA = /^\s*[=+\-@]/;
/**
 * In many countries, spreadsheets split at `;`. They then ignore a quote that follows a comma, so
 * quotes alone do not protect the rest of the cell.
 */
const FORMULA_AFTER_SEMICOLON = /;(?=[\s"]*[=+\-@])/g;

/** RFC 4180, a line for each row. A cell that looks like a formula gets a `'`, and stays text. */
export function formatCsv(rows: readonly (readonly string[])[]): string[] {
  return rows.map((row) => row.map(formatCell).join(","));
}

function formatCell(cell: string): string {
  const text = plainText(cell);
  const safe = (FORMULA.test(text) ? `'${text}` : text).replaceAll(FORMULA_AFTER_SEMICOLON, ";'");
  return /[",;]|^\s|\s$/.test(safe) ? `"${safe.replaceAll('"', '""')}"` : safe;
}
