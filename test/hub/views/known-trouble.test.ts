/** A mark and an age belong to one trouble, and must not pass to the next one at the site. */
import { expect, test } from "vitest";
import { markOf } from "../../../hub/views/findings/known-trouble.ts";
import { OnCallLab } from "./on-call-lab.ts";
import { NOW, siteOf } from "./sample.ts";

const TILL = "apps/v1 Deployment shop/till";
const DATABASE = "apps/v1 StatefulSet shop/db";

async function fail(lab: OnCallLab, object: string | undefined): Promise<void> {
  lab.site("s-1").brokenObject = object;
  await lab.setBroken("s-1", true);
}

async function knownCrash(): Promise<OnCallLab> {
  const lab = await OnCallLab.withSites(1);
  await fail(lab, TILL);
  await lab.wait(30, 10);
  await lab.mark({ sites: ["s-1"] });
  return lab;
}

async function repairedCrash(): Promise<OnCallLab> {
  const lab = await knownCrash();
  await lab.setBroken("s-1", false);
  await lab.wait(6);
  return lab;
}

function shown(lab: OnCallLab, cause = "unhealthy"): { minutes: number; isKnown: boolean } {
  const finding = lab.fleet().sites[0]?.findings.find((each) => each.cause === cause);
  const minutes = Math.floor((lab.clock.now() - Date.parse(finding?.since ?? "")) / 60_000);
  return { minutes, isKnown: finding?.known !== undefined };
}

test("the same workload keeps its mark and its age when it fails again", async () => {
  const lab = await repairedCrash();
  await fail(lab, TILL);
  await lab.wait(2);
  expect(shown(lab)).toEqual({ minutes: 38, isKnown: true });
});

test.each([
  ["another workload", DATABASE, undefined],
  ["the API server", undefined, { kind: "cycle", message: "connect ECONNREFUSED" } as const],
])("the failure of %s is news, at once and after a restart of the hub", async (_, object, problem) => {
  const lab = await repairedCrash();
  lab.site("s-1").problem = problem;
  await fail(lab, object);
  expect(shown(lab)).toEqual({ minutes: 0, isKnown: false });
  await lab.wait(2);
  await lab.restart(0);
  expect(shown(lab)).toEqual({ minutes: 2, isKnown: false });
});

test("a bundle that has never recovered keeps its age, and a second mark covers both workloads", async () => {
  const lab = await knownCrash();
  await fail(lab, DATABASE);
  await lab.wait(2);
  expect(shown(lab)).toEqual({ minutes: 32, isKnown: false });
  await lab.mark({ cause: "unhealthy" });
  expect(shown(lab).isKnown).toBe(true);
  await fail(lab, TILL);
  expect(shown(lab).isKnown).toBe(true);
});

test("trouble that is marked between two of its failures covers no other workload", async () => {
  const lab = await repairedCrash();
  await lab.mark({ sites: ["s-1"], until: null });
  await lab.mark({ sites: ["s-1"] });
  await fail(lab, DATABASE);
  expect(shown(lab).isKnown).toBe(false);
  await fail(lab, TILL);
  expect(shown(lab).isKnown).toBe(true);
});

test.each([
  ["the marked version", "rolled-back", ["1.1.0"], { version: "1.1.0" }, true],
  ["the next version", "rolled-back", ["1.1.0"], { version: "1.2.0" }, false],
  ["one of two marked nodes", "node", ["a", "b"], { nodes: [{ name: "b" }] }, true],
  ["a further node", "node", ["a"], { nodes: [{ name: "a" }, { name: "b" }] }, false],
  ["any version, under the mark of an earlier release", "rolled-back", undefined, { version: "1.2.0" }, true],
])("the trouble of %s", (_, cause, subjects, facts, isKnown) => {
  const mark = { cause, ...(subjects && { subjects }), who: "ada", reason: "ticket 17", at: NOW, until: NOW + 1 };
  const { site } = siteOf("s-1", {}, { site: { known: [mark] } });
  expect(markOf({ cause, facts }, site, NOW) !== undefined).toBe(isKnown);
});
