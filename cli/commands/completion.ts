import { Argument, Command } from "commander";
import { plainText } from "../../shared/plain-text.ts";
import type { CliContext } from "../context.ts";
import { completeWords } from "../features/completion/complete-words.ts";
import { SHELL_SCRIPTS } from "../features/completion/shell-scripts.ts";

export function completionCommand(context: CliContext): Command {
  const shells = Object.keys(SHELL_SCRIPTS) as (keyof typeof SHELL_SCRIPTS)[];
  return new Command("completion")
    .description("print a script that completes commands and the names of sites, rollouts and bundles")
    .addArgument(new Argument("<shell>", "the shell that you use").choices(shells))
    .action((shell: (typeof shells)[number]) => context.printAsIs(SHELL_SCRIPTS[shell].trimEnd()));
}

/** The scripts of `skerry completion` call this command. */
export function completeCommand(context: CliContext): Command {
  const command = new Command("__complete").argument("[words...]");
  return command.action(async (words: string[]) => {
    const program = command.parent;
    if (program === null) return;
    const found = completeWords(program, words);
    if (found.kind === "files") return context.print("files");
    const typed = words.at(-1) ?? "";
    const candidates =
      found.kind === "words"
        ? found.candidates
        : await (await import("../features/completion/live-names.ts")).liveNames(context, found.of, {
            ...found,
            typed,
          });
    const lines = candidates
      .filter(({ text }) => text.startsWith(typed))
      .map(({ text, description = "" }) => `${plainText(text)}\t${plainText(description)}`);
    context.printAsIs(["words", ...lines].join("\n"));
  });
}
