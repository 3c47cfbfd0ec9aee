/** This file adds the folder of a hotfix to the repository in memory. Only tables use it. */

import { isMarkedAsRevert } from "../../../cli/apply/folder-history.ts";
import type { BuiltBundle } from "../../../cli/build/build-bundle.ts";
import { readBundleSource } from "../../../cli/build/bundle-source.ts";
import { HOTFIX_OF } from "../../../cli/build/content/hotfix-base.ts";
import type { FleetState, FolderBuild, RolloutPast, RolloutState } from "../../../cli/plan/fleet-state.ts";
import { NO_PAST } from "../../../cli/plan/versions/tracked-rollout.ts";
import type { Reading } from "./read-state.ts";
import { build, type Commit, type Repository, ROOT } from "./repository.ts";
import { FOLDER } from "./sources.ts";

export const HOTFIX = "bundles/pos-hotfix";
export const HOTFIX_SOURCE = `${HOTFIX}/bundle.yaml`;

function filesOf({ tree }: Commit): string[] {
  return [...tree.keys()].filter((path) => path.startsWith(`${HOTFIX}/`));
}

/** The hotfix replaces files of its base, and keeps that version's settings. */
export function buildHotfix(repository: Repository, head: Commit, version: string): BuiltBundle {
  const { base = "" } = readBundleSource(head.tree.get(HOTFIX_SOURCE) ?? "", HOTFIX_SOURCE);
  const tree = new Map(repository.main.find(({ id }) => id === repository.find(base)?.manifest.source.commit)?.tree);
  for (const file of filesOf(head).filter((each) => each !== HOTFIX_SOURCE))
    tree.set(file.replace(HOTFIX, FOLDER), head.tree.get(file) ?? "");
  const built = build({ ...head, tree }, repository.history, version, { [HOTFIX_OF]: base });
  return { ...built, manifest: { ...built.manifest, source: { ...built.manifest.source, path: HOTFIX } } };
}

export function withHotfixFolder(state: FleetState, { repository, log, request }: Reading): FleetState {
  const head = log[0] as Commit;
  const text = head.tree.get(HOTFIX_SOURCE);
  if (text === undefined) return { ...state, rollouts: state.rollouts.map((each) => withLoss(each, repository, log)) };
  const source = readBundleSource(text, HOTFIX_SOURCE);
  const { history } = repository;
  const last = history.versions.find(({ manifest }) => manifest.source.path === HOTFIX)?.manifest.version;
  const taken = history.versions.map(({ manifest }) => manifest.version);
  const built: FolderBuild = {
    name: source.name,
    draft: { folder: "", treeish: "HEAD", path: HOTFIX, paths: [HOTFIX], edits: new Map(), leftOut: [] },
    source,
    built: buildHotfix(repository, head, (taken.includes(source.version) && last) || source.version),
    sameSources: new Map(),
    history,
    taken,
    root: ROOT,
    newDelegation: null,
  };
  const rollouts = source.rollouts ?? ["pos"];
  // A lane that was written after the file's version has come with the hotfix.
  const pastOf = ({ named, lane }: RolloutPast): RolloutPast => ({
    ...NO_PAST,
    named,
    lane: lane === "after the version" ? "with new content" : lane,
  });
  const pasts = new Map(state.rollouts.map(({ name, past = NO_PAST }) => [name, pastOf(past)]));
  const hotfix = { rollouts, files: filesOf(head), pasts };
  const folder = { path: HOTFIX, source, rollouts, sources: [HOTFIX], readFromMain: [], build: built, hotfix };
  // The model releases only the bundle's own folder, and a release builds no other.
  return {
    ...state,
    folders: [...state.folders, request.command === "apply" ? folder : { ...folder, build: undefined }],
  };
}

function withLoss(rollout: RolloutState, repository: Repository, log: readonly Commit[]): RolloutState {
  const { spec, past } = rollout;
  if (past === undefined || repository.find(spec.version)?.manifest.source.path !== HOTFIX) return rollout;
  const isReverted = isMarkedAsRevert(log.find(({ changed }) => changed.includes(HOTFIX_SOURCE))?.message ?? "");
  const lostFolder = { path: HOTFIX, isReverted };
  return { ...rollout, past: { ...past, lostFolder, reverts: isReverted ? "all" : past.reverts } };
}
