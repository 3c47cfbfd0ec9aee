/** This file reads the state from which `planFleet` plans for one folder of the work tree. */

import { NOTHING_WAITS } from "../../shared/promotion/waiting-file.ts";
import { openRolloutFile } from "../../shared/repository/open-rollout-file.ts";
import { halfSigned } from "../checkout/half-signed.ts";
import type { RolloutOfBundle } from "../checkout/rollout-files.ts";
import { readHistory } from "../git/bundle-history.ts";
import { mayFetch } from "../lock/update-repositories.ts";
import type { FleetFiles, FleetState, FolderState, HubState, RolloutState } from "../plan/fleet-state.ts";
import { PlanWriter } from "../plan/plan.ts";
import { earlierDigests } from "../plan/versions/earlier-digests.ts";
import { lendRollouts, withoutRollouts } from "../plan/versions/lend-rollouts.ts";
import { firstRolloutYaml } from "../plan/versions/rollout-text.ts";
import { trackRollout } from "../plan/versions/tracked-rollout.ts";
import { type BuiltRelease, buildRelease, type ReleaseRequest } from "../release/build-release.ts";
import { readSiteRecords } from "../sign/write-site-records.ts";
import { withSourceFacts } from "./read-builds.ts";
import { readFiles } from "./read-files.ts";
import { readExport, rolloutsOf, withVersions } from "./read-fleet.ts";
import { readRollouts, readRuns } from "./read-hub.ts";
import { withMerges, withReverts } from "./read-past.ts";
import type { Reading } from "./reading.ts";

/** Throws if the folder cannot be built. The state lacks the evidence for its moves. */
export async function readRelease(
  reading: Reading,
  request: ReleaseRequest,
): Promise<{ state: FleetState; build: BuiltRelease }> {
  const { repository } = reading.signing.checkout;
  // An error in the files of another bundle is not this command's business.
  const files = await readFiles({ ...reading, log: new PlanWriter() });
  const built = await buildFolder(reading, files, request);
  const { name, draft, source } = built;
  const history = await readHistory(repository, name);
  const { images, charts = [], refs = [], remove } = request;
  const isEditedByOptions = draft.edits.size > 0 && (remove === true || [images, charts, refs].flat().length > 0);
  const own: RolloutState[] = [];
  for (const rollout of built.rollouts) {
    const reverted = await withReverts(reading, await asOnMain(reading, files, built, rollout), history, draft.path);
    own.push(await withMerges(reading, reverted, built, { history, isEditedByOptions }));
  }
  const build = await withSourceFacts(reading, built, own);
  const names = own.map((rollout) => rollout.name);
  const pasts = new Map(own.map((rollout) => [rollout.name, rollout.past]));
  const folder: FolderState = {
    path: draft.path,
    source,
    rollouts: names,
    sources: draft.paths,
    readFromMain: [],
    build,
    hotfix: source.base === undefined ? undefined : { rollouts: names, files: [], pasts },
  };
  const others = files.folders.filter(({ path }) => path !== draft.path).map((other) => withoutRollouts(other, names));
  const known = files.rollouts.map((rollout) => own.find((each) => each.name === rollout.name) ?? rollout);
  const records = await readSiteRecords(repository.folder);
  const state: FleetState = {
    ...files,
    rollouts: [...new Set([...known, ...own])],
    folders: [...others, folder],
    bundles: new Map([[name, { history, contents: new Map(), stillSigned: new Set() }]]),
    records: new Map(records.map((record) => [record.id, { before: record, record }])),
    policyPaths: [],
    hub: null,
    abandoned: [],
    listsWithoutFile: [],
    evidence: new Map(),
  };
  const hub = await readHub(reading, state, build);
  const lent = lendRollouts({ ...state, hub }, reading.request);
  return { state: await withVersions(reading, lent, new Set([name])), build };
}

async function buildFolder(reading: Reading, files: FleetFiles, request: ReleaseRequest): Promise<BuiltRelease> {
  const { signing, roots, log } = reading;
  const { context, checkout } = signing;
  const path = `bundles/${request.folder}`;
  const warnings: string[] = [];
  const digests = await digestsAfterRevert(reading, files, path);
  const work = () => buildRelease(context, checkout, roots, { ...request, digests }, warnings);
  const mayPrompt = await mayFetch(checkout.repository.folder, path);
  try {
    return await context.progress.during(`building ${path}`, work, { mayPrompt });
  } finally {
    for (const text of warnings) log.notice("warning", [path], text);
  }
}

async function digestsAfterRevert(reading: Reading, files: FleetFiles, path: string): Promise<Map<string, string>> {
  const folder = files.folders.find((each) => each.path === path);
  if (folder === undefined) return new Map();
  const history = await readHistory(reading.signing.checkout.repository, folder.source.name);
  const tracked = [];
  for (const rollout of files.rollouts.filter(({ name }) => folder.rollouts?.includes(name))) {
    const onMain = { ...rollout, present: rollout.atBase?.version ?? null };
    tracked.push(trackRollout(await withReverts(reading, onMain, history, path), history, path));
  }
  return earlierDigests(tracked, history);
}

/** The hub knows the version on `main`, whatever the work tree or an unpushed commit says. */
async function asOnMain(
  { signing }: Reading,
  files: FleetFiles,
  { name: bundle, source, root }: BuiltRelease,
  rollout: RolloutOfBundle,
): Promise<RolloutState> {
  const { name, file, deployed } = rollout;
  const text = rollout.text ?? rollout.firstText ?? firstRolloutYaml(bundle, source.version);
  const opened = files.rollouts.find((each) => each.name === name) ?? {
    name,
    file,
    text,
    ...openRolloutFile(Buffer.from(text), file),
    atBase: null,
    list: NOTHING_WAITS,
  };
  const waiting =
    deployed === null ? [] : await halfSigned(signing.checkout, { root, rollouts: [rollout], version: deployed });
  return { ...opened, present: deployed, lacksSignatures: waiting.length > 0 };
}

async function readHub(reading: Reading, state: FleetState, { name }: BuiltRelease): Promise<HubState | null> {
  const hub = (await reading.client.isInUse()) ? await readRollouts(reading) : null;
  if (hub === null) return null;
  const runs = await readRuns(reading, rolloutsOf(state, hub, new Set([name])));
  return { ...hub, runs, fleet: await readExport(reading, [name]) };
}
