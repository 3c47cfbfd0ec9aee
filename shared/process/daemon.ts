import { Command, Option, type OptionValues } from "commander";
import { exitWithError } from "./exit-with-error.ts";
import { maskPassword } from "./mask-password.ts";
import { allowSlowLines } from "./slow-lines.ts";

/** A program that runs until it is stopped: `NAME run --config FILE [--print-config]`. */
export interface Daemon<Config> {
  name: string;
  description: string;
  version: string;
  readConfig(file: string): Config;
  /** An option of `run` that overrides the configuration file. */
  override?: { option: Option; apply(config: Config, options: OptionValues): Config };
  /** These options replace `--config`. `write` then creates the file, and returns its path. */
  setUp?: { options: readonly Option[]; write(options: OptionValues): Promise<string> };
  /** `file` has the configuration. `ended` rejects if the program fails while it runs. */
  start(config: Config, file: string): Promise<{ stop(): Promise<void>; ended?: Promise<void> }>;
  /** Each function adds a subcommand to the program. */
  commands?: readonly ((program: Command) => Command)[];
}

/**
 * Exits with 0 after SIGINT or SIGTERM, with 1 and a message after an error, and with 2 for wrong
 * usage.
 */
export async function runDaemon<Config>({
  name,
  description,
  version,
  readConfig,
  override,
  setUp,
  start,
  commands = [],
}: Daemon<Config>): Promise<void> {
  allowSlowLines();
  const fail = (error: unknown): never => exitWithError(name, error);
  const program = new Command(name).description(description).version(version);
  const run = program
    .command("run")
    .description("run until stopped")
    .addOption(new Option("--config <file>", "the configuration file (YAML)").makeOptionMandatory(setUp === undefined))
    .option("--print-config", "print the configuration with its defaults, and exit")
    .action(async (options: { config?: string; printConfig?: boolean }) => {
      const file = options.config ?? (await setUp?.write(options)) ?? "";
      const written = readConfig(file);
      const config = override?.apply(written, options) ?? written;
      if (options.printConfig === true) {
        const masked = (_key: string, value: unknown) => (typeof value === "string" ? maskPassword(value) : value);
        process.stdout.write(`${JSON.stringify(config, masked, 2)}\n`);
        return;
      }
      const running = await start(config, file);
      const stop = () => void running.stop().then(() => process.exit(0), fail);
      process.once("SIGINT", stop);
      process.once("SIGTERM", stop);
      running.ended?.catch(fail);
    });
  if (override !== undefined) run.addOption(override.option);
  for (const option of setUp?.options ?? []) run.addOption(option.conflicts(["config", "printConfig"]));
  const subcommands = commands.map((addTo) => addTo(program));
  for (const command of [program, run, ...subcommands, ...subcommands.flatMap(({ commands: nested }) => nested)])
    command.exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : 2));
  await program.parseAsync().catch(fail);
}
