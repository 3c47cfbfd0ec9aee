import { readFileSync, writeFileSync } from "node:fs";
import { expect, test } from "vitest";
import { formatError } from "../../../shared/errors.ts";
import { openRolloutFile } from "../../../shared/repository/open-rollout-file.ts";

/**
 * Blocks of a title, a file, `----` and the expected message. `UPDATE_GOLDEN=1` writes the current
 * messages.
 */
const GOLDEN = new URL("../../golden/rollout-files/bad.txt", import.meta.url);

function messageOf(file: string): string {
  try {
    openRolloutFile(Buffer.from(file), "rollouts/pos.yaml");
    return "accepted";
  } catch (error) {
    return formatError(error);
  }
}

function blocks(text: string): { title: string; file: string; words: string }[] {
  return text
    .split(/^# /m)
    .slice(1)
    .map((block) => {
      const [title = "", rest = ""] = block.split(/\n([^]*)/);
      const [file = "", words = ""] = rest.replace(/^\n/, "").split(/^----\n/m);
      return { title, file, words: words.trim() };
    });
}

const text = readFileSync(GOLDEN, "utf8");
const all = blocks(text);

test("the table covers every kind of error in a rollout file", () => {
  expect(all.length).toBeGreaterThanOrEqual(40);
  if (process.env["UPDATE_GOLDEN"] !== "1") return;
  writeFileSync(GOLDEN, all.map(({ title, file }) => `# ${title}\n\n${file}----\n${messageOf(file)}\n`).join("\n"));
});

test.each(all)("$title", ({ file, words }) => {
  if (process.env["UPDATE_GOLDEN"] === "1") return;
  expect(messageOf(file)).toBe(words);
  expect(words).not.toBe("accepted");
  // Every message has a file and a line, unless the file is empty.
  if (file.trim() !== "") expect(words).toMatch(/ \(rollouts\/pos\.yaml:\d+/);
});
