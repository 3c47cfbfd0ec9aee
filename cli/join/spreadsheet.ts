import { parse } from "csv-parse/sync";
import { AppError } from "../../shared/errors.ts";

export interface SheetRow {
  cells: string[];
  line: number;
  /** Lists the columns whose unquoted cells have lost leading or trailing spaces. */
  trimmed: number[];
}

const DELIMITERS = [",", ";", "\t", "|"];
/** This many lines are searched for the header. */
const TITLE_LINES = 30;

/**
 * Reads a CSV file as spreadsheets save it. Empty rows and lines above the header, such as a title
 * or `sep=;`, are left out. The header is the line and delimiter that `rateHeader` rates highest,
 * and becomes the first row of the result. The result is empty if no line is rated above 0. `clean`
 * converts a cell to its text.
 */
export function readSheet(
  text: string,
  file: string,
  rateHeader: (cells: string[]) => number,
  clean: (cell: string) => string = textOf,
): SheetRow[] {
  // Each line keeps its line ending, which may be part of a quoted cell.
  const lines = text.replace(/^\u{feff}/u, "").split(/(?<=\n|\r(?!\n))/);
  const [header] = lines
    .slice(0, TITLE_LINES)
    .flatMap((line, index) =>
      DELIMITERS.map((delimiter) => {
        const cells = line.split(delimiter).map((cell) => cell.replaceAll('"', "").trim());
        return { index, delimiter, rating: rateHeader(cells) };
      }),
    )
    .toSorted((a, b) => b.rating - a.rating);
  if (header === undefined || header.rating === 0) return [];
  // A spreadsheet may end with a million empty rows, for which the parser would need minutes.
  const content = new RegExp(`[^\\s${header.delimiter}]`);
  const last = lines.findLastIndex((line) => content.test(line.replaceAll('""', "")));
  // The title lines are replaced with empty lines, so that the other lines keep their numbers.
  const table = lines
    .slice(0, last + 1)
    .map((line, index) => (index < header.index ? "\n" : line))
    .join("");
  try {
    const rows = parse(table, {
      delimiter: header.delimiter,
      record_delimiter: ["\r\n", "\n", "\r"],
      info: true,
      raw: true,
      relax_column_count: true,
      relax_quotes: true,
      skip_empty_lines: true,
      trim: true,
    }) as unknown as { record: string[]; raw: string; info: { lines: number } }[];
    return rows
      .map(({ record, raw, info }) => ({
        cells: record.map(clean),
        line: info.lines,
        trimmed: trimmedColumns(raw, header.delimiter),
      }))
      .filter(({ cells }) => cells.some((cell) => cell !== ""));
  } catch (cause) {
    if (!(cause instanceof Error)) throw cause;
    const line = "lines" in cause ? `:${String(cause.lines)}` : "";
    throw new AppError("malformed", `not a valid CSV file: ${cause.message}`, { where: `${file}${line}`, cause });
  }
}

function trimmedColumns(row: string, delimiter: string): number[] {
  const cell = new RegExp(`[${delimiter}](?: *"(?:[^"]|"")*" *(?=[${delimiter}]|$)|([^${delimiter}]*))`, "g");
  const cells = [...(delimiter + row.replaceAll(/^\s*[\r\n]|[\r\n]+$/g, "")).matchAll(cell)];
  return cells.flatMap(([, bare = ""], column) => (bare === bare.trim() ? [] : column));
}

/** Returns true for a formula, or for a formula's error such as `#N/A`. */
export function isFormula(cell: string): boolean {
  return /^(?:=|#(?:N\/A|NV|[A-Z/0]+[!?])$)/.test(cell);
}

/** People write `="0047"` or `'0047` to keep the leading zeros of a number. */
function textOf(cell: string): string {
  const text = cell.replaceAll(/\s+/g, " ").trim().normalize();
  return /^="([^"]*)"$/.exec(text)?.[1] ?? text.replace(/^'(?=[\d+=@-])/, "");
}
