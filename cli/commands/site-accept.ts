import { join } from "node:path";
import type { Command } from "commander";
import type { JoinList } from "../../hub/common/contract/joins.ts";
import type { SiteRecord } from "../../shared/documents/site-record.ts";
import { AppError } from "../../shared/errors.ts";
import type { CliContext } from "../context.ts";
import { HubClient, type HubOptions } from "../hub-client.ts";
import { type AcceptPlan, describeMachine, exitCodeOf, mergePlans, planAccept } from "../join/accept-plan.ts";
import { type Candidates, candidateByWords, candidatesOfBatch } from "../join/candidates.ts";
import { formerKeys } from "../join/former-keys.ts";
import { listJoinBatches, readJoinBatch } from "../join/join-files.ts";
import { publishSites } from "../join/publish-sites.ts";
import { draftFor, draftOf, reachedFloors, rowOf } from "../join/site-drafts.ts";
import { readSiteList } from "../join/site-list.ts";
import { type JoiningSecrets, joiningSecrets } from "../secrets/joining-sites.ts";
import { keptSecrets } from "../secrets/seal-records.ts";
import { type GroupKeyOption, readGroupKeys, withGroupKeyOption } from "../sign/group-keys.ts";
import { readText } from "../sign/signed-files.ts";
import { readFleetLabels, readSiteRecord } from "../sign/write-site-records.ts";
import { type OutputOption, openFleet, type SigningOptions, withPersonOptions, withSigningOptions } from "./options.ts";

interface AcceptOptions extends SigningOptions, GroupKeyOption, HubOptions, OutputOption {
  batch?: string;
  words?: string;
  from?: string;
  withSecrets?: true;
  dryRun?: true;
}

/** So many missing sites are named. */
const NAMED = 10;

export function addAcceptCommands(command: Command, context: CliContext): void {
  const accept = command
    .command("accept [site...]")
    .description("check the machines that ask to join, and sign, commit and publish their site records");
  withAcceptOptions(accept)
    .option("--from <sites.csv>", "with --words: list that has the site")
    .action((sites: string[], options: AcceptOptions) => acceptSites(context, sites, options, false));
  const replace = command
    .command("replace <site...>")
    .description("give a site the keys of a new machine; the site keeps its labels, values and floors");
  withAcceptOptions(replace).action((sites: string[], options: AcceptOptions) =>
    acceptSites(context, sites, options, true),
  );
}

interface RetireOptions extends SigningOptions {
  reason: string;
}

export function addRetireCommand(command: Command, context: CliContext): void {
  const retire = command
    .command("retire <site...>")
    .description("close sites: they keep what they run, and get nothing new")
    .requiredOption("--reason <text>", "reason, for the commit");
  withSigningOptions(retire).action(async (sites: string[], { reason, ...options }: RetireOptions) => {
    const fleet = await openFleet(context);
    const records = await readRecords(fleet.repository.folder, sites);
    const drafts = sites.map((site) => {
      const record = records.get(site);
      if (record !== undefined) return { ...draftOf(record), retired: true };
      throw new AppError("not-found", `there is no site ${site}`, {
        where: `sites/${site}.json`,
        fix: "run `git pull`",
      });
    });
    const message = `Retire ${sites.join(", ")}: ${reason}`;
    const secretsOf = keptSecrets(context, fleet.repository.folder, fleet);
    await context.progress.during(
      "signing and publishing",
      () => publishSites(context, fleet, drafts, { ...options, groupKeys: new Map(), secretsOf, message }),
      { mayPrompt: true },
    );
  });
}

function withAcceptOptions(command: Command): Command {
  return withPersonOptions(withGroupKeyOption(withSigningOptions(command)))
    .option("--batch <name>", "machines with the join files of this batch")
    .option("--words <words>", "the eight words that one machine without a join file shows")
    .option("--with-secrets", "also sites that get secrets, and whose join file is not for them alone")
    .option("--dry-run", "show what would be signed, and change nothing");
}

async function acceptSites(
  context: CliContext,
  ids: readonly string[],
  options: AcceptOptions,
  replace: boolean,
): Promise<void> {
  const fleet = await openFleet(context);
  const { folder } = fleet.repository;
  const hub = new HubClient(context, options);
  const { requests } = await hub.joins();
  const candidates = await findCandidates(context, fleet, requests, ids, options, replace);
  const listed = new Set(candidates.flatMap(({ sites }) => sites.map(({ site }) => site)));
  const unknown = ids.find((id) => !listed.has(id));
  if (unknown !== undefined) {
    throw new AppError("usage", `no list has the site ${unknown}`, { fix: "correct the name, or the list in joins/" });
  }
  const records = await readRecords(folder, [...listed]);
  const only = new Set(ids);
  const wanted = [...records.values()].filter(({ id }) => only.size === 0 || only.has(id));
  const replaced = await formerKeys(folder, replace ? wanted : []);
  const { newValues, secretsOf } = await joiningSecrets(context, folder, fleet, records, replace);
  const planOptions = { newValues, records, only, replace, replaced, withSecrets: options.withSecrets === true };
  const plan = mergePlans(
    candidates.map((each) => planAccept(replace ? asRecorded(each, records) : each, planOptions)),
  );
  if (options.output === "json") context.printJson(jsonOf(plan));
  else printPlan(context, plan, newValues);
  const isRerun = replace ? (await formerKeys(folder, wanted, 1)).size > 0 : wanted.length > 0;
  context.setExitCode(exitCodeOf(plan, isRerun));
  if (options.dryRun || plan.accepted.length === 0) return;
  if (replace) {
    const known = await hub.fleet();
    for (const [id, record] of records) records.set(id, { ...record, floors: reachedFloors(record, known) });
  }
  const drafts = plan.accepted.map((accepted) => draftFor(accepted, records.get(accepted.row.site)));
  const [first] = drafts;
  const subject = drafts.length === 1 ? `site ${first?.id}` : `${drafts.length} sites`;
  const source = options.batch === undefined ? "" : ` of ${options.batch}`;
  const message = `${replace ? "Replace the machines of" : "Accept"} ${subject}${source}`;
  const groupKeys = await readGroupKeys(options, context.path);
  await context.progress.during(
    "signing and publishing",
    () => publishSites(context, fleet, drafts, { ...options, groupKeys, secretsOf, message }),
    { mayPrompt: true },
  );
}

async function findCandidates(
  { path }: CliContext,
  { repository: { folder }, chain }: Awaited<ReturnType<typeof openFleet>>,
  requests: JoinList["requests"],
  ids: readonly string[],
  { batch, words, from }: AcceptOptions,
  replace: boolean,
): Promise<Candidates[]> {
  if (words !== undefined) {
    const [id = ""] = ids;
    if (ids.length !== 1)
      throw new AppError("usage", "--words are of one machine", { fix: "name its site before them" });
    const record = await readSiteRecord(join(folder, "sites", `${id}.json`));
    const list =
      from === undefined ? [] : readSiteList(await readText(path(from)), from, await readFleetLabels(folder));
    const row = list.find(({ site }) => site === id) ?? (record === null ? undefined : rowOf(record));
    if (row !== undefined) return [candidateByWords(row, words, requests, chain)];
    throw new AppError("usage", `nothing says which bundles ${id} runs`, {
      fix: "add --from sites.csv, a list with the columns site and bundles and a line for it",
    });
  }
  const names = batch === undefined && replace ? await listJoinBatches(folder) : [batch ?? ""];
  if (names.includes("") || names.length === 0) {
    throw new AppError("usage", "nothing says which machines are meant", {
      fix: 'add --batch NAME, or --words "..." for one machine without a join file',
    });
  }
  return Promise.all(names.map(async (name) => candidatesOfBatch(await readJoinBatch(folder, name), requests, chain)));
}

/** A replaced machine gets what its site had. */
function asRecorded(candidates: Candidates, records: ReadonlyMap<string, SiteRecord>): Candidates {
  const sites = candidates.sites.map((row) => {
    const record = records.get(row.site);
    return record === undefined ? row : { ...row, ...rowOf(record) };
  });
  return { ...candidates, sites };
}

async function readRecords(folder: string, ids: readonly string[]): Promise<Map<string, SiteRecord>> {
  const records = new Map<string, SiteRecord>();
  for (const id of ids) {
    const record = await readSiteRecord(join(folder, "sites", `${id}.json`));
    if (record !== null) records.set(id, record);
  }
  return records;
}

function jsonOf({ accepted, ...rest }: AcceptPlan): object {
  return { accepted: accepted.map(({ row, box }) => ({ ...row, machine: box.statement })), ...rest };
}

function printPlan(
  context: CliContext,
  { accepted, alarms, waiting, missing }: AcceptPlan,
  newValues: JoiningSecrets["newValues"],
): void {
  const rows = accepted.map(({ row, box }) => [
    row.site,
    describeMachine(box.statement),
    box.firstSeen,
    row.bundles.join(" "),
    [...row.groups, ...newValues({ row, box })].join(" ") || "-",
  ]);
  if (rows.length > 0) context.printTable([["SITE", "MACHINE", "ASKED", "BUNDLES", "SECRETS"], ...rows]);
  context.printNotes(
    "alarm",
    alarms.map(({ message }) => message),
  );
  context.print(waiting.map(({ message }) => message));
  if (missing.length > 0) {
    const more = missing.length > NAMED ? ` and ${missing.length - NAMED} more` : "";
    context.print(`no machine has asked yet to be ${missing.slice(0, NAMED).join(", ")}${more}`);
  }
  if (accepted.length === 0) context.print("no site to accept");
}
