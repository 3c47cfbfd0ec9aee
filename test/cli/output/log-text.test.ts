import { expect, test } from "vitest";
import { runSkerry } from "../../../cli/program.ts";

test.each(["##[error]x", "##vso[task.complete]"])("in a job of GitHub, %s in a message stays text", async (text) => {
  const lines: string[] = [];
  const print = (line: string): void => void lines.push(line);
  await runSkerry(["release", text], {
    folder: ".",
    now: 0,
    env: { GITHUB_ACTIONS: "true" },
    print,
    printError: print,
  });
  expect(lines).toEqual([expect.stringContaining(`## ${text.slice(2)} is not a bundle name`)]);
});
