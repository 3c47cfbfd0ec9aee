import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { Command, Option } from "commander";
import { matchesLabels } from "../../../shared/contract/documents/label-selector.ts";
import { parseSelector } from "../../../shared/contract/documents/parse-selector.ts";
import { dnsLabel, formatTimestamp, variableName } from "../../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../../shared/errors.ts";
import { listFolder } from "../../../shared/files/list-folder.ts";
import { listFirst } from "../../../shared/list-first.ts";
import { readBundleSource } from "../../build/bundle-source.ts";
import { combineErrors, ErrorList } from "../../build/error-list.ts";
import { type Harm, refuseHarms } from "../../build/harms.ts";
import { type CommitOptions, openSigningContext, type SigningContext } from "../../checkout/signing-context.ts";
import type { CliContext } from "../../context.ts";
import { nextDocument, publishValues } from "../../features/secrets/change-values.ts";
import { type OpenEntry, randomValue } from "../../features/secrets/entry-content.ts";
import { parseValue, parseValueList, requireUsable } from "../../features/secrets/read-input.ts";
import { readValuesFile, siteRule } from "../../features/secrets/read-values-file.ts";
import { ownName, readOrCreateKey, requireReaderKeys } from "../../features/secrets/reader-key.ts";
import { readScopes } from "../../features/secrets/scopes.ts";
import { changedRecords, sealerOf } from "../../features/secrets/seal-records.ts";
import { Sealer } from "../../features/secrets/sealer.ts";
import { setEntry } from "../../features/secrets/set-entry.ts";
import {
  describeEntry,
  type Entry,
  entriesFor,
  isInScopeOf,
  isOf,
  NAMED_SITES,
  type SelectedSite,
  selects,
  VALUES_PATH,
  type ValuesFile,
  type Variable,
  variableOf,
} from "../../features/secrets/values-file.ts";
import { readSopsVariables } from "../../features/sops/read-variables.ts";
import { sitesOfBatches } from "../../join/join-files.ts";
import { nameSites, readSignedSites, type SignedSite } from "../../records/change-records.ts";
import { siteIdsInRepository } from "../../records/named-sites.ts";
import { readRootChain } from "../../sign/root-chain.ts";
import { readBytes, readText, readTextOrEmpty } from "../../sign/signed-files.ts";
import { type AcceptOption, acceptOption } from "../accept-option.ts";
import { withCommitOptions } from "../release.ts";

const NAMED_VARIABLES = 5;

interface SetOptions extends AcceptOption, CommitOptions {
  selector?: string;
  site?: string[];
  random?: true;
  fromFile?: string;
  from?: string;
  fromSops?: string;
  also?: string[];
  sameAs?: string;
  /** `--no-return` sets this to false. */
  return: boolean;
}

export function addSecretSetCommand(command: Command, context: CliContext): void {
  const set = command
    .command("set [bundle] [NAME]")
    .description("set a secret variable; encrypt it for each site, and sign, commit, push and publish their records")
    // Commander's own error would repeat a password that was given as an argument.
    .allowExcessArguments()
    .option("-l, --selector <labels>", "sites with these labels, also later ones (default: all sites)")
    .addOption(
      new Option("--site <site>", "only this site; repeat it for several")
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
    .addOption(
      new Option(
        "--from-sops <file>",
        "set all variables of all bundles in this file, which your sops decrypts",
      ).conflicts(["random", "fromFile", "from", "also"]),
    )
    .option(
      "--also <bundle[/NAME]>",
      "give this variable the same value at each site, as for a database and its client (repeatable)",
      (variable: string, before: readonly string[] = []) => [...before, variable],
    )
    .addOption(
      new Option(
        "--same-as <bundle[/NAME]>",
        "give each site, also a later one, the value that it has for this other variable",
      ).conflicts(["selector", "site", "random", "fromFile", "from", "fromSops", "also"]),
    )
    .option("--no-return", "after a leak: a site that has started with the new value refuses the older ones")
    .addOption(acceptOption());
  withCommitOptions(set).action(async (bundle: string = "", name: string = "", given: SetOptions) => {
    const options = { ...given, ...(given.site && { site: await siteIdsInRepository(context, given.site) }) };
    const { fromSops } = options;
    if (fromSops !== undefined) {
      if (set.args.length > 0) {
        throw new AppError("usage", "the file of --from-sops names the bundles and variables", {
          fix: "write `skerry secret set --from-sops FILE`",
        });
      }
      const signing = await openSigningContext(context, options);
      return setValues(signing, options, (before, sites) => entriesFromSops(signing, fromSops, before, sites, options));
    }
    const parseVariable = (text: string): Variable => ({
      bundle: text.replace(/\/.*/s, ""),
      name: /\/(.*)/s.exec(text)?.[1] ?? name,
    });
    const others = (options.also ?? []).map(parseVariable);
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
    const signing = await openSigningContext(context, options);
    for (const each of [{ bundle, name }, ...others]) await requireDeclared(signing, each.bundle, [each.name]);
    await setValues(signing, options, async (before, sites) => {
      if (options.sameAs !== undefined)
        return copiedEntries(context, before, parseVariable(options.sameAs), { bundle, name }, options);
      const { entry: first, content } = await readEntry(context, { bundle, name }, options);
      const entries = [first, ...others.map((each) => ({ ...first, ...each, id: newId() }))];
      const listed = first.kind === "list" ? await sitesOfBatches(signing.checkout.repository.folder) : [];
      const joining = new Set(listed).difference(new Set(sites.map(({ record }) => record.id)));
      for (const entry of entries) requireSites(context, entry, { signed: sites, joining }, options);
      noteSitesWithoutValue(context, before, entries, sites, options);
      // Random values derive from the content's seed, so they are the same for all these variables.
      return entries.map((entry) => ({ entry, content }));
    });
  });
}

/** Sets values that are already known. */
export function setVariables(
  signing: SigningContext,
  variables: readonly (Variable & { value: string })[],
  selection: Pick<SetOptions, "site" | "selector">,
): Promise<void> {
  const { context } = signing;
  const options = { ...selection, return: true };
  const read = async (before: ValuesFile, sites: readonly SignedSite[]): Promise<OpenEntry[]> => {
    const records = sites.map(({ record }) => record);
    requireSelection(records, options);
    const added = await Promise.all(
      variables.map(({ value, ...variable }) => readEntry(context, variable, options, () => Promise.resolve(value))),
    );
    const entries = added.map(({ entry }) => entry);
    noteSitesWithoutValue(context, before, entries, sites, options);
    return added;
  };
  return setValues(signing, options, read);
}

/** Sets all entries in one signed change. `read` asks for values only if the user can sign them. */
async function setValues(
  signing: SigningContext,
  { accept = [] }: SetOptions,
  read: (before: ValuesFile, sites: readonly SignedSite[]) => Promise<OpenEntry[]>,
): Promise<void> {
  const { context, checkout } = signing;
  const { folder } = checkout.repository;
  const roots = await readRootChain(folder);
  const before = await readValuesFile(folder, roots);
  if (!signing.dryRun) await signing.keys.require(siteRule(roots.newest.document), VALUES_PATH);
  const sites = await readSignedSites(signing, roots.newest);
  const added = await read(before, sites);
  if (added.length === 0) return context.print("there are no variables to set");
  const entries = added.map(({ entry }) => entry);
  const created = before.number === 0 ? await readOrCreateKey(context, before.fleet, signing.dryRun) : null;
  const keys = created === null ? await requireReaderKeys(context, before) : [created];
  const readers = created === null ? before.readers : { [await ownName(folder)]: created.recipient };
  const opened = await new Sealer(before, () => Promise.resolve(keys)).openReadable(before.entries);
  const records = sites.map(({ record }) => record);
  const bundles = entries.map(({ bundle }) => bundle);
  // The first release of a bundle without a bundle.yaml gives it all sites as its scope.
  const ofNewBundles = bundles.map((bundle) => [bundle, [{}]] as const);
  const scopes = new Map([...ofNewBundles, ...(before.scopes ?? []), ...(await readScopes(folder, bundles))]);
  const start = { ...before, number: before.number + 1, readers, scopes };
  noteSitesOutOfScope(context, start, entries, sites);
  let file: ValuesFile = start;
  const changed: Entry[] = [];
  for (const { entry, content } of added) {
    const { file: next, same } = setEntry(file, opened, { entry, content }, records);
    if (next === file)
      context.print(`${variableOf(entry)} has this value already; nothing is new, and nothing is rotated`);
    else printSet(context, entry, file, next, same);
    if (next !== file) changed.push(entry);
    file = next;
  }
  if (file === start) file = { ...before, scopes };
  else refuseHarms(splitSecrets(opened, changed, added), { names: accept });
  const changes = await changedRecords(
    new Sealer(file, () => Promise.resolve(keys)),
    context.progress.over("sealing", sites),
  );
  // An interrupted call may have left records to publish, even if the file is unchanged.
  if (changed.length === 0 && changes.length === 0) return;
  const named = changed.length > 0 ? changed : entries;
  await publishValues(
    signing,
    roots,
    nextDocument(file),
    changes,
    `Set ${listFirst(named.map(variableOf), NAMED_VARIABLES)}`,
  );
}

/** A copy has the seed and the selector of its original, so later sites get the same value too. */
async function copiedEntries(
  context: CliContext,
  file: ValuesFile,
  source: Variable,
  target: Variable,
  options: SetOptions,
): Promise<OpenEntry[]> {
  if (isOf(source, target))
    throw new AppError("usage", "--same-as names the variable that is being set", { fix: "name another bundle" });
  const originals = file.entries.filter((each) => isOf(each, source));
  if (originals.length === 0)
    throw new AppError("not-found", `${variableOf(source)} has no value`, { fix: "see `skerry secret ls`" });
  const sealer = sealerOf(context, file);
  const copies: OpenEntry[] = [];
  for (const original of originals) {
    const { noReturn: _, ...entry } = original;
    const fresh = {
      id: newId(),
      setAt: formatTimestamp(context.now),
      ...(!options.return && { noReturn: true as const }),
    };
    copies.push({ entry: { ...entry, ...target, ...fresh }, content: await sealer.open(original) });
  }
  return copies;
}

/** Throws the errors of all variables at once. */
async function entriesFromSops(
  signing: SigningContext,
  file: string,
  before: ValuesFile,
  sites: readonly SignedSite[],
  options: SetOptions,
): Promise<OpenEntry[]> {
  const { context, checkout } = signing;
  const records = sites.map(({ record }) => record);
  const errors = new ErrorList();
  await errors.attempt(() => requireSelection(records, options), undefined);
  const variables = await errors.attempt(() => readSopsVariables(context, file), []);
  const folders = await listFolder(join(checkout.repository.folder, "bundles"));
  for (const [bundle, own] of Map.groupBy(variables, (each) => each.bundle)) {
    if (folders.includes(bundle) || records.some(({ bundles }) => bundles.includes(bundle))) {
      const names = own.map(({ name }) => name);
      await errors.attempt(() => requireDeclared(signing, bundle, names), undefined);
    } else {
      const fix = "correct the name, or remove the bundle from the file";
      errors.add([new AppError("not-found", `there is no folder bundles/${bundle}`, { where: own[0]?.where, fix })]);
    }
  }
  const added: OpenEntry[] = [];
  const lists = new Map<string, { variable: Variable; values: Map<string, string> }>();
  const selector = parseSelector(options.selector ?? "");
  const chosen = options.selector
    ? records.filter(({ labels }) => matchesLabels(selector, labels)).map(({ id }) => id)
    : options.site;
  for (const { bundle, name, site, where, read } of variables) {
    const variable = { bundle, name };
    const value = async (): Promise<string> => requireUsable(await read(), where, "correct it with `sops edit`");
    if (site === undefined) {
      await errors.attempt(async () => added.push(await readEntry(context, variable, options, value)), 0);
    } else if (chosen?.includes(site) ?? true) {
      const list = lists.get(variableOf(variable)) ?? { variable, values: new Map() };
      list.values.set(site, await errors.attempt(value, ""));
      lists.set(variableOf(variable), list);
    }
  }
  for (const { variable, values } of lists.values()) added.push(await readEntry(context, variable, options, values));
  const faults = errors.sorted();
  if (faults.length > 0) throw combineErrors(faults);
  const entries = added.map(({ entry }) => entry);
  noteSitesWithoutValue(context, before, entries, sites, options);
  const waiting = entries.filter((entry) => records.length > 0 && !records.some((record) => selects(entry, record)));
  for (const bundle of new Set(waiting.map((entry) => entry.bundle))) {
    context.print(`no selected site may run ${bundle} yet; \`skerry bundle add ${bundle}\` gives sites its values`);
  }
  return added;
}

/** A file can have bundles that no site runs yet, so only the sites themselves must exist. */
function requireSelection(records: readonly SelectedSite[], { selector = "", site = [] }: SetOptions): void {
  const fix = "correct it; `skerry site ls` lists the sites";
  const unknown = site.filter((id) => records.every((record) => record.id !== id));
  if (unknown.length > 0) throw new AppError("not-found", `there is no site ${unknown.join(", ")}`, { fix });
  const parsed = parseSelector(selector);
  if (records.length === 0 || records.some(({ labels }) => matchesLabels(parsed, labels))) return;
  throw new AppError("not-found", `no site has the labels ${selector}`, { fix });
}

function printSet(context: CliContext, entry: Entry, before: ValuesFile, after: ValuesFile, same: string[]): void {
  context.print(`set ${variableOf(entry)}: ${describeEntry(entry)}; readers: ${Object.keys(after.readers).join(", ")}`);
  const replaced = before.entries.filter(({ id }) => after.entries.every((each) => each.id !== id));
  context.print(replaced.map((each) => `this replaces ${describeEntry(each)}`));
  if (same.length === 0) return;
  context.printNotes("warning", [`${variableOf(entry)} stays the same at ${listFirst(same, NAMED_SITES)}`]);
}

/** Variables that were set in one command have the same seed. */
function splitSecrets(
  opened: readonly OpenEntry[],
  variables: readonly Variable[],
  added: readonly OpenEntry[],
): Harm[] {
  const isSet = ({ entry }: OpenEntry): boolean => variables.some((each) => isOf(each, entry));
  const seeds = new Set(opened.filter(isSet).map(({ content }) => content.seed));
  for (const { content } of added) seeds.delete(content.seed);
  return opened
    .filter((each) => !isSet(each) && seeds.has(each.content.seed))
    .map(({ entry }) => ({
      kind: "split-secret",
      subject: variableOf(entry),
      message: `${variableOf(entry)} has the same value and would keep the old one, so a client could no longer log in`,
      fix: `to change both, run this with --also ${variableOf(entry)}`,
    }));
}

/** Finds a misspelt name before it is in thousands of records. */
async function requireDeclared(
  { context, checkout }: SigningContext,
  bundle: string,
  names: readonly string[],
): Promise<void> {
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
  const unknown = names.filter((name) => !declared.includes(name));
  if (unknown.length === 0) return;
  throw new AppError("variable", `${bundle} has no secret variable ${unknown.join(", ")}`, {
    where,
    fix: `correct the name, or write \`secretVariables: [${[...declared, ...unknown].join(", ")}]\``,
  });
}

function newId(): string {
  return randomBytes(8).toString("hex");
}

/** `read` gives one value, or holds one for each site. The returned entry is not encrypted yet. */
async function readEntry(
  context: CliContext,
  variable: Variable,
  { selector = "", site: named, random, fromFile, from, return: mayReturn }: SetOptions,
  read: (() => Promise<string>) | ReadonlyMap<string, string> = () => readValue(context, variable.name, fromFile),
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
  if (typeof read !== "function") return list(read);
  if (from !== undefined) return list(parseValueList(await readText(context.path(from)), from, variable.name));
  const parsed = parseSelector(selector);
  const value = random ? null : await read();
  if (named !== undefined) return list(new Map(named.map((id) => [id, value ?? randomValue(seed, id)])));
  const entry: Entry = { ...common, kind: value === null ? "random" : "shared", selector: parsed };
  return { entry, content: { seed, ...(value !== null && { value }) } };
}

async function readValue(context: CliContext, name: string, file: string | undefined): Promise<string> {
  if (file !== undefined) return parseValue(await readBytes(context.path(file)), file);
  return parseValue((await context.readHidden?.(`${name}: `)) ?? Buffer.alloc(0), "standard input");
}

/** `joining` are the sites of join batches that have no record yet, and may wait for the value. */
function requireSites(
  context: CliContext,
  entry: Entry,
  { signed, joining }: { signed: readonly SignedSite[]; joining: ReadonlySet<string> },
  { from }: SetOptions,
): void {
  const selected = signed.filter(({ record }) => selects(entry, record)).map(({ record }) => record.id);
  const named = new Set(entry.kind === "list" ? entry.sites : []);
  const ids = new Set(selected).union(named.intersection(joining));
  const others = [...named.difference(ids)];
  const fix = `correct it, or let sites run the bundle: \`skerry bundle add ${entry.bundle}\``;
  if (from === undefined && others.length > 0) {
    throw new AppError("not-found", `there is no site ${others.join(", ")} that may run ${entry.bundle}`, { fix });
  }
  // The list's ids are not printed, because they would be secret values if the columns are swapped.
  if (ids.size === 0 && (signed.length > 0 || from !== undefined)) {
    throw new AppError("not-found", `this selects no site that may run ${entry.bundle}`, { where: from, fix });
  }
  if (others.length > 0) {
    context.printNotes("left out", [
      `${others.join(", ")}: they get their values once a record lets them run ${entry.bundle}`,
    ]);
  }
}

function noteSitesOutOfScope(
  context: CliContext,
  file: ValuesFile,
  entries: readonly Entry[],
  all: readonly SignedSite[],
): void {
  for (const [bundle, own] of Map.groupBy(entries, (entry) => entry.bundle)) {
    const outside = all.filter(({ record }) =>
      own.some((entry) => selects(entry, record) && !isInScopeOf(file, entry, record)),
    );
    if (outside.length > 0) context.printNotes("left out", [`${nameSites(outside)}: not in the scope of ${bundle}`]);
  }
}

function noteSitesWithoutValue(
  context: CliContext,
  before: ValuesFile,
  entries: readonly Entry[],
  all: readonly SignedSite[],
  { from }: SetOptions,
): void {
  // A row may be missing or misspelt, and after a leak each such site matters.
  for (const entry of entries.filter(({ noReturn }) => from !== undefined || noReturn)) {
    const keeping = all.filter(
      ({ record }) => !selects(entry, record) && entriesFor(before, record).some((each) => isOf(each, entry)),
    );
    if (keeping.length === 0) continue;
    context.printNotes("warning", [`these sites keep their old value of ${variableOf(entry)}: ${nameSites(keeping)}`]);
  }
  const withoutBox = all.filter(
    ({ record }) => record.box === undefined && entries.some((each) => selects(each, record)),
  );
  if (withoutBox.length === 0) return;
  const advice = "add the key that the agent logs, then run `skerry site sign` and `skerry secret sign`";
  context.printNotes("left out", [`${nameSites(withoutBox)}: the record has no \`box\`; ${advice}`]);
}
