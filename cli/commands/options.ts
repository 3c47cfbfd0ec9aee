import { type Command, Option } from "commander";
import type { HubOptions } from "../hub-client.ts";
import { OUTPUT_FORMATS, type OutputFormat } from "../output/formats.ts";

/** This file has the options that several commands share. */

export interface OutputOption {
  output?: OutputFormat;
}

export function outputOption(): Option {
  return new Option("-o, --output <format>", "output format; wide cuts no text").choices(OUTPUT_FORMATS);
}

/** Returns true if the output is for a program, in which case the command calls `printData`. */
export function wantsData(output: OutputFormat | undefined): boolean {
  return output !== undefined && output !== "wide";
}

export function withHubAddress(command: Command): Command {
  return command.option("--hub <url>", "address of the hub (default: $SKERRY_HUB, or the one in the root)");
}

export function withHubOptions(command: Command): Command {
  return withHubAddress(command).addOption(outputOption());
}

export interface PersonOptions extends HubOptions, OutputOption {
  who?: string;
}

/** Adds the options of commands that the hub accepts only from people with a role. */
export function withPersonOptions(command: Command): Command {
  return withHubOptions(
    command
      .option(
        "--token-file <file>",
        "file with your token (default: $SKERRY_TOKEN_FILE, $SKERRY_TOKEN, or `skerry login`)",
      )
      .option("--who <name>", "your name, if the token is the hub's own"),
  );
}

export interface VerbOptions extends PersonOptions {
  reason: string;
}

export function withVerbOptions(command: Command): Command {
  return withPersonOptions(command.requiredOption("--reason <text>", "reason, for the event log"));
}
