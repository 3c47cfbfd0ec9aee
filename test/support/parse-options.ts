import { type ParseArgsConfig, parseArgs } from "node:util";

/** As `parseArgs`, but a mistake or `--help` ends the process with a list of the options. */
export function parseOptions<const Config extends ParseArgsConfig>(
  config: Config,
  explanation = "",
): ReturnType<typeof parseArgs<Config>> {
  const options = Object.entries(config.options ?? {}).map(
    ([name, { type }]) => `--${name}${type === "string" ? " VALUE" : ""}`,
  );
  const usage = `Options: ${options.join(", ") || "none"}\n${explanation}`;
  if (process.argv.includes("--help")) {
    process.stdout.write(usage);
    process.exit(0);
  }
  try {
    return parseArgs(config);
  } catch (error) {
    process.stderr.write(`${(error as Error).message.split(". ")[0]}\n${usage}`);
    process.exit(2);
  }
}
