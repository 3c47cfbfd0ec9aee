/**
 * `skerry release` plans for one folder of the work tree what `skerry apply` plans for all folders
 * on `main`, and commits that folder first.
 */

import { join } from "node:path";
import { listFolder } from "../../shared/files/list-folder.ts";
import { plainText } from "../../shared/plain-text.ts";
import { combineErrors } from "../build/error-list.ts";
import type { Checkout } from "../checkout/checkout.ts";
import { pathsToCommit } from "../checkout/draft.ts";
import type { RolloutOfBundle } from "../checkout/rollout-files.ts";
import type { SigningContext } from "../checkout/signing-context.ts";
import { findBlobs } from "../git/repository.ts";
import { HubClient } from "../hub-client.ts";
import { movedTagNotes } from "../lock/update-lock.ts";
import { questionsOf } from "../plan/choose-moves.ts";
import type { FleetState } from "../plan/fleet-state.ts";
import { PlanWriter } from "../plan/plan.ts";
import { planFleet } from "../plan/plan-fleet.ts";
import { equalVersions } from "../plan/versions/choose-versions.ts";
import type { RecordChange } from "../records/change-records.ts";
import type { BuiltRelease, ReleaseRequest } from "../release/build-release.ts";
import { printRelease, type ShownRelease } from "../release/print-release.ts";
import {
  commandOf,
  copyPublished,
  proposeRelease,
  type ReleaseOrder,
  signRelease,
  withVersionInSource,
} from "../release/run-release.ts";
import { planCorrections, signCorrections } from "../release/sign-corrections.ts";
import { readRootChain } from "../sign/root-chain.ts";
import { readBytesOrNull } from "../sign/signed-files.ts";
import { withEvidence } from "./read-fleet.ts";
import { readRelease } from "./read-release.ts";
import type { Reading } from "./reading.ts";

const NOT_SIGNED_IN =
  "not checked: which versions the hub has stopped, because you are not signed in. If this version has a change of one, its run starts paused";

export interface Released {
  name: string;
  /** This version has the folder's content. */
  version: string;
  /** These rollouts have that content now. */
  rollouts: { name: string; bundle: string; version: string }[];
  /** People have moved this rollout away from that content. */
  heldBack: RolloutOfBundle | undefined;
}

interface Prepared {
  build: BuiltRelease;
  order: ReleaseOrder;
  steps: ShownRelease[];
  corrections: RecordChange[];
}

/**
 * Commits, builds, signs and publishes a bundle, and then changes its rollout files. Each step is
 * idempotent, so the same call continues after an interruption, or for a second signer.
 */
export async function release(
  signing: SigningContext,
  request: ReleaseRequest,
  mirror: ReleaseOrder["mirror"],
): Promise<Released> {
  const { context, checkout, dryRun } = signing;
  const base = checkout.main ?? checkout.repository.commit;
  const reading: Reading = {
    signing,
    request: { command: "release", isDryRun: dryRun, version: request.version, lane: request.lane },
    roots: await readRootChain(checkout.repository.folder),
    client: new HubClient(context, {}),
    log: new PlanWriter(),
    base,
    changed: await editedRollouts(checkout),
  };
  // The notices come after the diff, which would otherwise scroll them away.
  const prepared = await prepare(reading, request, mirror).finally(async () => {
    await reading.client.close();
    const lines = reading.log.notices.map(({ kind, text }) => plainText(`${kind}: ${text}`));
    for (const line of new Set(lines)) context.printError(line);
  });
  if (reading.log.notices.some(({ kind }) => kind === "error")) context.setExitCode(1);
  const { build, steps } = prepared;
  const released = outcomeOf(build, steps);
  if (!dryRun) await executeRelease(reading, prepared, released);
  return released;
}

async function executeRelease(
  { signing, roots }: Reading,
  { order, steps, corrections }: Prepared,
  released: Released,
): Promise<void> {
  const { context, checkout, publishes } = signing;
  if (steps.every(({ action }) => action.isPublished)) await copyPublished(signing, roots, released, order.mirror);
  await signCorrections(signing, corrections, order.command);
  for (const { action } of steps) {
    if (publishes === "nothing") await proposeRelease(signing, action, order);
    else await signRelease(signing, action, order);
  }
  if (steps.length > 0 && checkout.review !== undefined)
    context.print(`merge the branch ${checkout.review} to roll out ${released.version}`);
}

/** Builds, plans and shows a release. Throws what the planner refuses. */
async function prepare(reading: Reading, request: ReleaseRequest, mirror: ReleaseOrder["mirror"]): Promise<Prepared> {
  const { signing, roots, log } = reading;
  const { context } = signing;
  const { state: read, build } = await readRelease(reading, request);
  context.print(build.notes);
  const { state, corrections } = await withCorrections(reading, read);
  const plan = planFleet(await withEvidence(reading, state, mirror), reading.request);
  context.print(plan.notices.flatMap(({ kind, text }) => (kind === "note" ? text : [])));
  log.notices.push(...plan.notices.filter(({ kind, error }) => kind !== "note" && error === undefined));
  const refusals = plan.notices.flatMap(({ error }) => error ?? []);
  if (refusals.length > 0) throw combineErrors(refusals);
  const order = { command: commandOf(request), mirror, delegates: request.delegate, secondKey: build.secondKey };
  const steps: ShownRelease[] = [];
  // A new fleet has no hub yet, and nobody can have stopped a version before there are two.
  const mayMissStop = build.history.versions.length > 1 && !(await reading.client.isInUse());
  for (const { action, effects, ...step } of plan.steps) {
    if (action?.kind !== "release") continue;
    const unchecked = mayMissStop && !action.isPublished ? [NOT_SIGNED_IN] : [];
    steps.push({ ...step, effects: [...effects, ...unchecked], action: await withVersionInSource(action) });
  }
  const warnings = await uncommittedWarnings(signing, build, steps);
  for (const step of steps) warnings.push(...(await printRelease(signing, roots, step, build, order)));
  for (const text of warnings) log.notice("warning", [], text);
  if (steps.length === 0) {
    context.print(`${build.name}@${outcomeOf(build, steps).version}: nothing is new`);
    if (request.images.length === 0) context.printNotes("left out", await movedTagNotes(build.draft));
  }
  return { build, order, steps, corrections };
}

/** `skerry apply` signs all drafts first, and a release signs only those that it needs. */
async function withCorrections(
  { signing, roots, request }: Reading,
  state: FleetState,
): Promise<{ state: FleetState; corrections: RecordChange[] }> {
  const corrections: RecordChange[] = [];
  // After the merge of a proposal, `skerry apply` signs the drafts.
  for (const { version } of signing.publishes === "nothing" ? [] : questionsOf(state, request))
    if (version !== null && corrections.length === 0)
      corrections.push(...(await planCorrections(signing, roots, version)));
  const corrected = corrections.map(({ next }) => [next.id, { before: next, record: next }] as const);
  return { state: { ...state, records: new Map([...state.records, ...corrected]) }, corrections };
}

function outcomeOf(build: BuiltRelease, steps: readonly ShownRelease[]): Released {
  const { name: bundle } = build;
  const equal = equalVersions(build);
  const versionOf = ({ name, deployed }: RolloutOfBundle): string | undefined =>
    steps.find(({ action }) => action.rollouts.some((each) => each.name === name))?.action.version ??
    equal.find((version) => version === deployed);
  const rollouts = build.rollouts.flatMap((rollout) => {
    const version = versionOf(rollout);
    return version === undefined ? [] : { name: rollout.name, bundle, version };
  });
  const version = steps.at(-1)?.action.version ?? rollouts[0]?.version ?? equal[0] ?? build.built.manifest.version;
  return { name: bundle, version, rollouts, heldBack: build.rollouts.find((each) => versionOf(each) === undefined) };
}

/** Names the edits of people that the release neither changes nor commits. */
async function uncommittedWarnings(
  { checkout }: SigningContext,
  { draft, rollouts }: BuiltRelease,
  steps: readonly ShownRelease[],
): Promise<string[]> {
  const written = new Set(steps.flatMap(({ action }) => action.rollouts.map(({ file }) => file)));
  const paths = rollouts.map(({ file }) => file).filter((file) => !written.has(file));
  // Some settings, such as `cosign`, are not part of a version, but other clones need them too.
  if (steps.length === 0) paths.push(...(await pathsToCommit(checkout, draft)));
  const uncommitted = paths.length === 0 ? [] : await checkout.changedFiles(paths);
  return uncommitted.map((file) => `${file} has changes that need no new version; commit and push them yourself`);
}

/** Returns the rollout files of the work tree that `main` of origin does not have as they are. */
async function editedRollouts({ repository: { folder }, main }: Checkout): Promise<Set<string>> {
  const entries = await listFolder(join(folder, "rollouts"));
  const files = entries.filter((entry) => entry.endsWith(".yaml")).map((entry) => `rollouts/${entry}`);
  if (main === null) return new Set(files);
  const names = files.map((file) => `${main}:${file}`);
  const pushed = await findBlobs(folder, names);
  const written = await Promise.all(files.map((file) => readBytesOrNull(join(folder, file))));
  return new Set(files.filter((_, index) => String(written[index]) !== String(pushed[index])));
}
