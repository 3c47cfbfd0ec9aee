import { expect, it } from "vitest";
import { FINAL_OUTLOOK, type RunOutlook } from "../../../hub/rollout/model/outlook.ts";
import type { Reason } from "../../../hub/rollout/model/reason.ts";
import type { Phase } from "../../../hub/rollout/model/run.ts";
import { describeStatus } from "../../../hub/rollout/status/run-status.ts";
import { byPerson, completed, failures, sentencesFor, updating } from "./outlook.ts";
import { ALL_COUNTED, sampleOf } from "./samples.ts";

const progress = updating({ wave: "canary", healthy: 3, of: 4, needed: 4, sites: sampleOf("applying", "s-2") });
const OFFLINE = sampleOf("offline", "s-2", "s-3");

it.each<[string, RunOutlook | Reason]>([
  ['In wave "canary", 3 of 4 sites are updated and healthy. The run waits for s-2 (applying).', progress],
  [
    'In wave "canary", 3 of 4 sites are updated and healthy, and the gate needs 2. The run waits for s-2 (applying). a, b, c and 2 more are offline.',
    { ...progress, needed: 2, absent: { ...ALL_COUNTED, offline: sampleOf("offline", "a", "b", "c", "d", "e") } },
  ],
  [
    'Wave "canary" has soaked for 6 s of 10 s. 3 of 4 sites are updated and healthy. The run waits for s-2 (applying).',
    { ...progress, kind: "soaking", shortestSeconds: 6, soakSeconds: 10 },
  ],
  [
    'Wave "canary" has soaked for 9 min of 10 min. 3 of 4 sites are updated and healthy. The run waits for s-2 (applying).',
    { ...progress, kind: "soaking", shortestSeconds: 599, soakSeconds: 600 },
  ],
  [
    'Wave "canary" has soaked for 23 h of 24 h. 3 of 4 sites are updated and healthy. The run waits for s-2 (applying).',
    { ...progress, kind: "soaking", shortestSeconds: 86_399, soakSeconds: 86_400 },
  ],
  [
    'In wave "canary", too few sites are available. 1 of 4 sites is available, and the gate needs 2. s-2, s-3 are offline.',
    {
      kind: "quorum",
      wave: "canary",
      counted: 1,
      of: 4,
      needed: 2,
      sites: OFFLINE,
      absent: { ...ALL_COUNTED, offline: OFFLINE },
    },
  ],
  [
    'Paused because the version failed at 1 of 8 sites in wave "canary", which is more than 2%. At s-4, there was no answer in time.',
    failures([{ site: "s-4", outcome: "timedOut", code: "unreachable" }], { wave: "canary", ended: 8 }),
  ],
  ["Paused by alice: lunch.", byPerson("alice", "lunch")],
  ["Completed: 3 of 3 sites are updated.", completed({ healthy: 3, of: 3 })],
])("%s", (text, subject) => {
  expect(sentencesFor(subject)).toBe(text);
});

it.each<[string, Phase]>([
  ["Aborted by alice: wrong list.", { kind: "aborted", who: "alice", reason: "wrong list", at: 0 }],
  ["Superseded by pos-2.", { kind: "superseded", by: "pos-2", at: 0 }],
  ["The rollout has ended, because its file was deleted.", { kind: "superseded", by: "", at: 0 }],
])("%s", (text, phase) => {
  expect(describeStatus({ run: { phase }, ...FINAL_OUTLOOK })).toBe(text);
});
