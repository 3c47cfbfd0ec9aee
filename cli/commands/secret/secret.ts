import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { Command, Option } from "commander";
import { parseSelector } from "../../../shared/documents/parse-selector.ts";
import { dnsLabel, formatTimestamp, variableName } from "../../../shared/documents/schema-types.ts";
import { AppError } from "../../../shared/errors.ts";
import { listFirst } from "../../../shared/list-first.ts";
import { readBundleSource } from "../../build/bundle-source.ts";
import type { CliContext } from "../../context.ts";
import { nameSites, readSignedSites, type SignedSite } from "../../release/change-records.ts";
import { warnOfOldAgents } from "../../release/old-agents.ts";
import { signersOf } from "../../release/own-keys.ts";
import { type CommitOptions, openSigningContext, type SigningContext } from "../../release/signing-context.ts";
import { nextDocument, publishValues } from "../../secrets/change-values.ts";
import { type OpenEntry, randomValue } from "../../secrets/entry-content.ts";
import { parseValue, parseValueList } from "../../secrets/read-input.ts";
import { readPartlySigned, readValuesFile, siteRule } from "../../secrets/read-values-file.ts";
import { ownName, readOrCreateKey, requireReaderKeys } from "../../secrets/reader-key.ts";
import { changedRecords, sealerOf } from "../../secrets/seal-records.ts";
import { Sealer } from "../../secrets/sealer.ts";
import { setEntry } from "../../secrets/set-entry.ts";
import {
  describeEntry,
  type Entry,
  entriesFor,
  isOf,
  NAMED_SITES,
  selects,
  VALUES_PATH,
  type ValuesFile,
  type Variable,
  variableOf,
} from "../../secrets/values-file.ts";
import { readRootChain } from "../../sign/root-chain.ts";
import { readBytes, readText, readTextOrEmpty } from "../../sign/signed-files.ts";
import { withCommitOptions } from "../release.ts";
import { addSecretAccessCommands } from "./access.ts";
import { addSecretInspectCommands } from "./inspect.ts";
import { addSecretRevertCommand } from "./revert.ts";

interface SetOptions extends CommitOptions {
  selector?: string;
  site?: string[];
  random?: true;
  fromFile?: string;
  from?: string;
  also?: string[];
  /** `--no-return` sets this to false. */
  return: boolean;
}

export function secretCommand(context: CliContext): Command {
  const command = new Command("secret");
  const set = command
    .command("set <bundle> <NAME>")
    .description("set a secret variable; encrypt it for each site, and sign, commit, push and publish their records")
    // Commander's own error would repeat a password that was given as an argument.
    .allowExcessArguments()
    .option("-l, --selector <labels>", "sites with these labels, also later ones (default: all sites)")
    .addOption(
      new Option("--site <id>", "only this site; repeat it for several")
        .argParser((id: string, before: readonly string[] = []) => [...before, id])
        .conflicts("selector"),
    )
    .option("--random", "make a random value for each site (default: read one value from standard input)")
    .addOption(new Option("--from-file <file>", "the value is the text of this file").conflicts("random"))
    .addOption(
      new Option("--from <values.csv>", "a value for each row of a list with the columns site and NAME").conflicts([
        "selector",
        "site",
        "random",
        "fromFile",
      ]),
    )
    .option(
      "--also <bundle[/NAME]>",
      "give this variable the same value at each site, as for a database and its client; repeat it for several",
      (variable: string, before: readonly string[] = []) => [...before, variable],
    )
    .option("--no-return", "after a leak: a site that has started with the new value refuses the older ones");
  withCommitOptions(set).action(async (bundle: string, name: string, options: SetOptions) => {
    const others = (options.also ?? []).map((text) => ({
      bundle: text.replace(/\/.*/s, ""),
      name: /\/(.*)/s.exec(text)?.[1] ?? name,
    }));
    const isValid = (each: Variable) =>
      variableName.safeParse(each.name).success && dnsLabel.safeParse(each.bundle).success;
    if (set.args.length > 2 || ![{ bundle, name }, ...others].every(isValid)) {
      throw new AppError(
        "usage",
        "name a bundle and a variable; a value is never an argument, because others can see it",
        {
          fix: "write `skerry secret set pos DB_PASSWORD`, and type or pipe the value",
        },
      );
    }
    await setValue(await openSigningContext(context, options), { bundle, name }, others, options);
  });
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

/**
 * The variables in `others` get the same content. Random values derive from the content's seed, so
 * they are the same too.
 */
async function setValue(
  signing: SigningContext,
  variable: Variable,
  others: readonly Variable[],
  options: SetOptions,
): Promise<void> {
  const { context, checkout } = signing;
  const { folder } = checkout.repository;
  const roots = await readRootChain(folder);
  const before = await readValuesFile(folder, roots);
  const variables = [variable, ...others];
  for (const each of variables) await requireDeclared(signing, each);
  if (!signing.dryRun) await signing.keys.require(siteRule(roots.newest.document), VALUES_PATH);
  const sites = await readSignedSites(signing, roots.newest);
  const { entry: first, content } = await readEntry(context, variable, options);
  const entries = [first, ...others.map((each) => ({ ...first, ...each, id: newId() }))];
  for (const entry of entries) checkSites(context, before, entry, sites, options);
  const created = before.number === 0 ? await readOrCreateKey(context, before.fleet, signing.dryRun) : null;
  const keys = created === null ? await requireReaderKeys(context, before) : [created];
  const readers = created === null ? before.readers : { [await ownName(folder)]: created.recipient };
  const opened = await new Sealer(before, () => Promise.resolve(keys)).openReadable(before.entries);
  const records = sites.map(({ record }) => record);
  const start = { ...before, number: before.number + 1, readers };
  let file: ValuesFile = start;
  for (const entry of entries) {
    const { file: next, same } = setEntry(file, opened, { entry, content }, records);
    if (next === file)
      context.print(`${variableOf(entry)} has this value already; nothing is new, and nothing is rotated`);
    else printSet(context, entry, file, next, same);
    file = next;
  }
  if (file === start) file = before;
  else warnOfPartners(context, opened, variables);
  const changes = await changedRecords(new Sealer(file, () => Promise.resolve(keys)), sites);
  // An interrupted call may have left records to publish, even if the file is unchanged.
  if (file === before && changes.length === 0) return;
  const ids = new Set(records.flatMap((record) => (entries.some((entry) => selects(entry, record)) ? record.id : [])));
  const effect = `they keep running what they have, and take no version with ${variable.name}`;
  await warnOfOldAgents(context, { needed: "0.4.0", isConcerned: ({ id }) => ids.has(id), effect });
  await publishValues(signing, roots, nextDocument(file), changes, `Set ${variables.map(variableOf).join(", ")}`);
}

function printSet(context: CliContext, entry: Entry, before: ValuesFile, after: ValuesFile, same: string[]): void {
  context.print(`set ${variableOf(entry)}: ${describeEntry(entry)}; readers: ${Object.keys(after.readers).join(", ")}`);
  const replaced = before.entries.filter(({ id }) => after.entries.every((each) => each.id !== id));
  context.print(replaced.map((each) => `this replaces ${describeEntry(each)}`));
  if (same.length === 0) return;
  context.printNotes("warning", [`${variableOf(entry)} stays the same at ${listFirst(same, NAMED_SITES)}`]);
}

/** Variables that were set in one command have the same seed. */
function warnOfPartners(context: CliContext, opened: readonly OpenEntry[], variables: readonly Variable[]): void {
  const isSet = ({ entry }: OpenEntry): boolean => variables.some((each) => isOf(each, entry));
  const seeds = new Set(opened.filter(isSet).map(({ content }) => content.seed));
  const partners = opened.filter((each) => !isSet(each) && seeds.has(each.content.seed));
  context.printNotes(
    "warning",
    [...new Set(partners.map(({ entry }) => variableOf(entry)))].map(
      (name) => `${name} had the same value, and keeps the old one; to change both, run this with --also ${name}`,
    ),
  );
}

/** Finds a misspelt name before it is in thousands of records. */
async function requireDeclared({ context, checkout }: SigningContext, { bundle, name }: Variable): Promise<void> {
  const where = `bundles/${bundle}/bundle.yaml`;
  const text = await readTextOrEmpty(join(checkout.repository.folder, where));
  if (text === "") return context.printNotes("warning", [`there is no ${where}, so the names are not checked`]);
  const source = readBundleSource(text, where);
  const declared = source.policy.secretVariables ?? [];
  if (source.name !== bundle) {
    throw new AppError("usage", `the bundle in this folder has the name ${source.name}`, {
      where,
      fix: "use that name",
    });
  }
  if (declared.includes(name)) return;
  throw new AppError("variable", `${bundle} has no secret variable ${name}`, {
    where,
    fix: `correct the name, or write \`secretVariables: [${[...declared, name].join(", ")}]\``,
  });
}

function newId(): string {
  return randomBytes(8).toString("hex");
}

/** The returned entry is not encrypted yet. */
async function readEntry(
  context: CliContext,
  variable: Variable,
  { selector = "", site: named, random, fromFile, from, return: mayReturn }: SetOptions,
): Promise<OpenEntry> {
  const seed = randomBytes(32).toString("hex");
  const common = {
    ...variable,
    id: newId(),
    setAt: formatTimestamp(context.now),
    ...(!mayReturn && { noReturn: true as const }),
    encrypted: "",
  };
  const list = (values: ReadonlyMap<string, string>) => ({
    entry: {
      ...common,
      kind: "list" as const,
      sites: [...values.keys()],
      ...(new Set(values.values()).size < values.size && { repeats: true as const }),
    },
    content: { seed, values: Object.fromEntries(values) },
  });
  if (from !== undefined) return list(parseValueList(await readText(context.path(from)), from, variable.name));
  const parsed = parseSelector(selector);
  const value = random ? null : await readValue(context, variable.name, fromFile);
  if (named !== undefined) return list(new Map(named.map((id) => [id, value ?? randomValue(seed, id)])));
  const entry: Entry = { ...common, kind: value === null ? "random" : "shared", selector: parsed };
  return { entry, content: { seed, ...(value !== null && { value }) } };
}

async function readValue(context: CliContext, name: string, file: string | undefined): Promise<string> {
  if (file !== undefined) return parseValue(await readBytes(context.path(file)), file);
  return parseValue((await context.readHidden?.(`${name}: `)) ?? Buffer.alloc(0), "standard input");
}

function checkSites(
  context: CliContext,
  before: ValuesFile,
  entry: Entry,
  all: readonly SignedSite[],
  { from }: SetOptions,
): void {
  const selected = all.filter(({ record }) => selects(entry, record));
  const ids = new Set(selected.map(({ record }) => record.id));
  const others = entry.kind === "list" ? entry.sites.filter((id) => !ids.has(id)) : [];
  const fix = `correct it, or let sites run the bundle: \`skerry bundle add ${entry.bundle}\``;
  if (from === undefined && others.length > 0) {
    throw new AppError("not-found", `there is no site ${others.join(", ")} that may run ${entry.bundle}`, { fix });
  }
  // The list's ids are not printed, because they would be secret values if the columns are swapped.
  if (selected.length === 0 && (all.length > 0 || from !== undefined)) {
    throw new AppError("not-found", `this selects no site that may run ${entry.bundle}`, { where: from, fix });
  }
  if (others.length > 0) {
    context.printNotes("left out", [
      `${others.join(", ")}: they get their values once a record lets them run ${entry.bundle}`,
    ]);
  }
  const keeping = all.filter(
    ({ record }) => !ids.has(record.id) && entriesFor(before, record).some((each) => isOf(each, entry)),
  );
  // A row may be missing or misspelt, and after a leak each such site matters.
  if (keeping.length > 0 && (from !== undefined || entry.noReturn)) {
    context.printNotes("warning", [`these sites keep their old value of ${variableOf(entry)}: ${nameSites(keeping)}`]);
  }
  const withoutBox = selected.filter(({ record }) => record.box === undefined);
  if (withoutBox.length === 0) return;
  const advice = "add the key that the agent logs, then run `skerry site sign` and `skerry secret sign`";
  context.printNotes("left out", [`${nameSites(withoutBox)}: the record has no \`box\`; ${advice}`]);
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
  const changes = await changedRecords(sealerOf(context, file), sites, true);
  await publishValues(signing, roots, document, changes, "Sign the secret values");
}
