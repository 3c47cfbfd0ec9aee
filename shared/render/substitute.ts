import { FILE_MAX_BYTES } from "../contract/documents/bundle-manifest.ts";
import { jsonPointer } from "../contract/documents/validate.ts";
import { AppError } from "../errors.ts";
import { isJsonObject, type Json, type KubeObject } from "../kubernetes/kube-object.ts";
import { encode, expandText, guardProblem, parseReference, type Reference } from "./encodings.ts";
import type { Value } from "./variable-values.ts";

const MAX_DEPTH = 64;

/**
 * The fields that identify an object must stay as they were signed, so no variable may change them.
 */
const IDENTITY_PATHS: readonly (readonly string[])[] = [
  ["apiVersion"],
  ["kind"],
  ["metadata", "name"],
  ["metadata", "namespace"],
];

/**
 * Replaces each `${NAME}` in the values of an object, and returns the same object if there is none.
 * A string that consists only of `${NAME}` becomes the value with its own type. `$${NAME}` stands
 * for the literal text `${NAME}`. Inserted values are not searched for more variables.
 * `encodings.ts` describes forms such as `${NAME | json}`.
 *
 * Throws `variable`. Throws `schema` if `reservedLabel` appears anywhere but in the object's own
 * labels, where the agent overwrites it.
 */
export function substitute(
  object: KubeObject,
  values: ReadonlyMap<string, Value>,
  reservedLabel: string,
  path: string,
): KubeObject {
  const file = `files/${path}`;
  for (const identityPath of IDENTITY_PATHS) {
    const text = identityPath.reduce<Json | undefined>(
      (value, key) => (isJsonObject(value) ? value[key] : undefined),
      object,
    );
    if (typeof text === "string" && text.includes("${")) {
      const where = `${file} ${jsonPointer(identityPath)}`;
      throw new AppError("variable", "apiVersion, kind, name and namespace cannot hold variables", { where });
    }
  }
  const at: (string | number)[] = [];
  let charactersLeft = FILE_MAX_BYTES;

  const substituteAt = (key: string | number, value: Json): Json => {
    at.push(key);
    if (typeof key === "string") requireFixedKey(key);
    const result = substituteValue(value);
    at.pop();
    return result;
  };
  const substituteValue = (value: Json): Json => {
    if (at.length > MAX_DEPTH) {
      throw new AppError("malformed", `the object nests deeper than ${MAX_DEPTH} levels`, { where: file });
    }
    if (typeof value === "string") return value.includes("${") ? expand(value) : value;
    if (Array.isArray(value)) {
      const items = value.map((item, index) => substituteAt(index, item));
      return items.some((item, index) => item !== value[index]) ? items : value;
    }
    if (!isJsonObject(value)) return value;
    const entries = Object.entries(value).map(([key, item]) => [key, substituteAt(key, item)] as const);
    return entries.some(([key, item]) => item !== value[key]) ? Object.fromEntries(entries) : value;
  };
  const requireFixedKey = (key: string): void => {
    if (key.includes("${") && namesIn(key).some((name) => values.has(name)))
      throw variableError("a key cannot hold variables");
    // Otherwise a Pod could pretend to belong to any bundle.
    if (key === reservedLabel && at.at(-2) === "labels" && (at.length !== 3 || at[0] !== "metadata")) {
      throw new AppError("schema", "only the agent may set this label", { where: `${file} ${jsonPointer(at)}` });
    }
  };
  const expand = (text: string): Value => {
    const onlyName = /^\$\{([^} ]*)\}$/.exec(text)?.[1];
    if (onlyName !== undefined) return valueOf(referenceOf(onlyName));
    const expanded = expandText(text, /(\$?)\$\{([^}]*)\}/g, ([, escape, inner = ""]) =>
      escape === "$" ? `\${${inner}}` : String(valueOf(referenceOf(inner))),
    );
    if (expanded === null) throw variableError("each ${begin base64} needs one ${end base64} after it");
    return expanded;
  };
  const valueOf = (reference: Reference): Value => {
    const { name, encodings } = reference;
    const given = values.get(name);
    if (given === undefined) {
      const fix = `declare it under variables, or write $\${${name}} for the text itself`;
      throw variableError(`the bundle does not declare \${${name}}`, fix);
    }
    const problem = encodings.length === 0 ? null : guardProblem(String(given), reference);
    if (problem !== null) {
      const message = `the value of ${name} ${problem}, and the bundle cannot insert such a value unchanged`;
      throw variableError(message, "set another value");
    }
    const value = encodings.length === 0 ? given : encode(String(given), encodings);
    charactersLeft -= String(value).length;
    if (charactersLeft >= 0) return value;
    throw new AppError("too-large", `the values add more than ${FILE_MAX_BYTES} characters to the object`, {
      where: `${file} ${jsonPointer(at)}`,
    });
  };
  const variableError = (message: string, fix?: string) =>
    new AppError("variable", message, { where: `${file} ${jsonPointer(at)}`, fix });

  return substituteValue(object) as KubeObject;
}

function namesIn(text: string): string[] {
  return Array.from(text.matchAll(/\$\{([^}]*)\}/g), ([, inner = ""]) => referenceOf(inner).name);
}

/** A reference with an unknown encoding is treated as a plain name, which no bundle can declare. */
function referenceOf(inner: string): Reference {
  return parseReference(inner) ?? { name: inner, encodings: [] };
}
