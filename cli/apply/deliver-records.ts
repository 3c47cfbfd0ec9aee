/**
 * This file brings merged values to the sites. A site keeps using its old record until a run gives
 * it the new one, and a run gives each of its sites the whole newest record.
 */

import { type RunView } from "../../hub/common/contract/fleet.ts";
import { formatCount } from "../../hub/common/texts/labels.ts";
import { type BundleManifest } from "../../shared/documents/bundle-manifest.ts";
import { equalJson } from "../../shared/documents/canonical-json.ts";
import { matchesLabels } from "../../shared/documents/label-selector.ts";
import { matchesAnyPattern } from "../../shared/documents/schema-types.ts";
import { type SiteRecord } from "../../shared/documents/site-record.ts";
import { AppError } from "../../shared/errors.ts";
import { readHistory } from "../git/bundle-history.ts";
import { commitsOf, documentChanges, writtenContents } from "../git/document-history.ts";
import { HubClient } from "../hub-client.ts";
import { waitForRecords } from "../inspect/wait-for-records.ts";
import { rendersDifferently } from "../release/relabel.ts";
import { RECORD_BRANCHES } from "../sign/lost-documents.ts";
import { type Comparison, someOf } from "./comparison.ts";
import { type OpenRollout } from "./fleet-files.ts";
import { parseRecord, valuesAt } from "./folder-history.ts";
import { RunPreview } from "./run-preview.ts";
import { type RecordState } from "./signed-documents.ts";

export async function deliverRecords(
  comparison: Comparison,
  states: ReadonlyMap<string, RecordState>,
  rollouts: readonly OpenRollout[],
  runs: RunPreview,
): Promise<void> {
  const { signing, hub } = comparison;
  const { repository } = signing.checkout;
  const edited = [...states.values()].filter(({ before, record }) => before !== null && before !== record);
  let running: RunningRecords | undefined;
  for (const rollout of rollouts.filter(({ name }) => !runs.starting.has(name))) {
    const { name, spec } = rollout;
    const run = hub?.runs.findLast((each) => each.rollout === name);
    const { versions } = edited.length === 0 ? { versions: [] } : await readHistory(repository, spec.bundle);
    const manifest = versions.find((each) => each.manifest.version === spec.version)?.manifest;
    const isServed = ({ record }: RecordState): boolean =>
      record.retired !== true &&
      matchesLabels(spec.sites, record.labels) &&
      matchesAnyPattern(record.bundles, spec.bundle);
    const merged = edited.filter((state) => manifest && isServed(state) && differs(manifest, state.before, state));
    if (manifest === undefined || merged.length === 0) {
      if (run?.olderValues && run.verbs.includes("start"))
        wait(comparison, name, run.olderValues, "no run has brought them yet");
    } else if (hub === null || run === undefined) {
      wait(
        comparison,
        name,
        idsOf(merged),
        hub === null ? "only a hub's operator can start a run" : "the rollout has no run",
      );
    } else {
      running ??= await readRunningRecords(repository.folder, hub.client, states);
      const records = running.get(spec.bundle);
      const isOutdated = (state: RecordState): boolean =>
        differs(manifest, records?.get(state.record.id) ?? null, state);
      const isCarried = carriedBy(run);
      // These sites have a change from before this merge, such as a password that was set for
      // later.
      const others = [...states.values()].filter(
        (state) =>
          state.before !== null &&
          isServed(state) &&
          isOutdated(state) &&
          isOutdated({ before: null, record: state.before }) &&
          !isCarried(state.before),
      );
      await deliver(
        comparison,
        hub,
        run,
        idsOf(merged.filter((state) => isOutdated(state) || !run.verbs.includes("start"))),
        idsOf(others),
      );
    }
  }
}

function idsOf(states: readonly RecordState[]): string[] {
  return states.map(({ record }) => record.id);
}

/** Returns true if the version gives the site other objects with its new record than with `old`. */
function differs(manifest: BundleManifest, old: SiteRecord | null, { record, entries }: RecordState): boolean {
  if (old === null || manifest.remove === true) return false;
  const { name } = manifest;
  return (
    rendersDifferently(manifest, old.labels, record.labels) ||
    !equalJson(valuesAt(old, name), valuesAt(record, name, entries))
  );
}

/** A site that has missed the last run gets its record of that time anyway, when it is back. */
function carriedBy({ waves, startedAt }: RunView): (record: SiteRecord) => boolean {
  const late = new Set(
    waves.flatMap(({ sites }) => sites.flatMap(({ site, outcome }) => (outcome === "succeeded" ? [] : site))),
  );
  return ({ id, createdAt }) => late.has(id) && Date.parse(createdAt) <= Date.parse(startedAt);
}

function wait({ notice }: Comparison, rollout: string, sites: readonly string[], why: string): void {
  const paths = sites.flatMap((id) => [`sites/${id}.yaml`, `sites/${id}.json`]);
  const command = `skerry rollout start ${rollout} --records-only --reason TEXT`;
  notice(
    "waiting",
    paths,
    `the new values for ${rollout} wait at ${someOf(sites)}, because ${why}; the next release brings them, or \`${command}\``,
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
  if (sites.length === 0) return;
  if (phase !== "completed") {
    const concerned = new Set(sites);
    const wave =
      run.wave === null
        ? undefined
        : run.waves.find((each) => each.state === "passed" && each.sites.some(({ site }) => concerned.has(site)));
    if (wave) comparison.notice("warning", ["sites"], `new values send the run ${id} back to its wave ${wave.name}`);
    return wait(comparison, rollout, sites, `the run ${id} is ${phase}`);
  }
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
  const { sites } = await client.sites();
  const history = Map.groupBy(
    await documentChanges(folder, await commitsOf(folder, RECORD_BRANCHES), ["sites/"]),
    ({ path }) => path,
  );
  // Only the newest few records of each site are read. One of them may have been signed just now.
  const recent = sites.flatMap(({ id, bundles }) => {
    const newest = states.get(id)?.record.number ?? 0;
    const oldest = Math.min(newest, ...bundles.flatMap(({ record }) => record ?? []));
    return (history.get(`sites/${id}.json`) ?? []).filter(({ oid }) => oid !== null).slice(0, newest - oldest + 2);
  });
  const records = new Map<string, SiteRecord>();
  for await (const [, body] of writtenContents(folder, recent)) {
    const record = parseRecord(body);
    if (record !== undefined) records.set(`${record.id} ${record.number}`, record);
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
