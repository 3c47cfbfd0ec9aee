import { dump } from "js-yaml";
import { plainJson } from "../plain-text.ts";

/**
 * Readers of YAML 1.1, such as kubectl, and of YAML 1.2 both get the exact values. This has a file
 * of its own, so that only `-o yaml` loads the YAML library.
 */
export function yamlLines(value: unknown): string[] {
  const json = JSON.stringify(value);
  const escaped = plainJson(json);
  // The library does not escape the marks that reorder text in a terminal. JSON is valid YAML too.
  if (escaped !== json) return [escaped];
  const writer = new BlockWriter();
  writer.write(JSON.parse(json), "", "");
  return writer.lines;
}

/**
 * The library decides how each scalar is quoted, which is most of its work. A list of sites repeats
 * the same few scalars, so this class asks once for each of them, and indents the lines itself.
 */
class BlockWriter {
  readonly lines: string[] = [];
  readonly #scalars = new Map<unknown, string>();

  /** The first line begins with `start`, and the others begin with `indent`. */
  write(value: unknown, start: string, indent: string): void {
    if (!hasEntries(value)) {
      this.lines.push(start + this.#scalar(value));
      return;
    }
    const deeper = `${indent}  `;
    let prefix = start;
    for (const [key, item] of Object.entries(value)) {
      if (Array.isArray(value)) this.write(item, `${prefix}- `, deeper);
      else if (hasEntries(item)) {
        this.lines.push(`${prefix}${this.#scalar(key)}:`);
        this.write(item, deeper, deeper);
      } else this.write(item, `${prefix}${this.#scalar(key)}: `, deeper);
      prefix = indent;
    }
  }

  #scalar(value: unknown): string {
    if (typeof value === "object" && value !== null) return Array.isArray(value) ? "[]" : "{}";
    return this.#scalars.getOrInsertComputed(value, scalarText);
  }
}

/** A text with line breaks gets double quotes, so that it stays on one line. */
function scalarText(value: unknown): string {
  const hasBreaks = typeof value === "string" && value.includes("\n");
  const style = hasBreaks ? ({ forceQuotes: true, quoteStyle: "double" } as const) : {};
  return dump([value], { lineWidth: -1, ...style }).slice("- ".length, -"\n".length);
}

function hasEntries(value: unknown): value is object {
  return typeof value === "object" && value !== null && Object.keys(value).length > 0;
}
