import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";

const ROOT = join(import.meta.dirname, "..");

const COMMENT_WIDTH = 100;

const sources = globSync("{agent,cli,hub,shared}/**/*.{ts,tsx}", { cwd: ROOT }).map((path) => ({
  path,
  text: readFileSync(join(ROOT, path), "utf8"),
}));

it("comments wrap at 100 columns", () => {
  const wide = sources.flatMap(({ path, text }) =>
    text.split("\n").flatMap((line, index) => {
      const isComment = /^\s*(?:\/\/|\/?\*)/.test(line) && !/https?:\/\/|oxlint-disable/.test(line);
      return isComment && line.length > COMMENT_WIDTH ? [`${path}:${index + 1}`] : [];
    }),
  );
  expect(wide).toEqual([]);
});
