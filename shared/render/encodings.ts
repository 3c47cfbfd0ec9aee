/**
 * `${NAME | url | json}` inserts a value in encoded form, and `${begin base64}...${end base64}`
 * encodes a text together with its values. Signed bundles depend on these results, so an encoding
 * must never change.
 */

export const BEGIN_BASE64 = "${begin base64}";
export const END_BASE64 = "${end base64}";

/** The first four encodings produce the content of a double-quoted string, without the quotes. */
const ENCODINGS = {
  /** Matches Helm's `toJson`. */
  json: (text) => jsonContent(text).replaceAll(/[<>&\u2028\u2029]/g, unicodeEscape),
  /** Matches Helm's `toRawJson` and `toToml`. */
  rawJson: (text) => jsonContent(text).replaceAll(/[\u007F\u2028\u2029]/g, unicodeEscape),
  /**
   * Matches Helm's `toYaml`. It also escapes `'`, for YAML inside a single-quoted string, and a
   * space at either end, which YAML would drop next to a folded line.
   */
  yaml: (text) =>
    jsonContent(text).replaceAll(/^ | $|['\u007F-\u009F\u2028\u2029\uFEFF\uFFFE-\u{10FFFF}]/gu, (character) =>
      unicodeEscape(character).replace(/(?<=^\\U).*/, (digits) => digits.toUpperCase()),
    ),
  /** Matches Helm's `quote`, which writes a Go string literal. */
  goString: (text) => text.replaceAll(/["\\]|[^\p{L}\p{M}\p{N}\p{P}\p{S} ]/gu, goEscape),
  /** Makes a value safe for any part of a URL. */
  url: percentEncoded,
  /** Matches Helm's `urlquery`. */
  urlquery: (text) => percentEncoded(text).replaceAll("%20", "+"),
  base64: (text) => Buffer.from(text).toString("base64"),
} satisfies Record<string, (text: string) => string>;

/** A guard never changes a value. It refuses the values that a Helm chart would have changed. */
const GUARDS = {
  simple: { refuses: /[^\w./+-]/, problem: "has other characters than letters, digits and . _ - + /" },
  trimmed: { refuses: /^[\s\u0085]|[\s\u0085]$/, problem: "begins or ends with white space" },
  oneLine: { refuses: /\n/, problem: "has several lines" },
} satisfies Record<string, { refuses: RegExp; problem: string }>;

export type Guard = keyof typeof GUARDS;
export type Encoding = keyof typeof ENCODINGS | Guard;

/** A use of a variable. Its encodings apply from left to right. */
export interface Reference {
  name: string;
  encodings: readonly Encoding[];
}

/** The number is limited because each encoding can make a value several times as long. */
const MAX_ENCODINGS = 8;

/**
 * Parses the text between `${` and `}`. Returns null if a `|` is not followed by a known encoding.
 */
export function parseReference(inner: string): Reference | null {
  const [name = "", ...encodings] = inner.split(/ ?\| ?/);
  return encodings.length <= MAX_ENCODINGS && encodings.every(isEncoding) ? { name, encodings } : null;
}

function isEncoding(word: string): word is Encoding {
  return Object.hasOwn(ENCODINGS, word) || isGuard(word);
}

function isGuard(word: string): word is Guard {
  return Object.hasOwn(GUARDS, word);
}

export function formatReference({ name, encodings }: Reference): string {
  return `\${${[name, ...encodings].join(" | ")}}`;
}

/**
 * Finds the references in a text, whether or not their variables are declared. `$${NAME}` is an
 * escape, not a reference.
 */
export function referencesIn(text: string): (Reference & { index: number })[] {
  return [...text.matchAll(/(?<!\$)\$\{([\w |]+)\}/g)].flatMap(({ 1: inner = "", index }) => {
    const reference = parseReference(inner);
    return reference === null ? [] : [{ ...reference, index }];
  });
}

export function encode(value: string, encodings: readonly Encoding[]): string {
  return encodings.reduce((text, encoding) => (isGuard(encoding) ? text : ENCODINGS[encoding](text)), value);
}

/**
 * Returns the reason why a guard refuses the value, or null if none does. The reason never quotes
 * the value.
 */
export function guardProblem(value: string, { name, encodings }: Reference): string | null {
  // Previews show the name of a variable in place of its value.
  if (value === `\${${name}}`) return null;
  const guard = encodings.filter(isGuard).find((each) => GUARDS[each].refuses.test(value));
  return guard === undefined ? null : describeGuard(guard);
}

export function describeGuard(guard: Guard): string {
  return GUARDS[guard].problem;
}

/**
 * Replaces each match of `pattern`, and encodes the sections in base64. Null if their beginnings
 * and ends do not pair up, or if they nest too deeply.
 */
export function expandText(text: string, pattern: RegExp, replace: (match: RegExpExecArray) => string): string | null {
  const outer: string[] = [];
  let [result, at] = ["", 0];
  for (const match of text.matchAll(pattern)) {
    result += text.slice(at, match.index);
    at = match.index + match[0].length;
    if (match[0] === BEGIN_BASE64) {
      if (outer.push(result) > MAX_ENCODINGS) return null;
      result = "";
    } else if (match[0] === END_BASE64) {
      if (outer.length === 0) return null;
      result = `${outer.pop()}${ENCODINGS.base64(result)}`;
    } else result += replace(match);
  }
  return outer.length === 0 ? result + text.slice(at) : null;
}

function jsonContent(text: string): string {
  return JSON.stringify(text).slice(1, -1);
}

function unicodeEscape(character: string): string {
  const digits = (character.codePointAt(0) ?? 0).toString(16);
  return digits.length > 4 ? `\\U${digits.padStart(8, "0")}` : `\\u${digits.padStart(4, "0")}`;
}

/** Escapes a character as Go's `strconv.Quote` does. */
function goEscape(character: string): string {
  const letter = '"\\abfnrtv'['"\\\u0007\b\f\n\r\t\v'.indexOf(character)];
  if (letter !== undefined) return `\\${letter}`;
  return character <= "\u007F" ? unicodeEscape(character).replace("u00", "x") : unicodeEscape(character);
}

/** Encodes everything except the unreserved characters of RFC 3986. */
function percentEncoded(text: string): string {
  return text.replaceAll(/[^\w.~-]+/g, (part) =>
    Buffer.from(part).toString("hex").toUpperCase().replaceAll(/../g, "%$&"),
  );
}
