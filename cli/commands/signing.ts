import type { Command } from "commander";
import type { CliContext } from "../context.ts";
import { openRepository, type Repository } from "../git/repository.ts";
import { signingKeys } from "../sign/local-keys.ts";
import { type RootChain, readRootChain } from "../sign/root-chain.ts";
import { type SignatureRequest, signFiles } from "../sign/sign-file.ts";

/**
 * This file has what the commands that sign single documents of the fleet repository have in
 * common.
 */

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
  const { progress, journal } = context;
  for (const keyFile of await signingKeys(context, options, fleet, document.keys)) {
    const sign = () => signFiles({ ...document, keyFile, as: options.as, progress }, journal);
    context.print(await progress.during("signing", sign, { mayPrompt: true }));
  }
}

/** Opens the fleet repository that `--repo` names, with its chain of roots. */
export async function openFleet(context: CliContext): Promise<RootChain & { repository: Repository }> {
  const repository = await openRepository(context.repo());
  return { repository, ...(await readRootChain(repository.folder)) };
}
