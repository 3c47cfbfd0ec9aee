import type { Command } from "commander";
import type { SiteRecord } from "../../../shared/contract/documents/site-record.ts";
import { AppError, formatError } from "../../../shared/errors.ts";
import { type OutputOption, outputOption, wantsData } from "../../../shared/output/option.ts";
import type { CliContext } from "../../context.ts";
import { earlierFiles, earlierRecords, runningEntries } from "../../features/secrets/earlier-values.ts";
import { valueAt } from "../../features/secrets/entry-content.ts";
import { entriesInRecords, exposureOf, sitesByEntry } from "../../features/secrets/exposure.ts";
import { readValuesFile } from "../../features/secrets/read-values-file.ts";
import { sealerOf } from "../../features/secrets/seal-records.ts";
import {
  describeEntry,
  type Entry,
  isOf,
  NAMED_SITES,
  type ValuesFile,
  type Variable,
  variableOf,
} from "../../features/secrets/values-file.ts";
import type { HubOptions } from "../../hub-client.ts";
import { readSites } from "../../records/change-records.ts";
import { siteIdInRepository } from "../../records/named-sites.ts";
import type { RootChain } from "../../sign/root-chain.ts";
import { readSiteRecords } from "../../sign/write-site-records.ts";
import { withHubOptions } from "../options.ts";
import { openFleet } from "../signing.ts";

interface GetOptions extends SiteOption, HubOptions, OutputOption {
  running?: true;
}

interface Fleet {
  folder: string;
  roots: RootChain;
  file: ValuesFile;
  records: SiteRecord[];
  /** Holds the records of the sites that are not retired. */
  active: SiteRecord[];
}

interface SiteOption {
  site?: string;
}

export function addSecretInspectCommands(command: Command, context: CliContext): void {
  command
    .command("ls")
    .argument("[NAME]", "only the variables with this name, or those of this bundle")
    .description("list the secret variables and their readers, without the values")
    .option("--site <site>", "all secrets that this site has ever had, and which of them are still in use")
    .addOption(outputOption())
    .action(async (only: string | undefined, { site, output }: SiteOption & OutputOption) =>
      site === undefined
        ? listEntries(context, only, output)
        : listOfSite(context, await siteIdInRepository(context, site), only, output),
    );
  const get = command
    .command("get <bundle> <NAME>")
    .description("print the values of a secret variable in plain text, as CSV")
    .option("--site <site>", "print only the value of this site")
    .option("--running", "the values that the sites run now, as they have told the hub (default: those in Git)");
  withHubOptions(get).action(async (bundle: string, name: string, options: GetOptions) =>
    printValues(
      context,
      { bundle, name },
      { ...options, ...(options.site && { site: await siteIdInRepository(context, options.site) }) },
    ),
  );
}

/** A site's newest signed record is used, even if somebody has changed or deleted its file. */
async function readFleet(context: CliContext, only?: string): Promise<Fleet> {
  const { repository, ...roots } = await openFleet(context);
  const { folder } = repository;
  const { sites, faults } = await readSites(
    repository,
    roots.newest,
    only === undefined ? undefined : [only],
    context.progress,
  );
  const lost = [...faults.values()].filter(({ code }) => code === "record");
  context.printNotes("warning", lost.slice(0, NAMED_SITES).map(formatError));
  const unsigned = faults.size > lost.length ? (await readSiteRecords(folder)).filter(({ id }) => faults.has(id)) : [];
  const records = [
    ...new Map([...unsigned, ...sites.map(({ record }) => record)].map((each) => [each.id, each])).values(),
  ];
  const active = records.filter(({ retired }) => retired !== true);
  return { folder, roots, file: await readValuesFile(folder, roots, ["HEAD"]), records, active };
}

function named<T extends Variable>(variables: readonly T[], only: string | undefined): readonly T[] {
  if (only === undefined) return variables;
  const found = variables.filter((each) => [each.name, each.bundle, variableOf(each)].includes(only));
  if (found.length > 0) return found;
  throw new AppError("not-found", `no secret variable matches ${only}`, { fix: "leave the name out to list all" });
}

async function listEntries(
  context: CliContext,
  only: string | undefined,
  output: OutputOption["output"],
): Promise<void> {
  const { file, active } = await readFleet(context);
  const wanted = new Set(named(file.entries, only));
  const entries = [...sitesByEntry(file, active)]
    .filter(([entry]) => wanted.has(entry))
    .toSorted(([a], [b]) => variableOf(a).localeCompare(variableOf(b)));
  if (wantsData(output)) {
    const values = entries.map(([{ bundle, name, kind, setAt, knownTo = [] }, sites]) => ({
      bundle,
      name,
      kind,
      setAt,
      knownTo,
      sites,
    }));
    return context.printData({ readers: file.readers, values });
  }
  const rows = entries.map(([entry, sites]) => [
    entry.bundle,
    entry.name,
    String(sites.length),
    entry.setAt,
    describeEntry(entry) + (entry.knownTo === undefined ? "" : `; rotate it: known to ${entry.knownTo.join(", ")}`),
  ]);
  if (rows.length === 0) context.print("the fleet has no secret values");
  else context.printTable([["BUNDLE", "NAME", "SITES", "SET", "VALUE"], ...rows]);
  if (file.number > 0) context.print(`readers: ${Object.keys(file.readers).join(", ")}`);
}

async function listOfSite(
  context: CliContext,
  site: string,
  only: string | undefined,
  output: OutputOption["output"],
): Promise<void> {
  const fleet = await readFleet(context);
  const { folder, file, records } = fleet;
  const history = [...records.filter(({ id }) => id === site), ...(await earlierRecords(folder, site))];
  if (history.length === 0) throw new AppError("not-found", `there is no site ${site}`, { fix: "run `git pull`" });
  const had = entriesInRecords(history);
  const known = await valuesOfSite(context, fleet, site, had);
  const opened = had.length === 0 ? [] : await sealerOf(context, file).openReadable(file.entries);
  const values = named(exposureOf(site, { had, values: known }, file, opened, records), only);
  const groups = [...new Set(history.flatMap((record) => Object.keys(record.groups)))].toSorted();
  if (wantsData(output)) return context.printData({ site, values, groups });
  const rows = values.map(({ bundle, name, stillAt }) => {
    const others = stillAt.filter((id) => id !== site).length;
    const shared = `yes, at ${others} other site${others === 1 ? "" : "s"}`;
    return [bundle, name, others > 0 ? shared : stillAt.length > 0 ? "yes, only here" : "no"];
  });
  if (rows.length === 0) context.print(`${site} never had a secret variable`);
  else context.printTable([["BUNDLE", "NAME", "STILL SET"], ...rows]);
  if (groups.length > 0) context.print(`it had the keys of these groups of SOPS files: ${groups.join(", ")}`);
}

/**
 * Returns the values that a site got from these entries. Signatures do not matter, because a forged
 * entry can only add a value.
 */
async function valuesOfSite(
  context: CliContext,
  { folder, roots, file }: Fleet,
  site: string,
  had: readonly (Variable & { id: string })[],
): Promise<Set<string>> {
  const sealer = sealerOf(context, file);
  const ids = new Set(had.map(({ id }) => id));
  const [tried, read, values] = [new Set<string>(), new Set<string>(), new Set<string>()];
  for await (const { file: earlier } of earlierFiles(folder, roots)) {
    for (const entry of earlier.entries) {
      if (!ids.has(entry.id) || tried.has(entry.encrypted)) continue;
      tried.add(entry.encrypted);
      try {
        values.add(valueAt(entry, await sealer.open(entry), site));
        read.add(entry.id);
      } catch (error) {
        if (!(error instanceof AppError)) throw error;
      }
    }
  }
  const unread = new Set(had.flatMap((each) => (read.has(each.id) ? [] : variableOf(each))));
  if (unread.size > 0) {
    context.printNotes("warning", [
      `you cannot decrypt all that ${site} had of ${[...unread].join(", ")}, so "no" is wrong if somebody has set the same value again`,
    ]);
  }
  return values;
}

/** Returns the entry that each site runs. */
async function findRunning(
  context: CliContext,
  { folder, roots, file, active }: Fleet,
  { bundle, name }: Variable,
  options: GetOptions,
): Promise<[site: string, entry: Entry][]> {
  const running = await runningEntries(context, options, folder, roots, { bundle, site: options.site });
  const ids = active.flatMap(({ id: site }) => {
    const id = running.get(site)?.[name];
    return id === undefined ? [] : [{ site, id }];
  });
  const entries = new Map(file.entries.map((entry) => [entry.id, entry]));
  const missing = new Set(ids.flatMap(({ id }) => (entries.has(id) ? [] : id)));
  for await (const { file: earlier, isSigned } of earlierFiles(folder, roots)) {
    if (missing.size === 0) break;
    if (!earlier.entries.some(({ id }) => missing.has(id)) || !(await isSigned())) continue;
    for (const entry of earlier.entries) if (missing.delete(entry.id)) entries.set(entry.id, entry);
  }
  return ids.map(({ site, id }) => {
    const entry = entries.get(id);
    if (entry !== undefined) return [site, entry];
    throw new AppError("not-found", `no validly signed file in this clone has the value that ${site} runs`, {
      fix: "run `git pull`, or `git fetch --unshallow` in a shallow clone",
    });
  });
}

async function printValues(context: CliContext, variable: Variable, options: GetOptions): Promise<void> {
  const { site, output } = options;
  const fleet = await readFleet(context, site);
  const entries = options.running
    ? await findRunning(context, fleet, variable, options)
    : [...sitesByEntry(fleet.file, fleet.active)].flatMap(([entry, sites]) =>
        isOf(entry, variable) ? sites.map((id) => [id, entry] as const) : [],
      );
  const sealer = sealerOf(context, fleet.file);
  const values: [site: string, value: string][] = [];
  for (const [id, entry] of entries) values.push([id, valueAt(entry, await sealer.open(entry), id)]);
  const [first] = values;
  if (first === undefined) {
    throw new AppError("not-found", `${variableOf(variable)} has no value at ${site ?? "any site"}`, {
      fix: "see `skerry secret ls`",
    });
  }
  values.sort(([a], [b]) => (a < b ? -1 : 1));
  if (output === "json" || output === "yaml")
    return context.printData(values.map(([site, value]) => ({ site, value })));
  if (site !== undefined && output !== "csv") return context.printAsIs(first[1].replace(/\n$/, ""));
  // The usual CSV would change a password that begins with `=` or has a line break.
  const rows = values.map(([id, value]) => `${id},"${value.replaceAll('"', '""')}"`);
  context.printAsIs([`site,${variable.name}`, ...rows].join("\n"));
}
