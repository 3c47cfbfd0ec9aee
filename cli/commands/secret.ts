import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { Command, Option } from "commander";
import { parseSelector } from "../../shared/documents/parse-selector.ts";
import { dnsLabel, formatTimestamp, variableName } from "../../shared/documents/schema-types.ts";
import { AppError } from "../../shared/errors.ts";
import { readBundleSource } from "../build/bundle-source.ts";
import type { CliContext } from "../context.ts";
import { nameSites, pendingChanges, readSignedSites, type SignedSite } from "../release/change-records.ts";
import { warnOfOldAgents } from "../release/old-agents.ts";
import { signersOf } from "../release/own-keys.ts";
import { openWorkplace, type Workplace, type WorkplaceOptions } from "../release/workplace.ts";
import { nextDocument, publishValues } from "../secrets/change-values.ts";
import { type EntryContent, encryptEntry, randomValue } from "../secrets/entry-content.ts";
import { parseValue, parseValueList } from "../secrets/read-input.ts";
import { readPartlySigned, readValuesFile, siteRule } from "../secrets/read-values-file.ts";
import { ownName, readOrCreateKey, requireReaderKey } from "../secrets/reader-key.ts";
import { sealChanges, sealerOf } from "../secrets/seal-records.ts";
import { Sealer } from "../secrets/sealer.ts";
import {
  describeEntry,
  type Entry,
  isOf,
  selects,
  VALUES_PATH,
  type Variable,
  variableOf,
  withEntry,
} from "../secrets/values-file.ts";
import { readRootChain } from "../sign/root-chain.ts";
import { readBytes, readText, readTextOrEmpty } from "../sign/signed-files.ts";
import { withWorkplaceOptions } from "./release.ts";
import { addSecretAccessCommands } from "./secret-access.ts";
import { addSecretInspectCommands } from "./secret-inspect.ts";

interface SetOptions extends WorkplaceOptions {
  selector?: string;
  site?: string[];
  random?: true;
  fromFile?: string;
  from?: string;
  /** False with `--no-return`. */
  return: boolean;
}

export function secretCommand(context: CliContext): Command {
  const command = new Command("secret").description("give sites passwords that only they and the operators can read");
  const set = command
    .command("set <bundle> <NAME>")
    .description("set a secret variable; encrypt it for each site, and sign, commit, push and publish their records")
    // The error of commander would repeat a password that is given as an argument.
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
    .option("--no-return", "after a leak: a site that has started with the new value refuses the older ones");
  withWorkplaceOptions(set).action(async (bundle: string, name: string, options: SetOptions) => {
    if (set.args.length > 2 || !variableName.safeParse(name).success || !dnsLabel.safeParse(bundle).success) {
      throw new AppError(
        "usage",
        "name a bundle and a variable; a value is never an argument, because others can see it",
        {
          fix: "write `skerry secret set pos DB_PASSWORD`, and type or pipe the value",
        },
      );
    }
    await setValue(await openWorkplace(context, options), { bundle, name }, options);
  });
  withWorkplaceOptions(
    command.command("unset <bundle> <NAME>").description("remove all values of a secret variable from Git and records"),
  ).action(async (bundle: string, name: string, options: WorkplaceOptions) => {
    await unsetValue(await openWorkplace(context, options), { bundle, name });
  });
  withWorkplaceOptions(
    command.command("sign").description("add your signature to the values, and give them to each site that lacks them"),
  ).action(async (options: WorkplaceOptions) => signValues(await openWorkplace(context, options)));
  addSecretInspectCommands(command, context);
  addSecretAccessCommands(command, context);
  return command;
}

async function setValue(place: Workplace, variable: Variable, options: SetOptions): Promise<void> {
  const { context, checkout } = place;
  const { folder } = checkout.repository;
  const roots = await readRootChain(folder);
  const before = await readValuesFile(folder, roots);
  await requireDeclared(place, variable);
  if (!place.dryRun) await place.keys.require(siteRule(roots.newest.document), VALUES_PATH);
  const sites = await readSignedSites(place, roots.newest);
  const { entry, content } = await readEntry(context, variable, options);
  const selected = sites.filter(({ record }) => selects(entry, record));
  checkSites(context, entry, selected, sites, options);
  const isFirst = before.number === 0;
  const key = await (isFirst
    ? readOrCreateKey(context, before.fleet, place.dryRun)
    : requireReaderKey(context, before));
  const readers = isFirst ? { [await ownName(folder)]: key.recipient } : before.readers;
  const records = sites.map(({ record }) => record);
  const file = withEntry(
    { ...before, number: before.number + 1, readers },
    encryptEntry(entry, content, readers),
    records,
  );
  context.print(`set ${variableOf(variable)}: ${describeEntry(entry)}; readers: ${Object.keys(readers).join(", ")}`);
  const replaced = before.entries.filter(({ id }) => file.entries.every((each) => each.id !== id));
  context.print(replaced.map((each) => `this replaces ${describeEntry(each)}`));
  const changes = await changedRecords(new Sealer(file, () => Promise.resolve(key)), sites);
  const ids = new Set(selected.map(({ record }) => record.id));
  const effect = `they keep running what they have, and take no version with ${variable.name}`;
  await warnOfOldAgents(context, { needed: "0.4.0", isConcerned: ({ id }) => ids.has(id), effect });
  await publishValues(place, roots, nextDocument(file), changes, `Set ${variableOf(variable)}`);
}

async function changedRecords(sealer: Sealer, sites: readonly SignedSite[], checksAll = false) {
  const unchanged = sites.map((site) => ({ ...site, next: site.record }));
  return pendingChanges(await sealChanges(sealer, unchanged, checksAll));
}

/** Finds a misspelt name before it is in thousands of records. */
async function requireDeclared({ context, checkout }: Workplace, { bundle, name }: Variable): Promise<void> {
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

/** The entry is not encrypted yet. */
async function readEntry(
  context: CliContext,
  variable: Variable,
  { selector = "", site: named, random, fromFile, from, return: mayReturn }: SetOptions,
): Promise<{ entry: Entry; content: EntryContent }> {
  const seed = randomBytes(32).toString("hex");
  const common = {
    ...variable,
    id: randomBytes(8).toString("hex"),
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
  entry: Entry,
  selected: readonly SignedSite[],
  all: readonly SignedSite[],
  { from }: SetOptions,
): void {
  const ids = new Set(selected.map(({ record }) => record.id));
  const others = entry.kind === "list" ? entry.sites.filter((id) => !ids.has(id)) : [];
  const fix = `correct it, or let sites run the bundle: \`skerry bundle add ${entry.bundle}\``;
  if (from === undefined && others.length > 0) {
    throw new AppError("not-found", `there is no site ${others.join(", ")} that may run ${entry.bundle}`, { fix });
  }
  // The ids of such a list are not printed: its columns may be swapped.
  if (selected.length === 0 && (all.length > 0 || from !== undefined)) {
    throw new AppError("not-found", `this selects no site that may run ${entry.bundle}`, { where: from, fix });
  }
  if (others.length > 0) {
    context.printNotes("left out", [
      `${others.join(", ")}: they get their values once a record lets them run ${entry.bundle}`,
    ]);
  }
  const withoutBox = selected.filter(({ record }) => record.box === undefined);
  if (withoutBox.length === 0) return;
  const cure = "add the key that the agent logs, then run `skerry site sign` and `skerry secret sign`";
  context.printNotes("left out", [`${nameSites(withoutBox)}: the record has no \`box\`; ${cure}`]);
}

async function unsetValue(place: Workplace, variable: Variable): Promise<void> {
  const { context, checkout } = place;
  const roots = await readRootChain(checkout.repository.folder);
  const before = await readValuesFile(checkout.repository.folder, roots);
  const entries = before.entries.filter((entry) => !isOf(entry, variable));
  if (entries.length === before.entries.length) {
    throw new AppError("not-found", `${variableOf(variable)} has no values`, { fix: "see `skerry secret ls`" });
  }
  const file = { ...before, number: before.number + 1, entries };
  context.print(`remove ${variableOf(variable)}; the sites then refuse each version that uses it`);
  const changes = await changedRecords(sealerOf(context, file), await readSignedSites(place, roots.newest));
  await publishValues(place, roots, nextDocument(file), changes, `Remove ${variableOf(variable)}`);
}

/** For a further signer, after an interruption, and after records were signed by hand. */
async function signValues(place: Workplace): Promise<void> {
  const { context, checkout } = place;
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
  const sites = await readSignedSites(place, roots.newest);
  const changes = await changedRecords(sealerOf(context, file), sites, true);
  await publishValues(place, roots, document, changes, "Sign the secret values");
}
