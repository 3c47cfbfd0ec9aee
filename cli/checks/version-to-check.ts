import type { RunView } from "../../shared/contract/api/fleet.ts";
import type { FleetExport } from "../../shared/contract/api/fleet-export.ts";
import type { BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import type { Rollout } from "../../shared/contract/documents/rollout.ts";
import type { SiteRecord } from "../../shared/contract/documents/site-record.ts";
import type { AppError } from "../../shared/errors.ts";
import type { BuiltBundle } from "../build/build-bundle.ts";
import type { BundleSource } from "../build/bundle-source.ts";
import type { Acceptance } from "../build/harms.ts";
import type { BundleHistory } from "../git/bundle-history.ts";
import type { BundleVersion } from "../inspect/diff-bundles.ts";
import type { Move } from "./moves/find-moves.ts";

/** Holds what the checks know about a version that rollouts are about to get. */
export interface VersionToCheck {
  /** Its manifest has the name and the place in the history that the version gets. */
  after: BundleVersion;
  isPublished: boolean;
  /** This is the folder that has the version's content. A person may also promote a version. */
  folder: { path: string; source: BundleSource; built: BuiltBundle } | null;
  /** For a promotion, this has the names of all folders of the bundle. */
  acceptance: Acceptance;
  /** Is true if any of the bundle's folders says `from: any`. */
  mayBeSkipped: boolean;
  /** These rollouts get the version, now or after their present run. */
  rollouts: readonly CheckedRollout[];
  /** These are the bundle's other rollouts. */
  otherRollouts: readonly CheckedRollout[];
  history: BundleHistory;
  baseline: Baseline;
  /** Has the record of each site, as it is once the steps before this one are taken. */
  records: readonly SiteRecord[];
  /** This is the hub's export for the bundle, or null if the hub has not answered. */
  fleet: FleetExport | null;
  /** These are the rollouts' last runs, as far as the hub has said. */
  runs: readonly RunView[];
}

export interface CheckedRollout {
  name: string;
  file: string;
  /** These are the settings after the change. */
  spec: Rollout;
  /** These are the settings on `main` before the change, or null for a new file. */
  before: Rollout | null;
  /** This is set if the version takes the fast lane in this rollout. */
  unfinished?: UnfinishedWork | undefined;
  /** This is set if the file names a hotfix before the change. */
  fix?: RunningFix | undefined;
}

export interface RunningFix {
  hotfix: BundleVersion;
  base: BundleVersion;
  /** Is false if people have deleted the hotfix's folder, and so have given the fix up. */
  isWanted: boolean;
}

/** Holds the changes that have not passed the waves of a rollout yet. */
export interface UnfinishedWork {
  /** The changes up to this version have passed the waves, or have a lane themselves. */
  settled: BundleVersion;
  /** Is true if the hub has not said whether the run of `settled` has completed. */
  isAssumed: boolean;
  /** These later versions are in their waves, or wait. The oldest comes first. */
  versions: readonly BundleVersion[];
  /** Names each merge that no earlier version has, newest first. */
  merges: readonly string[];
}

/** Says with which versions a version is compared. */
export interface Baseline {
  /** The rollout file names this version before the change. Signers see the difference from it. */
  named: BundleVersion | null;
  /**
   * This version has completed last, and was not stopped. It is `named` if the hub has not said
   * which that is, or if none has completed.
   */
  stable: BundleVersion | null;
  /** Is false if `stable` is known to be stopped or unfinished, and so vouches for no change. */
  isStableProven: boolean;
  /** Selected sites run these versions, or may still get them. `stable` is not among them. */
  others: readonly OtherVersion[];
  /** People have stopped these versions, at the hub or in Git. `good` came before each of them. */
  stops: readonly { stopped: BundleVersion; good: BundleVersion }[];
  /** These further versions were stopped long ago, so only their whole content counts. */
  earlierStops: readonly BundleManifest[];
  /**
   * Is true if the whole content is that of an earlier version of these rollouts which was not
   * stopped. No refusal stops such a version.
   */
  isKnownGood: boolean;
}

export interface OtherVersion {
  content: BundleVersion;
  /** A `waiting` version has completed in one rollout, and waits for its turn in another. */
  standing: "older" | "unfinished" | "stopped" | "waiting";
  /** These selected sites run the version now. */
  sites: readonly string[];
}

/** Holds what all checks have found. */
export interface CheckResult {
  /** These are the errors, and the harms that nobody has accepted, each with its advice. */
  refusals: AppError[];
  warnings: string[];
  /** The released version has these warnings too. */
  reminders: string[];
  /** These lines say what was checked or what is left out, and `release` prints them. */
  notes: string[];
  /** These lines say what some sites do first, which needs no action. */
  effects: string[];
  /** Each line names a question that the hub or a registry has left open. */
  notChecked: string[];
  /** These objects move to or from another bundle, which the diff says. */
  moves: Move[];
}
