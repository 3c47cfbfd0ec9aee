import type { Command } from "commander";
import { type OutputOption, outputOption } from "../../shared/output/option.ts";
import { type CliContext } from "../context.ts";
import type { HubOptions } from "../hub-client.ts";

/** This file has the options that several commands share. */

/** Collects the values of an option that can be repeated. */
export const collect = (text: string, before: readonly string[] = []): string[] => [...before, text];

export function withHubAddress(command: Command): Command {
  return command.option("--hub <url>", "address of the hub (default: $SKERRY_HUB, or the one in the root)");
}

/** Lets every part of a command ask the hub that `--hub` names. */
export function withHub(context: CliContext, { hub }: HubOptions): CliContext {
  return hub === undefined ? context : { ...context, env: { ...context.env, SKERRY_HUB: hub } };
}

export interface MessageOption {
  message?: string | undefined;
}

export function withMessageOption(command: Command): Command {
  return command.option("-m, --message <text>", "begin each commit's message with this text, such as a ticket number");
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
