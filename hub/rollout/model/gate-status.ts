import type { RunStatus, SiteSample } from "../../../shared/contract/api/run-status.ts";
import type { Reason } from "./reason.ts";

type Status<Kind> = Extract<RunStatus, { kind: Kind }>;

/** This is the status in which the gates leave a run. The API's `RunStatus` is derived from it. */
export type GateStatus =
  | Held
  | Status<"aborted" | "superseded">
  | (Omit<Status<"reverting" | "reverted">, "why"> & { why: Reason })
  | (Omit<Status<"completed">, "stopped"> & { stopped?: Reason });

export interface Held {
  kind: "held";
  /** Lists everything that holds the run. The first reason is the one that people must know. */
  heldBy: readonly [Reason, ...Reason[]];
  /** The gates do not count these sites, because they were unhealthy before the update. */
  excused?: readonly string[];
  /** These sites had begun their update before the run was paused. */
  finishing?: SiteSample;
  /** These sites stay on a reverted version, because the revert does not cover them. */
  keeping?: SiteSample;
}

export function reasonsOf(status: GateStatus): readonly Reason[] {
  return status.kind === "held" ? status.heldBy : [];
}
