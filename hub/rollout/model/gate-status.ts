import type { RunStatus } from "../../../shared/api/run-status.ts";
import type { PauseCause } from "./run.ts";

type Status<Kind> = Extract<RunStatus, { kind: Kind }>;

/**
 * This is the status in which the gates leave a run. It has the true cause of each pause, where the
 * API's `RunStatus` has only the reasons that released programs know.
 */
export type GateStatus =
  | Exclude<RunStatus, { kind: "paused" | "completed" }>
  | (Omit<Status<"paused">, "why" | "also"> & { why: PauseCause; also?: readonly PauseCause[] })
  | (Omit<Status<"completed">, "stopped"> & { stopped?: PauseCause });
