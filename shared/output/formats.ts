import { formatCsv } from "../format-csv.ts";
import { plainJson } from "../plain-text.ts";

/** Every `-o` takes these formats. `wide` is the output for people, with nothing cut off. */
export const OUTPUT_FORMATS = ["wide", "json", "yaml", "csv"] as const;
export type OutputFormat = (typeof OUTPUT_FORMATS)[number];

/** Turns data into lines. The records of one command form one stream, such as one CSV table. */
export interface DataFormat {
  data(value: unknown): string[];
  record(value: object): string[];
}

export const JSON_FORMAT: DataFormat = {
  data: (value) => [plainJson(JSON.stringify(value, undefined, 2))],
  record: (value) => [plainJson(JSON.stringify(value))],
};

/** In CSV, the fields in `lastColumns` come after all other fields. */
export async function dataFormat(
  format: OutputFormat | undefined,
  lastColumns: readonly string[] = [],
): Promise<DataFormat> {
  if (format === "csv") return csvFormat(lastColumns);
  if (format !== "yaml") return JSON_FORMAT;
  const { yamlLines } = await import("./yaml-lines.ts");
  return { data: yamlLines, record: (value) => ["---", ...yamlLines(value)] };
}

/**
 * Each field becomes a column, and a field that has parts is written as JSON. If a later record has
 * new fields, the header is repeated with their columns at its end.
 */
function csvFormat(lastColumns: readonly string[]): DataFormat {
  let columns: string[] = [];
  const lines = (records: readonly Record<string, unknown>[]) => {
    const known = columns.length;
    const fields = [...new Set(records.flatMap(Object.keys))];
    fields.sort((a, b) => lastColumns.indexOf(a) - lastColumns.indexOf(b));
    columns = [...new Set([...columns, ...fields])];
    const rows = records.map((record) => columns.map((name) => cellOf(record[name])));
    return formatCsv(columns.length > known ? [columns, ...rows] : rows);
  };
  return {
    data: (value) => lines([value].flat() as Record<string, unknown>[]),
    record: (value) => lines([{ ...value }]),
  };
}

function cellOf(value: unknown): string {
  return value == null ? "" : typeof value === "string" ? value : JSON.stringify(value);
}
