import { type Command, Option } from "commander";
import type { CliContext } from "../context.ts";
import { openRepository, type Repository } from "../git/repository.ts";
import type { HubOptions } from "../hub-client.ts";
import { signingKeys } from "../sign/local-keys.ts";
import { type RootChain, readRootChain } from "../sign/root-chain.ts";
import { type SignatureRequest, signFiles } from "../sign/sign-file.ts";

/** Options that several commands share, and what the commands do with them. */

export interface OutputOption {
  output?: "json";
}

export function outputOption(): Option {
  return new Option("-o, --output <format>", "output format").choices(["json"]);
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

/** For commands that the hub accepts only from people with a role. */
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

export interface SigningOptions {
  key?: string;
  as?: string;
}

export function withSigningOptions(command: Command): Command {
  return command
    .option("--key <file>", "private key, or the public key of a key in ssh-agent (default: that of `skerry init`)")
    .option("--as <name>", "name of the key (default: its name in the root)");
}

/**
 * Signs files with the key of `--key` or the local ones, and prints the paths of the signatures.
 */
export async function signAndPrint(
  context: CliContext,
  options: SigningOptions,
  { fleet, ...document }: Pick<SignatureRequest, "files" | "namespace" | "keys"> & { fleet: string },
): Promise<void> {
  for (const keyFile of await signingKeys(context, options, fleet, document.keys)) {
    context.print(await signFiles({ ...document, keyFile, as: options.as }, context.journal));
  }
}

/** The fleet repository of `--repo`, with its chain of roots. */
export async function openFleet(context: CliContext): Promise<RootChain & { repository: Repository }> {
  const repository = await openRepository(context.repo());
  return { repository, ...(await readRootChain(repository.folder)) };
}
