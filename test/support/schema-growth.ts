/**
 * Programs of different releases read each other's reports and answers, so these may only gain
 * optional fields. This file compares schemas with those that a release has recorded.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import * as z from "zod/mini";

type Schemas = Readonly<Record<string, z.ZodMiniType>>;
type JsonSchema = z.core.JSONSchema.JSONSchema;

interface Field {
  isOptional?: true;
  /** Has the type and the limits, as in JSON Schema. */
  rule: Record<string, unknown>;
  codes?: unknown[];
  /** A reader keeps a code that is not listed. */
  isOpen?: true;
}

/** The keys are paths such as `report/items/[]/state`. */
export type Fields = Record<string, Field>;

/**
 * Returns a sentence for each change that is not allowed since `test/golden/contract/NAME.json`
 * was written. `UPDATE_GOLDEN=1` records the new fields, but only if there is no such change.
 */
export function changesSinceRecord(name: string, schemas: Schemas): string[] {
  const file = join(import.meta.dirname, "../golden/contract", `${name}.json`);
  const current = fieldsOf(schemas);
  const isUpdate = process.env["UPDATE_GOLDEN"] === "1";
  const recorded = isUpdate && !existsSync(file) ? current : (JSON.parse(readFileSync(file, "utf8")) as Fields);
  const changes = forbiddenChanges(recorded, current);
  if (isUpdate && changes.length === 0) {
    const lines = Object.entries(current).map(([path, field]) => `${JSON.stringify(path)}: ${JSON.stringify(field)}`);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, `{\n${lines.join(",\n")}\n}\n`);
  }
  return changes;
}

export function forbiddenChanges(before: Fields, after: Fields): string[] {
  const changes: string[] = [];
  for (const [path, field] of Object.entries(before)) {
    const change = changeOf(field, after[path]);
    if (change !== null) changes.push(`${path} ${change}`);
  }
  for (const [path, { isOptional }] of Object.entries(after)) {
    const parent = path.slice(0, Math.max(0, path.lastIndexOf("/")));
    if (!(path in before) && parent in before && !isOptional) changes.push(`${path} is new, but not optional`);
  }
  return changes;
}

function changeOf(before: Field, after: Field | undefined): string | null {
  if (after === undefined) return "is gone";
  if (before.isOptional !== after.isOptional) return after.isOptional ? "is now optional" : "is now required";
  if (JSON.stringify(before.rule) !== JSON.stringify(after.rule)) return "has another type or limit";
  if (before.isOpen && !after.isOpen) return "refuses unknown codes";
  if (before.codes?.some((code) => after.codes?.includes(code) !== true)) return "has lost a code";
  const hasNewCode = (after.codes?.length ?? 0) > (before.codes?.length ?? 0);
  return hasNewCode && !before.isOpen ? "has a new code, which a released reader refuses" : null;
}

export function fieldsOf(schemas: Schemas): Fields {
  const fields: Fields = {};
  for (const [name, schema] of Object.entries(schemas))
    addFields(fields, name, z.toJSONSchema(schema, { io: "input", unrepresentable: "any" }), false);
  return fields;
}

/** Returns the places at which a reader would refuse a field or a code that it does not know. */
export function strictPlaces(schemas: Schemas): string[] {
  const isStrict = ({ rule, codes, isOpen }: Field) =>
    rule["additionalProperties"] === false || (codes !== undefined && !isOpen);
  return Object.entries(fieldsOf(schemas)).flatMap(([path, field]) => (isStrict(field) ? path : []));
}

/** These keywords do not decide whether a value is valid, or they become fields of their own. */
const NOT_A_RULE = new Set(["$schema", "$defs", "id", "title", "description", "default", "required", "enum"]);

function addFields(fields: Fields, path: string, schema: JsonSchema, isOptional: boolean): void {
  const known = knownCodesOf(schema);
  const own = known ?? schema;
  const parts = partsOf(own);
  const isRule = ([key]: [string, unknown]) => !NOT_A_RULE.has(key) && !parts.some((part) => part.keyword === key);
  const field: Field = { rule: Object.fromEntries(Object.entries(own).filter(isRule).toSorted(byKey)) };
  if (isOptional) field.isOptional = true;
  if (own.enum !== undefined) field.codes = own.enum;
  if (known !== undefined) field.isOpen = true;
  fields[path] = field;
  for (const part of parts) addFields(fields, `${path}/${part.name}`, part.schema, part.isOptional);
}

function byKey([a]: [string, unknown], [b]: [string, unknown]): number {
  return a < b ? -1 : 1;
}

/** Returns the first alternative of an `openEnum`, and undefined for any other schema. */
function knownCodesOf({ anyOf }: JsonSchema): JsonSchema | undefined {
  const [known, other] = anyOf ?? [];
  return anyOf?.length === 2 && known?.enum !== undefined && other?.pattern !== undefined ? known : undefined;
}

interface Part {
  keyword: string;
  name: string;
  schema: JsonSchema;
  isOptional: boolean;
}

function partsOf(schema: JsonSchema): Part[] {
  const parts: Part[] = [];
  const add = (keyword: string, name: string, part: unknown, isOptional = false): void => {
    if (typeof part === "object") parts.push({ keyword, name, schema: part as JsonSchema, isOptional });
  };
  for (const [name, part] of Object.entries(schema.properties ?? {}))
    add("properties", name, part, schema.required?.includes(name) !== true);
  add("items", "[]", schema.items);
  add("additionalProperties", "*", schema.additionalProperties);
  for (const keyword of ["prefixItems", "anyOf", "oneOf", "allOf"] as const)
    for (const [index, part] of (schema[keyword] ?? []).entries()) add(keyword, `${keyword} ${index}`, part);
  return parts;
}
