import { expect, test } from "vitest";
import type { FleetMember } from "../../../hub/fleet/site.ts";
import { rollbackPreview } from "../../../hub/rollout/available-verbs.ts";
import type { Run } from "../../../hub/rollout/run.ts";
import { BY_PERSON, returnOf } from "../../../hub/rollout/sites/site-return.ts";
import { memberOf, reportOf, runOf, targetOf, withReport } from "./samples.ts";
import { ScenarioSite } from "./scenario-site.ts";

type Step = [version: number, record: number, state: "verifying" | "committed" | "unreported"];

/** A site that goes through these steps, and has the assignment of the last one. */
function siteAfter(steps: readonly Step[], more: Partial<FleetMember> = {}): FleetMember {
  const site = new ScenarioSite();
  let member = memberOf("s-1");
  for (const [version, record, state] of steps) {
    const target = { ...targetOf(version), floor: [1, 1] as [number, number] };
    site.update({ ...target, record }, state === "verifying" ? state : "committed");
    if (state === "unreported") continue;
    const { digest, values } = target;
    const assigned = { pos: { run: "pos-1", digest, values, record, introduced: [1, 1] as const, at: 0 } };
    member = { ...withReport(member, { ...reportOf({}, [1, 1]), items: site.item(1, 0) }, 0), record, assigned };
  }
  return { ...member, ...more };
}

const runOf3 = (member: FleetMember): Run =>
  runOf([member], { target: targetOf(3), known: [targetOf(1), targetOf(2)] });
const wayBack = (member: FleetMember, run = runOf3(member)) => returnOf(run, BY_PERSON, { wave: 0 }, member);

test("a site whose last commit was not reported is named, and goes back to it once its update has ended", () => {
  const before: Step[] = [
    [1, 1, "committed"],
    [2, 1, "unreported"],
  ];
  expect(wayBack(siteAfter([...before, [3, 1, "verifying"]]))).toMatchObject({ kind: "stays", code: "not-found" });
  expect(wayBack(siteAfter([...before, [3, 1, "committed"]]))).toMatchObject({ kind: "back", returnTo: 1 });
});

test("a site goes back with its newest record where a rotation forbids the older one", () => {
  const steps: Step[] = [
    [2, 1, "committed"],
    [3, 2, "committed"],
  ];
  expect(wayBack(siteAfter(steps))).toMatchObject({ returnTo: 1, record: 1 });
  expect(wayBack(siteAfter(steps, { recordFloors: { pos: 2 } }))).toMatchObject({ returnTo: 1, record: 2 });
});

test("a rotation that forbids the return cannot be reverted, and the preview says so", () => {
  const steps: Step[] = [
    [3, 1, "committed"],
    [3, 2, "committed"],
  ];
  const member = siteAfter(steps, { recordFloors: { pos: 2 } });
  const planned = runOf3(member);
  const rotation: Run = { ...planned, repeats: "records", plan: { ...planned.plan, had: { "s-1": 1 } } };
  expect(rollbackPreview(rotation, new Map([["s-1", member]]))).toMatchObject({
    sites: 0,
    left: [{ site: "s-1", why: "a rotation of secrets forbids the return to its older values" }],
  });
});
