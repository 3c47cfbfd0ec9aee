import type * as z from "zod/mini";

/** One key that a schema accepts, as a table of the docs shows it. */
export interface Key {
  /** `waves[].take`, or `variables.NAME.type` where people choose the name. */
  path: string;
  /** Markdown, as in `list of [name](README.md#types), at least one`. */
  type: string;
  /** Rules that the type does not say, as in "must be longer than 0". */
  rules: string[];
  /**
   * Path of the optional object that the key is required in; empty where it is always required.
   * Undefined for optional keys.
   */
  requiredIn?: string;
  /** The default that the schema itself fills in. */
  default?: unknown;
}

/** A type that the docs explain once. Tables link to it. */
export interface NamedType {
  name: string;
  schema: Schema;
  link: string;
}

export type Schema = z.core.$ZodType;

/** The parts of zod's definitions that are used here, for all types. */
interface Definition {
  type: string;
  error?: (issue: object) => unknown;
  checks?: readonly { _zod: { def: Check } }[];
  format?: string;
  innerType?: Schema;
  defaultValue?: unknown;
  out?: Schema;
  getter?: () => Schema;
  shape?: Readonly<Record<string, Schema>>;
  element?: Schema;
  valueType?: Schema;
  options?: readonly Schema[];
  items?: readonly Schema[];
  entries?: Readonly<Record<string, string>>;
  values?: readonly unknown[];
}

interface Check {
  check: string;
  error?: (issue: object) => unknown;
  pattern?: RegExp;
  minimum?: number;
  maximum?: number;
  value?: number;
  inclusive?: boolean;
}

/**
 * All keys of an object, in the order of its schema. An object inside of it is listed by its own
 * keys.
 */
export function keysOf(schema: Schema, named: readonly NamedType[], path = "", requiredIn?: string): Key[] {
  const { inner, isOptional, defaultValue } = unwrap(schema);
  const isRequired = requiredIn !== undefined && !isOptional;
  const itself = (): Key => ({
    path,
    type: typeOf(inner, named),
    rules: rulesOf(inner, named),
    ...(isRequired && { requiredIn }),
    ...(defaultValue !== undefined && { default: defaultValue }),
  });
  const { type, shape = {}, element, valueType, options = [] } = definitionOf(inner);
  if (isObject(inner, named) && Object.keys(shape).length > 0) {
    const within = path === "" || isRequired ? (requiredIn ?? "") : path;
    const prefix = path === "" ? "" : `${path}.`;
    return Object.entries(shape).flatMap(([key, value]) => keysOf(value, named, `${prefix}${key}`, within));
  }
  if (type === "array" && isObject(element, named)) return keysOf(element, named, `${path}[]`, "");
  if (type === "record" && isObject(valueType, named)) return keysOf(valueType, named, `${path}.NAME`, "");
  const objects = nameOf(inner, named) === null ? options.filter((option) => hasKeys(option, named)) : [];
  const below = objects.flatMap((option) => keysOf(option, named, path));
  // A file has only one of several forms, so no key of them is always required.
  if (objects.length > 1) for (const key of below) delete key.requiredIn;
  return objects.length > 0 && objects.length === options.length ? below : [itself(), ...below];
}

/**
 * Without `optional` and `default`, and without a change of notation that comes before the checks.
 */
function unwrap(schema: Schema): { inner: Schema; isOptional: boolean; defaultValue?: unknown } {
  const { type, innerType, defaultValue, out } = definitionOf(schema);
  if (type === "pipe" && out !== undefined) return unwrap(out);
  if (innerType === undefined || type === "nullable") return { inner: schema, isOptional: false };
  return { ...unwrap(innerType), isOptional: true, ...(defaultValue !== undefined && { defaultValue }) };
}

function isObject(schema: Schema | undefined, named: readonly NamedType[]): schema is Schema {
  return schema !== undefined && nameOf(schema, named) === null && definitionOf(schema).type === "object";
}

function hasKeys(schema: Schema, named: readonly NamedType[]): boolean {
  return isObject(schema, named) || isObject(definitionOf(schema).element, named);
}

function typeOf(schema: Schema, named: readonly NamedType[]): string {
  const { inner } = unwrap(schema);
  const found = nameOf(inner, named);
  if (found !== null) return `[${found.name}](${found.link})`;
  const { type, format, element, valueType, options = [], items = [], entries = {}, values = [] } = definitionOf(inner);
  const part = (of: Schema | undefined) => (of === undefined ? "" : typeOf(of, named));
  const sized = (text: string) => [text, ...sizesOf(inner)].join(", ");
  switch (type) {
    case "string":
      return sized("text");
    case "number":
      return format === undefined ? sized("number") : shortened(sized("whole number"));
    case "object":
      return "`{}`";
    case "boolean":
      return "boolean";
    case "enum":
      return codes(Object.values(entries));
    case "literal":
      return codes(values);
    case "array":
      return sized(`list of ${part(element)}`);
    case "record":
      return `map to ${part(valueType)}`;
    case "tuple":
      return `[${items.map(part).join(", ")}]`;
    case "nullable":
      return `${part(definitionOf(inner).innerType)}, \`null\``;
    case "union":
      return options.flatMap((option) => (isObject(option, named) ? [] : [part(option)])).join(", or ");
    default:
      throw new Error(`the docs have no word for the type ${type}`);
  }
}

/** The two most common ranges of whole numbers have names. */
function shortened(type: string): string {
  return { "whole number, at least 1": "positive integer", "whole number, 0 to 65535": "port number" }[type] ?? type;
}

function codes(values: readonly unknown[]): string {
  return values.map((value) => `\`${value}\``).join(", ");
}

function sizesOf(schema: Schema): string[] {
  const { type, checks = [] } = definitionOf(schema);
  const limits = checks.map(({ _zod }) => _zod.def);
  const values = (...of: string[]) =>
    limits.flatMap(({ check, minimum, maximum, value }) =>
      of.includes(check) ? [minimum ?? maximum ?? value ?? 0] : [],
    );
  const least = Math.max(...values("min_length", "greater_than"));
  const most = Math.min(...values("max_length", "less_than"));
  const unit = type === "string" ? " characters" : type === "array" ? " entries" : "";
  if (most < Number.MAX_SAFE_INTEGER) return [least > -1 ? `${least} to ${most}${unit}` : `at most ${most}${unit}`];
  // That a text is not empty goes without saying.
  if (least === Number.NEGATIVE_INFINITY || (type === "string" && least === 1)) return [];
  if (type === "array" && least === 1) return ["not empty"];
  const isExclusive = limits.some(({ inclusive }) => inclusive === false);
  return [`${isExclusive ? "more than" : "at least"} ${least}${unit}`];
}

/** The messages that refuse a value, for the key itself or for each entry of a list. */
function rulesOf(schema: Schema, named: readonly NamedType[]): string[] {
  const { type, checks = [], error, element, valueType } = definitionOf(unwrap(schema).inner);
  const isNamed = nameOf(schema, named) !== null;
  const inside = isNamed ? undefined : (element ?? valueType);
  if (inside !== undefined) return rulesOf(inside, named).map((rule) => `each ${rule}`);
  if (type !== "string") return [];
  const own = checks.flatMap(({ _zod: { def } }) =>
    isNamed && def.pattern !== undefined ? [] : messagesOf(def.error),
  );
  return own.length > 0 || isNamed ? own : messagesOf(error);
}

function messagesOf(error: Definition["error"]): string[] {
  const message = error?.({});
  return typeof message === "string" && message.startsWith("must ") ? [message] : [];
}

/** A schema with further checks is a copy of the named one, with the same pattern. */
function nameOf(schema: Schema, named: readonly NamedType[]): NamedType | null {
  const pattern = patternOf(schema);
  const found = named.find(
    (type) => type.schema === schema || (pattern !== null && patternOf(type.schema) === pattern),
  );
  return found ?? null;
}

function patternOf(schema: Schema): string | null {
  const { checks = [] } = definitionOf(unwrap(schema).inner);
  return checks.flatMap(({ _zod }) => _zod.def.pattern?.source ?? [])[0] ?? null;
}

function definitionOf(schema: Schema): Definition {
  const definition = schema._zod.def as unknown as Definition;
  return definition.getter === undefined ? definition : definitionOf(definition.getter());
}
