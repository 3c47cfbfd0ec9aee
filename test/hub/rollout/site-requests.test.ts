import { describe, expect, it } from "vitest";
import type { FleetMember } from "../../../hub/fleet/site.ts";
import { siteState } from "../../../hub/rollout/facts/evidence.ts";
import { askAgain, revertSite } from "../../../hub/rollout/requests/site-requests.ts";
import { played, type Scenario } from "./scenario.ts";
import { fleetAfter } from "./tables/events.ts";

const ROLLING = "join s-1 runs=v1; rollout v2; step";
const COMPLETED = `${ROLLING}; report s-1 committed v2; step`;
const FAILED_LATER = `${COMPLETED}; report s-1 stuck v2; step`;

/** The site gets its second record after the commands. */
function withNewRecord(commands: string, record: Partial<FleetMember> = {}): Scenario {
  const scenario = played(commands);
  scenario.hub.changeSite("s-1", { record: 2, ...record });
  return scenario;
}

function ask(verb: "retry" | "redeploy", { hub }: Scenario) {
  hub.turn();
  const answer = askAgain(verb, siteState(hub.member("s-1"), "pos"), hub.facts());
  if (answer !== null && "asked" in answer) hub.changeSite("s-1", {}, { asked: { pos: answer.asked } });
  hub.turn();
  return answer;
}

it("a site that has failed, and whose record then drops the bundle, is no longer assigned the failed version", () => {
  const scenario = played(`${ROLLING}; report s-1 reverted v1 failed=unhealthy; step`);
  expect(scenario.hub.itemOf("s-1")?.version).toBe("1.2.0");
  scenario.hub.changeSite("s-1", { bundles: ["web"] });
  scenario.run("step");
  expect(scenario.hub.itemOf("s-1")?.version).not.toBe("1.2.0");
});

describe("a new machine that replaces the old one of a site", () => {
  function mayInstall(scenario: Scenario): boolean {
    scenario.run("lose-disk s-1 record=2\nstep");
    const item = scenario.hub.itemOf("s-1");
    return item?.version === "1.2.0" && item.record === 2 && item.ended === undefined;
  }

  it("gets the version of the site with its own record", () => {
    expect(mayInstall(withNewRecord(COMPLETED))).toBe(true);
  });

  it("gets nothing while the site is held", () => {
    const scenario = withNewRecord(COMPLETED);
    scenario.hub.changeSite("s-1", {}, { hold: { who: "ada", reason: "sale", at: 0 } });
    expect(mayInstall(scenario)).toBe(false);
  });

  it("has the whole deadline for its installation when a long hold ends during a pause", () => {
    const scenario = played(`join s-2 runs=v1; ${COMPLETED}; pause ada wait; step`);
    scenario.hub.changeSite("s-1", {}, { hold: { who: "ada", reason: "sale", at: 0 } });
    scenario.run("lose-disk s-1\nstep\nlose-disk s-1\nstep +2h");
    const { hold: _, ...released } = scenario.hub.member("s-1").site;
    scenario.hub.fleet.set("s-1", { ...scenario.hub.member("s-1"), site: released });
    scenario.run("step");
    expect(scenario.hub.runs.get("pos-1")?.sites.get("s-1")?.outcome).toBe("applying");
  });

  it.each<[string, string, Partial<FleetMember>]>([
    ["the run was aborted before the site had committed", `${ROLLING}; abort ada no`, {}],
    ["the run was paused before the site had committed", `${ROLLING}; pause ada wait`, {}],
    ["its record does not allow the bundle", COMPLETED, { bundles: ["web"] }],
    ["it is retired", COMPLETED, { barred: "its site record says that it is retired", retired: true }],
    ["the version is below its floor", COMPLETED, { floors: { pos: [1, 9] } }],
  ])("does not get the version if %s", (_, commands, record) => {
    expect(mayInstall(withNewRecord(commands, record))).toBe(false);
  });
});

describe("a person's request for one site", () => {
  it("redeploy gives it the same version with its newest record", () => {
    const scenario = withNewRecord(COMPLETED);
    scenario.run("step");
    expect(scenario.hub.itemOf("s-1")).toMatchObject({ version: "1.2.0", record: 1 });
    expect(ask("redeploy", scenario)).toMatchObject({ message: "pos is assigned again with site record 2" });
    expect(scenario.hub.itemOf("s-1")).toMatchObject({ version: "1.2.0", record: 2 });
  });

  it("retry lets it try the version that has failed", () => {
    const scenario = played(FAILED_LATER);
    ask("retry", scenario);
    expect(scenario.hub.itemOf("s-1")).toMatchObject({ version: "1.2.0", retry: true });
  });

  it("retry lets it try its way back again", () => {
    const scenario = played(`${COMPLETED}; revert ada bad; step; report s-1 stuck v1; step`);
    ask("retry", scenario);
    expect(scenario.hub.itemOf("s-1")).toMatchObject({ version: "1.1.0", back: true, retry: true });
  });

  it.each(["retry", "redeploy"] as const)("%s has nothing to do where all runs as assigned", (verb) => {
    expect(ask(verb, played(COMPLETED))).toBeNull();
  });

  const IS_PAUSED =
    "pos-1 is paused: `skerry rollout retry pos --reason TEXT` tries its failed sites again, and ends the pause";

  it.each<["retry" | "redeploy", string, string]>([
    ["retry", `${ROLLING}; report s-1 reverted v1 failed=unhealthy; step`, IS_PAUSED],
    ["redeploy", `${ROLLING}; report s-1 verifying v2; pause ada wait`, IS_PAUSED],
    ["redeploy", `${COMPLETED}; report s-1 committed v2 held`, "s-1 is held: stock-taking"],
    ["redeploy", `${COMPLETED}; lose-disk s-1 record=3`, "s-1 has site record 3, which this hub has not read yet"],
  ])("%s is refused with a reason after %s", (verb, commands, refusal) => {
    expect(ask(verb, withNewRecord(commands))).toEqual({ refusal });
  });
});

it.each([
  ["", "pos is assigned again with site record 2"],
  [", a leaves", "pos is assigned again with site record 2; the site is offline, and gets it when it connects"],
])("the answer to `site redeploy` says if the site must connect first (%s)", (more, message) => {
  const fleet = fleetAfter(`a opens, north completes v1, a has a new secret${more}`);
  expect(askAgain("redeploy", fleet.site("a").state, fleet.hub.facts())).toMatchObject({ message });
});

it("`site revert` takes back only the values that a run of site records has brought, also by drive", () => {
  const rotation = "each of ab has a new secret, start north --records-only, sites follow";
  const fleet = fleetAfter(
    `a opens, b opens, north completes v1, north completes v2 half-present, b is visited, ${rotation}`,
  );
  fleet.play("b adopts its drive");
  for (const site of ["a", "b"]) {
    expect(revertSite(fleet.site(site).state, fleet.hub.facts())).toMatchObject({
      message: expect.stringMatching(/^pos rolls back from 1\.2\.0 to 1\.2\.0 with site record 1/),
    });
  }
});
