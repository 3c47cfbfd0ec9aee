import type { BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import type { Rollout } from "../../shared/contract/documents/rollout.ts";
import type { LabelSelector, VersionOrder } from "../../shared/contract/documents/schema-types.ts";
import type { VariableDeclaration } from "../../shared/contract/documents/variable.ts";
import type { AppError } from "../../shared/errors.ts";
import type { Json } from "../../shared/kubernetes/kube-object.ts";
import type { SignedDocument } from "../../shared/ports.ts";
import type { WaitingFile } from "../../shared/promotion/waiting-file.ts";
import type { Source, VersionRef } from "../../shared/source/source.ts";
import type { VerifiedFleetHead } from "../../shared/verify/fleet-head.ts";
import type { AuthorizedContent } from "../../shared/verify/rollout-authorization.ts";
import type { AcceptedRoot } from "../../shared/verify/root-chain.ts";
import type { VerifiedSiteRecord } from "../../shared/verify/site-record.ts";

/** The fleet repository. Besides signed documents and bundles, it has files that people write. */
export interface FleetSource extends Source {
  /**
   * Returns the files below a folder at a head, sorted by path. Each path begins with the folder.
   */
  files(head: string, folder: string): Promise<{ path: string; bytes: Uint8Array }[]>;
  /** Returns the commit that last changed each file, by path, as far as it is known. */
  lastCommits(head: string, paths: readonly string[]): Promise<ReadonlyMap<string, FileCommit>>;
  /** Maps the names in a folder of a commit of `main` to their ids, or is null if it is unknown. */
  entries(commit: string, folder: string): Promise<ReadonlyMap<string, string> | null>;
  /** Returns null if this commit of `main` has no such file. */
  fileAt(commit: string, path: string): Promise<Uint8Array | null>;
}

/** Git does not verify the name and the address of an author. */
export interface FileCommit {
  commit: string;
  name: string;
  email: string;
  /** The commit time that the commit itself states, in ms since 1970. */
  at?: number;
  /** The merges that a commit of `skerry apply` names as its cause. */
  causes?: string[];
  /** Is set if the commit has the trailer of `skerry apply`. */
  isOfApply?: true;
}

/** The verified content of the fleet repository. It is always the full state, not a difference. */
export interface RepositoryState {
  /** The roots from the pinned root to the newest, without gaps. */
  roots: readonly AcceptedRoot[];
  /** Is set if the hub has accepted a newer root than the repository has now. */
  lacksNewestRoot?: true;
  /** Lists the bundles that a rollout file names, but that have no branch, if there are any. */
  lacksBranches?: readonly string[];
  /** The roots before the pinned root. See `rootsBefore`. */
  earlierRoots: readonly AcceptedRoot[];
  records: ReadonlyMap<string, AcceptedRecord>;
  /** The signed fleet head, or null if there is no valid head. */
  head: AcceptedHead | null;
  /** The versions, by the bundle's name and then by version. */
  bundles: ReadonlyMap<string, ReadonlyMap<string, BundleVersion>>;
  /** This is null if site records could not be read, because a plan would then miss their sites. */
  rollouts: ReadonlyMap<string, RolloutFile> | null;
  /**
   * The known commits of `main`, up to the commit that the rollout files were read from, newest
   * first.
   */
  mainCommits: readonly MainCommit[];
  /** Everything that is currently refused. */
  refusals: ReadonlyMap<string, AppError>;
}

/** Git does not verify the author. On `main`, `version` is the first line of the message. */
export type MainCommit = Pick<VersionRef, "id" | "author" | "links"> & Partial<Pick<VersionRef, "version">>;

export interface AcceptedHead {
  head: VerifiedFleetHead;
  document: SignedDocument;
}

export interface AcceptedRecord {
  record: VerifiedSiteRecord;
  document: SignedDocument;
  /** The number of the root under which the record was accepted. */
  root: number;
  /**
   * Set if the newest root rejects the record. Until the record is signed again, its site gets no
   * new assignments.
   */
  rejected: { root: number; error: AppError } | null;
}

/** Tells people where a version comes from. */
export interface Publication {
  createdAt: string;
  /** The names that the root gives the signing keys. */
  signedBy: readonly string[];
  /** The source that the version was built from. */
  source: Pick<BundleManifest["source"], "repo" | "commit" | "path">;
}

/** This is known once the files of a version are checked. */
export interface VersionContent {
  /** The replicas of each workload. */
  replicas: readonly Json[];
  /** Names the objects, keys and ports that others may need, and that pruning would delete. */
  offers: readonly string[];
  /** Names what its Pods and Ingresses need, in the same words. */
  needs: readonly string[];
}

export type BundleVersion =
  | ({
      kind: "accepted";
      ref: VersionRef;
      digest: string;
      pair: VersionOrder;
      floor: VersionOrder;
      from?: VersionOrder | undefined;
      variables: Readonly<Record<string, VariableDeclaration>>;
      secretVariables?: BundleManifest["secretVariables"];
      scope?: BundleManifest["scope"];
      requires?: BundleManifest["requires"];
      /** The images, each as `name:tag@digest`. */
      images?: readonly string[];
      /**
       * The objects, each as `kind-name`. The manifest has no more of them than their file names.
       */
      objects?: readonly string[];
      pruneAllow?: BundleManifest["prune"]["allow"];
      recreate?: BundleManifest["recreate"];
      /** The version deletes the bundle. */
      removes?: boolean;
      /** The version has a phase with `noReturn`. */
      noReturn?: boolean;
      /** The version's objects depend on a site's labels, through overlays or variables. */
      readsLabels?: boolean;
      /** The sites that may send this version's logs, or null if none may. */
      logSites?: LabelSelector | null;
      /** The repairs that the version allows, or null if it allows none. */
      repair?: BundleManifest["repair"] | null;
      actions?: BundleManifest["actions"];
      /** Names the stopped versions that its release has compared it with. */
      checkedStops?: readonly string[];
      filesChecked: boolean;
      publication: Publication;
    } & Partial<VersionContent>)
  | { kind: "refused"; error: AppError };

export type AcceptedVersion = Extract<BundleVersion, { kind: "accepted" }>;

/** Returns the accepted versions that rollout files name. */
export function namedVersions({
  rollouts,
  bundles,
}: RepositoryState): { bundle: string; version: string; digest: string }[] {
  return [...(rollouts?.values() ?? [])].flatMap((file) => {
    if (file.kind === "refused") return [];
    const { bundle, version } = file.spec;
    const found = bundles.get(bundle)?.get(version);
    return found?.kind === "accepted" ? { bundle, version, digest: found.digest } : [];
  });
}

/** Returns the names of the bundles that have an accepted version that `before` lacks. */
export function bundlesWithNews(before: RepositoryState["bundles"], after: RepositoryState["bundles"]): string[] {
  const digestOf = (version: BundleVersion | undefined) => (version?.kind === "accepted" ? version.digest : null);
  return [...after]
    .filter(([bundle, versions]) =>
      [...versions].some(
        ([name, version]) => version.kind === "accepted" && version.digest !== digestOf(before.get(bundle)?.get(name)),
      ),
    )
    .map(([bundle]) => bundle);
}

/** A file `rollouts/<name>.yaml`. */
export type RolloutFile = {
  /** The commit that last changed the file. */
  commit: string;
  /** This is null if the file's last change is not known. */
  author: FileCommit | null;
  sha256: string;
  /** The signed authorization, or null if the root requires none. */
  move: AuthorizedContent | null;
  /** This is left out unless `skerry apply` has let versions wait for the rollout. */
  waiting?: WaitingFile;
  /** Is set if the file's lane is meant for a version that the file does not name yet. */
  isLaneEarly?: true;
} & ({ kind: "read"; spec: Rollout; where(pointer: string): string } | { kind: "refused"; error: AppError });
