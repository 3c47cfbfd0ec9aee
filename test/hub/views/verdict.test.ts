import { expect, test } from "vitest";
import type { Blocker } from "../../../hub/rollout/facts/blockers.ts";
import type { Reason } from "../../../hub/rollout/model/reason.ts";
import { judgeRun } from "../../../hub/rollout/status/reasons.ts";
import { fleetView } from "../../../hub/views/fleet/fleet-view.ts";
import { limitSnapshot } from "../../../hub/views/limited/limit-snapshot.ts";
import type { Grant } from "../../../shared/grants/grant.ts";
import { isRestored } from "../../../shared/texts/freeze-text.ts";
import { BY_ADA, ShopLab, SOAKING } from "./shop-lab.ts";

const SHOPS: Grant[] = [{ roles: ["viewer"], sites: { ring: "shop" } }];
const FREEZE = { verb: "pause", who: "ada", reason: "holidays", until: Date.parse("2027-01-04T00:00:00Z") } as const;

test.each<[Blocker["kind"][], hasFailed: boolean, needsPerson: boolean]>([
  [["person"], false, true],
  [["fleet"], false, true],
  [["restore"], false, true],
  [["freeze", "after", "queued"], false, false],
  [["person", "gate"], true, true],
  [["file"], true, true],
  [["freeze", "staging"], true, true],
  [["freeze", "stopped"], true, true],
])("a run that is paused by %j has failed: %s, and needs a person: %s", (kinds, hasFailed, needsPerson) => {
  const heldBy = kinds.map((kind) => ({ kind: kind === "gate" ? "failures" : kind }) as Reason);
  expect(judgeRun({ run: { phase: { kind: "paused", because: heldBy[0] as Reason, since: 0 } }, heldBy })).toEqual({
    hasFailed,
    needsPerson,
  });
});

/** Production has these settings for 1.1.0, which is then reverted in staging. */
async function revertedInStaging(settings: object): Promise<ShopLab> {
  const lab = await ShopLab.open();
  const release = (version: string, more: object): Promise<void> =>
    lab.push({
      staging: { version, sites: { ring: "lab" } },
      production: { version, sites: { ring: "shop" }, after: [{ rollout: "staging" }], ...more },
    });
  await release("1.0.0", {});
  await release("1.1.0", settings);
  await lab.ask("revert", "staging-2");
  return lab;
}

test("all views agree that a stopped production run needs a person, even during a freeze", async () => {
  const lab = await revertedInStaging({ waves: [{ name: "first", take: 1, soak: "1h" }, { name: "rest" }] });
  await lab.hub.actOnFleet(FREEZE);
  const verdict = { hasFailed: true, needsPerson: true };
  const blockers = [{ kind: "freeze" }, { kind: "stopped" }];
  expect(lab.view("production-2")).toMatchObject({
    verdict,
    blockers,
    heldBy: [{ reason: "freeze" }, { reason: "stopped" }, { reason: "soaking" }],
  });
  expect(lab.attention()).toMatchObject([
    { key: "run-failed production-2", severity: "error" },
    { key: "fleet-paused" },
  ]);
  expect([...lab.alerts().paused.keys()]).toEqual(["production-2"]);
  expect(lab.commitStatus("production")).toMatchObject({
    state: "failure",
    words: expect.stringContaining("was reverted"),
  });
  for (const name of ["failed", "needs_person"]) expect(lab.metric(`rollout_${name}{rollout="production"}`)).toBe(1);
  const limited = fleetView(limitSnapshot(lab.hub.read(), SHOPS));
  expect(limited.runs).toMatchObject([{ verdict }]);
  expect(JSON.stringify(limited)).not.toContain("staging");
});

test.each([
  ["has completed", {}, "stable-stopped production"],
  ["has not begun", { after: [{ rollout: "staging", soak: "1h" }] }, "after-stopped production"],
])("production warns of a stop if its run %s, and the advice ends the warning", async (_title, settings, key) => {
  const lab = await revertedInStaging(settings);
  expect(lab.attention()).toMatchObject([{ key }]);
  await lab.follow(lab.attention()[0]?.next);
  expect(lab.attention()).toEqual([]);
});

test.each(["hub", "rollout staging"])("a person who is called %s is still a person", async (who) => {
  const lab = await ShopLab.running();
  await lab.release("1.1.0", SOAKING);
  await lab.hub.act({ run: "pos-2", verb: "pause", who, reason: "stock-taking" });
  const fleet = fleetView(limitSnapshot(lab.hub.read(), SHOPS));
  expect(fleet.runs).toMatchObject([{ words: `Paused by ${who}: stock-taking.`, verdict: { hasFailed: false } }]);
  expect(isRestored(fleet)).toBe(false);
});

test.each([
  ["paused", { verb: "pause", ...BY_ADA }, "To continue, run `skerry fleet resume --reason TEXT`."],
  ["frozen", FREEZE, "The freeze ends by itself at 2027-01-04 00:00 UTC."],
] as const)("a %s fleet is one item, with or without a run that waits", async (state, pause, next) => {
  const lab = await ShopLab.running();
  await lab.hub.actOnFleet(pause);
  const items = [{ title: `The fleet is ${state}`, next }];
  expect(lab.attention()).toMatchObject(items);
  await lab.release("1.1.0");
  expect(lab.attention()).toMatchObject(items);
});
