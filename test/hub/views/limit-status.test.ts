import { afterEach, beforeEach, expect, test } from "vitest";
import { fleetView } from "../../../hub/views/fleet/fleet-view.ts";
import { limitedHub } from "../../../hub/views/limited/limited-hub.ts";
import { HubLab, hubWithSites, rollout } from "../engine/hub-lab.ts";

let lab: HubLab;
/** The lab has s-1 of the team north, and s-2 and s-3 of the team south. */
beforeEach(async () => {
  lab = await hubWithSites([
    { ring: "lab", team: "north" },
    { ring: "lab", team: "south" },
    { ring: "lab", team: "south" },
    { ring: "shop", team: "south" },
  ]);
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
  expect(north().words).toBe(
    'In wave "lab", too few sites are updated and healthy. In your part of the fleet, 1 of 1 sites is updated and healthy.',
  );
  // Two of the three must be healthy, and these can be the two of the other team.
  expect(north().heldBy).toMatchObject([
    { reason: "updating", figures: { healthy: 1, of: 1, needed: 0 }, partial: true },
  ]);
});

test("a wave with only own sites has the figures of its gate", async () => {
  lab.site("s-2").applies = true;
  lab.site("s-3").applies = true;
  lab.deploy(rollout("1.0.0").replace("soak: 8s", "soak: 8s, success: 60%"));
  await lab.pass(8);
  expect(runFor({ ring: "lab" }).words).toMatch(
    /^In wave "lab", 1 of 3 sites is .*, and the gate needs 2\. The run waits for s-/,
  );
});

test.each([
  ["s-1", "At s-1, the objects did not become healthy. s-1 has rolled back to 1.0.0 and is healthy."],
  ["s-2", "None of your sites is among them."],
])("a pause by a failure at %s is one by failures, and names only own sites", async (sick, named) => {
  lab.deploy(rollout("1.0.0"));
  await lab.pass(20);
  lab.site(sick).sick.add("1.1.0");
  lab.publish(2);
  lab.deploy(rollout("1.1.0"));
  await lab.pass(10);
  expect(north().words).toBe(`Paused because too many sites failed in wave "lab". ${named}`);
  expect(north().heldBy?.[0]?.reason).toMatch(/^(failures|cannot-pass)$/);
});

test("a pause names only the own sites that may still finish", async () => {
  for (const site of lab.sites.values()) site.applies = true;
  lab.deploy(rollout("1.0.0"));
  await lab.pass(8);
  await lab.hub.act({ run: "pos-1", verb: "pause", who: "ada", reason: "lunch" });
  expect(north().words).toBe("Paused by ada: lunch. s-1 (applying) may still finish.");
});

test("the wait after a start of the hub names no site of others, also in a run with only own sites", async () => {
  lab.deploy(rollout("1.0.0").replace("sites: {}", "sites: { team: north }"));
  await lab.pass(7);
  await lab.kill();
  await lab.start();
  expect(north().words).toBe(
    "The hub has just started, and waits up to 1 min for the sites that were connected before.",
  );
  expect(JSON.stringify(north())).not.toMatch(/s-[234]/);
});
