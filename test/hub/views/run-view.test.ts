import { expect, test } from "vitest";
import { fleetView } from "../../../hub/views/fleet/fleet-view.ts";
import { shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import { byPerson, completed, failures, held, rollback } from "../rollout/outlook.ts";
import { sampleOf } from "../rollout/samples.ts";
import { NOW, runOf, seen, siteOf, snapshotOf } from "./sample.ts";

test.each([
  ["pending", /^Paused because 1.2.0 failed at 1 of 1 sites in wave "lab", which is more than 2%\. At s-1, the/],
  ["reverted", /failed at 2 of 2 sites .* At s-1 and s-2, the objects did not become healthy\.$/],
  // The share is lower by now, and no longer explains the pause.
  ["succeeded", /failed at 1 of 1 sites /],
] as const)("the reason of a pause, after the second site became %s", (second, words) => {
  const failed = [{ site: "s-1", outcome: "reverted", code: "unhealthy" } as const];
  const because = failures(failed);
  const phase = { kind: "paused", because, since: NOW } as const;
  const run = runOf({ "s-1": [0, "reverted"], "s-2": [0, second] }, { phase });
  expect(fleetView(snapshotOf({ runs: [seen(run, held(because))] })).runs[0]?.words).toMatch(words);
});

test.each([
  ["committed", "Completed: 1 of 1 sites is updated."],
  ["verifying", "s-1 (verifying)"],
] as const)("of a site that is %s and not healthy, a completed run says: %s", (state, words) => {
  const run = runOf({ "s-1": [0, "verifying"] });
  const members = [
    siteOf("s-1", { state, digest: run.target.digest.slice(0, 32), objects: { total: 3, healthy: 2, drifted: 0 } }),
  ];
  const runs = [seen(run, completed({ healthy: 0, behind: sampleOf("verifying", "s-1") }))];
  expect(fleetView(snapshotOf({ members, runs })).runs[0]?.words).toContain(words);
});

test.each([
  ["timedOut", "assignment", "the update did not start in time. s-1 is healthy on"],
  ["timedOut", "unreachable", "there was no answer in time. s-1 is healthy on"],
  ["failed", "privilege", "one of its objects. s-1 is healthy on"],
  ["reverted", "unhealthy", "did not become healthy. s-1 has rolled back to"],
] as const)("a site that is %s with the code %s is told so: %s", (outcome, code, words) => {
  const because = failures([{ site: "s-1", outcome, code }], { over: "0%" });
  const run = runOf({ "s-1": [0, "pending"] }, { phase: { kind: "paused", because, since: NOW } });
  const snapshot = snapshotOf({ members: [siteOf("s-1")], runs: [seen(run, held(because))] });
  expect(fleetView(snapshot).runs[0]?.words).toContain(words);
});

test.each([
  [{}, "1 of 1 sites is on an earlier version."],
  [{ failed: { digest: shortenDigest(runOf({}).target.digest), code: "unhealthy" } }, "1 of 1 sites has rolled back."],
] as const)("after a revert, a site has rolled back only if it had applied the version: %o", (item, words) => {
  const because = byPerson("ada", "wrong prices");
  const revert = { because, covers: "rollout", jobs: [], at: NOW, term: 1 } as const;
  const runs = [seen(runOf({ "s-1": [0, "reverted"] }, { revert }), rollback(because))];
  expect(fleetView(snapshotOf({ members: [siteOf("s-1", item)], runs })).runs[0]?.words).toContain(words);
});
