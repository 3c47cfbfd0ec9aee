import type { Command } from "commander";
import { recipientKey } from "../../shared/crypto/age-key.ts";
import { boxKeyLine } from "../../shared/documents/site-record.ts";
import { AppError } from "../../shared/errors.ts";
import { ownValue } from "../../shared/own-value.ts";
import type { CliContext } from "../context.ts";
import { openWorkplace, type Workplace, type WorkplaceOptions } from "../release/workplace.ts";
import { nextDocument, publishValues } from "../secrets/change-values.ts";
import { encryptEntry } from "../secrets/entry-content.ts";
import { readValuesFile } from "../secrets/read-values-file.ts";
import { keyFileOf, ownName, readOrCreateKey } from "../secrets/reader-key.ts";
import { sealerOf } from "../secrets/seal-records.ts";
import { describeEntry, type Entry, readerName, type ValuesFile, variableOf } from "../secrets/values-file.ts";
import { readRootChain } from "../sign/root-chain.ts";
import { withWorkplaceOptions } from "./release.ts";

export function addSecretAccessCommands(command: Command, context: CliContext): void {
  command
    .command("key")
    .description("create your key for the values if you have none, and show how to get access")
    .action(async () => {
      const { fleet } = (await readRootChain(context.repo())).newest.document;
      const { recipient } = await readOrCreateKey(context, fleet);
      const grant = `skerry secret grant ${await ownName(context.repo())} ${recipient}`;
      context.print(`your key is in ${keyFileOf(context, fleet)}`, `to give you access, a reader runs: ${grant}`);
    });
  withWorkplaceOptions(
    command.command("grant <name> <age-key>").description("let another operator or a pipeline read and set all values"),
  ).action(async (name: string, key: string, options: WorkplaceOptions) => {
    if (!readerName.safeParse(name).success || !boxKeyLine.safeParse(key).success) {
      throw new AppError("usage", "give a name and a public age key", { fix: "copy the line of `skerry secret key`" });
    }
    recipientKey(key);
    await changeReaders(await openWorkplace(context, options), `Let ${name} read the secret values`, (file) => {
      const [other] = Object.entries(file.readers).find((each) => (each[0] === name) !== (each[1] === key)) ?? [];
      if (other === undefined) return { ...file, readers: { ...file.readers, [name]: key } };
      throw new AppError("usage", `the reader ${other} has ${other === name ? "another key" : "this key"}`, {
        fix: other === name ? "use another name" : "nothing needs to be done",
      });
    });
  });
  withWorkplaceOptions(
    command.command("revoke <name>").description("end the access of a reader, and name the values to rotate"),
  ).action(async (name: string, options: WorkplaceOptions) => {
    const place = await openWorkplace(context, options);
    await changeReaders(place, `End the access of ${name} to the secret values`, (file) => {
      const { [name]: _, ...readers } = file.readers;
      if (ownValue(file.readers, name) === undefined) {
        throw new AppError("not-found", `there is no reader ${name}`, { fix: "see `skerry secret ls`" });
      }
      if (Object.keys(readers).length === 0) {
        throw new AppError("usage", `${name} is the last reader`, {
          fix: "run `skerry secret grant` for another one first",
        });
      }
      const { entries } = file;
      if (entries.length > 0) context.print(`${name} can still read these in the history of Git, so rotate them:`);
      context.print(entries.map((entry) => `  ${variableOf(entry)}: ${describeEntry(entry)}`));
      const known = entries.map((entry) => ({ ...entry, knownTo: [...new Set([...(entry.knownTo ?? []), name])] }));
      return { ...file, readers, entries: known };
    });
  });
}

/** The values stay the same, so no site record changes. */
async function changeReaders(
  place: Workplace,
  subject: string,
  change: (file: ValuesFile) => ValuesFile,
): Promise<void> {
  const { context, checkout } = place;
  const roots = await readRootChain(checkout.repository.folder);
  const before = await readValuesFile(checkout.repository.folder, roots);
  const { readers, entries: changed } = change(before);
  const sealer = sealerOf(context, before);
  const entries: Entry[] = [];
  for (const entry of changed) entries.push(encryptEntry(entry, await sealer.open(entry), readers));
  context.print(`readers: ${Object.keys(readers).join(", ")}`);
  await publishValues(
    place,
    roots,
    nextDocument({ ...before, number: before.number + 1, readers, entries }),
    [],
    subject,
  );
}
