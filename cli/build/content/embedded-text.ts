/**
 * This file compares texts that a chart writes into a field, such as a configuration file in a
 * ConfigMap.
 */
import { AppError } from "../../../shared/errors.ts";
import { differences, formatValue } from "../../../shared/kubernetes/json-differences.ts";
import type { Json } from "../../../shared/kubernetes/kube-object.ts";
import { readYamlAsKubectl } from "../../../shared/yaml/yaml-documents.ts";
import { asKubectl } from "../../../shared/yaml/yaml-scalar.ts";

type Pair = readonly [Json | undefined, Json | undefined];

const SHOWN_LENGTH = 60;
/** This many characters are shown before the first character that differs. */
const CONTEXT_LENGTH = 20;

/**
 * Returns the first parts of two values that differ in meaning, or null if only their form differs.
 * When a value changes, `toYaml` may fold a long line at another word or choose other quotes.
 */
export function differentMeaning(pair: Pair): Pair | null {
  const [a, b] = pair;
  if (typeof a !== "string" || typeof b !== "string") return pair;
  if (a === b) return null;
  const [first, second] = [asYaml(a), asYaml(b)];
  if (first === null || second === null) {
    const [one, other] = [unfolded(a), unfolded(b)];
    return withNeededQuotes(one) === withNeededQuotes(other) ? null : [one, other];
  }
  for (const { before, after } of differences(first, second)) {
    const inner = differentMeaning([before, after]);
    if (inner !== null) return inner;
  }
  return null;
}

/** Formats both values for a message. Long texts are shown from where they begin to differ. */
export function formatPair(pair: Pair): string[] {
  const [a, b] = pair;
  if (typeof a !== "string" || typeof b !== "string") return pair.map((value) => formatValue(value, SHOWN_LENGTH));
  let same = 0;
  while (same < a.length && a[same] === b[same]) same += 1;
  const start = same < 2 * CONTEXT_LENGTH ? 0 : same - CONTEXT_LENGTH;
  return [a, b].map((text) => `${start === 0 ? "" : "..."}${formatValue(text.slice(start), SHOWN_LENGTH)}`);
}

/**
 * Returns null unless the text is YAML with mappings or lists, because almost any other text is a
 * valid YAML scalar.
 */
function asYaml(text: string): Json[] | null {
  try {
    const values = readYamlAsKubectl(text, "").documents.map(({ value }) => value as Json);
    return values.length > 0 && values.every((value) => typeof value === "object") ? values : null;
  } catch (error) {
    if (error instanceof AppError) return null;
    throw error;
  }
}

/**
 * Joins the folded lines of YAML inside another text, such as a script. A folded line continues
 * with an indent.
 */
function unfolded(text: string): string {
  return text.replaceAll(/\n +/g, " ");
}

/** Each quoted YAML value gets double quotes, or none if it means the same without them. */
function withNeededQuotes(text: string): string {
  return text
    .replaceAll(String.raw`\u0027`, "'")
    .replaceAll(/(?<=^|[:-] )(?:"([^"\\\n]*)"|'([^'"\\\n]*)')/g, (_, double?: string, single?: string) => {
      const inner = double ?? single ?? "";
      return /^[\w$](?!.*(?:: | #|[: ]$))/.test(inner) && asKubectl(inner) === inner ? inner : `"${inner}"`;
    });
}
