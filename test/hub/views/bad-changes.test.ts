import { expect, test } from "vitest";
import { fleetView } from "../../../hub/views/fleet/fleet-view.ts";
import { limitedHub } from "../../../hub/views/limited/limited-hub.ts";
import { headline } from "../../../shared/findings/status/headline.ts";
import type { Grant } from "../../../shared/grants/grant.ts";
import { BY_ADA, ShopLab, SOAKING } from "./shop-lab.ts";
import { statusAtHub } from "./shown.ts";

const WAVES = {
  waves: [{ name: "lab", sites: { ring: "lab" }, soak: "1h" }],
  site: { deadline: "20s", reportEvery: "5s" },
};
const viewFor = (lab: ShopLab, limits: Omit<Grant, "roles">) =>
  fleetView(limitedHub(lab.hub, [{ roles: ["viewer"], ...limits }]).read());

const HOUR_MS = 3_600_000;

/**
 * After a calm day, `pos` 1.1.0 soaks at three sites, where the bundle `pos-scale` has just broken.
 */
async function harmedLab(): Promise<ShopLab> {
  const lab = await ShopLab.open((each) => {
    each.watchesTrouble = true;
    for (const id of ["s-5", "s-6"]) each.addSite(id, { ring: "lab" });
  });
  lab.repository.commit("bundles/pos-scale", lab.bundleFiles(1, { name: "pos-scale" }), "1.0.0");
  const scale = { bundle: "pos-scale", version: "1.0.0" };
  await lab.push({ scale, pos: { version: "1.0.0" } });
  lab.clock.advance(34 * HOUR_MS);
  await lab.push({ scale, pos: { version: "1.1.0", ...WAVES } });
  for (const id of ["s-1", "s-5", "s-6"])
    lab.site(id).unhealthy.set("pos-scale", "cannot resolve the name of its server");
  await lab.pass(2);
  return lab;
}

test("harm is in the status at once, outlasts a restart, and sends an alert with its pause", async () => {
  const lab = await harmedLab();
  expect(statusAtHub(lab.hub.read()).entries).toMatchObject([
    { title: "pos 1.1.0 may harm another bundle", explains: [{ title: "pos-scale is unhealthy at 3 sites" }] },
  ]);
  expect(lab.alerts().paused.size).toBe(0);
  expect(lab.view("pos-2")?.forecast).toMatchObject({ nextWave: { at: null }, end: null, waitsFor: { kind: "sites" } });
  expect(statusAtHub(lab.hub.read()).bundles[0]?.stages).toMatchObject([[{ state: "waiting", nextAt: undefined }]]);
  await lab.kill();
  await lab.start();
  await lab.pass(2);
  lab.clock.advance(8 * HOUR_MS);
  await lab.pass(2);
  expect(lab.alerts().paused.get("pos-2")?.words).toMatch(
    /pos-scale has been unhealthy for [78] h or more at 3 of 3 sites in wave "lab" since their update to 1.1.0. That happened to 0 of 3 other sites, and normally happens to 1 site in 84/,
  );
  expect(lab.commitStatus("pos")?.state).toBe("failure");
});

test("a limited role learns neither the name of a foreign bundle nor the counts of foreign sites", async () => {
  const lab = await harmedLab();
  for (const phase of ["rolling", "paused"]) {
    const ofTeam = viewFor(lab, { bundles: ["pos"] });
    expect(ofTeam.runs.at(-1)).toMatchObject({
      phase,
      words: expect.stringMatching(/another bundle (has been|turned) unhealthy/),
    });
    expect(JSON.stringify(ofTeam)).not.toMatch(/pos-scale|"others"|usualOneIn/);
    expect(JSON.stringify(viewFor(lab, { sites: { ring: "shop" } }).runs.at(-1))).not.toMatch(
      /"s-1"|pos-scale|"others"/,
    );
    lab.clock.advance(8 * HOUR_MS);
    await lab.pass(2);
  }
});

test("sites that a version has killed hold the next version after a restart of the hub, too", async () => {
  const lab = await ShopLab.open((each) => {
    each.watchesTrouble = true;
    for (const id of ["s-5", "s-6", "s-7"]) each.addSite(id, { ring: "lab" });
  });
  const file = { ...WAVES, waves: [{ name: "lab", sites: { ring: "lab" }, soak: "1m", success: "50%" }] };
  await lab.push({ pos: { version: "1.0.0" } });
  await lab.release("1.1.0", file);
  for (const id of ["s-5", "s-6"]) await lab.disconnect(id);
  await lab.pass(30);
  await lab.release("1.2.0", file);
  lab.clock.advance(HOUR_MS);
  await lab.pass(2);
  await lab.kill();
  lab.clock.advance(5 * HOUR_MS);
  await lab.start();
  await lab.pass(90);
  // The five hours without a hub are no downtime.
  expect(lab.view("pos-3")?.words).toMatch(/2 of 4 sites in wave "lab" have been offline for 6\d min or more since/);
  expect(lab.row("s-2")?.bundles).toMatchObject([{ version: "1.0.0" }]);
});

test("a run quotes an updating site long before its deadline", async () => {
  const lab = await ShopLab.running();
  lab.site("s-1").verifies = true;
  await lab.release("1.1.0", SOAKING);
  lab.site("s-1").unhealthy.set("pos", "apps/v1 Deployment shop/till keeps crashing");
  await lab.pass(2);
  expect(lab.view("pos-2")?.words).toContain("s-1 reports: apps/v1 Deployment shop/till keeps crashing.");
});

test("a wave that has fallen silent is a finding with an alert, and its sites are not just behind after a revert", async () => {
  const lab = await ShopLab.running();
  await lab.release("1.1.0", {
    ...WAVES,
    waves: [
      { name: "lab", sites: { ring: "lab" } },
      { name: "rest", soak: "35s" },
    ],
  });
  await lab.disconnect("s-1");
  await lab.pass(35);
  expect(lab.alerts().paused.get("pos-2")?.words).toContain('1 of 1 sites in wave "lab" has been offline');
  expect(JSON.stringify(viewFor(lab, { sites: { ring: "shop" } }))).not.toContain('"s-1"');
  await lab.ask("revert", "pos-2");
  expect(lab.row("s-1")?.findings?.map(({ cause }) => cause)).toEqual([
    "offline",
    "offline-reverted",
    "behind-offline",
  ]);
  expect(lab.alerts()["offline-reverted"]?.get("s-1")?.words).toContain(
    "s-1 went offline with pos 1.1.0, which was reverted",
  );
  await lab.reconnect("s-1");
  expect(lab.attention()).toEqual([]);
});

test("a site whose agent keeps starting again has a finding", async () => {
  const lab = await ShopLab.running();
  for (const boot of ["a", "b", "c", "d"]) {
    expect(lab.alerts().restarting?.size).toBe(0);
    lab.clock.advance(120_000);
    await lab.site("s-1").hello({ boot: boot.repeat(16) });
  }
  expect(lab.alerts().restarting?.get("s-1")?.words).toContain("s-1: its agent starts again about every 2 min");

  // Since before this finding existed, scripts have found such a site by the cause `reconnecting`.
  for (const boot of ["e", "f", "0", "1", "2", "3", "4", "5"]) {
    lab.clock.advance(120_000);
    await lab.site("s-1").hello({ boot: boot.repeat(16) });
  }
  expect(lab.row("s-1")?.findings?.map(({ cause }) => cause)).toEqual(
    expect.arrayContaining(["restarting", "reconnecting"]),
  );
  expect(lab.attention().join()).not.toContain("reconnect");
});

const twoRollouts = (shops: object = {}) => ({
  lab: { version: "1.1.0", sites: { ring: "lab" }, waves: [{ name: "all", soak: "1h" }] },
  shops: { version: "1.1.0", sites: { ring: "shop" }, waves: [{ name: "first", take: 1, soak: "1h" }], ...shops },
});

test("the headline does not call a version paused that goes on in another rollout", async () => {
  const lab = await ShopLab.open();
  await lab.push(twoRollouts());
  await lab.ask("pause", "lab-1");
  const status = statusAtHub(lab.hub.read());
  expect(headline(status.entries, status).text).toBe("pos 1.1.0 is paused but goes on in another rollout.");
});

test("a failed run counts the sites of all rollouts that have its version, also offline ones", async () => {
  const lab = await ShopLab.running();
  lab.site("s-1").sick.add("1.1.0");
  await lab.push({ shops: twoRollouts({ waves: [] }).shops });
  await lab.push(twoRollouts({ waves: [] }));
  await lab.disconnect("s-2");
  expect(lab.view("lab-1")?.words).toContain("In all rollouts, 1.1.0 runs at 3 sites, of which 1 is offline.");
});

test.each(["revert", "abort"] as const)(
  "a customer's %s lets the run of another customer go on, with a warning",
  async (verb) => {
    const lab = await ShopLab.open();
    await lab.push(twoRollouts());
    await limitedHub(lab.hub, [{ roles: ["operator"], sites: { ring: "lab" } }]).act({ run: "lab-1", verb, ...BY_ADA });
    await lab.pass(2);
    const { runs, rollouts } = viewFor(lab, { sites: { ring: "shop" } });
    expect(runs).toMatchObject([{ id: "shops-1", phase: "rolling" }]);
    expect(rollouts).toMatchObject([{ warnings: [{ code: "stopped-elsewhere" }] }]);
  },
);
