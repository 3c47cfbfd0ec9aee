/**
 * Checks the regular expressions with which bundles restrict values, so that none of them is slow
 * on any value. A backtracking engine tries every way to divide a text among the parts of an
 * expression, so this module counts those ways. It accepts `^...$`, literals, `.`, classes,
 * `\d \w \s`, groups, `|` inside groups, and `? * + {n,m}`.
 */

const MAX_CHARS = 200;
/** The length of the longest value, and therefore the most that `*` and `+` can match. */
const MAX_VALUE_CHARS = 1024;
/**
 * This limit allows two unlimited parts (`[a-z]+-[a-z]+`), or three parts of up to 63 characters
 * (`[a-z]{1,63}`).
 */
const MAX_PARTITIONS = 1_200_000;

/** Returns the reason why the expression is not accepted, or null if it is accepted. */
export function patternProblem(text: string): string | null {
  if (text.length > MAX_CHARS) return `the pattern has more than ${MAX_CHARS} characters`;
  if (!/^[\x20-\x7e]*$/.test(text)) return "the pattern may only have printable ASCII characters";
  if (!/^\^.*\$$/.test(text)) return "the pattern must be anchored: ^...$";
  try {
    const counter = new PartitionCounter(text.slice(1, -1));
    const partitions = counter.alternatives(0);
    if (partitions > MAX_PARTITIONS) return "the pattern may be slow: limit its repetitions, for example [a-z]{1,30}";
    fitsPattern(text, ""); // throws for an invalid expression, such as the class [z-a]
    return null;
  } catch (error) {
    return error instanceof UnsupportedPattern ? error.message : "the pattern is not a regular expression";
  }
}

/** The pattern must have passed `patternProblem`. */
export function fitsPattern(pattern: string, value: string): boolean {
  return new RegExp(pattern, "u").test(value);
}

class UnsupportedPattern extends Error {}

/** Parses an expression and counts the ways to divide a text among its parts. */
class PartitionCounter {
  private readonly text: string;
  private at = 0;

  constructor(text: string) {
    this.text = text;
  }

  alternatives(depth: number): number {
    let partitions = this.sequence(depth);
    while (this.text[this.at] === "|") {
      if (depth === 0) throw new UnsupportedPattern("put alternatives into a group: ^(a|b)$");
      this.at += 1;
      partitions += this.sequence(depth);
    }
    if (depth === 0 && this.at < this.text.length) throw new UnsupportedPattern(`unexpected ${this.text[this.at]}`);
    return partitions;
  }

  private sequence(depth: number): number {
    let partitions = 1;
    while (this.at < this.text.length && this.text[this.at] !== "|" && this.text[this.at] !== ")") {
      partitions = Math.min(partitions * this.repeated(this.atom(depth)), Number.MAX_VALUE);
    }
    return partitions;
  }

  private atom(depth: number): number {
    const rest = this.text.slice(this.at);
    if (rest.startsWith("(")) return this.group(depth);
    const [single] = /^(?:[^\\^$.*+?()[\]{}|]|\.|\\[dDwWsS]|\\[\\^$.*+?()[\]{}|/])/.exec(rest) ?? [];
    const [atom] =
      single === undefined ? (/^\[(?:[^\\\][]|\\[dDwWsS]|\\[\\^$.*+?()[\]{}|/-])+\]/.exec(rest) ?? []) : [single];
    if (atom === undefined) throw new UnsupportedPattern(`${rest.slice(0, 2)} is not supported in a pattern`);
    this.at += atom.length;
    return 1;
  }

  private group(depth: number): number {
    this.at += this.text.startsWith("(?:", this.at) ? 3 : 1;
    if (this.text[this.at] === "?") throw new UnsupportedPattern("lookahead and lookbehind are not supported");
    if (depth === 8) throw new UnsupportedPattern("the groups nest deeper than 8 levels");
    const partitions = this.alternatives(depth + 1);
    if (this.text[this.at] !== ")") throw new UnsupportedPattern("a group is not closed");
    this.at += 1;
    return partitions;
  }

  private repeated(partitions: number): number {
    const quantifier = /^(?:([?*+])|\{(\d{1,4})(?:(,)(\d{1,4})?)?\})/.exec(this.text.slice(this.at));
    if (quantifier === null) return partitions;
    const [whole, symbol, from = "", comma, to] = quantifier;
    this.at += whole.length;
    const min = symbol === undefined ? Number(from) : symbol === "+" ? 1 : 0;
    const max =
      symbol === "?"
        ? 1
        : symbol !== undefined || (comma !== undefined && to === undefined)
          ? MAX_VALUE_CHARS
          : Number(to ?? from);
    let total = 0;
    for (
      let times = min, power = partitions ** min;
      times <= max && total <= MAX_PARTITIONS;
      times += 1, power *= partitions
    ) {
      total += power;
    }
    return Math.max(total, 1);
  }
}
