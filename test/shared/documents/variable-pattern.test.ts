import { describe, expect, it } from "vitest";
import { fitsPattern, patternProblem } from "../../../shared/contract/documents/variable-pattern.ts";
import { fc } from "../../support/property.ts";

describe("a pattern", () => {
  it.each([
    "^[a-z]+$",
    "^[a-z]+-[0-9]*$",
    "^(lab|shop|kiosk)$",
    "^(?:a|b){1,8}$",
    "^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$",
    "^([a-z]{1,10}\\.){0,2}example\\.com$",
    "^https://[a-z0-9.-]{1,200}/[\\w/-]{0,200}$",
    "^\\$[^$]*$",
    "^$",
    "^[\\]\\-\\[]$",
    "^.{3}$",
  ])("%s is accepted", (pattern) => {
    expect(patternProblem(pattern)).toBeNull();
  });

  it.each<[string, string, RegExp]>([
    ["no anchor", "[a-z]+", /anchored/],
    ["one anchor", "^[a-z]+", /anchored/],
    ["alternatives that slip past the anchors", "^a|b$", /alternatives/],
    ["an anchor in the middle", "^a$|^.*$", /not supported/],
    ["a nested quantifier", "^(a+)+$", /may be slow/],
    ["overlapping alternatives, repeated", "^(a|a)*$", /may be slow/],
    ["a repeated group with an open end", "^([a-z]+\\.)*x$", /may be slow/],
    ["three open ends", "^a*a*a*b$", /may be slow/],
    ["many optional parts", `^${"(a?)".repeat(30)}$`, /may be slow/],
    ["a reference back", "^(a)\\1$", /not supported/],
    ["looking ahead", "^(?=a)b$", /lookahead/],
    ["looking behind", "^(?<=a)b$", /lookahead/],
    ["a lazy quantifier", "^a+?$", /not supported/],
    ["a quantifier of nothing", "^*$", /not supported/],
    ["a word boundary", "^a\\b$", /not supported/],
    ["a class that does not end", "^[a-z$", /not supported/],
    ["a class that runs backwards", "^[z-a]$", /not a regular expression/],
    ["a repetition that runs backwards", "^a{3,1}$", /not a regular expression/],
    ["a group that does not end", "^(a$", /not closed|not supported/],
    ["a group that never began", "^a)$", /unexpected/],
    ["a newline", "^a\n$", /ASCII/],
    ["a text without end", `^${"a".repeat(300)}$`, /more than 200/],
    ["groups in groups in groups", `^${"(".repeat(20)}a${")".repeat(20)}$`, /nest deeper/],
  ])("is refused with %s: %s", (_title, pattern, why) => {
    expect(patternProblem(pattern)).toMatch(why);
  });

  it("must match the whole value", () => {
    expect(fitsPattern("^[a-z]+$", "lab")).toBe(true);
    for (const value of ["lab2", "2lab", "lab\nx", "lab\n", ""]) expect(fitsPattern("^[a-z]+$", value)).toBe(false);
  });

  it("is fast on the longest value, once it is accepted", async () => {
    const part = fc.constantFrom("a", "[ab]", ".", "\\w", "(a|ab)", "(?:a|b|ab)", "(a{1,9}b?)", "(aa?)");
    const times = fc.constantFrom("", "*", "+", "?", "{2}", "{1,30}", "{0,8}", "{2,}");
    const pattern = fc.array(fc.tuple(part, times), { maxLength: 6 }).map((parts) => `^${parts.flat().join("")}c$`);
    const value = fc.constantFrom("a".repeat(1023), "ab".repeat(511), `${"a".repeat(1022)}b`);
    let accepted = 0;
    await fc.assert(
      fc.property(pattern, value, (text, long) => {
        if (patternProblem(text) !== null) return;
        accepted += 1;
        // With a slow pattern, the test would not end.
        fitsPattern(text, long);
      }),
      { numRuns: 500 },
    );
    expect(accepted).toBeGreaterThan(50);
  });

  it("is accepted or refused, whatever the text", async () => {
    const sign = fc.constantFrom(..."^$()[]{}|?*+\\.a-,1");
    await fc.assert(
      fc.property(fc.array(sign, { maxLength: 30 }), (signs) => {
        const text = `^${signs.join("")}$`;
        if (patternProblem(text) === null) new RegExp(text, "u").test("a");
      }),
      { numRuns: 2000 },
    );
  });
});
