import { readFileSync } from "node:fs";
import { join } from "node:path";
import * as z from "zod/mini";
import { readYaml } from "../../shared/yaml/read-yaml.ts";
import { readYamlDocuments } from "../../shared/yaml/yaml-documents.ts";
import { type Page, TYPES } from "./pages.ts";
import { type Key, keysOf, type NamedType } from "./schema-keys.ts";

const texts = z.record(z.string(), z.string());
/** `<name>.yaml`: what the schemas cannot say. */
const pageTexts = z.strictObject({
  title: z.string(),
  intro: z.string(),
  /** Whole files, which together have each key. The page leaves out those that a guide shows. */
  examples: z.array(z.strictObject({ title: z.string(), text: z.string(), isInGuide: z.optional(z.boolean()) })),
  /** By key. */
  keys: texts,
  /** Defaults in words, of keys without a default in the schema or the program. */
  defaults: z.optional(texts),
  /** By top-level key with a table of its own. */
  sections: z.optional(texts),
  /** By key that the signed form has, or has in another form. */
  signed: z.optional(texts),
});

export type Texts = z.infer<typeof pageTexts>;

export function textsOf({ name }: Page): Texts {
  return readTexts(name, pageTexts);
}

export function readTexts<T>(name: string, schema: z.ZodMiniType<T>): T {
  const file = join(import.meta.dirname, `${name}.yaml`);
  return readYaml(readFileSync(file, "utf8"), file, schema);
}

/** A key of a page, with the content of its row. */
export interface Row extends Key {
  /** The key as the table shows it. */
  label: string;
  text: string | undefined;
  defaultText: string | undefined;
  /** Undefined if no example has the key. */
  example: unknown;
}

interface Table {
  /** The top-level key or the shared object that the table is about. Null: the rest of the file. */
  name: string | null;
  heading: string;
  rows: Row[];
}

/** A top-level key with more keys below it than this has a table of its own. */
const MOST_INLINE = 3;

export function tablesOf(page: Page): Table[] {
  const { keys, defaults = {}, examples } = textsOf(page);
  const files = examples.map(({ text }) => readYamlDocuments(text, page.name)[0]?.value);
  const rowOf = (key: Key, label: string, from: readonly unknown[]): Row => {
    const preset = key.default ?? valuesAt(page.defaults, key.path)[0];
    const defaultText = preset === undefined ? defaults[key.path] : code(preset);
    return {
      ...key,
      label,
      text: keys[key.path],
      defaultText,
      example: from.flatMap((file) => valuesAt(file, label))[0],
    };
  };
  const rows = keysOf(page.schema, typesOf(page), "", "").map((key) => rowOf(key, key.path, files));
  const groups = [...Map.groupBy(rows, ({ path }) => path.split(/[.[]/)[0] ?? path)];
  const inline = groups.filter(([, of]) => of.length <= MOST_INLINE).flatMap(([, of]) => of);
  const own = groups.filter(([, of]) => of.length > MOST_INLINE);
  const shared = (page.shared ?? []).map(({ name, schema, at }): Table => {
    const objects = files.flatMap((file) => at.flatMap((path) => valuesAt(file, path)));
    const found = keysOf(schema, TYPES, "", "");
    const rowsOfShared = found.map((key) => rowOf({ ...key, path: `${name}.${key.path}` }, key.path, objects));
    return { name, heading: capital(name), rows: rowsOfShared };
  });
  return [
    { name: null, heading: "", rows: inline },
    ...own.map(([name, of]): Table => ({ name, heading: `\`${name}\``, rows: of })),
    ...shared,
  ];
}

function typesOf({ shared = [] }: Page): NamedType[] {
  return [...shared.map(({ name, schema }) => ({ name, schema, link: `#${name.replaceAll(" ", "-")}` })), ...TYPES];
}

/** Keys of the signed form that people do not write, or write in another form. */
export function signedKeysOf(page: Page): Key[] {
  const written = new Map(keysOf(page.schema, typesOf(page)).map(({ path, type }) => [path, type]));
  const signed = page.signed === undefined ? [] : keysOf(page.signed.schema, typesOf(page));
  return signed.filter(({ path, type }) => written.get(path) !== type);
}

export function pageOf(page: Page): string {
  const { title, intro, examples, sections = {}, signed = {} } = textsOf(page);
  const [first, ...more] = examples.filter(({ isInGuide }) => !isInGuide).map(exampleParts);
  const signedRows = signedKeysOf(page).map(({ path, type }) => [`\`${path}\``, type, signed[path] ?? ""]);
  return markdown([
    `# ${title}`,
    intro,
    ...(first ?? []),
    ...tablesOf(page).flatMap(({ name, heading, rows }) =>
      name === null
        ? ["Keys are optional unless they are marked as required.", keyTable(rows)]
        : [`## ${heading}`, sections[name] ?? "", keyTable(rows)],
    ),
    ...(page.signed === undefined
      ? []
      : [
          `## In \`${page.signed.file}\``,
          "The signed form has these keys in addition, or in another form.",
          table(["Key", "Type", "Meaning"], signedRows),
        ]),
    ...(more.length === 0 ? [] : ["## More examples", ...more.flat()]),
  ]);
}

function exampleParts({ title, text }: Texts["examples"][number]): string[] {
  return [`${title}:`, `\`\`\`yaml\n${text.trimEnd()}\n\`\`\``];
}

function keyTable(rows: readonly Row[]): string {
  return table(
    ["Key", "Type", "Default", "Meaning"],
    rows.map((row) => [`\`${row.label}\``, row.type, defaultCell(row), meaningCell(row)]),
  );
}

function defaultCell({ requiredIn, defaultText }: Row): string {
  if (requiredIn === "") return "**required**";
  return defaultText ?? (requiredIn === undefined ? "" : `required with \`${requiredIn}\``);
}

/** A key that is described as another key has the rules of that key. */
function meaningCell({ rules, text = "" }: Row): string {
  return text.startsWith("As `") ? text : [text, ...rules.map(sentence)].join(" ");
}

export function markdown(parts: readonly string[]): string {
  const note = "<!-- Written by `npm run docs`. Edit test/docs/ instead. -->";
  const all = [note, ...parts].filter((part) => part !== "");
  return `${all.map((part) => part.trimEnd()).join("\n\n")}\n`;
}

export function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]) => `| ${cells.map((cell) => cell.replaceAll("|", "\\|")).join(" | ")} |`;
  return [line(head), `|${"---|".repeat(head.length)}`, ...rows.map(line)].join("\n");
}

/**
 * A rule in the program's words. Addresses and patterns in it are code, or Markdown would read
 * them.
 */
function sentence(rule: string): string {
  const parts = rule.split("`");
  const marked = parts.map((part, index) =>
    index % 2 === 1 ? part : part.replace(/[^\s,()]*(?:\*|:\/\/)[^\s,()]*/g, "`$&`"),
  );
  return `${capital(marked.join("`"))}.`;
}

function capital(text: string): string {
  return text.slice(0, 1).toUpperCase() + text.slice(1);
}

/** All values that a file has at a path such as `waves[].take` or `variables.NAME.type`. */
function valuesAt(file: unknown, path: string): unknown[] {
  return path.split(".").reduce<unknown[]>(
    (found, part) => {
      const key = part.replace("[]", "");
      const next = found.flatMap((value) => {
        if (typeof value !== "object" || value === null) return [];
        if (key === "NAME") return Object.values(value);
        return Object.hasOwn(value, key) ? [(value as Record<string, unknown>)[key]] : [];
      });
      return part.endsWith("[]") ? next.flat() : next;
    },
    [file],
  );
}

const LONGEST = 60;

/**
 * A value as one writes it in YAML, on one line. Keys and digests are cut, so that the table stays
 * narrow.
 */
export function code(value: unknown): string {
  if (value === undefined) return "";
  const text = yaml(value).replace(/[0-9A-Za-z]{24,}/g, (word) => `${word.slice(0, 8)}...`);
  return `\`${text.length > LONGEST ? `${text.slice(0, LONGEST)}...` : text}\``;
}

function yaml(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(yaml).join(", ")}]`;
  if (typeof value === "object" && value !== null) {
    const entries = Object.entries(value).map(([key, inner]) => `${key}: ${yaml(inner)}`);
    return entries.length === 0 ? "{}" : `{ ${entries.join(", ")} }`;
  }
  if (typeof value !== "string") return String(value);
  const isPlain = /^[\w./][\w./% -]*$/.test(value) && Number.isNaN(Number(value));
  return isPlain ? value : JSON.stringify(value);
}
