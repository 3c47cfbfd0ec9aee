import { basename, dirname, resolve } from "node:path";
import type { Command } from "commander";
import { maskPassword } from "../../shared/process/mask-password.ts";
import { type HubConfig, readConfig } from "../config.ts";

/** Where a hub keeps its state. */
type StoreConfig = Pick<HubConfig, "dataDir" | "store">;

/** Returns the number of rows that were moved, for each table. */
type Move = (from: StoreConfig, to: StoreConfig) => Promise<Readonly<Record<string, number>>>;

interface MigrateOptions {
  config: string;
  to: string;
  passwordFile?: string;
  caFile?: string;
}

/** Adds `skerry-hub migrate --to PLACE`, which moves the fleet to PostgreSQL or back to SQLite. */
export function migrateCommand(program: Command, move: Move): Command {
  return program
    .command("migrate")
    .description("move the fleet to PostgreSQL, or back to SQLite; a hub that runs stops")
    .requiredOption("--config <file>", "the configuration file (YAML) with the present store")
    .requiredOption("--to <place>", "postgres://user@host/database, or the data folder for SQLite")
    .option("--password-file <file>", "the password for PostgreSQL")
    .option("--ca-file <file>", "the certificate authority of PostgreSQL (PEM)")
    .action(async (options: MigrateOptions) => {
      const from = readConfig(options.config);
      const to = targetOf(options, from);
      const { sites = 0, runs = 0, events = 0 } = await move(from, to);
      const lines = [
        `moved ${sites} sites, ${runs} runs and ${events} events, and everything else`,
        `change ${options.config}, then start the hub:`,
        ...changesFor(from, to),
      ];
      process.stdout.write(`${lines.join("\n")}\n`);
    });
}

function targetOf({ to, passwordFile, caFile }: MigrateOptions, { dataDir }: StoreConfig): StoreConfig {
  if (!/^postgres(?:ql)?:/.test(to)) {
    const path = resolve(to);
    return { dataDir: basename(path) === "hub.db" ? dirname(path) : path };
  }
  const files = {
    ...(passwordFile !== undefined && { passwordFile: resolve(passwordFile) }),
    ...(caFile !== undefined && { caFile: resolve(caFile) }),
  };
  return { dataDir, store: { postgres: to, ...files } };
}

function changesFor(from: StoreConfig, { dataDir, store }: StoreConfig): string[] {
  if (store !== undefined) {
    const lines = Object.entries({ ...store, postgres: maskPassword(store.postgres) });
    return ["store:", ...lines.map(([key, value]) => `  ${key}: ${JSON.stringify(value)}`)];
  }
  return [
    "remove `store` and the lines below it",
    ...(dataDir === from.dataDir ? [] : [`dataDir: ${JSON.stringify(dataDir)}`]),
  ];
}
