import { resolve } from "node:path";
import { Command, CommanderError } from "commander";
import { AppError, allErrorsIn, formatError } from "../shared/errors.ts";
import { looksLikeAddress } from "../shared/http/source-address.ts";
import { plainJson, plainText } from "../shared/plain-text.ts";
import { noJournal } from "../shared/ports.ts";
import { VERSION } from "../shared/version.ts";
import { MissingRights } from "./build/checks/missing-rights.ts";
import { agentCommand } from "./commands/agent.ts";
import { auditCommand } from "./commands/audit.ts";
import { bundleCommand } from "./commands/bundle.ts";
import { completeCommand, completionCommand } from "./commands/completion.ts";
import { doctorCommand } from "./commands/doctor.ts";
import { fleetCommand } from "./commands/fleet.ts";
import { headCommand } from "./commands/head.ts";
import { initCommand } from "./commands/init.ts";
import { joinCommand } from "./commands/join.ts";
import { loginCommand, logoutCommand } from "./commands/login.ts";
import { publishCommand } from "./commands/publish.ts";
import { releaseCommand } from "./commands/release.ts";
import { rolloutCommand } from "./commands/rollout.ts";
import { rootCommand } from "./commands/root.ts";
import { secretCommand } from "./commands/secret.ts";
import { siteCommand } from "./commands/site.ts";
import { whoCanCommand } from "./commands/who-can.ts";
import type { CliContext, CliEnvironment } from "./context.ts";
import { EXAMPLES } from "./examples.ts";
import { Progress } from "./output/progress.ts";
import { formatDetails, formatTable } from "./output/table.ts";
import { rightsSteps } from "./release/rights-steps.ts";

const COMMANDS = [
  initCommand,
  releaseCommand,
  fleetCommand,
  rootCommand,
  joinCommand,
  siteCommand,
  bundleCommand,
  secretCommand,
  publishCommand,
  rolloutCommand,
  headCommand,
  auditCommand,
  agentCommand,
  completionCommand,
  doctorCommand,
  loginCommand,
  logoutCommand,
  whoCanCommand,
];

/** Returns the exit code: 0 success, 1 failure, 2 wrong usage, 3 still in progress. */
export async function runSkerry(args: readonly string[], environment: CliEnvironment): Promise<number> {
  let exitCode = 0;
  const path = (file: string) => resolve(environment.folder, requireLocalPath(file));
  const progress = new Progress(environment.writeStatus);
  const print = (text: string) => {
    progress.clear();
    environment.print(text);
  };
  const printAll = (lines: readonly string[]) => lines.forEach(print);
  const context: CliContext = {
    ...environment,
    env: environment.env ?? {},
    journal: progress.counting(environment.journal ?? noJournal),
    progress,
    print: (...lines) => printAll(lines.flat().map(plainText)),
    printAsIs: print,
    printTable: (rows) => printAll(formatTable(rows, environment.terminal)),
    printDetails: (rows) => printAll(formatDetails(rows, environment.terminal)),
    printJson: (value) => print(plainJson(JSON.stringify(value, undefined, 2))),
    printNotes: (kind, notes) => notes.forEach((note) => environment.printError(plainText(`${kind}: ${note}`))),
    setExitCode: (code) => {
      exitCode = code;
    },
    path,
    repo: () => path(program.opts<{ repo: string }>().repo),
  };
  const program = createProgram(context);
  // Some commands have a `--version` of their own.
  if (args[0]?.startsWith("-") !== false) program.version(VERSION);
  for (const { command } of allCommands(program)) {
    command.exitOverride().configureOutput({
      writeOut: (text) => environment.print(text.trimEnd()),
      writeErr: (text) => environment.printError(text.trimEnd()),
    });
  }
  try {
    await program.parseAsync(args, { from: "user" });
    return exitCode;
  } catch (error) {
    if (error instanceof CommanderError) return error.exitCode === 0 ? 0 : 2;
    const errors = allErrorsIn(error);
    for (const each of errors) {
      const steps = each instanceof MissingRights ? rightsSteps(each, context.env).map((line) => `  ${line}`) : [];
      for (const line of [formatError(each), ...steps]) environment.printError(plainText(line));
    }
    return errors.every((each) => each instanceof AppError && each.code === "usage") ? 2 : 1;
  }
}

export function createProgram(context: CliContext): Command {
  const program = new Command("skerry")
    .description("Builds, signs and publishes the software of a fleet of Kubernetes clusters, and rolls it out")
    .option("--repo <folder>", "fleet repository", ".");
  for (const create of COMMANDS) program.addCommand(create(context));
  for (const { path, command } of allCommands(program)) {
    const examples = EXAMPLES[path] ?? [];
    if (examples.length > 0) command.addHelpText("after", ["", "Examples:", ...examples].join("\n  "));
  }
  return program.addCommand(completeCommand(context), { hidden: true });
}

/** With the program itself. `path`: the words after `skerry`. */
export function allCommands(command: Command, path = ""): { path: string; command: Command }[] {
  const others = command.commands.flatMap((each) => allCommands(each, `${path} ${each.name()}`.trim()));
  return [{ path, command }, ...others];
}

/** The error does not repeat the address, because it may contain a password. */
function requireLocalPath(file: string): string {
  if (!looksLikeAddress(file)) return file;
  throw new AppError("usage", "expected a local file or folder, not an address", {
    fix: "clone the repository and name its folder with --repo; `publish` without --to pushes to `origin`",
  });
}
