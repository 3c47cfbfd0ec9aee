import { expect, it } from "vitest";
import { describeStatus } from "../../../hub/rollout/status/run-status.ts";
import type { RunStatus } from "../../../shared/contract/api/run-status.ts";
import { outlookOf } from "./outlook.ts";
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
  [
    'In wave "canary", 3 of 4 sites are updated and healthy. The run waits for s-2 (applying).',
    { kind: "moving", ...progress },
  ],
  [
    'In wave "canary", 3 of 4 sites are updated and healthy, and the gate needs 2. The run waits for s-2 (applying). a, b, c and 2 more are offline.',
    { kind: "moving", ...progress, needed: 2, offline: sampleOf("offline", "a", "b", "c", "d", "e") },
  ],
  [
    'Wave "canary" has soaked for 6 s of 10 s. 3 of 4 sites are updated and healthy. The run waits for s-2 (applying).',
    { kind: "soaking", ...progress, shortestSeconds: 6, soakSeconds: 10 },
  ],
  [
    'Wave "canary" has soaked for 9 min of 10 min. 3 of 4 sites are updated and healthy. The run waits for s-2 (applying).',
    { kind: "soaking", ...progress, shortestSeconds: 599, soakSeconds: 600 },
  ],
  [
    'Wave "canary" has soaked for 23 h of 24 h. 3 of 4 sites are updated and healthy. The run waits for s-2 (applying).',
    { kind: "soaking", ...progress, shortestSeconds: 86_399, soakSeconds: 86_400 },
  ],
  [
    'In wave "canary", too few sites are available. 1 of 4 sites is available, and the gate needs 2. s-2, s-3 are offline.',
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
    'Paused because the version failed at 1 of 8 sites in wave "canary", which is more than 2%. At s-4, there was no answer in time.',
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
  ["Paused by alice: lunch.", { kind: "paused", why: { kind: "person", who: "alice", reason: "lunch" } }],
  ["Completed: 3 of 3 sites are updated.", { kind: "completed", healthy: 3, of: 3, behind: sampleOf("pending") }],
  ["Aborted by alice: wrong list.", { kind: "aborted", who: "alice", reason: "wrong list" }],
  ["Superseded by pos-2.", { kind: "superseded", by: "pos-2" }],
])("%s", (text, status) => {
  expect(describeStatus(outlookOf(status))).toBe(text);
});
