/** This file reads as much of the fleet as `planFleet` needs for the change. */

import { existsSync } from "node:fs";
import { join } from "node:path";
import type { FilePreview } from "../../shared/contract/api/file-preview.ts";
import type { BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { delegationFor } from "../../shared/contract/documents/root.ts";
import { listFolder } from "../../shared/files/list-folder.ts";
import { ErrorList } from "../build/error-list.ts";
import { rolloutRule } from "../checkout/half-signed.ts";
import { missingSigners } from "../checkout/own-keys.ts";
import { NO_FACTS } from "../checks/check-facts.ts";
import { readNewestManifests } from "../git/bundle-history.ts";
import { questionsOf } from "../plan/choose-moves.ts";
import { isEdited } from "../plan/deliver-records.ts";
import type { Evidence, FleetFiles, FleetState, FolderState, HubState, RolloutState } from "../plan/fleet-state.ts";
import { keyForBundle, keysForRolloutFiles } from "../plan/needed-keys.ts";
import { hasFolder } from "../plan/versions/file-moves.ts";
import { lendRollouts } from "../plan/versions/lend-rollouts.ts";
import { findPublished } from "../plan/versions/tracked-rollout.ts";
import { versionsToRead } from "../plan/versions-to-read.ts";
import { readSignedDocument } from "../sign/signed-files.ts";
import { draftAuthorization } from "../sign/write-rollout-authorization.ts";
import { readFolder } from "./read-builds.ts";
import { readCheckFacts } from "./read-check-facts.ts";
import { ask, previewRollback, readRollouts, readRuns, readSites } from "./read-hub.ts";
import type { ImageSources } from "./read-image-facts.ts";
import { withChangedValues, withNamedVersions, withReverts } from "./read-past.ts";
import { readRunningRecords } from "./read-past-records.ts";
import { attempt, heldAmong, type Reading, withContents } from "./reading.ts";

/** `hub` is the answer that the hub gave before the documents were published. */
export async function readFleet(
  reading: Reading,
  files: FleetFiles,
  known: Pick<FleetState, "records" | "policyPaths" | "hub">,
): Promise<FleetState> {
  const rollouts = new Map(files.rollouts.map((rollout) => [rollout.name, rollout]));
  const folders: FolderState[] = [];
  for (const unread of files.folders) {
    const read = await readFolder(reading, { ...files, ...known }, unread);
    folders.push(read.folder);
    for (const rollout of read.rollouts) rollouts.set(rollout.name, rollout);
  }
  for (const rollout of rollouts.values())
    await attempt(reading, [rollout.file], async () =>
      rollouts.set(rollout.name, await withFileFacts(reading, files, rollout)),
    );
  const state: FleetState = {
    ...files,
    ...known,
    folders,
    rollouts: [...rollouts.values()],
    abandoned: await readAbandoned(reading, folders),
    listsWithoutFile: await readListsWithoutFile(reading),
    evidence: new Map(),
  };
  const isMoving = ({ file, lacksSignatures, past }: RolloutState): boolean =>
    files.changed.has(file) || lacksSignatures || past?.lostFolder !== undefined;
  const concerned = new Set([
    ...folders.flatMap(({ build }) => build?.name ?? []),
    ...state.rollouts.filter(isMoving).map(({ spec }) => spec.bundle),
    ...[...files.formerRollouts.values()].map(({ spec }) => spec.bundle),
  ]);
  const hub = known.hub && (await readHubFor(reading, state, known.hub, concerned));
  const heldKeys = reading.signing.dryRun ? null : await keysForVersions(reading, concerned);
  const lent = lendRollouts({ ...state, hub, heldKeys }, reading.request);
  return await withEvidence(reading, await withVersions(reading, lent, concerned), {});
}

async function withFileFacts(reading: Reading, files: FleetFiles, rollout: RolloutState): Promise<RolloutState> {
  const { signing, roots } = reading;
  const { folder } = signing.checkout.repository;
  const history = files.bundles.get(rollout.spec.bundle)?.history;
  const path = history && findPublished(history, rollout.spec.version)?.manifest.source.path;
  const hasLostFolder =
    path !== undefined && !hasFolder(files, rollout) && !existsSync(join(folder, path, "bundle.yaml"));
  const read = history && hasLostFolder ? await withReverts(reading, rollout, history) : rollout;
  const rule = rolloutRule(roots.newest.document);
  if (rule === null) return read;
  const { file, content } = await draftAuthorization(folder, rollout.name, roots.newest);
  const signed = content === null ? await readSignedDocument(file) : null;
  return { ...read, lacksSignatures: signed === null || missingSigners(signed, rule) !== null };
}

async function readAbandoned({ signing }: Reading, folders: readonly FolderState[]): Promise<BundleManifest[]> {
  const { repository } = signing.checkout;
  return (await readNewestManifests(repository))
    .filter(({ name, remove }) => remove !== true && folders.every((each) => each.source.name !== name))
    .filter(({ source }) => !existsSync(join(repository.folder, source.path, "bundle.yaml")));
}

async function readListsWithoutFile({ signing }: Reading): Promise<string[]> {
  const entries = await listFolder(join(signing.checkout.repository.folder, "rollouts"));
  const names = entries.flatMap((entry) => /^(.*)\.waiting\.json$/.exec(entry)?.[1] ?? []);
  return names.filter((name) => !entries.includes(`${name}.yaml`));
}

async function readHubFor(
  reading: Reading,
  state: FleetState,
  earlier: HubState,
  concerned: ReadonlySet<string>,
): Promise<HubState | null> {
  const { signing, request, changed, client } = reading;
  const { records, abandoned, rollouts } = state;
  // The builds of a job take minutes, in which a person may have reverted a run.
  const isOutdated = !request.isDryRun && state.folders.some(({ build }) => build !== undefined);
  const hub = isOutdated ? await readRollouts(reading) : earlier;
  if (hub === null) return null;
  // A pull request that changes no site needs none of this, which is slow in a large fleet.
  const delivers = changed.size === 0 || [...records.values()].some(isEdited);
  const runs = request.isDryRun
    ? await readRuns(reading, delivers ? "all" : rolloutsOf(state, hub, concerned))
    : earlier.runs;
  const running = () => readRunningRecords(signing.checkout.repository.folder, client, records);
  const runningRecords = delivers && runs.length > 0 ? await attempt(reading, [], running) : undefined;
  const dropsBundles = [...records.values()].some(
    ({ before, record }) => before && !equalJson(before.bundles, record.bundles),
  );
  const fleet = await readExport(reading, abandoned.length > 0 || dropsBundles ? "all" : [...concerned]);
  const exportedAt = Date.now();
  const files = rollouts.map(({ file }) => file);
  const sites = request.catchesUp ? await attempt(reading, [], () => readSites(reading, files)) : undefined;
  // Without these records, the plan cannot tell what else a run would deliver.
  const knownRuns = runningRecords === null ? [] : runs;
  return {
    rollouts: hub.rollouts,
    runs: knownRuns,
    fleet,
    exportedAt,
    runningRecords: runningRecords ?? undefined,
    sites: sites ?? undefined,
  };
}

/** Names the rollouts of these bundles that may move, and that the hub knows. */
export function rolloutsOf(files: FleetFiles, hub: HubState, bundles: ReadonlySet<string>): string[] {
  const { rollouts, folders, changed } = files;
  const mayMove = ({ name, file, past }: RolloutState): boolean =>
    past !== undefined || changed.has(file) || folders.some(({ hotfix }) => hotfix?.pasts.has(name));
  return rollouts
    .filter((rollout) => bundles.has(rollout.spec.bundle) && mayMove(rollout))
    .map(({ name }) => name)
    .filter((name) => hub.rollouts.some((each) => each.name === name));
}

/** Most changes concern one bundle, and the hub then leaves out what the sites run of others. */
export async function readExport(reading: Reading, bundles: readonly string[] | "all"): Promise<HubState["fleet"]> {
  if (bundles.length === 0) return null;
  const only = bundles !== "all" && bundles.length === 1 ? bundles[0] : undefined;
  return await ask(reading, "what the sites run: ", () => reading.client.fleet(only));
}

async function keysForVersions(reading: Reading, concerned: ReadonlySet<string>): Promise<Set<string>> {
  const root = reading.roots.newest.document;
  const delegated = [...concerned].filter((bundle) => delegationFor(root, bundle) !== undefined);
  const ofBundles = delegated.flatMap((name) => [
    keyForBundle(root, name),
    keyForBundle(root, name, { isPublished: true }),
  ]);
  return await heldAmong(reading, concerned.size === 0 ? [] : [...ofBundles, ...keysForRolloutFiles(root)]);
}

/** Adds the past of these bundles' rollouts, and the content of the versions that it names. */
export async function withVersions(
  reading: Reading,
  state: FleetState,
  concerned: ReadonlySet<string>,
): Promise<FleetState> {
  const { records, folders, changed } = state;
  // The hub knows what the other rollouts have stopped, so only a promotion needs their past.
  const promoted = state.rollouts.filter(
    ({ file, atBase, spec }) => changed.has(file) && atBase?.version !== spec.version,
  );
  const rollouts: RolloutState[] = [];
  for (const rollout of state.rollouts) {
    const { name, file, spec, past } = rollout;
    const history = state.bundles.get(spec.bundle)?.history;
    const build = folders.find((folder) => folder.rollouts?.includes(name))?.build;
    if (history !== undefined && past !== undefined)
      rollouts.push(await withChangedValues(reading, rollout, history, { build, records }));
    else if (changed.has(file) || promoted.some((each) => each.spec.bundle === spec.bundle))
      rollouts.push(await withNamedVersions(reading, rollout));
    else rollouts.push(rollout);
  }
  const tracked = { ...state, rollouts };
  const wanted = (bundle: string): string[] => (concerned.has(bundle) ? versionsToRead(tracked, bundle) : []);
  return { ...tracked, bundles: await withContents(reading, tracked, wanted) };
}

/** Asks the tools, the registries and the hub about the moves that the planner chooses. */
export async function withEvidence(
  reading: Reading,
  state: FleetState,
  mirror: ImageSources["mirror"],
): Promise<FleetState> {
  const { signing, roots, request } = reading;
  const evidence = new Map<string, Evidence>();
  const detours = new Map<string, string[]>();
  for (const { key, bundle, version, build, rollbacks } of questionsOf(state, request)) {
    const options = { draft: build?.draft ?? null, root: build?.root ?? state.root, mirror };
    const read = async () => (version === null ? NO_FACTS : await readCheckFacts(signing, roots, version, options));
    const previews = new Map<string, FilePreview>();
    for (const rollout of state.hub === null ? [] : rollbacks) {
      const preview = await previewRollback(reading, rollout);
      if (preview !== null) previews.set(rollout.name, preview);
      detours.getOrInsert(bundle, []).push(...(preview?.groups.flatMap((group) => group.version ?? []) ?? []));
    }
    const errors = new ErrorList();
    const facts = await errors.attempt(read, NO_FACTS);
    // An error must not stop a rollback, so the checks get it as a finding.
    const failed = errors.sorted();
    evidence.set(key, { facts: failed.length === 0 ? facts : { ...facts, ofTools: { errors: failed } }, previews });
  }
  return { ...state, evidence, bundles: await withContents(reading, state, (bundle) => detours.get(bundle) ?? []) };
}
