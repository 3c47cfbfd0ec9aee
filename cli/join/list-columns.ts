import { editDistance } from "../../shared/closest-match.ts";
import { dnsLabel, labelKey, variableName } from "../../shared/contract/documents/schema-types.ts";

/** This file interprets the header of a list of sites. */

/** Each field lists its other spellings, in lower case and without spaces or punctuation. */
const FIELDS = {
  site: ["siteid", "id"],
  bundles: ["bundle"],
  serial: ["serialnumber", "serialno", "serialnr", "sn", "servicetag"],
  hostname: ["host"],
  groups: [],
  displayName: ["shopname", "storename"],
  address: [],
} as const satisfies Record<string, readonly string[]>;
/** Skerry itself reads these labels. */
const LABELS = { zone: ["timezone", "tz"], lat: ["latitude"], lon: ["longitude", "lng"] } as const;
const SPELLINGS: Readonly<Record<string, readonly string[]>> = { ...FIELDS, ...LABELS };
/**
 * If a misspelling of these became a label, a machine would go unchecked, or a site would lack its
 * secrets.
 */
const EASILY_MISSPELLED = ["serial", "hostname", "groups"];

export type Field = keyof typeof FIELDS;
export type Column =
  | { field: Field; label?: never; variable?: never }
  | { field?: never; label: string; variable?: never }
  | { field?: never; label?: never; variable: [bundle: string, name: string] }
  | { field?: never; label?: never; variable?: never };

/** Counts how many of the required columns this header has. */
export function countRequired(header: readonly string[]): number {
  return ["site", "bundles"].filter((field) => header.some((title) => meaningOf(title, header) === field)).length;
}

/**
 * Returns a string with the reason if the column cannot be read. `fleetLabels` are the labels that
 * sites already have.
 */
export function columnOf(title: string, header: readonly string[], fleetLabels: ReadonlySet<string>): Column | string {
  if (/^value:/i.test(title)) {
    const [, written = "", name = ""] = /: ?(.*)\/(.*)/.exec(title) ?? [];
    const bundle = written.toLowerCase();
    if (dnsLabel.safeParse(bundle).success && variableName.safeParse(name).success) return { variable: [bundle, name] };
    return `the column ${title} must name a bundle and a variable, as in value:pos/STORE`;
  }
  const exact = /^label(?:: ?| )(.*)$/i.exec(title)?.[1] ?? (fleetLabels.has(title) ? title : undefined);
  const meaning = meaningOf(title, header);
  // These columns are never labels, whatever labels the fleet has.
  const isReserved = ["site", "bundles", ...EASILY_MISSPELLED].includes(title.toLowerCase());
  const ofFleet = fleetLabels.has(title.toLowerCase())
    ? title.toLowerCase()
    : [...fleetLabels].find((label) => label.toLowerCase() === title.toLowerCase());
  if (meaning !== undefined && (exact === undefined || isReserved)) {
    return meaning in FIELDS ? { field: meaning as Field } : { label: ofFleet ?? meaning };
  }
  const similar = EASILY_MISSPELLED.find((field) => editDistance(simplify(title), field) === 1);
  if ((exact ?? ofFleet) === undefined && similar !== undefined) {
    return `the column ${title} is ambiguous: name it ${similar}, or label:${title.toLowerCase()} if it is a label`;
  }
  // A capital letter inside a name, as in `storeType`, is intentional and is kept.
  const label = exact ?? ofFleet ?? (/[a-z][A-Z]/.test(title) ? title : title.toLowerCase());
  if (label === "" || labelKey.safeParse(label).success) return { label };
  const example =
    label
      .toLowerCase()
      .match(/[a-z0-9]+/g)
      ?.join("-") ?? "region";
  return `the column ${title} cannot be a label: write a name such as ${example}, or delete the column`;
}

/**
 * Reads a header. In the export of the web UI, only the columns `label NAME` are labels. Its other
 * columns, such as the state and the version of each bundle, are not read.
 */
export function columnsOf(header: readonly string[], fleetLabels: ReadonlySet<string>): (Column | string)[] {
  const isExport = countRequired(header) === 1 && header.some((title) => /^(?:label [^:]+|offline since)$/.test(title));
  const isRead = (title: string): boolean => !isExport || /^(?:site$|label[: ])/i.test(title);
  return header.map((title) => (isRead(title) ? columnOf(title, header, fleetLabels) : {}));
}

/** Says how a column is read, or returns null if its title already says that. */
export function describeColumn({ title, field, label }: Column & { title: string }): string | null {
  if (field !== undefined) return simplify(title) === simplify(field) ? null : `${title} is read as ${field}`;
  return title === label || /^(?:label[: ]|value:)/i.test(title) ? null : `${title} is read as the label ${label}`;
}

/** Another spelling counts only if the header does not have the name itself. */
function meaningOf(title: string, header: readonly string[]): string | undefined {
  const word = simplify(title);
  return Object.entries(SPELLINGS).find(([name, others]) => {
    const spellings = [name.toLowerCase(), ...others];
    return word === spellings.find((spelling) => header.some((each) => simplify(each) === spelling));
  })?.[0];
}

function simplify(title: string): string {
  return title.toLowerCase().replaceAll(/[\s_./#-]/g, "");
}

/** A label has no slash, comma or leading minus, so time zones and places need another spelling. */
export function labelValueOf(label: string, cell: string): string {
  if (label === "zone") return cell.replaceAll("/", ".");
  const negative = label === "lat" ? "S" : label === "lon" ? "W" : undefined;
  const [, sign, whole, fraction] = /^([-+−]?)(\d{1,3})(?:[.,](\d+))?$/.exec(cell) ?? [];
  if (negative === undefined || whole === undefined) return cell;
  return `${whole}${fraction === undefined ? "" : `.${fraction}`}${sign === "" || sign === "+" ? "" : negative}`;
}
