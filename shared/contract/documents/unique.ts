import * as z from "zod/mini";

/** Refuses a second entry with the same key, because readers could disagree on which entry wins. */
export function uniqueBy<T>(what: string, keyOf: (entry: T) => string) {
  return z.check<readonly T[]>(({ value, issues }) => {
    const seen = new Set<string>();
    for (const [index, entry] of value.entries()) {
      const key = keyOf(entry);
      if (seen.has(key))
        issues.push({ code: "custom", input: entry, path: [index], message: `there is already a ${what} ${key}` });
      seen.add(key);
    }
  });
}
