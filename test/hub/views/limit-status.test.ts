import { afterEach, beforeEach, expect, test } from "vitest";
import { gateSentences } from "../../../hub/common/texts/gate-text.ts";
import { fleetView } from "../../../hub/views/fleet-view.ts";
import { limitedHub } from "../../../hub/views/limited/limited-hub.ts";
import { HubLab, rollout } from "../engine/hub-lab.ts";

let lab: HubLab;
/** The lab has s-1 of the team north, and s-2 and s-3 of the team south. */
beforeEach(async () => {
  lab = new HubLab();
  lab.addSite("s-1", { ring: "lab", team: "north" });
  for (const id of ["s-2", "s-3"]) lab.addSite(id, { ring: "lab", team: "south" });
  lab.addSite("s-4", { ring: "shop", team: "south" });
  lab.publish(1);
  await lab.start();
});
afterEach(() => lab.end());

function runFor(sites: Record<string, string>) {
  const run = fleetView(limitedHub(lab.hub, [{ roles: ["viewer"], sites }]).read()).runs.at(-1);
  if (run === undefined) throw new Error("no run");
  return run;
}
const north = () => runFor({ team: "north" });

test("a gate that waits for sites of others does not look passed", async () => {
  for (const id of ["s-2", "s-3"]) lab.site(id).applies = true;
  lab.deploy(rollout("1.0.0").replace("soak: 8s", "soak: 8s, success: 60%"));
  await lab.pass(8);
  expect(north().words).toBe("lab: too few sites are healthy; of your sites, 1 of 1 healthy");
  // Two of the three must be healthy, and these can be the two of the other team.
  expect(north().because).toMatchObject({ healthy: 1, of: 1, needed: 0, partial: true });
  expect(gateSentences(north())).toEqual(["The gate also counts sites of others, so its figures are not shown."]);
});

test("a wave with only own sites has the figures of its gate", async () => {
  lab.site("s-2").applies = true;
  lab.site("s-3").applies = true;
  lab.deploy(rollout("1.0.0").replace("soak: 8s", "soak: 8s, success: 60%"));
  await lab.pass(8);
  expect(runFor({ ring: "lab" }).words).toMatch(/^lab: 1 of 3 healthy, 2 needed; waiting for s-/);
});

test.each([
  ["s-1", "s-1 (reverted, unhealthy)"],
  ["s-2", "none"],
])("a pause by a failure at %s is one by failures, and names only own sites", async (sick, named) => {
  lab.deploy(rollout("1.0.0"));
  await lab.pass(20);
  lab.site(sick).sick.add("1.1.0");
  lab.publish(2);
  lab.deploy(rollout("1.1.0"));
  await lab.pass(10);
  expect(north().words).toBe(`paused: lab: too many sites failed; of your sites: ${named}`);
  expect(north().because).toHaveProperty("why.kind", expect.stringMatching(/^(failures|cannotPass)$/));
});

test("a pause names only the own sites that may still finish", async () => {
  for (const site of lab.sites.values()) site.applies = true;
  lab.deploy(rollout("1.0.0"));
  await lab.pass(8);
  await lab.hub.act({ run: "pos-1", verb: "pause", who: "ada", reason: "lunch" });
  expect(north().words).toBe("paused: by ada: lunch; may still finish: s-1 (applying)");
});

test("the wait after a start of the hub names no site of others, also in a run with only own sites", async () => {
  lab.deploy(rollout("1.0.0").replace("sites: {}", "sites: { team: north }"));
  await lab.pass(7);
  await lab.kill();
  await lab.start();
  expect(north().words).toBe("waiting up to 1 min for the sites that were connected before the hub started");
  expect(JSON.stringify(north())).not.toMatch(/s-[234]/);
});
