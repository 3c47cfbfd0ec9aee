import type { Command } from "commander";
import { boxKeyLine } from "../../../shared/contract/documents/site-record.ts";
import { type AgeIdentity, generateAgeIdentity, recipientKey } from "../../../shared/crypto/age-key.ts";
import { AppError } from "../../../shared/errors.ts";
import { ownValue } from "../../../shared/own-value.ts";
import { shellLine } from "../../../shared/shell-line.ts";
import { type CommitOptions, openSigningContext, type SigningContext } from "../../checkout/signing-context.ts";
import type { CliContext } from "../../context.ts";
import { nextDocument, publishValues } from "../../features/secrets/change-values.ts";
import { encryptEntry } from "../../features/secrets/entry-content.ts";
import { readValuesFile, siteRule } from "../../features/secrets/read-values-file.ts";
import {
  keyFileOf,
  ownKeys,
  ownName,
  readerOf,
  readOrCreateKey,
  requireReaderKeys,
  storeKey,
} from "../../features/secrets/reader-key.ts";
import { Sealer } from "../../features/secrets/sealer.ts";
import {
  describeEntry,
  type Entry,
  formerName,
  readerName,
  VALUES_PATH,
  type ValuesFile,
  variableOf,
  withKnownTo,
} from "../../features/secrets/values-file.ts";
import { type RootChain, readRootChain } from "../../sign/root-chain.ts";
import { withCommitOptions } from "../release.ts";

export function addSecretAccessCommands(command: Command, context: CliContext): void {
  const keyCommand = command
    .command("key")
    .description("create your key for the values if you have none, and show how to get access")
    .option(
      "--replace [name]",
      "after a theft or loss: make a new key, and end the access of the old one of this reader",
    );
  withCommitOptions(keyCommand).action(async (options: CommitOptions & { replace?: string | true }) => {
    const { replace } = options;
    if (replace !== undefined) return replaceOwnKey(await openSigningContext(context, options), replace);
    const { fleet } = (await readRootChain(context.repo())).newest.document;
    const { recipient } = await readOrCreateKey(context, fleet, options.dryRun);
    const grant = `skerry secret grant ${await ownName(context.repo())} ${recipient}`;
    context.print(`your key is in ${keyFileOf(context, fleet)}`, `to give you access, a reader runs: ${grant}`);
    context.print("if you were a reader, and your key was stolen or lost, run `skerry secret key --replace` instead");
  });
  withCommitOptions(
    command.command("grant <name> <age-key>").description("let another operator or a pipeline read and set all values"),
  ).action(async (name: string, key: string, options: CommitOptions) => {
    if (!readerName.safeParse(name).success || !boxKeyLine.safeParse(key).success) {
      throw new AppError("usage", "give a name and a public age key", { fix: "copy the line of `skerry secret key`" });
    }
    recipientKey(key);
    await changeReaders(await openSigningContext(context, options), `Let ${name} read the secret values`, (file) => {
      const [other] = Object.entries(file.readers).find((each) => (each[0] === name) !== (each[1] === key)) ?? [];
      if (other === undefined) return { ...file, readers: { ...file.readers, [name]: key } };
      throw new AppError("usage", `the reader ${other} has ${other === name ? "another key" : "this key"}`, {
        fix:
          other === name
            ? `if that key was stolen or lost, first run \`skerry secret revoke ${shellLine(name)}\`; else use another name`
            : "nothing needs to be done",
      });
    });
  });
  withCommitOptions(
    command.command("revoke <name>").description("end the access of a reader, and name the values to rotate"),
  ).action(async (name: string, options: CommitOptions) => {
    const signing = await openSigningContext(context, options);
    await changeReaders(signing, `End the access of ${name} to the secret values`, (file) => {
      const { [name]: _, ...readers } = file.readers;
      if (ownValue(file.readers, name) === undefined) {
        throw new AppError("not-found", `there is no reader ${name}`, { fix: "see `skerry secret ls`" });
      }
      if (Object.keys(readers).length === 0) {
        throw new AppError("usage", `${name} is the last reader`, {
          fix: "to replace a stolen or lost key, run `skerry secret key --replace`; else grant another reader first",
        });
      }
      return { ...file, readers, entries: markAsKnown(context, file.entries, name) };
    });
  });
}

function markAsKnown(context: CliContext, entries: readonly Entry[], name: string): Entry[] {
  if (entries.length > 0) context.print(`${name} can still read these in the history of Git, so rotate them:`);
  context.print(entries.map((entry) => `  ${variableOf(entry)}: ${describeEntry(entry)}`));
  return entries.map((entry) => withKnownTo(entry, [name]));
}

/** Each call creates a new key, because the key that is already on disk may be the stolen one. */
async function replaceOwnKey(signing: SigningContext, given: string | true): Promise<void> {
  const { context, checkout } = signing;
  const { folder } = checkout.repository;
  const roots = await readRootChain(folder);
  const before = await readValuesFile(folder, roots);
  const keys = await ownKeys(context, before.fleet);
  const reader = readerOf(before, keys);
  const name = given === true ? (reader ?? (await ownName(folder))) : given;
  if (ownValue(before.readers, name) === undefined) {
    throw new AppError("not-found", `there is no reader ${name}`, {
      fix: `add your name from \`skerry secret ls\`. If your access was revoked, delete ${keyFileOf(context, before.fleet)}, and run \`skerry secret key\``,
    });
  }
  if (reader !== undefined && reader !== name) {
    throw new AppError("usage", `you are the reader ${reader}, not ${name}`, {
      fix: `to end the access of another reader, run \`skerry secret revoke ${shellLine(name)}\``,
    });
  }
  const key = generateAgeIdentity();
  if (!signing.dryRun) {
    await signing.keys.require(siteRule(roots.newest.document), VALUES_PATH);
    await storeKey(context, before.fleet, key);
  }
  const readers = { ...before.readers, [name]: key.recipient };
  const file = { ...before, readers, entries: markAsKnown(context, before.entries, formerName(name)) };
  await publishReaders(signing, roots, file, keys, `Replace the key of ${name} for the secret values`);
}

async function changeReaders(
  signing: SigningContext,
  subject: string,
  change: (file: ValuesFile) => ValuesFile,
): Promise<void> {
  const { context, checkout } = signing;
  const roots = await readRootChain(checkout.repository.folder);
  const before = await readValuesFile(checkout.repository.folder, roots);
  const file = change(before);
  await publishReaders(
    signing,
    roots,
    file,
    file.entries.length === 0 ? [] : await requireReaderKeys(context, before),
    subject,
  );
}

/** The values stay the same, so no site record changes. `keys` are the user's keys. */
async function publishReaders(
  signing: SigningContext,
  roots: RootChain,
  file: ValuesFile,
  keys: readonly AgeIdentity[],
  subject: string,
): Promise<void> {
  const { context } = signing;
  const opened = await new Sealer(file, () => Promise.resolve(keys)).openReadable(file.entries);
  const contents = new Map(opened.map(({ entry, content }) => [entry, content]));
  const entries = file.entries.map((entry) => {
    const content = contents.get(entry);
    return content === undefined ? entry : encryptEntry(entry, content, file.readers);
  });
  const unread = new Set(file.entries.flatMap((entry) => (contents.has(entry) ? [] : variableOf(entry))));
  if (unread.size > 0) {
    context.printNotes("warning", [
      `you cannot decrypt ${[...unread].join(", ")}. The sites keep their values, but you can give none to a new site until you set them again`,
    ]);
  }
  context.print(`readers: ${Object.keys(file.readers).join(", ")}`);
  await publishValues(signing, roots, nextDocument({ ...file, number: file.number + 1, entries }), [], subject);
}
