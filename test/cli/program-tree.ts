import type { Command } from "commander";
import type { CliContext } from "../../cli/context.ts";
import { allCommands, createProgram } from "../../cli/program.ts";

/** The commands of `skerry`, to look at them. They cannot run. */
export function emptyProgram(): Promise<Command> {
  return createProgram({} as CliContext, () => true);
}

/** Commands without commands of their own. Hidden ones are left out. */
export function leafCommands(program: Command): { path: string; command: Command }[] {
  return allCommands(program).filter(({ path, command }) => command.commands.length === 0 && !path.startsWith("_"));
}
