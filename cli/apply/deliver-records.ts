/**
 * This file brings merged values to the sites. A site keeps using its old record until a run gives
 * it the new one, and a run gives each of its sites the whole newest record.
 */

import type { RunView } from "../../shared/contract/api/fleet.ts";
import type { BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import type { SiteRecord } from "../../shared/contract/documents/site-record.ts";
import { AppError } from "../../shared/errors.ts";
import { formatCount } from "../../shared/texts/labels.ts";
import { readHistory } from "../git/bundle-history.ts";
import { changesByCommit, commitsOf, type DocumentChange, writtenContents } from "../git/document-history.ts";
import { HubClient } from "../hub-client.ts";
import { querySites } from "../inspect/site-query.ts";
import { waitForRecords } from "../inspect/wait-for-records.ts";
import { deliveryByRun, isUnderWay } from "../records/next-run.ts";
import { rendersDifferently } from "../records/relabel.ts";
import { RECORD_BRANCHES } from "../sign/lost-documents.ts";
import { attempt, type Comparison, someOf } from "./comparison.ts";
import { parseRecord, valuesAt } from "./folder-history.ts";
import { RunPreview } from "./run-preview.ts";
import type { RecordState } from "./signed-documents.ts";
import { isSelected } from "./site-moves.ts";

/** A record gets its time from the signer's clock, and reaches the hub somewhat later. */
const CLOCK_SLACK_MS = 300_000;

export async function deliverRecords(
  comparison: Comparison,
  states: ReadonlyMap<string, RecordState>,
  runs: RunPreview,
): Promise<void> {
  const { signing, hub, changed, catchesUp, rollouts } = comparison;
  const { repository } = signing.checkout;
  const isEdited = ({ before, record }: RecordState): boolean => before !== null && before !== record;
  // A pull request that changes no site needs none of this, which is slow in a large fleet.
  if ((hub === null || changed.size > 0) && ![...states.values()].some(isEdited)) return;
  const lastRuns = await hub?.readRuns();
  let running: RunningRecords | undefined;
  for (const { name, file, spec } of rollouts.filter((each) => !runs.starting.has(each.name))) {
    const history = await attempt(comparison, [file], () => readHistory(repository, spec.bundle));
    const manifest = history?.versions.find((each) => each.manifest.version === spec.version)?.manifest;
    if (manifest === undefined) continue;
    const served = [...states.values()].filter(({ record }) => isSelected(spec, record));
    const merged = served.filter((state) => isEdited(state) && differs(manifest, state.before, state));
    const run = lastRuns?.findLast((each) => each.rollout === name);
    if (hub === null || run === undefined) {
      wait(
        comparison,
        name,
        idsOf(merged),
        hub === null ? "only an operator of the hub can start a run" : "the rollout has no run",
      );
      continue;
    }
    running ??= await readRunningRecords(repository.folder, hub.client, states);
    const records = running.get(spec.bundle);
    const isOutdated = (state: RecordState): boolean => differs(manifest, records?.get(state.record.id) ?? null, state);
    const isCarried = carriedBy(run);
    // These sites lack an earlier change, such as a password that was set for later, or the value
    // of a cancelled job.
    const others = served
      .filter(isOutdated)
      .filter(({ before }) => before !== null && isOutdated({ before, record: before }) && !isCarried(before));
    const hasEnded = run.verbs.includes("start");
    const due = merged.filter((state) => !hasEnded || isOutdated(state));
    const reverted = new Set(run.revertedValues).difference(new Set(idsOf(due)));
    if (hasEnded && reverted.size > 0) {
      const rest = idsOf([...new Set([...due, ...others])]).filter((id) => !reverted.has(id));
      wait(comparison, name, rest, `a run would also bring reverted values to ${someOf([...reverted])}`);
      noteRevertedValues(comparison, name, [...reverted]);
      continue;
    }
    if (!catchesUp) {
      if (due.length > 0) await deliver(comparison, hub, run, idsOf(due), idsOf(others));
      else if (hasEnded) wait(comparison, name, idsOf(others), "no run has brought them yet");
      continue;
    }
    // A run that is under way brings the newest records by itself.
    if (!hasEnded) continue;
    const secretsIn = (record: SiteRecord): object => valuesAt(record, spec.bundle).secrets;
    const withSecret = others.filter(
      ({ before }) => before && !equalJson(secretsIn(records?.get(before.id) ?? before), secretsIn(before)),
    );
    // If the last run has already tried these records, a job must not start it again each hour.
    const isNew =
      due.length > 0 ||
      others.some(({ record }) => Date.parse(record.createdAt) >= Date.parse(run.startedAt) - CLOCK_SLACK_MS);
    const sites = idsOf([...new Set([...due, ...others])]);
    if (withSecret.length > 0)
      wait(
        comparison,
        name,
        sites,
        `a run would bring a secret to ${someOf(idsOf(withSecret))} that may have been set for later`,
      );
    else if (isNew) await deliver(comparison, hub, run, sites, []);
    else wait(comparison, name, sites, `the run ${run.id} has not brought them`);
  }
}

function idsOf(states: readonly RecordState[]): string[] {
  return states.map(({ record }) => record.id);
}

/** Returns true if the version gives the site other objects with its new record than with `old`. */
function differs(manifest: BundleManifest, old: SiteRecord | null, { record, entries }: RecordState): boolean {
  if (old === null || (old === record && entries === undefined) || manifest.remove === true) return false;
  const { name } = manifest;
  return (
    rendersDifferently(manifest, old.labels, record.labels) ||
    !equalJson(valuesAt(old, name), valuesAt(record, name, entries))
  );
}

/** A site that has missed the last run gets its record of that time anyway, when it is back. */
function carriedBy({ phase, waves, startedAt }: RunView): (record: SiteRecord) => boolean {
  const late = new Set(
    waves.flatMap(({ sites }) => sites.flatMap(({ site, outcome }) => (outcome === "succeeded" ? [] : site))),
  );
  return ({ id, createdAt }) => phase === "completed" && late.has(id) && Date.parse(createdAt) <= Date.parse(startedAt);
}

function pathsOf(sites: readonly string[]): string[] {
  return sites.flatMap((id) => [`sites/${id}.yaml`, `sites/${id}.json`]);
}

function wait({ notice }: Comparison, rollout: string, sites: readonly string[], why: string): void {
  if (sites.length === 0) return;
  const command = `skerry rollout start ${rollout} --records-only --reason TEXT`;
  notice(
    "waiting",
    pathsOf(sites),
    `the new values for ${rollout} wait at ${someOf(sites)}, because ${why}. The next release brings them, or \`${command}\``,
  );
}

function noteRevertedValues({ notice }: Comparison, rollout: string, sites: readonly string[]): void {
  const command = `skerry rollout start ${rollout} --records-only --reason TEXT`;
  notice(
    "waiting",
    pathsOf(sites),
    `the newest values for ${rollout} were reverted at ${someOf(sites)}, so no release brings them. Set other values, or try these again with \`${command}\``,
  );
}

async function deliver(
  comparison: Comparison,
  { client, rollouts }: NonNullable<Comparison["hub"]>,
  run: RunView,
  sites: readonly string[],
  others: readonly string[],
): Promise<void> {
  const { context, checkout } = comparison.signing;
  const { id, rollout, phase } = run;
  if (isUnderWay(run))
    return comparison.notice("waiting", pathsOf(sites), `${rollout} has new values. ${deliveryByRun(run, sites)}`);
  if (phase !== "completed") return wait(comparison, rollout, sites, `the run ${id} is ${phase}`);
  if (rollouts.some(({ name, isStopped }) => name === rollout && isStopped))
    return wait(comparison, rollout, sites, "its version is stopped");
  if (others.length > 0)
    return wait(
      comparison,
      rollout,
      sites,
      `a run would also bring earlier changes of values or secrets to ${someOf(others)}`,
    );
  await comparison.step({
    title: `bring the new values for ${run.bundle} to ${someOf(sites)}`,
    effects: [`${rollout}: ${formatCount(sites.length, "site")}, in the waves and windows of its last run`],
    paths: ["sites"],
    take: async () => {
      await waitForRecords(context, client);
      const reason = `values merged in ${checkout.repository.commit.slice(0, 9)}`;
      try {
        context.print(`started the run ${(await client.runVerb(run, "start", { reason, recordsOnly: true })).id}`);
      } catch (error) {
        if (!(error instanceof AppError)) throw error;
        wait(comparison, rollout, sites, `the hub has not started a run (${error.message})`);
      }
    },
  });
}

/** Holds, by bundle and then by site, the record with which the site runs the bundle. */
type RunningRecords = Map<string, Map<string, SiteRecord>>;

async function readRunningRecords(
  folder: string,
  client: HubClient,
  states: ReadonlyMap<string, RecordState>,
): Promise<RunningRecords> {
  const sites = await querySites(client, {});
  const records = new Map<string, SiteRecord>();
  for (const { before } of states.values()) if (before !== null) records.set(`${before.id} ${before.number}`, before);
  // Only the newest few records of a site are read. One of them may have been signed just now.
  const toRead = new Map<string, number>();
  for (const { id, bundles } of sites) {
    const older = bundles.flatMap(({ record }) => (record === null || records.has(`${id} ${record}`) ? [] : record));
    if (older.length > 0) toRead.set(`sites/${id}.json`, (states.get(id)?.record.number ?? 0) - Math.min(...older) + 2);
  }
  const recent: DocumentChange[] = [];
  const tips = toRead.size === 0 ? [] : await commitsOf(folder, RECORD_BRANCHES);
  for await (const changes of changesByCommit(folder, tips, ["sites/"])) {
    for (const change of changes.filter(({ oid }) => oid !== null)) {
      const left = toRead.get(change.path) ?? 0;
      if (left > 0) recent.push(change);
      toRead.set(change.path, left - 1);
    }
  }
  for await (const [, body] of writtenContents(folder, recent)) {
    const record = parseRecord(body);
    if (record !== undefined && record.number !== states.get(record.id)?.before?.number)
      records.set(`${record.id} ${record.number}`, record);
  }
  const running: RunningRecords = new Map();
  for (const { id, bundles } of sites) {
    const newest = states.get(id)?.record;
    for (const { bundle, record: number } of bundles) {
      if (number === null || newest === undefined) continue;
      // If the history lacks the record, the site is taken to have none of its values.
      const record = records.get(`${id} ${number}`) ?? { ...newest, values: {} };
      running.set(bundle, (running.get(bundle) ?? new Map()).set(id, record));
    }
  }
  return running;
}
