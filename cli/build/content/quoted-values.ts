/**
 * Helm and kustomize quote their input in some messages, and a pipeline posts these as a comment.
 * The tools do not say whether such a value belongs to a Secret, so these quotes are left out.
 */
const QUOTES: readonly [quote: RegExp, replacement: string][] = [
  [/literal sources \[.*/, "an entry of `literals` is not written as key=value"],
  [/line \[[\d ]*(?:\] has invalid utf8 bytes.*|$)/, "a line is not valid UTF-8"],
  [/unknown anchor '.*?' referenced/g, "a value begins with *, but names no anchor; put it in quotes"],
  [/invalid map key: .*/, "a value begins with { or [, but is not valid YAML; put it in quotes"],
  [/(non-table value|with non table for \S+) \(.*/, "$1"],
  // The text of an inline patch is the only way to find it, so it stays unless it is for a Secret.
  [/ with config: `(?=.*\bSecret\b).*/, ", whose settings for a Secret are not valid"],
];

/** The message must be in one line. */
export function withoutQuotedValues(message: string): string {
  return QUOTES.reduce((text, [quote, replacement]) => text.replace(quote, replacement), message);
}
