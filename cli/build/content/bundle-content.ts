import type { AppError } from "../../../shared/errors.ts";
import type { LeftOutObject } from "../checks/missing-apis.ts";
import type { Harm } from "../harms.ts";
import type { ObjectFile } from "./manifests.ts";
import type { Variant } from "./variants.ts";

/** Holds the objects of a bundle, as a commit or tree has them. */
export interface BundleContent {
  files: ObjectFile[];
  faults: AppError[];
  /** Lists the tools that the build used, with their versions. */
  inputs: Record<string, string>;
  warnings: string[];
  /** Only charts have these. */
  harms?: readonly Harm[];
  leftOut?: readonly LeftOutObject[];
  /** Lists the entries of `skipHooks` that name a hook. */
  usedSkipHooks?: readonly string[];
  /** This is set for a chart whose values differ between groups of sites. */
  variants?: readonly Variant[];
}

export interface ReadOptions {
  /** The root allows these kinds for the bundle. */
  delegatedKinds: readonly string[];
  /** To find its harms, a chart is rendered more often. Only a build needs that. */
  findsHarms: boolean;
}
