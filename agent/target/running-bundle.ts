import type { ObjectRef } from "../../shared/kubernetes/kube-object.ts";
import type { BundleContent, RevisionKey } from "../sources/rendered-bundles.ts";
import type { Trust } from "../sources/trust.ts";
import type { BundleState } from "../store/store.ts";

/** What the agent reads of a bundle when a person asks for its logs, a repair or an action. */
export interface RunningBundle {
  state: BundleState;
  trust: Trust;
  /** Returns null if the revision is not on disk, or fails verification. */
  content(revision: RevisionKey): BundleContent | null;
  /** While a workload moves, both bundles list it, but only its owner's permissions count. */
  owns(ref: ObjectRef): boolean;
}
