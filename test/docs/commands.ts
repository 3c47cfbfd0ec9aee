import type { Command, Option } from "commander";
import { emptyProgram, leafCommands } from "../cli/program-tree.ts";
import { markdown, table } from "./reference.ts";

export const COMMANDS_TITLE = "Commands of skerry";

const INTRO = `Each command has \`--help\`, with examples. If the fleet repository is not the current folder, name
it with \`--repo\`.

Every command with \`-o\` takes the same four formats. \`wide\` is the usual output with no text cut
off, and \`site ls\` adds columns to it. \`json\` and \`yaml\` have all fields. \`csv\` has one column
for each field, and \`site ls\` has one for each label and bundle. A command that keeps running,
such as \`rollout watch\`, repeats the header if it adds columns.

Long work shows its progress on standard error, also in a log. \`SKERRY_NO_PROGRESS=1\` hides it.

The words of kubectl work too: \`skerry get sites\`, \`describe site s-0017\`, \`site list\`, \`status\`,
\`logs\` and \`rollout undo\` run the matching command below.`;

const PROGRAM = await emptyProgram();

/** An option that this many commands have with the same meaning is explained only once. */
const COMMON_FROM = 7;

const ALL_OPTIONS = leafCommands(PROGRAM).flatMap(({ command }) => command.options.map(optionRow));
const COMMON_OPTIONS = [...Map.groupBy(ALL_OPTIONS, String).values()]
  .filter((rows) => rows.length >= COMMON_FROM)
  .flatMap((rows) => rows.slice(0, 1));

/** A usage line names one of these sets if the command takes all of its options. */
const OPTION_SETS = {
  "hub options": ["--hub", "--output", "--token-file", "--who"],
  "signing options": ["--message", "--key", "--branch", "--no-publish", "--dry-run"],
};

/** From the same texts as \`--help\`. */
export function commandsPage(): string {
  const groups = Map.groupBy(leafCommands(PROGRAM), ({ path }) => path.split(" ")[0] ?? "");
  return markdown([
    `# ${COMMANDS_TITLE}`,
    INTRO,
    "## Common options",
    "The usage line of each command names the common options that it takes, singly or as a set:",
    Object.entries(OPTION_SETS)
      .map(([name, flags]) => `- \`[${name}]\`: ${flags.map((flag) => `\`${flag}\``).join(", ")}`)
      .join("\n"),
    table(["Option", "Meaning"], COMMON_OPTIONS),
    ...[...groups].flatMap(([name, commands]) => [
      `## ${name}`,
      ...commands.flatMap(({ path, command }) => commandParts(path, command)),
    ]),
  ]);
}

function commandParts(path: string, command: Command): string[] {
  const [group = "", name] = path.split(" ");
  const given = command.registeredArguments.map((argument) => command.createHelp().argumentTerm(argument));
  const words = command.registeredArguments.map(({ required, variadic }, index) => {
    const word = `${given[index]}${variadic ? "..." : ""}`;
    return required ? `<${word}>` : `[${word}]`;
  });
  const usage = [...words, ...commonWords(command)];
  const description = command.description();
  return [
    ...(name === undefined ? [] : [`### ${group} ${name}`]),
    ...(usage.length === 0 ? [] : [`\`skerry ${path} ${usage.join(" ")}\``]),
    wrapped(escaped(`${description.slice(0, 1).toUpperCase()}${description.slice(1)}.`)),
    ownOptionLines(path, command).join("\n"),
  ];
}

function commonWords(command: Command): string[] {
  const common = command.options.filter(isCommon);
  const sets = Object.entries(OPTION_SETS).filter(([, flags]) =>
    flags.every((flag) => common.some(({ long }) => long === flag)),
  );
  const single = common.filter(({ long = "" }) => !sets.some(([, flags]) => flags.includes(long)));
  return [
    ...single.map(({ long, mandatory }) => (mandatory ? `${long}` : `[${long}]`)),
    ...sets.map(([name]) => `[${name}]`),
  ];
}

/** An option that an earlier command has with the same meaning links to that command. */
function ownOptionLines(path: string, command: Command): string[] {
  const own = command.options.filter((option) => !isCommon(option));
  return [...Map.groupBy(own, firstCommandWith)].flatMap(([first, options]) =>
    first === path
      ? options.map((option) => `- ${optionRow(option).join(": ")}`)
      : `- ${options.map(({ flags }) => `\`${flags}\``).join(", ")}: as for [${first}](#${first.replaceAll(" ", "-")})`,
  );
}

function firstCommandWith(option: Option): string {
  const row = String(optionRow(option));
  return (
    leafCommands(PROGRAM).find(({ command }) => command.options.map(optionRow).map(String).includes(row))?.path ?? ""
  );
}

function optionRow({ flags, description, mandatory, argChoices }: Option): string[] {
  const choices = argChoices === undefined ? "" : `: ${argChoices.join(", ")}`;
  return [`\`${flags}\``, escaped(`${description}${choices}${mandatory ? " (required)" : ""}`)];
}

function isCommon(option: Option): boolean {
  return COMMON_OPTIONS.map(String).includes(String(optionRow(option)));
}

function wrapped(text: string): string {
  return text.replaceAll(/(.{1,100})(?: |$)/g, "$1\n");
}

/** Markdown would take `<name>` for a tag. */
function escaped(text: string): string {
  return text.replaceAll("<", "\\<");
}
