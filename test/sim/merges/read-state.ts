/**
 * This file reads from the repository in memory what `cli/apply/` reads from Git. The story
 * `real-month.story.test.ts` holds it to those readers.
 */

import { isMarkedAsRevert } from "../../../cli/apply/folder-history.ts";
import type { NamedVersion } from "../../../cli/checkout/rollout-files.ts";
import { versionsWithUsedNames } from "../../../cli/checks/acceptances.ts";
import { type CheckFacts, NO_FACTS } from "../../../cli/checks/check-facts.ts";
import { versionsToSearchForJobs } from "../../../cli/checks/dropped-jobs.ts";
import type { VersionToCheck } from "../../../cli/checks/version-to-check.ts";
import { questionsOf } from "../../../cli/plan/choose-moves.ts";
import type {
  Evidence,
  FleetState,
  FolderBuild,
  PlanRequest,
  RolloutPast,
  RolloutState,
} from "../../../cli/plan/fleet-state.ts";
import { leftVersion } from "../../../cli/plan/versions/choose-versions.ts";
import { lendRollouts } from "../../../cli/plan/versions/lend-rollouts.ts";
import { NO_PAST, type PastVersion, trackRollout, UNCOMMITTED } from "../../../cli/plan/versions/tracked-rollout.ts";
import { versionsToRead } from "../../../cli/plan/versions-to-read.ts";
import { NOTHING_WAITS, parseWaitingFile, waitingPath } from "../../../shared/promotion/waiting-file.ts";
import { openRolloutFile } from "../../../shared/repository/open-rollout-file.ts";
import { HOTFIX, HOTFIX_SOURCE, withHotfixFolder } from "./hotfix-folder.ts";
import type { HubLink } from "./hub-link.ts";
import {
  build,
  type Commit,
  isInFolder,
  manifestsIn,
  type Repository,
  ROOT,
  sourceIn,
  type Tree,
  withEdits,
} from "./repository.ts";
import { FOLDER, rolloutPath, versionIn } from "./sources.ts";

export interface Reading extends Pick<FleetState, "now" | "records"> {
  repository: Repository;
  request: PlanRequest;
  /** This is `main`, after the commits of a pull request if the plan is for one. */
  log: readonly Commit[];
  /** A person who releases may have edits that are not committed. */
  workTree: Tree;
  /** This is null if the hub does not answer. */
  hub: HubLink | null;
}

const OPENED = new Map<string, ReturnType<typeof openRolloutFile>>();

export function readState(reading: Reading): FleetState {
  const { repository, log, workTree, now, records } = reading;
  const { history } = repository;
  const head = log[0] as Commit;
  const paths = new Set([...head.tree.keys(), ...repository.head.tree.keys()]);
  const changed = new Set([...paths].filter((path) => head.tree.get(path) !== repository.head.tree.get(path)));
  const source = sourceIn(workTree);
  const files = (source.rollouts ?? []).map((name) => readRollout(reading, name));
  const isBuilt = reading.request.command === "release" || changed.size > 0 || !isReleased(reading, files);
  const built = isBuilt ? buildFolder(reading) : undefined;
  const isProposed = [...changed].some(isInFolder);
  const former = files.flatMap(({ file, atBase }) =>
    changed.has(file) && atBase !== null ? [[file, { spec: atBase, isDeleted: false }] as const] : [],
  );
  const state: FleetState = {
    now,
    root: ROOT,
    changed,
    rollouts: built === undefined ? files : files.map((rollout) => withPast(reading, rollout, built, isProposed)),
    formerRollouts: new Map(former),
    folders: [
      { path: FOLDER, source, rollouts: source.rollouts ?? [], sources: [FOLDER], readFromMain: [], build: built },
    ],
    bundles: new Map([["pos", { history, contents: new Map(), stillSigned: new Set() }]]),
    heldKeys: null,
    policyPaths: [],
    records,
    hub: isBuilt ? (reading.hub?.answer() ?? null) : null,
    abandoned: [],
    listsWithoutFile: [],
    evidence: new Map(),
  };
  if (!isBuilt) return state;
  const lent = lendRollouts(withHotfixFolder(state, reading), reading.request);
  return withEvidence(reading, withContents(reading, lent, versionsToRead(lent, "pos")));
}

function readRollout({ repository, workTree }: Reading, name: string): RolloutState {
  const file = rolloutPath(name);
  const open = (tree: Tree) => {
    const text = tree.get(file) ?? "";
    return { text, ...OPENED.getOrInsertComputed(`${file} ${text}`, () => openRolloutFile(Buffer.from(text), file)) };
  };
  const opened = open(workTree);
  const list = parseWaitingFile(workTree.get(waitingPath(name)) ?? "") ?? NOTHING_WAITS;
  const atBase = open(repository.head.tree).spec;
  return { name, file, ...opened, atBase, present: opened.spec.version, list, lacksSignatures: false };
}

function isReleased({ repository, log }: Reading, rollouts: readonly RolloutState[]): boolean {
  const sourcesOf = (version: string) => log.find(({ id }) => id === repository.find(version)?.manifest.source.commit);
  const isOfHotfix = ({ spec }: RolloutState) => repository.find(spec.version)?.manifest.source.path === HOTFIX;
  if (log[0]?.tree.has(HOTFIX_SOURCE) || rollouts.some(isOfHotfix)) return false;
  return rollouts.every(
    ({ spec, list }) =>
      (list.waiting.at(-1)?.version ?? spec.version) === spec.version && hasSameFolder(sourcesOf(spec.version), log[0]),
  );
}

function hasSameFolder(a: Commit | undefined, b: Commit | undefined): boolean {
  const paths = [a, b].flatMap((commit) => [...(commit?.tree.keys() ?? [])]).filter(isInFolder);
  return paths.every((path) => a?.tree.get(path) === b?.tree.get(path));
}

function buildFolder({ repository: { history }, log, workTree }: Reading): FolderBuild {
  const source = sourceIn(workTree);
  const taken = history.versions.map(({ manifest }) => manifest.version);
  const last = history.versions.find(({ manifest }) => manifest.source.path === FOLDER)?.manifest.version;
  const version = (taken.includes(source.version) && last) || source.version;
  return {
    name: source.name,
    draft: { folder: "", treeish: "HEAD", path: FOLDER, paths: [FOLDER], edits: new Map(), leftOut: [] },
    source,
    built: build({ ...(log[0] as Commit), tree: workTree }, history, version),
    sameSources: new Map(),
    history,
    taken,
    root: ROOT,
    newDelegation: null,
  };
}

function withPast(reading: Reading, rollout: RolloutState, built: FolderBuild, isProposed: boolean): RolloutState {
  const { log, workTree, repository } = reading;
  const isEdited = workTree !== log[0]?.tree;
  const named = namedVersions(log, rollout.file);
  const tracked = trackRollout({ ...rollout, past: { ...NO_PAST, named } }, repository.history, FOLDER);
  const { present } = tracked;
  const sincePresent = commitsSince(log, present.commit);
  const lastJob = sincePresent.find(({ changed }) => changed.includes(waitingPath(rollout.name)))?.id ?? present.commit;
  const areReverts = new Set(contentChanges(log, lastJob).map(({ message }) => isMarkedAsRevert(message)));
  const isOnlyReverted = !isEdited && !areReverts.has(false);
  const reverts = areReverts.has(true) ? (isOnlyReverted ? "all" : "some") : null;
  const left = isEdited || reverts !== null ? undefined : leftVersion(built, tracked);
  const uneditedSince: string[] = [];
  for (const { version, commit } of left === undefined ? [] : [present, left]) {
    if (contentChanges(log, commit).length > 0) break;
    uneditedSince.push(version);
  }
  const newMerges = commitsSince(log, lastJob).filter(changesFolder);
  const [newest] = newMerges;
  const past: RolloutPast = {
    ...NO_PAST,
    named,
    reverts,
    merges: sincePresent.filter(changesFolder).map(({ id }) => id),
    newMerges: newMerges.map(({ id }) => id),
    mergedAt: isEdited || isProposed || newest === undefined ? null : (Math.floor(newest.at / 1000) + 1) * 1000,
    uneditedSince,
    lane: readLane(log, rollout, present),
    contentMerges: contentMerges(reading, lastJob),
  };
  return { ...rollout, past };
}

function namedVersions(log: readonly Commit[], file: string): NamedVersion[] {
  const named: NamedVersion[] = [];
  for (const { id, tree } of log.filter(({ changed }) => changed.includes(file))) {
    const version = versionIn(tree.get(file));
    if (named.at(-1)?.version === version) named.pop();
    named.push({ version, commit: id, keep: /^keep: \[(.*)]/m.exec(tree.get(file) ?? "")?.[1]?.split(", ") });
  }
  return named;
}

function commitsSince(log: readonly Commit[], commit: string): readonly Commit[] {
  return log.slice(0, commit === UNCOMMITTED ? 0 : log.findIndex(({ id }) => id === commit));
}

function changesFolder({ changed }: Commit): boolean {
  return changed.some(isInFolder);
}

/** A line such as `accept` changes the folder, but not its content. */
function contentChanges(log: readonly Commit[], since: string): Commit[] {
  const contentOf = ({ tree }: Commit): string => JSON.stringify([manifestsIn(tree), sourceIn(tree).policy]);
  return commitsSince(log, since).filter(
    (commit, index) => changesFolder(commit) && contentOf(commit) !== contentOf(log[index + 1] as Commit),
  );
}

function contentMerges({ repository, log, workTree }: Reading, since: string): string[] {
  const all = contentChanges(withEdits(log, [{ message: "", files: workTree }], 0), since);
  const merges = Map.groupBy(all, (commit) => (repository.main.includes(commit) ? commit.at : "proposed"));
  return [...merges.values()].map(([newest]) => newest?.id.slice(0, 7) ?? "");
}

function readLane(log: readonly Commit[], rollout: RolloutState, present: PastVersion): RolloutPast["lane"] {
  const { file, spec, atBase } = rollout;
  if (spec.lane === undefined) return undefined;
  if (atBase?.lane !== spec.lane || atBase.laneVersion !== spec.laneVersion) return "with new content";
  const lanesIn = ({ tree }: Commit) =>
    tree
      .get(file)
      ?.match(/^lane.*/gm)
      ?.join();
  const written = log.findIndex((commit) => lanesIn(commit) !== lanesIn(log[0] as Commit)) - 1;
  const since = commitsSince(log, present.commit);
  if (written < 0 || written >= since.length) return "before the version";
  const sources = log.find(({ id }) => id === present.published?.manifest.source.commit);
  if (![log[since.length], sources].some((commit) => hasSameFolder(commit, log[written]))) return "with new content";
  return log.slice(0, written).some(({ changed }) => changed.includes(file))
    ? "before another edit"
    : "after the version";
}

/** The planner throws if it needs a content that it has not asked for. */
function withContents({ repository }: Reading, state: FleetState, versions: readonly string[]): FleetState {
  const known = state.bundles.get("pos")?.contents ?? [];
  const read = versions.flatMap((name) => repository.find(name) ?? []);
  const contents = new Map([...known, ...read.map((each) => [each.manifest.version, each] as const)]);
  const bundle = { history: repository.history, contents, stillSigned: new Set(contents.keys()) };
  return { ...state, bundles: new Map([["pos", bundle]]) };
}

function withEvidence(reading: Reading, state: FleetState): FleetState {
  const { hub, request } = reading;
  const evidence = new Map<string, Evidence>();
  const detours: string[] = [];
  for (const { key, version, rollbacks } of questionsOf(state, request)) {
    const previews = new Map(hub === null ? [] : rollbacks.map((rollout) => [rollout.name, hub.preview(rollout)]));
    for (const { groups } of previews.values()) detours.push(...groups.flatMap((group) => group.version ?? []));
    evidence.set(key, { facts: version === null ? NO_FACTS : factsOf(reading, version), previews });
  }
  return withContents(reading, { ...state, evidence }, detours);
}

function factsOf({ repository }: Reading, version: VersionToCheck): CheckFacts {
  const commits = new Set(versionsWithUsedNames(version).map(({ source }) => source.commit));
  const released = repository.main.filter(({ id }) => commits.has(id));
  return {
    ...NO_FACTS,
    releasedAcceptances: released.flatMap(({ tree }) => sourceIn(tree).acceptance.names),
    versionsWithJobs: versionsToSearchForJobs(version).flatMap((name) => repository.find(name) ?? []),
  };
}
