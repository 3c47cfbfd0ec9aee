import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { COMMANDS, type Loader, type Sections } from "../../cli/command-list.ts";
import type { CliContext } from "../../cli/context.ts";
import { EXAMPLES } from "../../cli/help/examples.ts";
import { WHICH_VERB } from "../../cli/help/guides.ts";
import { runSkerry } from "../../cli/program.ts";
import { emptyProgram, leafCommands } from "./program-tree.ts";

const leaves = leafCommands(await emptyProgram());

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

test("the list of commands and the modules have the same commands", async () => {
  const listed = leaves.map(({ path }) => path);
  const loaders = (sections: Sections, group = ""): [string, Loader][] =>
    Object.values(sections)
      .flat()
      .flatMap(([name, , source]) => (typeof source === "function" ? [[group, source]] : loaders(source, `${name} `)));
  const defined = new Set<string>();
  for (const [group, load] of loaders(COMMANDS)) {
    const created = (await load())({} as CliContext);
    for (const each of created.commands.length === 0 ? [created] : created.commands) defined.add(group + each.name());
  }
  expect([...defined].toSorted()).toEqual(listed.toSorted());
});

test("the help begins with an example and the daily commands, and has the low-level steps apart", async () => {
  const text = await help("--repo .");
  expect(text).toMatch(/Example:\n {2}skerry fleet status[^]*Daily work:\n {2}fleet [^]*Low-level steps:\n {2}root /);
  expect(text.split("\n").filter((line) => line.length > 80)).toEqual([]);
});

test("the help of site and the manual have the same table of verbs", async () => {
  const [text, manual] = [
    await help("site"),
    readFileSync(join(import.meta.dirname, "../../docs/operate/repair.md"), "utf8"),
  ];
  for (const [command, when] of WHICH_VERB) {
    expect(text).toContain(`${command.padEnd(16)}${when}`);
    expect(manual).toContain(`| ${when} | [\`${command}\`](`);
  }
});

test("a command's own --version is not taken for that of skerry, also after --repo", async () => {
  const lines: string[] = [];
  const print = (line: string) => void lines.push(line);
  expect(
    await runSkerry(["--repo", ".", "agent", "bundle", "--version", "9.9.9"], {
      folder: "/",
      now: 0,
      print,
      printError: print,
    }),
  ).toBe(2);
  expect(lines.join()).toContain("--image");
});

test("all commands with -o take the same formats, and each --for is also --timeout", () => {
  const options = leaves.flatMap(({ command }) => command.options);
  const formats = options.filter(({ short }) => short === "-o").map(({ argChoices }) => argChoices?.join());
  expect(new Set(formats)).toEqual(new Set(["wide,json,yaml,csv"]));
  expect(options.filter(({ long, short }) => long === "--for" && short !== "--timeout")).toEqual([]);
});

test("each command that lists, shows or exports something has -o", () => {
  const printing = leaves.filter(({ path }) => / (ls|show|status|get|export|history|events|diff|plan)$/.test(path));
  const without = printing.filter(({ command }) => !command.options.some(({ short }) => short === "-o"));
  expect(without.map(({ path }) => path)).toEqual([]);
});

test.each([
  ["get sites", "site ls"],
  ["get sites -o wide", "site ls"],
  ["get site s-1", "site show"],
  ["--repo . describe rollout pos", "rollout status"],
  ["list bundles", "bundle ls"],
  ["site list", "site ls"],
  ["status", "fleet status"],
  ["rollout undo pos", "rollout revert"],
  ["logs s-1", "site logs"],
  ["help site ls", "site"],
])("`skerry %s` is understood as `%s`", async (typed, command) => {
  expect(await help(typed)).toMatch(new RegExp(`^Usage: skerry ${command} `));
});

test.each([
  ["apply -f pod.yaml", "`skerry release NAME`"],
  ["status pos", "`skerry rollout status NAME`"],
  ["get pods", "add one of sites, "],
])("`skerry %s` points to the right command", async (typed, advice) => {
  const err: string[] = [];
  const environment = { folder: "/", now: 0, print: () => {}, printError: (line: string) => void err.push(line) };
  expect(await runSkerry(typed.split(" "), environment)).toBe(2);
  expect(err.join("\n")).toContain(advice);
});
