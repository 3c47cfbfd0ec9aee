import { expect, test } from "vitest";
import { EXAMPLES } from "../../cli/examples.ts";
import { runSkerry } from "../../cli/program.ts";
import { emptyProgram, leafCommands } from "./program-tree.ts";

const leaves = leafCommands(emptyProgram());

async function help(path: string): Promise<string> {
  const out: string[] = [];
  const print = (line: string) => void out.push(line);
  expect(await runSkerry([...path.split(" "), "--help"], { folder: "/", now: 0, print, printError: print })).toBe(0);
  return out.join("\n");
}

test("every command has examples, and every example is of a command", () => {
  expect(Object.keys(EXAMPLES).toSorted()).toEqual(leaves.map(({ path }) => path).toSorted());
});

test.each(leaves)("$path: its examples use its options, and its help shows them", async ({ path, command }) => {
  const text = await help(path);
  for (const example of EXAMPLES[path] ?? []) {
    expect(text).toContain(`\n  ${example}`);
    expect(example).toContain(`skerry ${path}`);
    const flags = example.replaceAll(/"[^"]*"|'[^']*'|#.*/g, "").match(/(?<=\s)--?[a-z-]+/g) ?? [];
    const known = command.options.flatMap(({ long, short }) => [long, short]);
    expect(known).toEqual(expect.arrayContaining(flags));
  }
});

test("a word that is not known gets the one that was probably meant", async () => {
  const err: string[] = [];
  const environment = { folder: "/", now: 0, print: () => {}, printError: (line: string) => void err.push(line) };
  expect(await runSkerry(["rollout", "stauts", "pos"], environment)).toBe(2);
  expect(await runSkerry(["site", "ls", "--selctor", "a=b"], environment)).toBe(2);
  expect(err.join("\n")).toMatch(/Did you mean status\?[\s\S]*Did you mean --selector\?/);
});
