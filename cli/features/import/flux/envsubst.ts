/** This file replaces `${name}` as Flux's `postBuild` does. A test compares it with `flux`. */

/** A use either inserts the value, has a default for it, or computes another text from it. */
export type Use = "plain" | "default" | "computed";

/** `valueOf` returns the empty string for an unknown name. `$$` stands for `$`. */
export function envsubst(text: string, valueOf: (name: string, use: Use) => string): string {
  let result = "";
  let at = 0;
  for (const { 0: start, index } of text.matchAll(/\$[${]/g)) {
    const end = start === "$$" ? index + 1 : closingBrace(text, index);
    if (index < at || end === -1) continue;
    result += text.slice(at, index) + (start === "$$" ? "$" : evaluate(text.slice(index + 2, end), valueOf));
    at = end + 1;
  }
  return result + text.slice(at);
}

function closingBrace(text: string, start: number): number {
  let depth = 0;
  for (const { 0: brace, index } of text.slice(start).matchAll(/\$\{|\}/g)) {
    depth += brace === "}" ? -1 : 1;
    if (depth === 0) return start + index;
  }
  return -1;
}

const EXPRESSION = /^(#?)(\w+)(?:(:[-=?+]|=|\^\^?|,,?|##?|%%?|\/[/#%]?|:)(.*))?$/s;

function evaluate(expression: string, valueOf: (name: string, use: Use) => string): string {
  const [, length, name, operator, rest = ""] = EXPRESSION.exec(expression) ?? [];
  if (name === undefined) return `\${${expression}}`;
  if (length === "#") return String(Buffer.byteLength(valueOf(name, "computed")));
  if (operator === undefined) return valueOf(name, "plain");
  if (/^(?::.|=)$/.test(operator)) return valueOf(name, "default") || envsubst(rest, valueOf);
  const value = valueOf(name, "computed");
  if (operator.startsWith("/")) {
    const [from = "", ...to] = rest
      .split(/(?<!\\)\//)
      .map((part) => envsubst(part.replaceAll(/\\([/\\])/g, "$1"), valueOf));
    const pattern = `${operator === "/#" ? "^" : ""}${from.replaceAll(/\W/g, String.raw`\$&`)}${operator === "/%" ? "$" : ""}`;
    return value.replace(new RegExp(pattern, operator === "//" ? "g" : ""), () => to.join("/"));
  }
  const argument = envsubst(rest, valueOf);
  if (operator === ":") {
    const [offset, count] = argument.split(":").map(Number);
    return value.slice(offset).slice(0, count);
  }
  if (/^[#%]/.test(operator)) return trimmed(value, operator, argument);
  return value.replace(operator.length === 1 ? /^./su : /.+/s, (part) =>
    operator.startsWith("^") ? part.toUpperCase() : part.toLowerCase(),
  );
}

/** `#` removes a prefix and `%` a suffix. A doubled operator removes the longest match. */
function trimmed(value: string, operator: string, glob: string): string {
  const source = glob.replaceAll(
    /\[[^\]]+\]|\W/g,
    (part) => ({ "*": ".*", "?": "." })[part] ?? (part.length > 1 ? part : `\\${part}`),
  );
  const isPrefix = operator.startsWith("#");
  const lengths = Array.from({ length: value.length }, (_, index) => index + 1);
  const matching = lengths.filter((count) =>
    new RegExp(`^${source}$`, "s").test(isPrefix ? value.slice(0, count) : value.slice(-count)),
  );
  const count = matching.at(operator.length === 1 ? 0 : -1) ?? 0;
  return isPrefix ? value.slice(count) : value.slice(0, value.length - count);
}
