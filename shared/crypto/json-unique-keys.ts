import { AppError } from "../errors.ts";

/** Matches each string in a JSON text, and the colon after it if the string is a key. */
const STRING_LITERAL = /("(?:[^"\\]|\\.)*")([ \t\n\r]*:)?/gs;

/**
 * Parses JSON from other tools, in any layout, and rejects duplicate keys. Parsers disagree on
 * which duplicate wins, so signed JSON with duplicates could mean different things to different
 * readers. Throws `malformed`.
 *
 * Each key is replaced by a number before parsing, so that JSON.parse drops no duplicates. This
 * also avoids a bug in V8, which reads a key that ends in an escape as `\` once it has seen an
 * object with a key that ends that way (nodejs/node#63785).
 */
export function parseJsonUniqueKeys(text: string, name: string): unknown {
  const keys: string[] = [];
  try {
    const numbered = text.replace(STRING_LITERAL, (string, quoted: string, colon?: string) =>
      colon === undefined ? string : `"${keys.push(JSON.parse(quoted) as string) - 1}"${colon}`,
    );
    return restoreKeys(JSON.parse(numbered), keys, name);
  } catch (cause) {
    if (cause instanceof AppError) throw cause;
    throw new AppError("malformed", `the ${name} is not JSON`, { cause });
  }
}

/** Avoids recursion, because the author of the JSON decides how deep it nests. */
function restoreKeys(numbered: unknown, keys: readonly string[], name: string): unknown {
  const wrapper = [numbered];
  const pending: object[] = [wrapper];
  for (let parent = pending.pop(); parent !== undefined; parent = pending.pop()) {
    for (const [at, item] of Object.entries(parent) as [string, unknown][]) {
      if (typeof item !== "object" || item === null) continue;
      const value = Array.isArray(item) ? item : restoreObjectKeys(item, keys, name);
      // A plain assignment would go wrong for the key `__proto__`.
      Object.defineProperty(parent, at, { value });
      pending.push(value);
    }
  }
  return wrapper[0];
}

function restoreObjectKeys(numbered: object, keys: readonly string[], name: string): object {
  const items = new Map<string, unknown>();
  for (const [number, item] of Object.entries(numbered)) {
    const key = keys[Number(number)]!;
    if (items.has(key)) throw new AppError("malformed", `the ${name} has the key ${JSON.stringify(key)} twice`);
    items.set(key, item);
  }
  return Object.fromEntries(items);
}
