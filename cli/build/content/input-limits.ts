/**
 * This file applies the limits of Skerry's YAML reader to the files that another tool will read.
 * The reader itself cannot do that, because it stops at a duplicate key or a tag that the tool
 * accepts, and would then miss the rest of the file.
 */

import { EVENT_ID, type Event } from "js-yaml";
import { AppError } from "../../../shared/errors.ts";
import { decoderFor } from "../../../shared/files/decode-text.ts";
import { requireFileSize } from "../../../shared/files/file-size.ts";
import { expansionError, MAX_EXPANSION } from "../../../shared/yaml/yaml-alias.ts";
import { parseYamlEvents } from "../../../shared/yaml/yaml-documents.ts";

/** Each value counts as this many characters more than its text, so that empty ones count too. */
const VALUE_OVERHEAD = 4;

/** Throws `too-large` if the text is too long, or if its aliases could fill a tool's memory. */
export function requireBoundedYaml(content: string | Buffer, file: string): void {
  requireFileSize(Buffer.byteLength(content), file);
  // The YAML parser of Go also reads UTF-16 that begins with a byte order mark.
  const text = typeof content === "string" ? content : decoderFor(content).decode(content);
  const growth = highestGrowth(text);
  if (growth === 1) return;
  let parsed: ReturnType<typeof parseYamlEvents>;
  try {
    parsed = parseYamlEvents(text, file, "kubectl");
  } catch (error) {
    // A tool may expand the aliases before it finds the syntax error.
    if (error instanceof AppError && growth * text.length <= MAX_EXPANSION) return;
    throw error;
  }
  const offset = firstAliasOverLimit(parsed.text, parsed.events);
  if (offset !== null) throw expansionError(`${file}:${parsed.text.slice(0, offset).split("\n").length}`);
}

/** Estimates without a parser by which factor the aliases could enlarge the text at most. */
function highestGrowth(text: string): number {
  const copies = new Map<string, number>();
  let growth = 1;
  for (const [, sign, name = ""] of text.matchAll(/([&*])([\w-]+)/g)) {
    const count = copies.get(name);
    if (sign === "&") copies.set(name, 1);
    else if (count !== undefined) {
      copies.set(name, count + 1);
      growth *= (count + 1) / count;
    }
  }
  return growth;
}

/** Returns an offset in the text. In Go, an anchor stays valid in the following documents. */
function firstAliasOverLimit(text: string, events: readonly Event[]): number | null {
  const anchors = new Map<string, { start: number; end: number }>();
  const open: { end: number }[] = [];
  let [size, expansion] = [0, 0];
  for (const event of events) {
    if (event.type === EVENT_ID.POP) {
      const closed = open.pop();
      if (closed !== undefined) closed.end = size;
    } else if (event.type === EVENT_ID.ALIAS) {
      const { start = 0, end = 0 } = anchors.get(text.slice(event.anchorStart, event.anchorEnd)) ?? {};
      size += end - start;
      expansion += end - start;
      if (expansion > MAX_EXPANSION) return event.anchorStart;
    } else if (event.type !== EVENT_ID.DOCUMENT) {
      // An alias inside its own anchor would never end.
      const value = { start: size, end: Number.POSITIVE_INFINITY };
      if (event.anchorStart !== -1) anchors.set(text.slice(event.anchorStart, event.anchorEnd), value);
      size += VALUE_OVERHEAD;
      if (event.type === EVENT_ID.SCALAR) value.end = size += event.valueEnd - event.valueStart;
      else open.push(value);
    }
  }
  return null;
}
