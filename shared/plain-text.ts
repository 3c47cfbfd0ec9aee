/**
 * Text from sites, files and people must not control a terminal, where it could hide lines or
 * change the window's title. Bidirectional marks are included because they can reorder text.
 */
const CONTROLS = /[\p{Cc}\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]/gu;
/** The control characters that `JSON.stringify` does not escape. */
const UNESCAPED_CONTROLS = /[\u007f-\u009f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]/g;

/** Replaces control characters, including line breaks, with spaces. */
export function plainText(text: string): string {
  return text.replaceAll(CONTROLS, " ");
}

/** Escapes the remaining control characters in a JSON text, without changing its value. */
export function plainJson(json: string): string {
  return json.replaceAll(UNESCAPED_CONTROLS, (mark) => `\\u${mark.charCodeAt(0).toString(16).padStart(4, "0")}`);
}
