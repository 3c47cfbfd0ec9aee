/** This file parses the values that an operator enters. No message quotes any part of the input. */

import { siteId } from "../../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../../shared/errors.ts";
import { combineErrors } from "../../build/error-list.ts";
import { isFormula, readSheet, type SheetRow } from "../../join/spreadsheet.ts";
import { asText } from "../sops/decrypt.ts";

/** A site decrypts at most 16 KiB of base64, which holds a header and the value as JSON. */
const VALUE_MAX_BYTES = 11_600;
const SITE_COLUMN = /^(?:site|site[ _-]?id|id)$/i;
/** Matches a rounded number such as `1.23457E+15`. */
const ROUNDED_NUMBER = /^-?\d(?:[.,]\d+)?E[+-]\d+$/;

export function problemOf(value: string): string | null {
  if (value === "") return "the value is empty";
  const count = (word: string): number => value.split(`-----${word} `).length;
  if (/^\s*-----BEGIN /.test(value) && count("BEGIN") > count("END")) return "the key or certificate is cut off";
  if (Buffer.byteLength(JSON.stringify(value)) <= VALUE_MAX_BYTES) return null;
  return `the value has more than ${VALUE_MAX_BYTES} bytes as JSON, which a site cannot decrypt`;
}

/**
 * The line ending that `echo` or an editor adds is not part of a password, so it is removed. A
 * value with several lines keeps its line endings.
 */
export function parseValue(bytes: Buffer, where: string): string {
  const text = asText(bytes, where).replace(/^\u{feff}/u, "");
  const value = /^([^\n]*?)\r?\n$/.exec(text)?.[1] ?? text;
  return requireUsable(value, where, "type or pipe a value, or use --from-file, --from or --random");
}

export function requireUsable(value: string, where: string, fix: string): string {
  const problem = problemOf(value);
  if (problem === null) return value;
  throw new AppError("usage", problem, { where, fix });
}

/** Returns the values by site. Their column has the name of the variable, or `value`. */
export function parseValueList(text: string, file: string, name: string): Map<string, string> {
  const columnsOf = (cells: readonly string[]): number[] => {
    const titles = cells.map((cell) => cell.trim().toUpperCase());
    return [
      titles.findIndex((title) => SITE_COLUMN.test(title)),
      titles.indexOf(titles.includes(name) ? name : "VALUE"),
    ];
  };
  const [header, ...rows] = readRows(text, file, (cells) => (columnsOf(cells).includes(-1) ? 0 : 1));
  if (header === undefined || rows.length === 0) {
    const fix = `write the line site,${name} and below it one line for each site`;
    throw new AppError("schema", `there are no rows with the columns site and ${name}`, { where: file, fix });
  }
  const [siteColumn = 0, valueColumn = 0] = columnsOf(header.cells);
  const width = header.cells.findLastIndex(Boolean) + 1;
  const values = new Map<string, string>();
  const errors = rows.flatMap(({ cells, line, trimmed }) => {
    const [site, value] = [cells[siteColumn]?.trim() ?? "", cells[valueColumn] ?? ""];
    const problem = [
      cells.slice(width).some(Boolean) && "the row has too many cells: quote a value that contains the separator",
      !siteId.safeParse(site).success && "the column site does not have the id of a site",
      values.has(site) && "an earlier row has the same site",
      value.startsWith("#") && isFormula(value) && "the value is the error of a formula",
      /^#{3,}$/.test(value) && "the value is what a spreadsheet shows in a column that is too narrow",
      ROUNDED_NUMBER.test(value) && "the value is a number that a spreadsheet has rounded: format the column as text",
      trimmed.includes(valueColumn) && "the value has spaces around it: remove them, or put the whole value in quotes",
      problemOf(value),
    ].find((each) => typeof each === "string");
    values.set(site, value);
    return problem === undefined ? [] : [new AppError("schema", problem, { where: `${file}:${line}` })];
  });
  if (errors.length > 0) throw combineErrors(errors);
  return values;
}

function readRows(text: string, file: string, rateHeader: (cells: string[]) => number): SheetRow[] {
  try {
    return readSheet(text, file, rateHeader, (cell) => cell);
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    // The parser's message is left out, because it quotes the cell.
    throw new AppError("malformed", "not a valid CSV file", {
      where: error.where,
      fix: "check the quotes in this line",
    });
  }
}
