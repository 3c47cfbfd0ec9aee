import { AppError } from "../../errors.ts";

/**
 * The only accepted form of a document: JSON with sorted keys (as in RFC 8785), no white space,
 * UTF-8 and one final LF. So two readers cannot understand the same bytes differently, for example
 * because of a duplicate key.
 */
export function canonicalJson(value: unknown): string {
  return `${stringifySorted(value)}\n`;
}

/** Returns canonical JSON without the final LF, for hashes and message bodies. */
export function stringifySorted(value: unknown, depth = 0): string {
  if (depth > 64) throw nestingError();
  if (typeof value === "object" && value !== null) {
    let text = "";
    if (Array.isArray(value)) {
      for (const item of value) text += `${text === "" ? "" : ","}${stringifySorted(item, depth + 1)}`;
      return `[${text}]`;
    }
    const fields = value as Readonly<Record<string, unknown>>;
    for (const key of Object.keys(fields).toSorted()) {
      const item = fields[key];
      if (item === undefined) continue;
      text += `${text === "" ? "" : ","}${quote(key)}:${stringifySorted(item, depth + 1)}`;
    }
    return `{${text}}`;
  }
  if (typeof value === "string") return quote(value);
  const text = JSON.stringify(value);
  if (text === undefined) throw new AppError("malformed", "JSON cannot hold this value");
  return text;
}

function nestingError(): AppError {
  return new AppError("malformed", "the JSON nests deeper than 64 levels");
}

/** Most strings need no escapes, and adding the quotes directly is faster than `JSON.stringify`. */
const NOTHING_TO_ESCAPE = /^[\w ./:+-]*$/;

function quote(text: string): string {
  return NOTHING_TO_ESCAPE.test(text) ? `"${text}"` : JSON.stringify(text);
}

/**
 * Whether two values have the same canonical JSON, ignoring the top-level keys in `except`. The
 * comparison stops at the first difference.
 */
export function equalJson(a: unknown, b: unknown, except: readonly string[] = [], depth = 0): boolean {
  if (depth > 64) throw nestingError();
  if (a === b) return true;
  if (typeof a !== "object" || typeof b !== "object" || a === null || b === null) return false;
  if (Array.isArray(a) || Array.isArray(b)) {
    if (!Array.isArray(a) || !Array.isArray(b) || a.length !== b.length) return false;
    return a.every((item, index) => equalJson(item, b[index], [], depth + 1));
  }
  const [left, right] = [a as Readonly<Record<string, unknown>>, b as Readonly<Record<string, unknown>>];
  const differs = (key: string) => !except.includes(key) && !equalJson(left[key], right[key], [], depth + 1);
  for (const key of Object.keys(left)) if (differs(key)) return false;
  for (const key of Object.keys(right)) if (!Object.hasOwn(left, key) && differs(key)) return false;
  return true;
}

/** Throws `malformed` for anything but canonical JSON, and `too-large`. */
export function parseCanonicalJson(bytes: Uint8Array, where: string, maxBytes: number): unknown {
  if (bytes.byteLength > maxBytes) {
    throw new AppError("too-large", `${bytes.byteLength} bytes, the limit is ${maxBytes}`, { where });
  }
  let text: string;
  let value: unknown;
  let canonical: string;
  try {
    text = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
    value = JSON.parse(text);
    canonical = canonicalJson(value);
  } catch (cause) {
    if (cause instanceof AppError) throw new AppError(cause.code, cause.message, { where, cause });
    throw new AppError("malformed", "the document is not JSON", {
      where,
      cause,
      fix: "use the file that `skerry` wrote; YAML is only for bundle.yaml and rollouts/",
    });
  }
  // Some JSON parsers drop this key, and assigning to it changes an object's prototype. A text
  // search is enough, because canonical JSON has only one spelling of the key.
  if (text.includes('"__proto__":'))
    throw new AppError("malformed", "a document cannot have the key __proto__", { where });
  if (canonical !== text) {
    const message = "the JSON is not canonical (sorted keys, no white space, no duplicate keys, one final LF)";
    throw new AppError("malformed", message, {
      where,
      fix: "sign the file that `skerry` wrote, without reformatting it",
    });
  }
  return value;
}
