import { expect, it } from "vitest";
import type { FleetMember } from "../../../hub/fleet/site.ts";
import type { Run } from "../../../hub/rollout/model/run.ts";
import { fleetView } from "../../../hub/views/fleet/fleet-view.ts";
import { siteReasons } from "../../../hub/views/sites/site-reasons.ts";
import type { SiteOutcome } from "../../../shared/contract/documents/rollout.ts";
import { byPerson } from "../rollout/outlook.ts";
import { digestOf } from "../rollout/samples.ts";
import { NOW, runOf, seen, siteOf, snapshotOf } from "./sample.ts";

const short = digestOf(2).slice(0, 32);

function reason(member: FleetMember, runs: readonly Run[] = []): string | null | undefined {
  const shown = runs.map((run) => seen(run));
  const [site] = fleetView(snapshotOf({ members: [member], runs: shown })).sites;
  const [bundle] = site?.bundles ?? [];
  return site && bundle && siteReasons({ runs: shown, rollbacks: [], now: NOW })(bundle, site, member);
}

const during = (outcome: SiteOutcome) => [runOf({ "s-1": [0, outcome] })];
const refusals = [{ bundle: "pos", digest: short, words: "Deployment shop/till: denied by quota" }];
const failed = siteOf("s-1", { failed: { digest: short, code: "kube" } }, { site: { refusals } });
const refused = siteOf("s-1", {}, { site: { presence: "offline" } });

it.each<[string, FleetMember, readonly Run[], string | null]>([
  ["runs what it should", siteOf("s-1", { digest: short }), during("succeeded"), null],
  ["no run and no assignment", siteOf("s-1"), [], null],
  ["the open wave has not reached it", siteOf("s-1"), during("pending"), "waits for its turn in wave lab of pos-2"],
  [
    "it crashes after its commit",
    siteOf("s-1", { digest: short, objects: { total: 3, healthy: 2, drifted: 0 }, waitingOn: "CrashLoopBackOff" }),
    during("verifying"),
    "runs 1.2.0, but 1 of 3 objects are not healthy: CrashLoopBackOff",
  ],
  ["the API server refuses", failed, during("reverted"), "failed with 1.2.0: Deployment shop/till: denied by quota"],
  ["it is away", refused, during("offline"), "gets 1.2.0 when it connects"],
  ["it was left out", siteOf("s-1"), during("skipped"), "was taken out of pos-2, which brings 1.2.0"],
  [
    "its record forbids it",
    siteOf("s-1"),
    [runOf({}, { plan: { ...runOf({}).plan, left: [{ site: "s-1", code: "record", why: "its record has no pos" }] } })],
    "cannot run 1.2.0: its record has no pos",
  ],
  ["assigned without a run", siteOf("s-1", {}, { assigned: 2 }), [], "has not started"],
  [
    "not healthy",
    siteOf("s-1", { objects: { total: 5, healthy: 3, drifted: 0 }, waitingOn: "Pod shop/till-0 crashes" }),
    [],
    "but 2 of 5 objects are not healthy: Pod shop/till-0 crashes",
  ],
])("%s", (_case, member, runs, expected) => {
  if (expected === null) expect(reason(member, runs)).toBeNull();
  else expect(reason(member, runs)).toContain(expected);
});

it("in a rollback, a site waits for the version that it had before", () => {
  const phase = { kind: "reverting", because: byPerson("ada", "slow"), since: NOW } as const;
  const run = runOf({ "s-1": [0, "pending"] }, { phase });
  const back = siteOf("s-1", { digest: short }, { assigned: 1 });
  expect(reason(back, [run])).toMatch(/^has not started [0-9a-f]{12}$/);
});
