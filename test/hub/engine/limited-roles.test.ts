import { afterEach, beforeEach, expect, test } from "vitest";
import { fleetView } from "../../../hub/views/fleet/fleet-view.ts";
import { limitedHub } from "../../../hub/views/limited/limited-hub.ts";
import type { Grant } from "../../../shared/grants/grant.ts";
import { type HubLab, hubWithSites, rollout } from "./hub-lab.ts";

const TEAM: Grant = { roles: ["operator"], bundles: ["pos"] };
const BY = { who: "tom", reason: "our release" };
const STOP = { verb: "pause", who: "ada", reason: "tills are down" } as const;

let lab: HubLab;
beforeEach(async () => {
  lab = await hubWithSites();
  lab.deploy(rollout("1.0.0"));
  await lab.pass(7);
});
afterEach(() => lab.end());

const team = (...more: Grant[]) => limitedHub(lab.hub, [TEAM, ...more]);
const refusal = { code: "sender", message: expect.stringContaining("needs a role without limits") };

test.each(["resume", "promote", "retry", "start"] as const)(
  "a limited role cannot %s while the fleet is paused",
  async (verb) => {
    await lab.hub.actOnFleet(STOP);
    await expect(team().act({ run: "pos-1", verb, wave: "lab", ...BY })).rejects.toMatchObject(refusal);
    await lab.pass(20);
    expect(lab.site("s-2").version("pos")).toBeUndefined();
  },
);

test.each(["retry", "redeploy"] as const)("a limited role cannot %s a site while the fleet is paused", async (verb) => {
  await lab.hub.actOnFleet(STOP);
  await expect(team().actOnSite({ site: "s-1", verb, ...BY })).rejects.toMatchObject(refusal);
});

test("a pause holds against a command of a limited role that came at the same time", async () => {
  const paused = lab.hub.actOnFleet(STOP);
  await expect(team().act({ run: "pos-1", verb: "promote", wave: "lab", ...BY })).rejects.toMatchObject(refusal);
  await paused;
});

test("the verbs that a limited role is offered during a pause only stop a run", async () => {
  await lab.hub.actOnFleet(STOP);
  const [run] = fleetView(team().read()).runs;
  expect(run?.verbs).toEqual(["pause", "skip", "revert", "abort"]);
  expect(run?.notNow).toContainEqual({
    verb: "resume",
    why: "the fleet is paused: resume needs a role without limits",
  });
  expect((await team().act({ run: "pos-1", verb: "abort", ...BY })).phase.kind).toBe("aborted");
});

test("a second role without limits counts only if it allows the verb", async () => {
  await lab.hub.actOnFleet(STOP);
  const resume = { run: "pos-1", verb: "resume", ...BY } as const;
  await expect(team({ roles: ["viewer"] }).act(resume)).rejects.toMatchObject(refusal);
  expect((await team({ roles: ["operator"] }).act(resume)).phase.kind).toBe("rolling");
});

test("a limited role resumes its run while the fleet is not paused", async () => {
  await team().act({ run: "pos-1", verb: "pause", ...BY });
  expect((await team().act({ run: "pos-1", verb: "resume", ...BY })).phase.kind).toBe("rolling");
});

test("a limited role can revert on a restored hub, but cannot end its pause", async () => {
  await lab.kill();
  await lab.copyStore()(true);
  await lab.start();
  await expect(team().act({ run: "pos-1", verb: "resume", ...BY })).rejects.toMatchObject(refusal);
  expect((await team().act({ run: "pos-1", verb: "revert", ...BY })).revert).toBeDefined();
  await expect(team().act({ run: "pos-1", verb: "start", ...BY })).rejects.toMatchObject(refusal);
  expect(lab.hub.read().restored).toBeDefined();
});

test("a role for some sites cannot revert others that an earlier run of the version has updated", async () => {
  await lab.pass(15);
  lab.publish(2);
  lab.deploy(rollout("1.1.0"));
  await lab.pass(25);
  lab.deploy(rollout("1.1.0").replace("sites: {}", "sites: { ring: lab }").replace("  - { name: rest }\n", ""));
  await lab.pass(7);
  const revert = { run: "pos-3", verb: "revert", ...BY } as const;
  const labTeam = limitedHub(lab.hub, [{ roles: ["operator"], sites: { ring: "lab" } }]);
  await expect(labTeam.act(revert)).rejects.toThrow("revert needs a role for all sites that have the version");
  await lab.hub.act(revert);
  await lab.pass(5);
  expect(["s-1", "s-2"].map((site) => lab.site(site).version("pos"))).toEqual(["1.0.0", "1.0.0"]);
});

test("a role for some sites is not told why another team has stopped the version", async () => {
  await lab.pass(15);
  lab.publish(2);
  const forRing = (ring: string) => `kind: Rollout/v1\nbundle: pos\nversion: 1.1.0\nsites: { ring: ${ring} }\n`;
  const ours = `${forRing("lab")}waves: [{ name: all, soak: 1h }]\n`;
  const theirs = `${forRing("shop")}waves: []\n`;
  lab.repository.commit("main", { "rollouts/pos.yaml": ours, "rollouts/theirs.yaml": theirs }, "deploy");
  await lab.pass(25);
  await lab.hub.act({ run: "theirs-1", verb: "revert", who: "eve", reason: "our takeover is off" });
  await lab.pass(5);
  const { runs } = fleetView(limitedHub(lab.hub, [{ roles: ["operator"], sites: { ring: "lab" } }]).read());
  expect(runs.at(-1)?.notNow).toContainEqual({ verb: "resume", why: expect.stringContaining("rollout start pos") });
  expect(JSON.stringify(runs)).not.toMatch(/theirs|takeover/);
});
