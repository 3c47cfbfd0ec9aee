import type { ErrorObject } from "ajv";
import { closestMatch } from "../../../shared/closest-match.ts";
import { jsonPointer } from "../../../shared/contract/documents/validate.ts";
import { isJsonObject, type Json } from "../../../shared/kubernetes/kube-object.ts";
import { TEXT_RULES } from "./formats.ts";

/** Describes an error in an object to the user. */
export interface SchemaError {
  /** The path is a JSON pointer. */
  path: string;
  what: string;
  fix?: string;
  /** Is set if another value in this field may be valid. */
  ofValue?: true;
  /** Is set if only some of the supported Kubernetes releases refuse the object. */
  isWarning?: true;
  /** This is the path of a required field that the object lacks. */
  missingField?: string;
  isUnknownField?: true;
  /** This is the path of the field that the user probably meant with an unknown field. */
  meantField?: string;
}

/** Errors within one alternative are ignored, because another alternative may match. */
const IN_ALTERNATIVE = /(?<!\/properties)\/(?:anyOf|oneOf)\/\d+\//;

/** `releases` are the oldest and the newest Kubernetes release that the schemas cover. */
export function schemaErrors(
  errors: readonly ErrorObject[],
  releases: readonly string[],
  isSecret: boolean,
): SchemaError[] {
  // Kubernetes treats null as a missing field. `propertyNames` repeats the error of the name's
  // format.
  const relevant = errors.filter(
    ({ keyword, data, schemaPath }) => data !== null && keyword !== "propertyNames" && !IN_ALTERNATIVE.test(schemaPath),
  );
  const translated = relevant.flatMap((error) => translateError(error, releases, isSecret));
  // A misspelt field gives one error, and is not also reported as missing.
  const meant = new Set(translated.flatMap(({ meantField }) => meantField ?? []));
  return translated.filter(({ missingField }) => missingField === undefined || !meant.has(missingField));
}

/** An error about a Secret quotes no value, because a pipeline posts errors as a comment. */
function translateError(error: ErrorObject, releases: readonly string[], isSecret: boolean): SchemaError[] {
  const { keyword, params, schema, parentSchema, data, instancePath: path } = error;
  switch (keyword) {
    case "additionalProperties": {
      const name = String(params["additionalProperty"]);
      const nearest = closestMatch(name, Object.keys((parentSchema?.["properties"] as object | undefined) ?? {}));
      const fix =
        nearest === undefined
          ? {}
          : { fix: `did you mean \`${nearest}\`?`, meantField: `${path}${jsonPointer([nearest])}` };
      return [
        { path: `${path}${jsonPointer([name])}`, what: `unknown field \`${name}\``, isUnknownField: true, ...fix },
      ];
    }
    case "required":
      return [missingError(path, [String(params["missingProperty"])])];
    case "type":
      return [typeError(path, schema as string | string[], data as Json, isSecret)];
    case "format": {
      const rule = TEXT_RULES[String(schema)]?.description ?? "a whole number of 32 bits";
      const { propertyName: key } = error;
      if (key !== undefined)
        return [{ path: `${path}${jsonPointer([key])}`, what: `the key \`${key}\` must be ${rule}` }];
      return [{ path, what: `${isSecret ? "the value" : `\`${shorten(data)}\``} must be ${rule}`, ofValue: true }];
    }
    case "listKeys":
      return duplicateEntries(data as Json[], schema as ListKeys, path);
    case "only": {
      const without = releases.find((release) => release !== schema) ?? "";
      return [{ path, what: `Kubernetes ${without} does not have this field`, isWarning: true }];
    }
    case "enum": {
      const allowed = (schema as Json[]).filter((value) => value !== "").map((value) => JSON.stringify(value));
      return [{ path, what: `must be ${allowed.join(" or ")}, not ${JSON.stringify(data)}`, ofValue: true }];
    }
    case "pattern": {
      const fix = "see `pattern` in the CustomResourceDefinition";
      return [{ path, what: `\`${shorten(data)}\` does not match the pattern of its definition`, fix, ofValue: true }];
    }
    default:
      return [
        { path, what: LIMIT_MESSAGES[keyword]?.(String(schema)) ?? "is not allowed by its definition", ofValue: true },
      ];
  }
}

/** The keys are keywords of JSON Schema. */
const LIMIT_MESSAGES: Readonly<Record<string, (limit: string) => string>> = {
  anyOf: () => "matches no alternative of its definition",
  oneOf: () => "must match exactly one alternative of its definition",
  minimum: (limit) => `must be at least ${limit}`,
  maximum: (limit) => `must be at most ${limit}`,
  exclusiveMinimum: (limit) => `must be more than ${limit}`,
  exclusiveMaximum: (limit) => `must be less than ${limit}`,
  multipleOf: (step) => `must be a multiple of ${step}`,
  minLength: (limit) => `must have at least ${limit} characters`,
  maxLength: (limit) => `must have at most ${limit} characters`,
  minItems: (limit) => `must have at least ${limit} entries`,
  maxItems: (limit) => `must have at most ${limit} entries`,
  minProperties: (limit) => `must have at least ${limit} keys`,
  maxProperties: (limit) => `must have at most ${limit} keys`,
};

function typeError(path: string, expected: string | string[], data: Json, isSecret: boolean): SchemaError {
  const types = [expected].flat().map((type) => TYPE_NAMES[type] ?? type);
  const what = `must be ${types.join(" or ")}${isSecret ? "" : `, not ${describeValue(data)}`}`;
  const isScalar = typeof data === "number" || typeof data === "boolean";
  return { path, what, ...(expected === "string" && isScalar && { fix: "put it in quotes" }) };
}

const TYPE_NAMES: Readonly<Record<string, string>> = {
  string: "text",
  integer: "a whole number",
  number: "a number",
  boolean: "true or false",
  array: "a list",
  object: "an object",
};

function describeValue(value: Json): string {
  if (Array.isArray(value)) return "a list";
  if (isJsonObject(value)) return "an object";
  return typeof value === "string" ? `the text \`${shorten(value)}\`` : `the ${typeof value} ${String(value)}`;
}

function shorten(value: unknown): string {
  const text = String(value);
  return text.length > 60 ? `${text.slice(0, 60)}...` : text;
}

/** Maps a list's key fields to their defaults. Without key fields, whole entries must be unique. */
export type ListKeys = Readonly<Record<string, Json>>;

/** Returns errors for duplicate entries, and for entries without any key field. */
export function duplicateEntries(list: readonly Json[], keys: ListKeys, listPath = ""): SchemaError[] {
  const first = new Map<string, number>();
  return list.flatMap((entry, index): SchemaError[] => {
    const path = `${listPath}/${index}`;
    // kubectl accepts some empty entries, but server-side apply accepts none in such a list.
    if (entry === null) return [{ path, what: "this entry of the list is empty", fix: "remove it" }];
    const parts = Object.entries(keys).map(([key, defaultValue]) => [
      key,
      (isJsonObject(entry) ? entry[key] : null) ?? defaultValue,
    ]);
    const named = Object.keys(keys).length === 0 ? [entry] : parts.filter(([, value]) => value !== null);
    if (named.length === 0) return [missingError(path, Object.keys(keys))];
    const name = JSON.stringify(named);
    const firstIndex = first.get(name);
    first.set(name, firstIndex ?? index);
    if (firstIndex === undefined) return [];
    const title = named.map((part) => (Array.isArray(part) ? part.join(" ") : JSON.stringify(part))).join(", ");
    return [{ path, what: `${title} is a duplicate of entry ${firstIndex}`, fix: "remove one of them" }];
  });
}

/** The object needs at least one of these fields. */
function missingError(path: string, names: readonly string[]): SchemaError {
  const what = `\`${names.join("` or `")}\` is missing`;
  return { path, what, ...(names.length === 1 && { missingField: `${path}${jsonPointer(names)}` }) };
}
