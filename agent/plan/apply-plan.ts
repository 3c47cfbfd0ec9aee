import type { BundleManifest } from "../../shared/documents/bundle-manifest.ts";
import type { HealthVerdict } from "../../shared/kubernetes/health.ts";
import type { Fingerprint, KubeObject, LiveView, ObjectRef } from "../../shared/kubernetes/kube-object.ts";
import type { RestartRole } from "../../shared/render/config-readers.ts";
import type { PruneAllow } from "../../shared/render/data-protection.ts";
import type { DecryptedObject } from "../../shared/render/encrypted-secret.ts";
import type { IgnoredFields } from "../../shared/render/ignored-fields.ts";
import type { RenderedBundle } from "../../shared/render/render.ts";
import type { CaBundles } from "../observe/ca-bundles.ts";
import type { InventoryRow, JobRecord } from "../store/store.ts";
import type { CommittedObjects } from "./committed-objects.ts";
import type { OwnershipByBundle } from "./ownership.ts";

/** What to do in the cluster, as data. The executor decides nothing. */
export interface ApplyPlan {
  readonly bundle: string;
  readonly digest: string;
  /** Sorted by stage. The steps of one stage may run in any order. */
  readonly steps: readonly Step[];
  /** Objects that need a later plan. */
  readonly waiting: readonly WaitingObject[];
  /** Objects that the version does not have, and that stay for now. They do not delay an update. */
  readonly leftOver: readonly WaitingObject[];
  /** Why the version is not applied completely; null where it is. */
  readonly notApplied: string | null;
  /** No step may delete other volume claims than these. */
  readonly allow: PruneAllow;
  /** The last irreversible phase that is complete, or in which a Job has changed data. */
  readonly irreversiblePhase: string | null;
  readonly openJob: OpenJob | null;
  /** The failure of an object that later phases wait for. */
  readonly failedPhase: string | null;
  /**
   * Objects that were changed since their last apply. `message`: why one stays so; empty where it
   * is healed.
   */
  readonly drifted: readonly { readonly object: string; readonly message: string }[];
}

/** A Job of an irreversible phase that was started and has no stored result: it may succeed. */
export interface OpenJob {
  readonly object: string;
  readonly phase: string;
  /** Kubernetes calls it failed, so its result is due in a moment. */
  readonly isFailing: boolean;
}

export type ApplyReason = "absent" | "changed" | "drift" | "unsettled";

export type Step =
  | {
      readonly do: "apply";
      readonly stage: number;
      readonly ref: ObjectRef;
      readonly object: KubeObject;
      /** The decrypted object, which is applied instead of `object`. */
      readonly opened?: DecryptedObject;
      readonly hash: string;
      readonly because: ApplyReason;
      /** What is sent depends on fields that others own. */
      readonly readFirst?: true;
      /** Where an immutable field differs: delete it and create it again, or leave it as it is. */
      readonly ifImmutable?: "recreate" | "keep";
      /** Changes of these fields are no drift. */
      readonly overlooked?: IgnoredFields;
      readonly restart?: RestartRole;
      /** What others had filled in. It is sent where the object would otherwise lack it. */
      readonly caBundles?: CaBundles;
    }
  /** Reports drift that is not healed. */
  | {
      readonly do: "look";
      readonly stage: number;
      readonly ref: ObjectRef;
      readonly object: KubeObject;
      readonly opened?: DecryptedObject;
      readonly hash: string;
      readonly overlooked?: IgnoredFields;
    }
  /** Creates a Job. Its start is stored before. */
  | {
      readonly do: "start";
      readonly stage: number;
      readonly ref: ObjectRef;
      readonly object: KubeObject;
      readonly hash: string;
      readonly secretValues?: string;
    }
  /** Stores the result of a Job. */
  | { readonly do: "finish"; readonly stage: number; readonly ref: ObjectRef; readonly result: "complete" | "failed" }
  | {
      readonly do: "delete";
      readonly stage: number;
      readonly ref: ObjectRef;
      readonly uid: string;
      /**
       * `finished`: a Job with a stored result. `predecessor`: a Job of an older version with the
       * same name. `blocking`: an outdated Pod that its StatefulSet waits for.
       */
      readonly because: "pruned" | "finished" | "predecessor" | "blocking";
      /** Of an autoscaler: the workload that gets the replicas of the bundle again. */
      readonly releases?: ObjectRef;
    }
  /** Deletes the inventory row of an object that is not ours. `gone`: the object was deleted. */
  | { readonly do: "forget"; readonly stage: number; readonly ref: ObjectRef; readonly gone: boolean };

export function isPruning(step: Step): boolean {
  return step.do === "delete" && step.because === "pruned";
}

export function isUnblocking(step: Step): boolean {
  return step.do === "delete" && step.because === "blocking";
}

export interface WaitingObject {
  readonly reason:
    | "watch"
    | "backoff"
    | "deletion"
    | "apply"
    | "breaker"
    | "protected" // never deleted without permission
    | "handover" // another bundle takes it over
    | "taken" // belongs to another bundle
    | "order" // an object that comes before is not ready
    | "phase" // an earlier phase is not complete
    | "job"; // a person must check what a Job has done
  readonly object: string;
  readonly message: string;
}

/** A message of the API server already starts with the object. */
export function describeWaiting({ object, message }: WaitingObject): string {
  return message.startsWith(object) ? message : `${object} ${message}`;
}

export type Phase = NonNullable<BundleManifest["phases"]>[number];

export interface PlanInput {
  desired: RenderedBundle;
  live: LiveView;
  inventory: readonly InventoryRow[];
  /** Name and health of each desired object, in their order. */
  health: readonly (readonly [string, HealthVerdict])[];
  isUpdating: boolean;
  /** The desired version is committed, or a rollback to it is complete. */
  isSettled: boolean;
  committed: CommittedObjects;
  /** Empty once the version is settled: drift is healed in all phases at once. */
  phases: readonly Phase[];
  /**
   * `run`: this update runs all Jobs. `reruns`: it runs these for their new secret values.
   * `records`: the Jobs of the last updates.
   */
  jobs: { run: boolean; reruns?: readonly string[]; records: readonly JobRecord[] };
  /** By object. */
  caBundles?: Readonly<Record<string, CaBundles>>;
  /** Of the other bundles. */
  ownership: OwnershipByBundle;
  /** Objects that failed in the last apply, by name. `until`: monotonic, ms. */
  backoff: ReadonlyMap<string, { until: number; message: string }>;
  /** Drifted objects that are not healed now, by name. */
  toleratedDrift: ReadonlyMap<string, ToleratedDrift>;
  /** The share of the inventory that one plan may delete, 0 to 1. */
  pruneShare: number;
  /** Protected objects that may be deleted. */
  allow: PruneAllow;
  /** The version removes its bundle. Otherwise a version without objects deletes nothing. */
  removesBundle: boolean;
  /** The Deployment in which this agent runs; null where a bundle cannot upgrade it. */
  ownDeployment: string | null;
  /** Monotonic, ms. */
  now: number;
}

/**
 * A drifted object that stays as it is until it changes again, or until this time: monotonic, ms.
 */
export interface ToleratedDrift extends Fingerprint {
  until: number;
  message: string;
}
