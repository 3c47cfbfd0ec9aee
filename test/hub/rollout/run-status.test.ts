import { expect, it } from "vitest";
import { type RunStatus } from "../../../hub/common/contract/run-status.ts";
import { describeStatus } from "../../../hub/rollout/run-status.ts";
import { ALL_COUNTED, sampleOf } from "./samples.ts";

const progress = {
  wave: "canary",
  healthy: 3,
  of: 4,
  needed: 4,
  waitingFor: sampleOf("applying", "s-2"),
  ...ALL_COUNTED,
};

it.each<[string, RunStatus]>([
  ["canary: 3 of 4 healthy; waiting for s-2 (applying)", { kind: "moving", ...progress }],
  [
    "canary: 3 of 4 healthy, 2 needed; waiting for s-2 (applying); offline: a, b, c and 2 more",
    { kind: "moving", ...progress, needed: 2, offline: sampleOf("offline", "a", "b", "c", "d", "e") },
  ],
  [
    "canary: 3 of 4 healthy for 6 of 10 s; waiting for s-2 (applying)",
    { kind: "soaking", ...progress, shortestSeconds: 6, soakSeconds: 10 },
  ],
  [
    "canary: 3 of 4 healthy for 9 of 10 min; waiting for s-2 (applying)",
    { kind: "soaking", ...progress, shortestSeconds: 599, soakSeconds: 600 },
  ],
  [
    "canary: 3 of 4 healthy for 23 of 24 h; waiting for s-2 (applying)",
    { kind: "soaking", ...progress, shortestSeconds: 86_399, soakSeconds: 86_400 },
  ],
  [
    "canary: 1 of 4 sites available, 2 needed; offline: s-2, s-3",
    {
      kind: "quorum",
      wave: "canary",
      counted: 1,
      of: 4,
      needed: 2,
      ...ALL_COUNTED,
      offline: sampleOf("offline", "s-2", "s-3"),
    },
  ],
  [
    "paused: canary: 1 of 8 failed, more than 2%: s-4 (timedOut, unreachable)",
    {
      kind: "paused",
      why: {
        kind: "failures",
        wave: "canary",
        failed: [{ site: "s-4", outcome: "timedOut", code: "unreachable" }],
        ended: 8,
        over: "2%",
      },
    },
  ],
  ["paused: by alice: lunch", { kind: "paused", why: { kind: "person", who: "alice", reason: "lunch" } }],
  ["completed: 3 of 3 healthy", { kind: "completed", healthy: 3, of: 3, behind: sampleOf("pending") }],
  ["aborted by alice: wrong list", { kind: "aborted", who: "alice", reason: "wrong list" }],
  ["superseded by pos-2", { kind: "superseded", by: "pos-2" }],
])("%s", (text, status) => {
  expect(describeStatus(status)).toBe(text);
});
