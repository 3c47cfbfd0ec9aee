import { AppError } from "../../shared/errors.ts";
import {
  formatRef,
  isJsonObject,
  type Json,
  type JsonObject,
  type KubeObject,
  refOf,
} from "../../shared/kubernetes/kube-object.ts";

/**
 * These characters must be escaped, because the server reads the body of an apply as YAML, which
 * refuses or changes them. For example, U+0085, U+2028 and U+2029 become a space. Characters beyond
 * U+FFFF must not be escaped, because YAML reads their escaped form as two characters.
 */
const YAML_UNSAFE = /[\u007f-\u009f\u2028\u2029\ufffe\uffff]/g;

/** Throws `malformed` for a string that UTF-8 cannot represent. */
export function applyBody(object: KubeObject): string {
  const path = loneSurrogate(object);
  if (path !== undefined) {
    throw new AppError("malformed", "a string contains half of a surrogate pair, which UTF-8 cannot represent", {
      where: `${formatRef(refOf(object))} ${path}`,
      fix: "replace the broken character",
    });
  }
  return JSON.stringify(object).replace(
    YAML_UNSAFE,
    (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}

/** Returns the JSON pointer of the first string or key that is not well-formed UTF-16. */
function loneSurrogate(value: Json): string | undefined {
  if (typeof value === "string") return value.isWellFormed() ? undefined : "";
  if (value === null || typeof value !== "object") return undefined;
  for (const [key, child] of Object.entries(value)) {
    if (!key.isWellFormed()) return `/${key.toWellFormed()}`;
    const below = loneSurrogate(child);
    if (below !== undefined) return `/${key}${below}`;
  }
  return undefined;
}

export function parseJsonObject(text: string): JsonObject | undefined {
  try {
    return asJsonObject(JSON.parse(text) as Json);
  } catch {
    return undefined;
  }
}

export function asJsonObject(value: Json | undefined): JsonObject | undefined {
  return isJsonObject(value) ? value : undefined;
}

/**
 * The items of a list have no `apiVersion` and `kind` of their own, so they get those of `list`.
 */
export function asKubeObject(
  value: Json | undefined,
  list?: { apiVersion: string; kind: string },
): KubeObject | undefined {
  const record = asJsonObject(value);
  const metadata = asJsonObject(record?.["metadata"]);
  const apiVersion = record?.["apiVersion"] ?? list?.apiVersion;
  const kind = record?.["kind"] ?? list?.kind;
  const name = metadata?.["name"];
  if (typeof apiVersion !== "string" || typeof kind !== "string" || typeof name !== "string") return undefined;
  return { ...record, apiVersion, kind, metadata: { ...metadata, name } };
}
