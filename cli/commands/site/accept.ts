import { join } from "node:path";
import type { Command } from "commander";
import type { JoinList } from "../../../shared/contract/api/joins.ts";
import type { SiteRecord } from "../../../shared/contract/documents/site-record.ts";
import { secretsOf } from "../../../shared/contract/documents/site-secrets.ts";
import { AppError } from "../../../shared/errors.ts";
import { listFirst } from "../../../shared/list-first.ts";
import { type OutputOption, wantsData } from "../../../shared/output/option.ts";
import { shellLine } from "../../../shared/shell-line.ts";
import { combineErrors } from "../../build/error-list.ts";
import { type CommitOptions, openSigningContext, type SigningContext } from "../../checkout/signing-context.ts";
import type { CliContext } from "../../context.ts";
import { type JoiningSecrets, joiningSecrets } from "../../features/secrets/joining-sites.ts";
import { HubClient, type HubOptions } from "../../hub-client.ts";
import { type AcceptPlan, describeMachine, exitCodeOf, mergePlans, planAccept } from "../../join/accept-plan.ts";
import { type Candidates, candidateByWords, candidatesOfBatch } from "../../join/candidates.ts";
import { formerKeys } from "../../join/former-keys.ts";
import { listJoinBatches, readFleetList, readJoinBatch } from "../../join/join-files.ts";
import { draftFor, draftOf, reachedFloors, rowOf } from "../../join/site-drafts.ts";
import type { ListedSite } from "../../join/site-list.ts";
import {
  type DraftChange,
  type DraftOptions,
  nameSites,
  publishDrafts,
  readSites,
  requireNoDraftEdits,
} from "../../records/change-records.ts";
import { siteIdsInRepository } from "../../records/named-sites.ts";
import { lackingColumns, requireAcceptedValues } from "../../release/checks/refused-values.ts";
import { type GroupKeyOption, readGroupKeys, withGroupKeyOption } from "../../sign/group-keys.ts";
import { type RootChain, readRootChain } from "../../sign/root-chain.ts";
import { readText } from "../../sign/signed-files.ts";
import { readSiteRecord } from "../../sign/write-site-records.ts";
import { withPersonOptions } from "../options.ts";
import { withCommitOptions } from "../release.ts";

interface RecordOptions extends CommitOptions {
  as?: string;
}

interface AcceptOptions extends RecordOptions, GroupKeyOption, HubOptions, OutputOption {
  batch?: string;
  words?: string;
  from?: string;
  withSecrets?: true;
}

/** At most this many missing sites are named. */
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
  withAcceptOptions(replace).action(async (sites: string[], options: AcceptOptions) =>
    acceptSites(context, await siteIdsInRepository(context, sites), options, true),
  );
}

export function addRetireCommand(command: Command, context: CliContext): void {
  const retire = command
    .command("retire <site...>")
    .description("close sites: they keep what they run, and get nothing new")
    .requiredOption("--reason <text>", "reason, for the commit");
  withRecordOptions(retire).action(async (typed: string[], options: RecordOptions & { reason: string }) => {
    const signing = await openSigningContext(context, { push: false, ...options });
    const ids = await siteIdsInRepository(context, typed);
    const { newest } = await readRootChain(signing.checkout.repository.folder);
    const { sites, faults } = await readSites(
      signing.checkout.repository,
      newest,
      new Set(ids),
      signing.context.progress,
    );
    if (faults.size > 0) throw combineErrors([...faults.values()]);
    const records = new Map(sites.map(({ record }) => [record.id, record]));
    const unknown = ids.find((id) => !records.has(id));
    if (unknown !== undefined) {
      throw new AppError("not-found", `there is no site ${unknown}`, { where: `sites/${unknown}.json` });
    }
    context.print(`retire ${nameSites(sites)}`);
    const changes = sites.map(({ record }) => ({ record, draft: { ...draftOf(record), retired: true } }));
    await signAndPublish(signing, changes, options, {
      subject: `Retire ${ids.join(", ")}: ${options.reason}`,
      nextSigner: signing.checkout.continuation(
        shellLine("skerry", "site", "retire", ...ids, "--reason", options.reason),
      ),
      groupKeys: new Map(),
      secretsOf: ({ id }) => Promise.resolve(secretsOf(records.get(id) ?? { values: {} })),
    });
  });
}

function withRecordOptions(command: Command): Command {
  return withCommitOptions(command)
    .option("--as <name>", "name of the key (default: its name in the root)")
    .option("--push", "also push the commit to main");
}

async function signAndPublish(
  signing: SigningContext,
  changes: readonly DraftChange[],
  { key, as }: RecordOptions,
  options: DraftOptions,
): Promise<void> {
  await requireNoDraftEdits(signing, changes);
  await requireAcceptedValues(signing.checkout.repository.folder, changes);
  if (signing.dryRun) return signing.context.print("dry run: nothing was changed");
  const root = (await readRootChain(signing.checkout.repository.folder)).newest.document;
  await signing.keys.require({ root, role: root.roles.site }, "a site record", key === undefined ? "usage" : "key");
  await publishDrafts(signing, changes, { ...options, as });
  signing.context.print(`signed site records: ${changes.length}`);
}

function withAcceptOptions(command: Command): Command {
  return withPersonOptions(withGroupKeyOption(withRecordOptions(command)))
    .option("--batch <name>", "machines with the join files of this batch")
    .option("--words <words>", "the eight words that one machine without a join file shows")
    .option("--with-secrets", "also sites that get secrets, and whose join file is not for them alone");
}

async function acceptSites(
  context: CliContext,
  ids: readonly string[],
  options: AcceptOptions,
  replace: boolean,
): Promise<void> {
  const signing = await openSigningContext(context, { push: false, ...options });
  const { folder } = signing.checkout.repository;
  const roots = await readRootChain(folder);
  const hub = new HubClient(context, options);
  const { requests } = await hub.joins();
  const candidates = await findCandidates(signing, roots, requests, ids, options, replace);
  const listed = new Set(candidates.flatMap(({ sites }) => sites.map(({ site }) => site)));
  const unknown = ids.find((id) => !listed.has(id));
  if (unknown !== undefined) {
    throw new AppError("usage", `no list has the site ${unknown}`, { fix: "correct the name, or the list in joins/" });
  }
  const only = new Set(ids);
  const { sites, faults } = await readSites(
    signing.checkout.repository,
    roots.newest,
    listed,
    signing.context.progress,
  );
  const signed = new Map(sites.map(({ record }) => [record.id, record]));
  // A record that still waits for a signer also keeps other machines out.
  const records = new Map(signed);
  for (const id of [...listed].filter((each) => !signed.has(each))) {
    const record = await readSiteRecord(join(folder, "sites", `${id}.json`));
    if (record !== null) records.set(id, record);
  }
  const wanted = [...records.values()].filter(({ id }) => only.size === 0 || only.has(id));
  const replaced = await formerKeys(folder, replace ? wanted : []);
  const { newValues, lacksSecrets, ...secrets } = await joiningSecrets(context, folder, roots, records);
  const lacksAt = await lackingColumns(folder);
  const lacks = (row: ListedSite): string[] => lacksAt({ ...row, id: row.site });
  const planOptions = {
    newValues,
    lacks,
    lacksSecrets,
    records,
    only,
    replace,
    replaced,
    withSecrets: options.withSecrets === true,
  };
  const plan = mergePlans(
    candidates.map((each) => planAccept(replace ? asRecorded(each, records) : each, planOptions)),
  );
  if (wantsData(options.output)) context.printData(jsonOf(plan));
  else printPlan(context, plan, newValues);
  const isRerun = replace ? (await formerKeys(folder, wanted, 1)).size > 0 : wanted.length > 0;
  context.setExitCode(exitCodeOf(plan, isRerun));
  if (options.dryRun || plan.accepted.length === 0) return;
  // `accept` tolerates a record without signatures, because it takes nothing from that record and
  // may have written it itself.
  const refusals = plan.accepted
    .flatMap(({ row }) => faults.get(row.site) ?? [])
    .filter(({ code }) => replace || code !== "signature");
  if (refusals.length > 0) throw combineErrors(refusals);
  const known = replace ? await hub.fleet() : null;
  const changes = plan.accepted.map((accepted) => {
    const record = signed.get(accepted.row.site);
    return {
      record,
      draft: draftFor(accepted, record && known ? { ...record, floors: reachedFloors(record, known) } : record),
    };
  });
  const one = changes.length === 1 ? changes[0]?.draft.id : undefined;
  const what = one === undefined ? `${changes.length} sites` : `site ${one}`;
  const source = options.batch === undefined ? "" : ` of ${options.batch}`;
  await signAndPublish(signing, changes, options, {
    subject: `${replace ? "Replace the machines of" : "Accept"} ${what}${source}`,
    // The next signer does not have the folder joins/.
    nextSigner: [...signing.checkout.pullCommands, `skerry site sign sites/${one ?? "*"}.yaml`, "skerry publish"],
    groupKeys: await readGroupKeys(options, context.path),
    ...secrets,
  });
}

async function findCandidates(
  { context: { path, printNotes }, checkout }: SigningContext,
  { chain }: RootChain,
  requests: JoinList["requests"],
  ids: readonly string[],
  { batch, words, from }: AcceptOptions,
  replace: boolean,
): Promise<Candidates[]> {
  const { folder } = checkout.repository;
  if (words !== undefined) {
    const [id = ""] = ids;
    if (ids.length !== 1)
      throw new AppError("usage", "--words are of one machine", { fix: "name its site before them" });
    const record = await readSiteRecord(join(folder, "sites", `${id}.json`));
    const list = from === undefined ? [] : await readFleetList(folder, await readText(path(from)), from);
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
  const batches = await Promise.all(names.map((name) => readJoinBatch(folder, name)));
  // `replace` prints no notes about columns, because it takes the labels from the record.
  if (!replace)
    printNotes(
      "column",
      batches.flatMap(({ notes }) => notes),
    );
  return batches.map((each) => candidatesOfBatch(each, requests, chain));
}

/** A replacement machine gets the labels, values, bundles and groups that its site had. */
function asRecorded(candidates: Candidates, records: ReadonlyMap<string, SiteRecord>): Candidates {
  const sites = candidates.sites.map((row) => {
    const record = records.get(row.site);
    const { values: _, ...machine } = row;
    return record === undefined ? row : { ...machine, ...rowOf(record) };
  });
  return { ...candidates, sites };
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
    context.print(`no machine has asked yet to be ${listFirst(missing, NAMED)}`);
  }
  if (accepted.length === 0) context.print("no site to accept");
}
