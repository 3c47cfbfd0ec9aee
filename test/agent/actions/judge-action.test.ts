import { expect, test } from "vitest";
import { judgeAction } from "../../../agent/features/actions/judge-action.ts";
import type { JsonObject } from "../../../shared/kubernetes/kube-object.ts";

const MESH = { name: "mesh", state: { running: {} } };
const container = (state: JsonObject): JsonObject => ({ containerStatuses: [MESH, { name: "test", state }] });
const exited = (exitCode: number, reason: string): JsonObject => container({ terminated: { exitCode, reason } });
const RUNNING = container({ running: {} });
const NO_SECRET = container({ waiting: { reason: "CreateContainerConfigError", message: 'secret "db" not found' } });

test.each<[string, JsonObject | null, string | null, number]>([
  ["running: is running", RUNNING, null, 59],
  ["failed: was stopped after its timeout of 1 min", RUNNING, null, 60],
  ["failed: was stopped after its timeout of 1 min", RUNNING, "DeadlineExceeded", 0],
  ["unknown: has no result, because its Pod was deleted after its timeout of 1 min", null, "DeadlineExceeded", 0],
  // The only node was down at the deadline, after the container had ended.
  ["succeeded: succeeded with exit code 0", exited(0, "Completed"), "DeadlineExceeded", 0],
  ["failed: failed with exit code 3", exited(3, "Error"), "DeadlineExceeded", 0],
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
  expect(judge(status, failure, seconds)).toBe(expected);
});

test.each([
  ["before the deadline has succeeded", "2026-01-01T00:00:05Z", "succeeded: succeeded with exit code 0"],
  ["when Kubernetes stopped it has not", "2026-01-01T00:01:30Z", "failed: was stopped after its timeout of 1 min"],
])("in a Pod that was deleted at the deadline, a container that exited with 0 %s", (_title, finishedAt, expected) => {
  const status = container({ terminated: { exitCode: 0, finishedAt } });
  expect(judge(status, "DeadlineExceeded", 0, { deletionTimestamp: "2026-01-01T00:05:00Z" })).toBe(expected);
});

test("the timeout is not rounded", () => {
  expect(judge(RUNNING, null, 100, {}, 100_000)).toBe("failed: was stopped after its timeout of 100 s");
});

function judge(
  status: JsonObject | null,
  failure: string | null,
  seconds: number,
  more = {},
  timeoutMs = 60_000,
): string {
  const metadata = { name: "test" };
  const spec = { containers: [{ name: "test" }] };
  const conditions = failure === null ? [] : [{ type: "Failed", status: "True", reason: failure }];
  const job = {
    apiVersion: "batch/v1",
    kind: "Job",
    metadata,
    spec: { activeDeadlineSeconds: 90, template: { spec } },
    status: { conditions, startTime: "2026-01-01T00:00:00Z" },
  };
  const pod = status && { apiVersion: "v1", kind: "Pod", metadata: { ...metadata, ...more }, spec, status };
  const { state, message } = judgeAction({ job, pod }, { at: 0, timeoutMs }, seconds * 1000);
  return `${state}: ${message}`;
}
