import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { messagesIn } from "./support/texts.ts";

const ROOT = join(import.meta.dirname, "..");

const COMMENT_WIDTH = 100;

function read(pattern: string): { path: string; text: string }[] {
  return globSync(pattern, { cwd: ROOT }).map((path) => ({ path, text: readFileSync(join(ROOT, path), "utf8") }));
}

const sources = read("{agent,cli,hub,shared}/**/*.{ts,tsx}");

it("comments wrap at 100 columns", () => {
  const wide = sources.flatMap(({ path, text }) =>
    text.split("\n").flatMap((line, index) => {
      const isComment = /^\s*(?:\/\/|\/?\*)/.test(line) && !/https?:\/\/|oxlint-disable/.test(line);
      return isComment && line.length > COMMENT_WIDTH ? [`${path}:${index + 1}`] : [];
    }),
  );
  expect(wide).toEqual([]);
});

/** Other names for a revert or a rollback. Readers take each name for a different thing. */
const OTHER_NAMES = [
  /\b(?:go|goes|going|gone|went|steps?|stepped|stepping|way) back\b/gi,
  /\b(?:takes?|taken|taking|took)(?: (?!roll)\S+){0,3} back\b/gi,
  /\b(?:sends?|sent) (?:(?:a|one|the) site )?back\b/gi,
  /\b(?:a|the) return\b|\breturn(?:s|ed)? to\b/gi,
];

/** These uses are not about versions. */
const OTHER_MEANINGS = /\bclock\b|the terminal/;

function otherNamesIn(path: string, text: string): string[] {
  return OTHER_NAMES.flatMap((name) => [...text.matchAll(name)])
    .map(({ index }) => text.slice(Math.max(0, index - 30), index + 40))
    .filter((phrase) => !OTHER_MEANINGS.test(phrase))
    .map((phrase) => `${path}: ${phrase}`);
}

it("in messages, help texts and the demo, a person reverts and a site rolls back", () => {
  // The migrations recognise the texts that old releases have stored.
  const found = [...sources, ...read("test/lab/demo/*.ts")]
    .filter(({ path, text }) => !/migrations/.test(path) && /\bback\b|(?:a|the) return|return\w* to/i.test(text))
    .flatMap(({ path, text }) => messagesIn(path, text).flatMap((message) => otherNamesIn(path, message.text)));
  expect(found).toEqual([]);
});

it("in the manual, the changelog and the examples, a person reverts and a site rolls back", () => {
  const found = read("{*.md,docs/**/*.md,{deploy,examples}/**/*.{md,yaml}}").flatMap(({ path, text }) =>
    // A phrase may continue in the next line, which in YAML begins with a comment sign.
    otherNamesIn(path, text.replaceAll(/\s+(?:#\s+)?/g, " ")),
  );
  expect(found).toEqual([]);
});
