import type { BundleManifest } from "../../shared/documents/bundle-manifest.ts";
import type { Rollout } from "../../shared/documents/rollout.ts";
import type { LabelSelector, VersionOrder } from "../../shared/documents/schema-types.ts";
import type { VariableDeclaration } from "../../shared/documents/variable.ts";
import type { AppError } from "../../shared/errors.ts";
import type { SignedDocument } from "../../shared/ports.ts";
import type { Source, VersionRef } from "../../shared/source/source.ts";
import type { VerifiedFleetHead } from "../../shared/verify/fleet-head.ts";
import type { AuthorizedContent } from "../../shared/verify/rollout-authorization.ts";
import type { AcceptedRoot } from "../../shared/verify/root-chain.ts";
import type { VerifiedSiteRecord } from "../../shared/verify/site-record.ts";

/** The fleet repository. Besides signed documents and bundles, it has files that people write. */
export interface FleetSource extends Source {
  /** Files below a folder at a head, sorted by path. A path begins with the folder. */
  files(head: string, folder: string): Promise<{ path: string; bytes: Uint8Array }[]>;
  /** The commit that last changed each file, by path, as far as it is known. */
  lastCommits(head: string, paths: readonly string[]): Promise<ReadonlyMap<string, FileCommit>>;
}

/** Git does not verify the name and the address of an author. */
export interface FileCommit {
  commit: string;
  name: string;
  email: string;
  /** By its own account, ms. */
  at?: number;
}

/** The verified content of the fleet repository, always complete. */
export interface RepositoryState {
  /** From the pinned root to the newest, without gaps. */
  roots: readonly AcceptedRoot[];
  /** See `rootsBefore`. */
  earlierRoots: readonly AcceptedRoot[];
  records: ReadonlyMap<string, AcceptedRecord>;
  /** The signed fleet head; null where there is no valid one. */
  head: AcceptedHead | null;
  /** By name, then by version. */
  bundles: ReadonlyMap<string, ReadonlyMap<string, BundleVersion>>;
  /** Null where site records could not be read: a plan made now would miss their sites. */
  rollouts: ReadonlyMap<string, RolloutFile> | null;
  /** Known commits of `main` up to that of the rollout files, the newest first. */
  mainCommits: readonly MainCommit[];
  /** Everything that is refused now. */
  refusals: ReadonlyMap<string, AppError>;
}

/** Git does not verify the author. */
export type MainCommit = Pick<VersionRef, "id" | "author">;

export interface AcceptedHead {
  head: VerifiedFleetHead;
  document: SignedDocument;
}

export interface AcceptedRecord {
  record: VerifiedSiteRecord;
  document: SignedDocument;
  /** Number of the root that accepted it. */
  root: number;
  /** The newest root rejects it: until it is signed again, its site gets no new assignments. */
  rejected: { root: number; error: AppError } | null;
}

/** Where a version comes from, for people. */
export interface Publication {
  createdAt: string;
  /** Names of the keys in the root. */
  signedBy: readonly string[];
  /** What it was built from. */
  source: Pick<BundleManifest["source"], "repo" | "commit" | "path">;
}

export type BundleVersion =
  | {
      kind: "accepted";
      ref: VersionRef;
      digest: string;
      pair: VersionOrder;
      floor: VersionOrder;
      variables: Readonly<Record<string, VariableDeclaration>>;
      scope?: BundleManifest["scope"];
      requires?: BundleManifest["requires"];
      /** As `name:tag@digest`. */
      images?: readonly string[];
      /** It deletes the bundle. */
      removes?: boolean;
      /** It has a phase with `noReturn`. */
      noReturn?: boolean;
      /** Its objects depend on the labels of a site, or on its secret values. */
      readsLabels?: boolean;
      /** The sites that may send its logs; null: none. */
      logSites?: LabelSelector | null;
      filesChecked: boolean;
      publication: Publication;
    }
  | { kind: "refused"; error: AppError };

/** Names of the bundles with an accepted version that `before` does not have. */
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
  /** The commit that last changed it. */
  commit: string;
  /** Null where it is not known. */
  author: FileCommit | null;
  sha256: string;
  /** The signed authorization; null where the root requires none. */
  move: AuthorizedContent | null;
} & ({ kind: "read"; spec: Rollout; where(pointer: string): string } | { kind: "refused"; error: AppError });
