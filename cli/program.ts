import { resolve } from "node:path";
import { Command, CommanderError } from "commander";
import { AppError, allErrorsIn } from "../shared/errors.ts";
import { looksLikeAddress } from "../shared/http/source-address.ts";
import { dataFormat, JSON_FORMAT, type OutputFormat } from "../shared/output/formats.ts";
import { plainText } from "../shared/plain-text.ts";
import { noJournal } from "../shared/ports.ts";
import { VERSION } from "../shared/version.ts";
import { COMMANDS, type Loader, type Sections } from "./command-list.ts";
import type { CliContext, CliEnvironment } from "./context.ts";
import { explainError } from "./error-details.ts";
import { inGitSession } from "./git/git-session.ts";
import { EXAMPLES } from "./help/examples.ts";
import { GUIDES } from "./help/guides.ts";
import { fromKubectlWords } from "./help/kubectl-words.ts";
import { ADDED_COLUMNS } from "./output/added-columns.ts";
import { hasRunnerCommands, withoutRunnerCommands } from "./output/log-text.ts";
import { Progress } from "./output/progress.ts";
import { formatDetails, formatTable } from "./output/table.ts";

/** The scripts of `skerry completion` call this hidden command with the words typed so far. */
const COMPLETE = "__complete";

/** Returns the exit code: 0 success, 1 failure, 2 wrong usage, 3 still in progress. */
export async function runSkerry(typed: readonly string[], environment: CliEnvironment): Promise<number> {
  let [exitCode, repo, format, terminal] = [0, ".", JSON_FORMAT, environment.terminal];
  const path = (file: string) => resolve(environment.folder, requireLocalPath(file));
  const progress = new Progress(environment.writeStatus, environment.logStatus);
  const forLog = hasRunnerCommands(environment.env ?? {}) ? withoutRunnerCommands : String;
  const print = (text: string) => {
    progress.clear();
    environment.print(text);
  };
  const printError = (text: string) => {
    progress.clear();
    environment.printError(forLog(text));
  };
  const printAll = (lines: readonly string[]) => lines.forEach(print);
  const context: CliContext = {
    ...environment,
    env: environment.env ?? {},
    journal: progress.counting(environment.journal ?? noJournal),
    progress,
    print: (...lines) => printAll(lines.flat().map((line) => forLog(plainText(line)))),
    printError,
    printAsIs: print,
    printTable: (rows) => printAll(formatTable(rows, terminal)),
    printDetails: (rows) => printAll(formatDetails(rows, terminal)),
    printData: (value) => printAll(format.data(value)),
    printRecord: (value) => printAll(format.record(value)),
    printNotes: (kind, notes) => notes.forEach((note) => printError(plainText(`${kind}: ${note}`))),
    setExitCode: (code) => {
      exitCode = code;
    },
    path,
    repo: () => path(repo),
  };
  try {
    const args = withCommandWords(typed);
    const words = commandWords(args);
    const program = await createProgram(context, (command) => `${words} `.startsWith(`${command} `));
    if (args.includes(COMPLETE)) {
      program.addCommand((await import("./commands/completion.ts")).completeCommand(context), { hidden: true });
    }
    // Some commands have a `--version` of their own.
    if (words === "") program.version(VERSION);
    program.hook("preAction", async (_, command) => {
      const { output } = command.opts<{ output?: OutputFormat }>();
      repo = program.opts<{ repo: string }>().repo;
      format = await dataFormat(output, ADDED_COLUMNS[`${command.parent?.name()} ${command.name()}`]);
      if (output === "wide") terminal = undefined;
      if (output !== undefined && output !== "wide") progress.stopLogging();
    });
    for (const { command } of allCommands(program)) {
      command.exitOverride().configureOutput({
        writeOut: (text) => environment.print(text.trimEnd()),
        writeErr: (text) => environment.printError(text.trimEnd()),
      });
    }
    await inGitSession(() => program.parseAsync(args, { from: "user" }));
    return exitCode;
  } catch (error) {
    if (error instanceof CommanderError) return error.exitCode === 0 ? 0 : 2;
    const errors = allErrorsIn(error);
    for (const each of errors) {
      for (const line of [explainError(each), ...(await stepsAfter(each, context))])
        environment.printError(forLog(plainText(line)));
    }
    return errors.every((each) => each instanceof AppError && each.code === "usage") ? 2 : 1;
  }
}

/**
 * Commands for whose path `isNeeded` is false get only their name and summary, which is enough for
 * a list of commands.
 */
export async function createProgram(context: CliContext, isNeeded: (path: string) => boolean): Promise<Command> {
  const created = new Map<Loader, Command>();
  const load = async (name: string, loader: Loader) => {
    const found = created.get(loader) ?? (await loader())(context);
    created.set(loader, found);
    return found.commands.find((each) => each.name() === name) ?? found;
  };
  const fill = async (group: Command, sections: Sections, groupPath: string): Promise<Command> => {
    for (const [heading, entries] of Object.entries(sections)) {
      group.commandsGroup(heading);
      for (const [name, summary, source] of entries) {
        const path = `${groupPath} ${name}`.trim();
        const isLoaded = typeof source === "function" && isNeeded(path);
        const command = isLoaded ? await load(name, source) : new Command(name).description(summary);
        if (typeof source !== "function") await fill(command, source, path);
        if (EXAMPLES[path]) command.addHelpText("after", ["", "Examples:", ...EXAMPLES[path]].join("\n  "));
        group.addCommand(command.summary(summary));
      }
    }
    const guide = GUIDES[groupPath];
    return group.helpCommand(true).configureHelp({
      subcommandTerm: (command) => command.name(),
      visibleCommands: ({ commands }) => commands.filter((each) => each.name() !== COMPLETE),
      ...(guide !== undefined && { commandDescription: (command) => `${command.description()}\n\n${guide}` }),
    });
  };
  const program = new Command("skerry")
    .description("Skerry keeps a fleet of Kubernetes clusters on the software that you signed.")
    .option("--repo <folder>", "fleet repository", ".");
  return fill(program, COMMANDS, "");
}

/** Returns the program and all its subcommands. `path` is the part after `skerry`. */
export function allCommands(command: Command, path = ""): { path: string; command: Command }[] {
  const others = command.commands.flatMap((each) => allCommands(each, `${path} ${each.name()}`.trim()));
  return [{ path, command }, ...others];
}

/** Translates a kubectl-style command, which may follow the `--repo` option. */
function withCommandWords(args: readonly string[]): readonly string[] {
  const start = args[0] === "--repo" ? 2 : args[0]?.startsWith("--repo=") ? 1 : 0;
  return [...args.slice(0, start), ...fromKubectlWords(args.slice(start))];
}

/** Returns the arguments that can name the command, leaving out options and requests for help. */
function commandWords(args: readonly string[]): string {
  const isName = (word: string, index: number) =>
    !word.startsWith("-") && word !== "help" && word !== COMPLETE && args[index - 1] !== "--repo";
  return args.filter(isName).join(" ");
}

/** Only a build can fail for missing permissions, so the code for this advice is loaded lazily. */
async function stepsAfter(error: unknown, { env }: CliContext): Promise<string[]> {
  if (!(error instanceof AppError) || error.code !== "privilege") return [];
  const { MissingRights } = await import("./build/checks/missing-rights.ts");
  const { rightsSteps } = await import("./agents/rights-steps.ts");
  return error instanceof MissingRights ? rightsSteps(error, env).map((line) => `  ${line}`) : [];
}

/** The error does not repeat the address, because it may contain a password. */
function requireLocalPath(file: string): string {
  if (!looksLikeAddress(file)) return file;
  throw new AppError("usage", "expected a local file or folder, not an address", {
    fix: "clone the repository and name its folder with --repo; `publish` without --to pushes to `origin`",
  });
}
