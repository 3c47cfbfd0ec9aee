import type { Command } from "commander";
import { type SiteRecord, siteRecord } from "../../shared/documents/site-record.ts";
import { AppError } from "../../shared/errors.ts";
import type { CliContext } from "../context.ts";
import { valueAt } from "../secrets/entry-content.ts";
import { exposureOf, sitesByEntry } from "../secrets/exposure.ts";
import { readValuesFile, versionsOf } from "../secrets/read-values-file.ts";
import { sealerOf } from "../secrets/seal-records.ts";
import { describeEntry, isOf, type Variable, variableOf } from "../secrets/values-file.ts";
import { readSiteRecords } from "../sign/write-site-records.ts";
import { type OutputOption, openFleet, outputOption } from "./options.ts";

interface SiteOption {
  site?: string;
}

export function addSecretInspectCommands(command: Command, context: CliContext): void {
  command
    .command("ls")
    .description("list the secret variables and their readers, without the values")
    .option("--site <id>", "all secrets that this site has ever had, and which of them are still in use")
    .addOption(outputOption())
    .action(({ site, output }: SiteOption & OutputOption) =>
      site === undefined ? listEntries(context, output) : listOfSite(context, site, output),
    );
  command
    .command("get <bundle> <NAME>")
    .description("print the values of a secret variable in plain text, as CSV")
    .option("--site <id>", "print only the value of this site")
    .action((bundle: string, name: string, { site }: SiteOption) => printValues(context, { bundle, name }, site));
}

async function readFleet(context: CliContext) {
  const { repository, ...roots } = await openFleet(context);
  const { folder } = repository;
  const records = await readSiteRecords(folder);
  const active = records.filter(({ retired }) => retired !== true);
  return { folder, file: await readValuesFile(folder, roots, ["HEAD"]), records, active };
}

async function listEntries(context: CliContext, output: OutputOption["output"]): Promise<void> {
  const { file, active } = await readFleet(context);
  const entries = [...sitesByEntry(file, active)].toSorted(([a], [b]) => variableOf(a).localeCompare(variableOf(b)));
  if (output === "json") {
    const values = entries.map(([{ bundle, name, kind, setAt, knownTo = [] }, sites]) => ({
      bundle,
      name,
      kind,
      setAt,
      knownTo,
      sites,
    }));
    return context.printJson({ readers: file.readers, values });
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

async function listOfSite(context: CliContext, site: string, output: OutputOption["output"]): Promise<void> {
  const { folder, file, records } = await readFleet(context);
  const versions = await versionsOf(folder, `sites/${site}.json`, "--all");
  const history = [...records.filter(({ id }) => id === site), ...versions.flatMap(({ bytes }) => recordIn(bytes))];
  if (history.length === 0) throw new AppError("not-found", `there is no site ${site}`, { fix: "run `git pull`" });
  const values = exposureOf(site, history, file, records);
  const groups = [...new Set(history.flatMap((record) => Object.keys(record.groups)))].toSorted();
  if (output === "json") return context.printJson({ site, values, groups });
  const rows = values.map(({ bundle, name, stillAt }) => {
    const others = stillAt.filter((id) => id !== site).length;
    const shared = `yes, at ${others} other site${others === 1 ? "" : "s"}`;
    return [bundle, name, others > 0 ? shared : stillAt.length > 0 ? "yes, only here" : "no"];
  });
  if (rows.length === 0) context.print(`${site} never had a secret variable`);
  else context.printTable([["BUNDLE", "NAME", "STILL SET"], ...rows]);
  if (groups.length > 0) context.print(`it had the keys of these groups of SOPS files: ${groups.join(", ")}`);
}

function recordIn(bytes: Buffer): SiteRecord[] {
  try {
    return [siteRecord.parse(JSON.parse(bytes.toString()))];
  } catch {
    return [];
  }
}

async function printValues(context: CliContext, variable: Variable, site: string | undefined): Promise<void> {
  const { file, active } = await readFleet(context);
  const sealer = sealerOf(context, file);
  const values: [site: string, value: string][] = [];
  for (const [entry, sites] of sitesByEntry(
    file,
    active.filter(({ id }) => site === undefined || id === site),
  )) {
    for (const id of isOf(entry, variable) ? sites : [])
      values.push([id, valueAt(entry, await sealer.open(entry), id)]);
  }
  const [first] = values;
  if (first === undefined) {
    throw new AppError("not-found", `${variableOf(variable)} has no value at ${site ?? "any site"}`, {
      fix: "see `skerry secret ls`",
    });
  }
  if (site !== undefined) return context.printAsIs(first[1].replace(/\n$/, ""));
  const rows = values.map(([id, value]) => `${id},"${value.replaceAll('"', '""')}"`).toSorted();
  context.printAsIs([`site,${variable.name}`, ...rows].join("\n"));
}
