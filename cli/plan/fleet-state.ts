/** The planner decides from this data alone. The files in `cli/apply/` read it. */

import type { FilePreview } from "../../shared/contract/api/file-preview.ts";
import type { RolloutList, RunView } from "../../shared/contract/api/fleet.ts";
import type { FleetExport } from "../../shared/contract/api/fleet-export.ts";
import type { SiteRow } from "../../shared/contract/api/site.ts";
import type { BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import type { Lane, Rollout } from "../../shared/contract/documents/rollout.ts";
import type { Delegation, RootDocument } from "../../shared/contract/documents/root.ts";
import type { SiteRecord } from "../../shared/contract/documents/site-record.ts";
import { AppError } from "../../shared/errors.ts";
import type { WaitingFile } from "../../shared/promotion/waiting-file.ts";
import type { BuiltBundle } from "../build/build-bundle.ts";
import type { BundleSource } from "../build/bundle-source.ts";
import type { Draft } from "../checkout/draft.ts";
import type { NamedVersion } from "../checkout/rollout-files.ts";
import type { CheckFacts } from "../checks/check-facts.ts";
import type { BundleHistory, SignedHistory } from "../git/bundle-history.ts";
import type { BundleVersion } from "../inspect/diff-bundles.ts";

export interface PlanRequest {
  /** `skerry plan` asks for the same as `skerry apply`. A release plans only for one folder. */
  command: "apply" | "release";
  /** Is true if nothing will be executed. */
  isDryRun: boolean;
  /** Is true for `skerry apply --catch-up`. */
  catchesUp?: boolean;
  /** This is the value of `skerry release --version`. */
  version?: string | undefined;
  /** This is the value of `skerry release --lane`. */
  lane?: Lane | undefined;
}

/** Holds what both phases of a plan know. */
export interface FleetFiles {
  now: number;
  root: RootDocument;
  /** These files of the work tree differ from the commit of `main` on which it is based. */
  changed: ReadonlySet<string>;
  /** Has each valid rollout file. A rollout comes after those that it waits for. */
  rollouts: readonly RolloutState[];
  /** Has the changed rollout files that were valid before the change, by their paths. */
  formerRollouts: ReadonlyMap<string, { spec: Rollout; isDeleted: boolean }>;
  folders: readonly FolderState[];
  /** Has each bundle that a file names, unless its branch cannot be read. */
  bundles: ReadonlyMap<string, BundleState>;
  /**
   * Names the needed keys that this command holds. It is null if the command needs none yet,
   * because it only shows the plan, or because several people sign in turn.
   */
  heldKeys: ReadonlySet<string> | null;
}

export interface FleetState extends FleetFiles {
  /** These are the file with the settings of the policies, and their folder. */
  policyPaths: readonly string[];
  /** Has the sites as they are once the documents are published. */
  records: ReadonlyMap<string, RecordState>;
  /** This is null if the hub has not answered. */
  hub: HubState | null;
  /** Has the newest version of each published bundle that has lost its folder. */
  abandoned: readonly BundleManifest[];
  /** These rollouts have a list of waiting versions, but no file. */
  listsWithoutFile: readonly string[];
  /** Holds the answers to the questions of `chooseMoves`, by the key of each move. */
  evidence: ReadonlyMap<string, Evidence>;
}

export interface OpenRollout {
  name: string;
  file: string;
  text: string;
  spec: Rollout;
  /** Returns the file and the line of a JSON pointer. */
  where(pointer: string): string;
}

export interface RolloutState extends OpenRollout {
  /** These are the settings before the change, or null if the file is new or was not valid. */
  atBase: Rollout | null;
  /**
   * The hub gets this version unless the command writes another one. A release has not pushed the
   * work tree yet, so for a release this is the version on `main`, and null for a new file.
   */
  present: string | null;
  list: WaitingFile;
  /** Is true if the root has the role `move`, and the file lacks its signatures. */
  lacksSignatures: boolean;
  /**
   * This is set if the rollout is about to get a hotfix, and lists the newer versions that its
   * sites keep. `present`, `atBase` and `past` are then as if the file had never named these.
   */
  keeps?: readonly string[] | undefined;
  /** This is left out if nothing can move the rollout. */
  past?: RolloutPast | undefined;
}

/** Holds what the history of `main` says about a rollout file, and about its folder. */
export interface RolloutPast {
  /** Lists the versions that the file has named, newest first. */
  named: readonly NamedVersion[];
  /**
   * Says whether all or some of the commits that have changed the folder since the last job have
   * the message of a revert. A message asks for a rollback, but excuses nothing.
   */
  reverts: "all" | "some" | null;
  /** These commits have changed the folder since the file got its version, newest first. */
  merges: readonly string[];
  /** These of them came after the last job that changed the file or its list. */
  newMerges: readonly string[];
  /** The newest of them was made by this time. It is null if a person has not committed yet. */
  mergedAt: number | null;
  /** The folder's content has not changed since the file got one of these versions. */
  uneditedSince: readonly string[];
  /**
   * Says when the file's `lane` was written, if it has one. Each later edit of the file has started
   * another run, so the hub's last run does not tell whether such a lane was used.
   */
  lane?: "before the version" | "before another edit" | "after the version" | "with new content" | undefined;
  /**
   * For the fast lane, this names each merge that has changed the folder's content since the last
   * job. All that is not on `main` yet counts as one merge.
   */
  contentMerges?: readonly string[] | undefined;
  /** Names the sites whose values have changed since the file named a version, by that version. */
  changedValues: ReadonlyMap<string, Record<"values" | "secrets", string[]>>;
  /** Is set if the file has its version from a folder that listed it, and that is deleted now. */
  lostFolder?: { path: string; isReverted: boolean } | undefined;
}

export interface FolderState {
  path: string;
  source: BundleSource;
  /** These rollouts get the folder's versions. It is null after an error that leaves that open. */
  rollouts: readonly string[] | null;
  /** These are the folder and the files that it shares, as far as a change of them concerns it. */
  sources: readonly string[];
  /** This is bundle.yaml before the change. It is left out if that file has not changed. */
  sourceAtBase?: BundleSource | undefined;
  /** The folder reads these changed files from `main`, as if that were another repository. */
  readFromMain: readonly string[];
  /** This is left out if the folder is as its last release has left it, or cannot be built. */
  build?: FolderBuild | undefined;
  /** This is set if bundle.yaml has `base`. */
  hotfix?: HotfixFolder | undefined;
  /** These rollouts belong to the folder, but in this plan a hotfix or its revert moves them. */
  lent?: readonly string[] | undefined;
}

export interface HotfixFolder {
  /** The hotfix is meant for these rollouts, whether or not it has borrowed them for this plan. */
  rollouts: readonly string[];
  files: readonly string[];
  /** Has the past of each of these rollouts as seen from this folder, if the folder was built. */
  pasts: ReadonlyMap<string, RolloutPast | undefined>;
}

/** Holds a folder's content before a version is chosen for it. */
export interface FolderBuild {
  name: string;
  draft: Draft;
  source: BundleSource;
  /** Its version and its source commit are not final. */
  built: BuiltBundle;
  /** These versions have the folder's sources, but another `skerry` or tool has built them. */
  sameSources: ReadonlyMap<string, BuiltBundle>;
  history: SignedHistory;
  /** Lists the version names that are published or reserved, newest first. */
  taken: readonly string[];
  /** The version needs this root, in which `newDelegation` is new. */
  root: RootDocument;
  newDelegation: Delegation | null;
  /** For a removal from some sites, this is the version that these sites run. */
  replaces?: string | undefined;
  /** A tag policy has chosen these images, which the committed sources do not name. */
  chosenImages?: readonly string[] | undefined;
  /** Says what each range or branch among the sources stands for in this build. */
  chosen?: readonly string[] | undefined;
  /** These edits undo what the build has locked, once the version is published. */
  mergedLock?: Draft["edits"] | undefined;
  /** Has the edits of the changed files that the folder shares with others. */
  sharedEdits?: ReadonlyMap<string, readonly EditedDocument[]> | undefined;
}

/** Names the changed fields of a YAML document. A file of Helm values has no `kind`. */
export interface EditedDocument {
  kind: unknown;
  title: string;
  pointers: readonly string[];
}

export interface BundleState {
  history: BundleHistory;
  /** Has the content of the versions that `versionsToRead` names. */
  contents: ReadonlyMap<string, BundleVersion>;
  /** Those of them still have enough signatures under the newest root. */
  stillSigned: ReadonlySet<string>;
}

/** Describes a site that has a signed record in the checkout. */
export interface RecordState {
  /** This record was published when the command began. A new site has none. */
  before: SiteRecord | null;
  /** This record is published after the steps so far. */
  record: SiteRecord;
  /** If a step seals other values for the site, this has the ids of their entries. */
  entries?: EntryIds;
  /** This edit is merged, but this command has not published it. */
  waiting?: { record: SiteRecord; entries: EntryIds };
}

/** Maps names such as `pos/DB_PASSWORD` to the entries of `sealed/values.json`. */
export type EntryIds = Readonly<Record<string, string>>;

export interface HubState {
  rollouts: RolloutList["rollouts"];
  /** Has the last run of each rollout that the plan concerns. */
  runs: readonly RunView[];
  /** This is null if the plan needs no export, or if the hub has not given one. */
  fleet: FleetExport | null;
  /** This machine's clock showed this time when `fleet` arrived, which may be long after `now`. */
  exportedAt?: number | undefined;
  /** Holds, by bundle and then by site, the record with which the site runs the bundle. */
  runningRecords?: ReadonlyMap<string, ReadonlyMap<string, SiteRecord>> | undefined;
  /** Only the scheduled job compares each site with `main`. */
  sites?: SitesAtHub | undefined;
}

export interface SitesAtHub {
  rows: ReadonlyMap<string, SiteRow>;
  /** This is the hub's answer about the commit that the job applies. */
  list: RolloutList;
  /** Says when each rollout file was last changed, if the hub has not read that commit. */
  changedAt: ReadonlyMap<string, number>;
}

/** Holds what tools, registries and the hub say about one move. */
export interface Evidence {
  facts: CheckFacts;
  /** For a rollback, this says what the hub would do, by rollout, as far as the hub can tell. */
  previews: ReadonlyMap<string, FilePreview>;
}

const NO_HISTORY: BundleHistory = { head: null, versions: [], archived: [] };

export function historyOf({ bundles }: FleetFiles, bundle: string): BundleHistory {
  return bundles.get(bundle)?.history ?? NO_HISTORY;
}

/** Returns null if the bundle's branch does not have the version. */
export function findContent(state: FleetFiles, bundle: string, version: string | undefined): BundleVersion | null {
  if (historyOf(state, bundle).versions.every(({ manifest }) => manifest.version !== version)) return null;
  const content = state.bundles.get(bundle)?.contents.get(version ?? "");
  if (content === undefined) throw new Error(`the plan needs ${bundle} ${version}, which was not read`);
  return content;
}

export function contentOf(state: FleetFiles, bundle: string, version: string): BundleVersion {
  const content = findContent(state, bundle, version);
  if (content !== null) return content;
  throw new AppError("not-found", `the branch of ${bundle} no longer has the content of ${version}`, {
    fix: "name a newer version",
  });
}

export function lastRunOf({ hub }: FleetState, rollout: string): RunView | undefined {
  return hub?.runs.findLast((run) => run.rollout === rollout);
}

export function rolloutAtHub({ hub }: FleetState, rollout: string): HubState["rollouts"][number] | undefined {
  return hub?.rollouts.find(({ name }) => name === rollout);
}

/** Returns the folder whose versions the rollout gets. */
export function folderOf({ folders }: FleetFiles, rollout: string): FolderState | undefined {
  return folders.find(({ rollouts }) => rollouts?.includes(rollout));
}
