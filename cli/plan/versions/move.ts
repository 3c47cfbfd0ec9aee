/** A move gives one version of a bundle to some of its rollouts. */

import type { BuiltBundle } from "../../build/build-bundle.ts";
import type { VersionToCheck } from "../../checks/version-to-check.ts";
import type { BundleVersion } from "../../inspect/diff-bundles.ts";
import type { PreviewedVersion, RunPreview } from "../describe/run-preview.ts";
import type { FleetState, FolderBuild, OpenRollout, PlanRequest } from "../fleet-state.ts";
import type { PlanWriter } from "../plan.ts";
import type { RolloutPromotion } from "./promotions.ts";
import type { NoRollback } from "./rollbacks.ts";
import type { TrackedRollout } from "./tracked-rollout.ts";

/** The functions that make one plan share these. */
export interface Planning {
  state: FleetState;
  request: PlanRequest;
  runs: RunPreview;
  plan: PlanWriter;
}

/**
 * An `update` brings new content. An `undo` takes a change back, but passes the waves like an
 * update. A `rollback` writes a lower version, so the sites go back at once. The intent says how
 * the version travels, and has no effect on the checks.
 */
export type Intent = "update" | "undo" | "rollback";

export interface Move {
  /** No other move of the plan has this key. */
  key: string;
  bundle: string;
  version: string;
  intent: Intent;
  /**
   * The version has the content of a `folder`, or has ended its `wait`. Or a revert has deleted a
   * `hotfix`, or a person has edited the rollout's `file`.
   */
  cause: "folder" | "wait" | "hotfix" | "file";
  /** This is the build of the rollouts' folder, if the cause is `folder` or `wait`. */
  build: FolderBuild | null;
  /** This is the content that a `folder` publishes. */
  built: BuiltBundle | null;
  /** The title of the step names this version. */
  before: BundleVersion | null;
  after: BundleVersion;
  /** The hub plans the run for this. */
  target: PreviewedVersion;
  rollouts: readonly MovedRollout[];
  /** A change of these files and folders can cause the move. */
  paths: readonly string[];
  /** This is null if no site gets another version, so that nothing is to be checked. */
  toCheck: VersionToCheck | null;
}

export interface MovedRollout {
  rollout: TrackedRollout;
  /** This is the file once it names the version. */
  next: OpenRollout;
  /** Is false if the version first waits until the present run has finished. */
  starts: boolean;
  /** Says why the file goes forward, although a person may expect a rollback. */
  obstacle?: NoRollback | undefined;
  promotion?: RolloutPromotion | undefined;
}
