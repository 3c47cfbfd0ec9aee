import * as z from "zod/mini";

/** A value in a document, and what its schema requires. */
export interface Place {
  path: readonly (string | number)[];
  value: unknown;
  sort: "object" | "record" | "array" | "null" | "leaf";
  /** Values of other types than the schema accepts. */
  wrong: readonly unknown[];
  /** Of an object: its required keys, and all keys. */
  required: readonly string[];
  known: readonly string[];
  /** Whether any key is accepted that follows a rule. */
  ruledKeys: boolean;
  /**
   * Length of the path of the enclosing union, which an error may name instead. Undefined outside
   * unions.
   */
  union: number | undefined;
}

/**
 * All places of a valid value, starting with the whole. In a union, those of the matching option.
 */
export function* places(
  schema: z.core.$ZodType,
  value: unknown,
  path: Place["path"] = [],
  context: { union?: number; nullable?: boolean } = {},
): Generator<Place> {
  if (schema instanceof z.core.$ZodOptional) return yield* places(schema._zod.def.innerType, value, path, context);
  if (schema instanceof z.core.$ZodLazy) return yield* places(schema._zod.innerType, value, path, context);
  if (schema instanceof z.core.$ZodNullable) {
    return yield* places(schema._zod.def.innerType, value, path, { ...context, nullable: true });
  }
  if (schema instanceof z.core.$ZodUnion) {
    const fits = schema._zod.def.options.find((option) => z.safeParse(option, value).success);
    if (fits === undefined) throw new Error(`no option fits at /${path.join("/")}`);
    return yield* places(fits, value, path, { ...context, union: context.union ?? path.length });
  }
  const place: Place = {
    path,
    value,
    sort: sortOf(value),
    wrong: wrongFor(value, context),
    required: [],
    known: [],
    ruledKeys: false,
    union: context.union,
  };
  const inside = context.union === undefined ? {} : { union: context.union };
  if (schema instanceof z.core.$ZodObject && isObject(value)) {
    const { shape } = schema._zod.def;
    const known = Object.keys(shape);
    const required = known.filter((key) => !(shape[key] instanceof z.core.$ZodOptional));
    yield { ...place, required, known };
    for (const [key, member] of Object.entries(value)) {
      const below = shape[key];
      if (below !== undefined) yield* places(below, member, [...path, key], inside);
    }
  } else if (schema instanceof z.core.$ZodRecord && isObject(value)) {
    const { keyType, valueType } = schema._zod.def;
    yield { ...place, sort: "record", ruledKeys: !z.safeParse(keyType, "!").success };
    for (const [key, member] of Object.entries(value)) yield* places(valueType, member, [...path, key], inside);
  } else if (schema instanceof z.core.$ZodArray && Array.isArray(value)) {
    yield place;
    for (const [index, item] of value.entries()) yield* places(schema._zod.def.element, item, [...path, index], inside);
  } else if (schema instanceof z.core.$ZodTuple && Array.isArray(value)) {
    yield place;
    for (const [index, item] of schema._zod.def.items.entries())
      yield* places(item, value[index], [...path, index], inside);
  } else {
    yield place;
  }
}

/** A copy of a document with a change at `path`. */
export function changedAt(document: unknown, path: Place["path"], edit: (at: unknown) => unknown): unknown {
  const [step, ...rest] = path;
  if (step === undefined) return edit(structuredClone(document));
  const copy = structuredClone(document) as Record<string | number, unknown>;
  copy[step] = changedAt(copy[step], rest, edit);
  return copy;
}

export function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function sortOf(value: unknown): Place["sort"] {
  if (value === null) return "null";
  if (Array.isArray(value)) return "array";
  return isObject(value) ? "object" : "leaf";
}

/** Wrong for all options of a union, and for nullable values. */
function wrongFor(value: unknown, context: { union?: number; nullable?: boolean }): unknown[] {
  const others = context.nullable === true ? [7] : [null];
  if (Array.isArray(value)) return [...others, {}, "text"];
  if (isObject(value)) return [...others, [], "text"];
  if (context.union !== undefined) return [...others, {}, []];
  return [...others, {}, [], typeof value === "string" ? 7 : "text"];
}
