import type { Labels } from "../../../../shared/contract/documents/schema-types.ts";
import type { AppError } from "../../../../shared/errors.ts";
import type { CliContext } from "../../../context.ts";
import type { OldObject, Release } from "../application.ts";
import type { Charts } from "./charts.ts";
import { isWithin, type OldFiles } from "./files.ts";
import type { GitSources } from "./git-sources.ts";
import type { Variables } from "./variables.ts";

/** Describes a cluster that is registered in Argo CD. */
export interface ArgoCluster {
  name: string;
  server: string;
  project: string;
  labels: Labels;
  annotations: Record<string, string>;
}

/** Holds the output of kustomize. */
export interface Built {
  /** Flux replaces variables in `text`, which is the object as kustomize printed it. */
  objects: (OldObject & { text: string })[];
  /** Each entry of `helmCharts` becomes a release. */
  releases: Release[];
  /** Lists the files of the checkout that kustomize has read. */
  inputs: ReadonlySet<string>;
}

/** Says what the fleet repository has already, so that another import keeps its layout. */
export interface FleetLayout {
  /** These bundles are from an import before 0.11.0, which knew no bases and no environments. */
  flat: ReadonlySet<string>;
  /** Maps the names of the rollout files to their bundles. */
  rollouts: ReadonlyMap<string, string>;
  /** Names the old repository in the record of the bases. */
  source: string;
  /** Returns false if the path has a person's file, or the base of another old repository. */
  isFree(path: string, content?: Buffer): boolean;
}

/** Holds what all steps of one import share. */
export interface OldRepository {
  files: OldFiles;
  sources: GitSources;
  variables: Variables;
  charts: Charts;
  /** This is the absolute path of the top folder. */
  checkout: string;
  /** This is the folder that the user named, relative to the top of the repository. */
  entry: string;
  /** Maps the folders of all clusters of the repository to their names, once these are found. */
  clusterFolders: Map<string, string>;
  /** Maps the clusters to their environments, once these are found. */
  environments: Map<string, string>;
  fleet: FleetLayout;
  /** Lists the files that kustomize has read outside the folder that it was building. */
  included: Set<string>;
  /** Lists the files with objects of a kind, by kind and by the cluster that they belong to. */
  filesByCluster: Map<string, Map<string | undefined, string[]>>;
  /** Holds the list of `--clusters`. */
  argoClusters: readonly ArgoCluster[];
  /** Holds the results of kustomize, by folder and settings. */
  built: Map<string, Built>;
  /** Holds the files that kustomize reads for each folder or manifest. */
  inputs: Map<string, string[]>;
  /** Holds the remote resources by address, so that all clusters share one download of each. */
  downloads: Map<string, Promise<string>>;
  env: CliContext["env"];
  /** Lists what the import leaves out, if that belongs to no single application. */
  notes: AppError[];
}

/** Returns the folders of the clusters that an import of `entry` does not read. */
export function clustersOutside({ clusterFolders }: OldRepository, entry: string): string[] {
  return [...clusterFolders.keys()].filter((folder) => !isWithin(folder, entry) && !isWithin(entry, folder));
}
