/** This file lets the hub's real decisions read the repository in memory, and answer `skerry`. */

import type { HubState, OpenRollout } from "../../../cli/plan/fleet-state.ts";
import type { EngineState } from "../../../hub/engine/engine-state.ts";
import { previewFile } from "../../../hub/engine/preview-file.ts";
import { publishedTargets, rolloutChanges } from "../../../hub/engine/rollout-changes.ts";
import { dueChecks, runChecks, withResults } from "../../../hub/engine/stop-checks.ts";
import { isLaneEarly } from "../../../hub/repository/early-lane.ts";
import type {
  AcceptedVersion,
  FileCommit,
  FleetSource,
  RepositoryState,
  RolloutFile,
} from "../../../hub/repository/repository-state.ts";
import { readRolloutFiles } from "../../../hub/repository/rollout-file.ts";
import { availableVerbs } from "../../../hub/rollout/requests/verb-rules.ts";
import { exportFleet } from "../../../hub/views/fleet/fleet-export.ts";
import { rolloutList } from "../../../hub/views/fleet/fleet-view.ts";
import { courseViews } from "../../../hub/views/runs/promotion-view.ts";
import type { Snapshot } from "../../../hub/views/snapshot.ts";
import type { FilePreview } from "../../../shared/contract/api/file-preview.ts";
import type { CourseView } from "../../../shared/contract/api/promotion.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { checkedStops } from "../../../shared/promotion/stopped-changes.ts";
import { isOfApply } from "../../../shared/source/cause-trailer.ts";
import type { TrustedRoot } from "../../../shared/verify/root.ts";
import type { TableHub } from "../../hub/rollout/tables/table-hub.ts";
import { type Commit, type Repository, ROOT, type Version } from "./repository.ts";

export class HubLink {
  readonly #hub: TableHub;
  readonly #repository: Repository;
  #bundles: RepositoryState["bundles"] = new Map();
  #files: ReadonlyMap<string, RolloutFile> = new Map();
  #lastRead = "";

  /** The hub has completed the version that the files name, so it takes them as processed. */
  constructor(hub: TableHub, repository: Repository) {
    this.#hub = hub;
    this.#repository = repository;
    this.#readDocuments();
    const processed = [...hub.files].map(([name, seen]) => {
      const { sha256 = seen.sha256 } = this.#files.get(name) ?? {};
      return [name, { ...seen, sha256 }] as const;
    });
    hub.files = new Map(processed);
  }

  /** Does what one poll of the engine does. */
  async poll(): Promise<void> {
    const hub = this.#hub;
    const repository = this.#repository;
    const present = `${repository.head.id} ${repository.versions.length}`;
    if (present !== this.#lastRead) {
      this.#lastRead = present;
      this.#readDocuments();
      await this.#readLanes();
      const read = { rollouts: this.#files, bundles: this.#bundles, mainCommits: [] } as unknown as RepositoryState;
      hub.settle({ changes: rolloutChanges(read, { seen: hub.files, runs: hub.runs.values(), people: [] }) });
    }
    const filesOf = async (_bundle: string, version: string) => repository.find(version) as Version;
    const results = await runChecks(dueChecks(this.#state(), hub.now), filesOf, (error) => {
      throw error;
    });
    if (results.size > 0) hub.settle({ runs: withResults(hub.runs, results) });
  }

  answer(): HubState {
    const snapshot = this.#snapshot();
    const { rollouts, runs } = rolloutList(snapshot, { last: 1 });
    return { rollouts, runs, fleet: exportFleet(snapshot, "pos") };
  }

  /** This is the part of the answer that says whether a version may start, and is cheap to get. */
  courses(): CourseView[] {
    return [...courseViews(this.#snapshot()).values()];
  }

  preview({ name, text, spec, where }: OpenRollout): FilePreview {
    return previewFile({ name, sha256: sha256Hex(text), spec, where }, this.#state(), this.#hub.now);
  }

  #readDocuments(): void {
    const { main, head, versions } = this.#repository;
    const accepted = versions.toReversed().map((each) => [each.manifest.version, acceptedVersion(each)] as const);
    this.#bundles = new Map([["pos", new Map(accepted)]]);
    this.#hub.overrides.bundles = this.#bundles;
    const { published } = this.#hub.state();
    for (const [digest, target] of publishedTargets(this.#bundles))
      if (!published.has(digest)) this.#hub.publish(target);
    const paths = [...head.tree.keys()].filter((path) => path.startsWith("rollouts/"));
    const files = paths.map((path) => ({ path, bytes: Buffer.from(head.tree.get(path) ?? "") }));
    const commits = new Map(paths.map((path) => [path, lastCommit(main, path)]));
    this.#files = readRolloutFiles(files, head.id, { document: ROOT } as TrustedRoot, commits);
  }

  async #readLanes(): Promise<void> {
    const { main } = this.#repository;
    const commits = main.map(({ id }) => ({ id }));
    for (const [name, file] of this.#files) {
      const built = file.kind === "read" && this.#repository.find(file.spec.version)?.manifest.source;
      if (built && (await isLaneEarly(sourceOf(main), name, file, built, commits))) file.isLaneEarly = true;
    }
  }

  /** Returns the part of the engine's state that the previews and the checks of stops read. */
  #state(): EngineState {
    const hub = this.#hub;
    const read = { bundles: this.#bundles, rolloutFiles: this.#files, mainCommits: [] };
    const state = { ...read, members: hub.fleet, runs: hub.runs, rollouts: hub.files, hubFacts: () => hub.state() };
    return state as unknown as EngineState;
  }

  #snapshot(): Snapshot {
    const hub = this.#hub;
    const standings = hub.standings();
    const runs = (hub.decision?.states ?? []).map((state) => {
      const standing = standings.find(({ rollout }) => rollout === state.run.rollout);
      return { ...state, ...availableVerbs(state.run, state.blockers, standing) };
    });
    return {
      fleet: ROOT.fleet,
      now: hub.now,
      root: ROOT,
      members: [...hub.fleet.values()],
      runs,
      archive: [...hub.archive.values()],
      rollouts: [...hub.files.values()],
      standings,
      bundles: this.#bundles,
      rolloutFiles: this.#files,
      mainCommits: [],
    };
  }
}

function acceptedVersion({ commit, digest, manifest }: Version): AcceptedVersion {
  const { version, epoch, seq, floor, from, scope, variables = {}, createdAt, source } = manifest;
  return {
    kind: "accepted",
    ref: { branch: "bundles/pos", id: commit, version },
    digest,
    pair: [epoch, seq],
    floor,
    from,
    scope,
    variables,
    replicas: [1],
    checkedStops: checkedStops(source.inputs),
    filesChecked: true,
    publication: { createdAt, signedBy: ["pos"], source },
  };
}

function lastCommit(main: readonly Commit[], path: string): FileCommit {
  const { id, at, message } = main.find(({ changed }) => changed.includes(path)) as Commit;
  const author = { commit: id, name: "Developer", email: "developer@example.com", at };
  return isOfApply(message) ? { ...author, isOfApply: true } : author;
}

/** An entry of a folder changes whenever a file below it does, as the id of a Git tree would. */
function sourceOf(main: readonly Commit[]): FleetSource {
  const treeOf = (commit: string) => main.find(({ id }) => id === commit)?.tree ?? new Map<string, string>();
  const source: Pick<FleetSource, "entries" | "fileAt"> = {
    fileAt: async (commit, path) => Buffer.from(treeOf(commit).get(path) ?? ""),
    entries: async (commit, folder) => {
      const prefix = folder === "" ? "" : `${folder}/`;
      const files = [...treeOf(commit)].filter(([path]) => path.startsWith(prefix));
      const entries = Map.groupBy(files, ([path]) => path.slice(prefix.length).split("/")[0] ?? "");
      return new Map([...entries].map(([name, below]) => [name, below.toSorted().join()]));
    },
  };
  return source as FleetSource;
}
