import * as z from "zod/mini";
import { bundlePattern, dnsLabel, type Labels, labels, siteId } from "../../shared/contract/documents/schema-types.ts";
import { detailText } from "../../shared/contract/documents/site-details.ts";
import { type SiteRecord, siteRecord } from "../../shared/contract/documents/site-record.ts";
import { parseJsonPointer, validationIssues } from "../../shared/contract/documents/validate.ts";
import { AppError } from "../../shared/errors.ts";
import { combineErrors } from "../build/error-list.ts";
import type { DeclaredVariables } from "../inspect/declared-versions.ts";
import { type Column, columnsOf, countRequired, describeColumn, type Field, labelValueOf } from "./list-columns.ts";
import { isFormula, readSheet, type SheetRow } from "./spreadsheet.ts";
import { cellProblem, parseValueCell, SHORTENED_NUMBER, withSiteValues } from "./value-cells.ts";

/** Holds one row of the operator's list of sites. */
export interface ListedSite {
  site: string;
  /** The machine must report this serial number and hostname. A missing field matches any value. */
  serial?: string;
  hostname?: string;
  displayName?: string;
  address?: string;
  bundles: string[];
  groups: string[];
  labels: Labels;
  values?: SiteRecord["values"];
}

/**
 * Matches the placeholders that vendors leave in the firmware of machines without a serial number.
 */
const PLACEHOLDER_SERIAL =
  /^(?:to be filled by o\.?e\.?m\.?|default string|system serial number|not specified|not applicable|none|n\/a|unknown|invalid|oem|0+|1234567890?|123456789|x+|\.+|-+)$/i;

const listedSite = z.strictObject({
  site: siteId,
  serial: z.optional(
    z.string().check(
      z.refine(isRealSerial, "is the placeholder of a vendor: use the column hostname for this site"),
      z.refine((serial) => !SHORTENED_NUMBER.test(serial), "was shortened by a spreadsheet: format the column as text"),
    ),
  ),
  hostname: z.optional(z.string().check(z.maxLength(128))),
  displayName: z.optional(detailText),
  address: z.optional(detailText),
  bundles: z.array(bundlePattern).check(z.minLength(1, "is empty: name one or more bundles, such as `pos base-*`")),
  groups: z.array(dnsLabel),
  labels,
  values: z.optional(siteRecord.shape.values),
});

interface Row {
  site: ListedSite;
  line: number;
}

/**
 * Reads a CSV file as spreadsheets save it. A column with the name of one of `fleetLabels` stays
 * that label. `variables` gives the types of the values. Throws all errors at once, each with its
 * line.
 */
export function readSiteList(
  text: string,
  file: string,
  fleetLabels: ReadonlySet<string> = new Set(),
  variables: DeclaredVariables = new Map(),
): ListedSite[] {
  return readRows(text, file, fleetLabels, ["site", "bundles"], variables).sites;
}

/** Returns one sentence for each column that is read under another name. */
export function renamedColumns(text: string, file: string, fleetLabels: ReadonlySet<string>): string[] {
  return readRows(text, file, fleetLabels, ["site"]).columns.flatMap((column) => describeColumn(column) ?? []);
}

/**
 * Returns the label columns of a list by site, with null for an empty cell. The list needs no
 * column `bundles`. `unread` has the titles of all other columns.
 */
export function readLabelList(
  text: string,
  file: string,
  fleetLabels: ReadonlySet<string>,
): { list: Map<string, Record<string, string | null>>; unread: string[] } {
  const { sites, columns } = readRows(text, file, fleetLabels, ["site"]);
  const empty = Object.fromEntries(columns.flatMap(({ label }) => (label ? [[label, null]] : [])));
  return {
    list: new Map(sites.map(({ site, labels }) => [site, { ...empty, ...labels }])),
    unread: columns.flatMap(({ title, field, label }) => (label !== undefined || field === "site" ? [] : title)),
  };
}

/**
 * Returns the columns and cells of a list, for a command that writes the list again. It throws only
 * if cells would be lost. A string in `columns` says why that column cannot be read.
 */
export function readListCells(
  text: string,
  file: string,
  fleetLabels: ReadonlySet<string>,
): { titles: string[]; columns: (Column | string)[]; rows: string[][] } {
  const { header, columns, body } = readTable(text, file, fleetLabels);
  const losesCells =
    header.cells.length === 0
      ? text.trim() !== ""
      : body.some(({ cells }) => cells.slice(columns.length).some(Boolean));
  // The strict reader refuses both cases, and names the lines.
  if (losesCells) readSiteList(text, file, fleetLabels);
  return { titles: header.cells, columns, rows: body.map(({ cells }) => cells) };
}

function readTable(
  text: string,
  file: string,
  fleetLabels: ReadonlySet<string>,
): { header: SheetRow; columns: (Column | string)[]; body: SheetRow[] } {
  const [header = { cells: [], line: 1, trimmed: [] }, ...body] = readSheet(text, file, countRequired);
  return { header, columns: columnsOf(header.cells, fleetLabels), body };
}

function readRows(
  text: string,
  file: string,
  fleetLabels: ReadonlySet<string>,
  required: readonly Field[],
  variables?: DeclaredVariables,
): { sites: ListedSite[]; columns: (Column & { title: string })[] } {
  const { header, columns: read, body } = readTable(text, file, fleetLabels);
  const columns = checkHeader(read, `${file}:${header.line}`, required);
  const schema = required.includes("bundles") ? listedSite : z.extend(listedSite, { bundles: z.array(z.string()) });
  const errors: AppError[] = [];
  const rows: Row[] = [];
  for (const { cells, line } of body) {
    const where = `${file}:${line}`;
    const problems = cellProblems(cells, header.cells);
    if (problems.length === 0 && variables !== undefined) problems.push(...valueProblems(cells, columns, variables));
    const site = rowOf(cells, columns, variables);
    const parsed = schema.safeParse(site, { reportInput: true });
    if (problems.length > 0) errors.push(...problems.map((problem) => new AppError("malformed", problem, { where })));
    else if (parsed.success) rows.push({ site, line });
    else errors.push(...rowErrors(parsed.error, site, where));
  }
  for (const column of ["site", "serial", "hostname"] as const) errors.push(...duplicates(rows, column, file));
  if (errors.length > 0) throw combineErrors(errors);
  const titled = columns.map((column, index) => ({ ...column, title: header.cells[index] ?? "" }));
  if (rows.length > 0) return { sites: rows.map(({ site }) => site), columns: titled };
  throw new AppError("schema", "the list has no sites", { where: file, fix: "write one line for each site" });
}

export function isRealSerial(serial: string): boolean {
  return serial.trim().length > 1 && !PLACEHOLDER_SERIAL.test(serial.trim());
}

function checkHeader(read: readonly (Column | string)[], where: string, required: readonly Field[]): Column[] {
  const columns = read.filter((column) => typeof column !== "string");
  const names = columns.map(
    ({ field, label, variable }) => field ?? variable?.join("/") ?? (label && `for the label ${label}`),
  );
  const missing = required.find((name) => !names.includes(name));
  if (missing !== undefined) {
    const fix = "write a line such as site,serial,hostname,bundles,groups,region above the sites";
    throw new AppError("schema", `there is no column ${missing}`, { where, fix });
  }
  const twice = names.filter((name, index) => name && names.indexOf(name) !== index);
  const problems = [
    ...read.filter((column) => typeof column === "string"),
    ...twice.map((name) => `there are two columns ${name}`),
  ];
  if (problems.length > 0) throw combineErrors(problems.map((problem) => new AppError("schema", problem, { where })));
  return columns;
}

function cellProblems(cells: readonly string[], header: readonly string[]): string[] {
  const isShifted = cells.length <= header.findLastIndex(Boolean) || cells.slice(header.length).some(Boolean);
  if (isShifted) {
    return [
      `the row has ${cells.length} cells and the header ${header.length}: quote a text that contains the separator`,
    ];
  }
  return cells.flatMap((cell, index) =>
    isFormula(cell) ? [`${header[index]} "${cell}" is a formula or its error: write the value itself`] : [],
  );
}

function valueProblems(cells: readonly string[], columns: readonly Column[], variables: DeclaredVariables): string[] {
  return columns.flatMap(({ variable }, index) => {
    const cell = cells[index] ?? "";
    if (variable === undefined || cell === "") return [];
    const name = variable.join("/");
    const problem = cellProblem(cell, variables.get(name));
    return problem === null ? [] : `value:${name} "${cell}" ${problem}`;
  });
}

function rowOf(cells: readonly string[], columns: readonly Column[], variables?: DeclaredVariables): ListedSite {
  const fields: Partial<Record<Field, string>> = {};
  const labels: [string, string][] = [];
  let values: ListedSite["values"];
  for (const [index, { field, label, variable }] of columns.entries()) {
    const cell = cells[index] ?? "";
    if (cell === "") continue;
    if (variable !== undefined) {
      const [bundle, name] = variable;
      const value = parseValueCell(cell, variables?.get(`${bundle}/${name}`));
      values = withSiteValues(values ?? {}, { [bundle]: { [name]: value } });
    } else if (label !== undefined) labels.push([label, labelValueOf(label, cell)]);
    else if (field !== undefined) fields[field] = cell;
  }
  const { site = "", bundles = "", groups = "", ...optional } = fields;
  return {
    site,
    ...optional,
    bundles: splitWords(bundles),
    groups: splitWords(groups),
    labels: Object.fromEntries(labels),
    ...(values !== undefined && { values }),
  };
}

function splitWords(text: string): string[] {
  return text.split(/[\s,;]+/).filter((word) => word !== "");
}

function rowErrors({ issues }: z.core.$ZodError, { labels, ...site }: ListedSite, where: string): AppError[] {
  return validationIssues(issues).map(({ path, message }) => {
    const [key = "", ...rest] = parseJsonPointer(path);
    if (key === "values") return new AppError("schema", `value:${rest.join("/")} ${message}`, { where });
    const column = key === "labels" ? (rest[0] ?? "") : key;
    const cell = key === "labels" ? labels[column] : site[key as Field];
    const value = Array.isArray(cell) ? cell[Number(rest[0])] : cell;
    const fix =
      key === "labels" && /name$/i.test(column) ? "for the name of a shop, name the column displayName" : undefined;
    return new AppError("schema", `${column || "(no name)"} ${value ? `"${value}" ` : ""}${message}`, { where, fix });
  });
}

function duplicates(rows: readonly Row[], column: "site" | "serial" | "hostname", file: string): AppError[] {
  const firstLines = new Map<string, number>();
  return rows.flatMap(({ site: { [column]: value }, line }) => {
    if (value === undefined) return [];
    const key = value.toLowerCase();
    const first = firstLines.get(key);
    if (first !== undefined) {
      return [new AppError("schema", `${column} ${value} is also in line ${first}`, { where: `${file}:${line}` })];
    }
    firstLines.set(key, line);
    return [];
  });
}
