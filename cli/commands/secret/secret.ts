import { Command } from "commander";
import { AppError } from "../../../shared/errors.ts";
import { signersOf } from "../../checkout/own-keys.ts";
import { type CommitOptions, openSigningContext, type SigningContext } from "../../checkout/signing-context.ts";
import type { CliContext } from "../../context.ts";
import { nextDocument, publishValues } from "../../features/secrets/change-values.ts";
import { readPartlySigned, readValuesFile, siteRule } from "../../features/secrets/read-values-file.ts";
import { changedRecords, sealerOf } from "../../features/secrets/seal-records.ts";
import { describeEntry, isOf, VALUES_PATH, type Variable, variableOf } from "../../features/secrets/values-file.ts";
import { readSignedSites } from "../../records/change-records.ts";
import { readRootChain } from "../../sign/root-chain.ts";
import { withCommitOptions } from "../release.ts";
import { addSecretAccessCommands } from "./access.ts";
import { addSecretInspectCommands } from "./inspect.ts";
import { addSecretRevertCommand } from "./revert.ts";
import { addSecretSetCommand } from "./set.ts";

export function secretCommand(context: CliContext): Command {
  const command = new Command("secret");
  addSecretSetCommand(command, context);
  withCommitOptions(
    command.command("unset <bundle> <NAME>").description("remove all values of a secret variable from Git and records"),
  ).action(async (bundle: string, name: string, options: CommitOptions) => {
    await unsetValue(await openSigningContext(context, options), { bundle, name });
  });
  withCommitOptions(
    command.command("sign").description("add your signature to the values, and give them to each site that lacks them"),
  ).action(async (options: CommitOptions) => signValues(await openSigningContext(context, options)));
  addSecretRevertCommand(command, context);
  addSecretInspectCommands(command, context);
  addSecretAccessCommands(command, context);
  return command;
}

async function unsetValue(signing: SigningContext, variable: Variable): Promise<void> {
  const { context, checkout } = signing;
  const roots = await readRootChain(checkout.repository.folder);
  const before = await readValuesFile(checkout.repository.folder, roots);
  const entries = before.entries.filter((entry) => !isOf(entry, variable));
  if (entries.length === before.entries.length) {
    throw new AppError("not-found", `${variableOf(variable)} has no values`, { fix: "see `skerry secret ls`" });
  }
  const file = { ...before, number: before.number + 1, entries };
  context.print(`remove ${variableOf(variable)}; the sites then refuse each version that uses it`);
  const changes = await changedRecords(sealerOf(context, file), await readSignedSites(signing, roots.newest));
  await publishValues(signing, roots, nextDocument(file), changes, `Remove ${variableOf(variable)}`);
}

/**
 * People run this as an additional signer, after an interruption, or after signing records by hand.
 */
async function signValues(signing: SigningContext): Promise<void> {
  const { context, checkout } = signing;
  const roots = await readRootChain(checkout.repository.folder);
  const { file, document } = await readPartlySigned(checkout.repository.folder, roots);
  if (document === null) return context.print("the fleet has no secret values");
  const signers = signersOf(document, siteRule(roots.newest.document));
  if (signers.length === 0) {
    context.printNotes("warning", [`the signers of ${VALUES_PATH} have left the role site: check the readers below`]);
  }
  context.print(
    `sign ${VALUES_PATH}, number ${file.number}:`,
    Object.entries(file.readers).map(([name, key]) => `  reader ${name} ${key}`),
    file.entries.map((entry) => `  ${variableOf(entry)}: ${describeEntry(entry)}, set ${entry.setAt}`),
  );
  const sites = await readSignedSites(signing, roots.newest);
  const changes = await changedRecords(sealerOf(context, file), context.progress.over("sealing", sites), true);
  await publishValues(signing, roots, document, changes, "Sign the secret values");
}
