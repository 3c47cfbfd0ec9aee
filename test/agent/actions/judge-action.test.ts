import { expect, test } from "vitest";
import { judgeAction } from "../../../agent/actions/judge-action.ts";
import type { JsonObject } from "../../../shared/kubernetes/kube-object.ts";

const MESH = { name: "mesh", state: { running: {} } };
const container = (state: JsonObject): JsonObject => ({ containerStatuses: [MESH, { name: "test", state }] });
const exited = (exitCode: number, reason: string): JsonObject => container({ terminated: { exitCode, reason } });
const RUNNING = container({ running: {} });
const NO_SECRET = container({ waiting: { reason: "CreateContainerConfigError", message: 'secret "db" not found' } });

test.each<[string, JsonObject | null, string | null, number]>([
  ["running: is running", RUNNING, null, 59],
  ["failed: was stopped after its timeout of 1 min", RUNNING, null, 60],
  ["failed: was stopped after its timeout of 1 min", null, "DeadlineExceeded", 0],
  ["failed: was stopped after its timeout of 1 min", exited(0, "Completed"), "DeadlineExceeded", 0],
  ["succeeded: succeeded with exit code 0", exited(0, "Completed"), null, 600],
  ["failed: failed with exit code 137 (OOMKilled)", exited(137, "OOMKilled"), null, 0],
  ['running: has not started yet (CreateContainerConfigError: secret "db" not found)', NO_SECRET, null, 0],
  [
    "failed: was ended by its node (Evicted: no disk)",
    { phase: "Failed", reason: "Evicted", message: "no disk" },
    null,
    0,
  ],
  ["unknown: has no result, because its Pod was deleted", null, "BackoffLimitExceeded", 0],
])("%s, case %#", (expected, status, failure, seconds) => {
  const metadata = { name: "test" };
  const spec = { containers: [{ name: "test" }] };
  const conditions = failure === null ? [] : [{ type: "Failed", status: "True", reason: failure }];
  const job = { apiVersion: "batch/v1", kind: "Job", metadata, spec: { template: { spec } }, status: { conditions } };
  const pod = status && { apiVersion: "v1", kind: "Pod", metadata, spec, status };
  const { state, message } = judgeAction({ job, pod }, { at: 0, timeoutMs: 60_000 }, seconds * 1000);
  expect(`${state}: ${message}`).toBe(expected);
});
