import { readFileSync } from "node:fs";
import { join } from "node:path";

/** Returns the first code block of a page in docs/ that begins with this text. */
export function blockOf(page: string, start: string): string {
  const text = readFileSync(join(import.meta.dirname, "../../docs", page), "utf8");
  const block = [...text.matchAll(/^```\w+\n(.*?)^```$/gms)].find(([, code]) => code?.startsWith(start))?.[1];
  if (block === undefined) throw new Error(`${page} has no example that begins with ${start}`);
  return block;
}
