import { describe, expect, test } from "vitest";
import { statusData } from "../../../cli/commands/fleet/status-data.ts";
import { timeline } from "../../../hub/views/fleet/timeline.ts";
import { limitedHub } from "../../../hub/views/limited/limited-hub.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { show } from "../../promises/terminal.ts";
import { DAY, HOUR, MINUTE, OnCallLab } from "./on-call-lab.ts";
import { statusAtHub } from "./shown.ts";

/** Neither region loses half of its sites with these. */
const CARRIER = ["s-1", "s-2", "s-3", "s-4"];
const states = (lab: OnCallLab) => lab.alertsOf("stuck").map(({ endedAt }) => (endedAt === null ? "open" : "ended"));

describe("the alert stuck", () => {
  test.each(["is unhealthy", "never ends its update"])(
    "is sent for a site with a shaky link that %s",
    async (fault) => {
      const lab = await OnCallLab.withSites(1);
      lab.publish(2);
      lab.site("s-1").waits = true;
      if (fault === "is unhealthy") await lab.setBroken("s-1", true);
      else await lab.release("1.1.0", { site: { deadline: "9h", reportEvery: "1h" } });
      for (const expected of [[], [], ["open"], ["open"]]) {
        await lab.wait(50, 5);
        expect(states(lab)).toEqual(expected);
        await lab.cut("s-1");
        await lab.wait(1);
        await lab.mend("s-1");
      }
    },
  );

  test("is sent once for trouble that comes and goes, which is stored as one fault", async () => {
    const lab = await OnCallLab.withSites(1);
    for (let turn = 0; turn < 24; turn += 1) {
      await lab.setBroken("s-1", turn % 2 === 0);
      await lab.wait(10, 2);
    }
    expect(states(lab)).toEqual(["open"]);
    await lab.wait(60, 5);
    expect(states(lab)).toEqual(["ended"]);
    expect((await lab.hub.faults({ since: 0, until: lab.clock.now() })).faults).toHaveLength(1);
  });

  test.each([
    [3, []],
    [7, ["open"]],
  ])("gives a shop that was switched off a few minutes to start: %i", async (minutes, expected) => {
    const lab = await OnCallLab.withSites(1);
    await lab.setBroken("s-1", true);
    await lab.wait(1);
    await lab.cut("s-1");
    await lab.wait(600, 30);
    await lab.mend("s-1");
    await lab.wait(minutes);
    expect(states(lab)).toEqual(expected);
  });
});

describe("an incident", () => {
  test("needs no label, outlasts restarts, and is on the timeline in the morning", async () => {
    const lab = await OnCallLab.withSites(12);
    const at = formatTimestamp(lab.clock.now());
    await lab.cut(...CARRIER);
    await lab.wait(4);
    expect(lab.headline().text).toBe("Nothing needs you.");
    await lab.wait(2);
    expect(lab.headline()).toMatchObject({ text: "4 sites went offline together.", severity: "warning" });
    await lab.mend("s-1", "s-2");
    await lab.wait(70, 10);
    await lab.restart(MINUTE);
    const headline = { text: "4 sites went offline together, of which 2 are not back.", severity: "error" };
    expect(lab.headline()).toMatchObject(headline);
    expect(statusData(lab.fleet())).toMatchObject({ headline });
    const until = formatTimestamp(lab.clock.now());
    await lab.mend("s-3", "s-4");
    expect(lab.headline().text).toBe("Nothing needs you.");
    lab.faults.store = "trouble";
    await lab.wait(2);
    lab.faults.store = false;
    await lab.wait(1);
    await lab.restart(5 * HOUR);
    expect(await lab.incidents()).toMatchObject([{ at, until, cause: "offline", sites: { first: CARRIER } }]);
  });

  test("is not made of the shops that closed at this hour yesterday", async () => {
    const lab = await OnCallLab.withSites(12);
    await lab.cut(...CARRIER);
    await lab.wait(600, 60);
    await lab.mend(...CARRIER);
    await lab.wait(2);
    await lab.restart(13.5 * HOUR);
    await lab.cut(...CARRIER);
    await lab.wait(10);
    expect(lab.headline().text).toBe("Nothing needs you.");
    expect(await lab.incidents()).toHaveLength(1);
  });

  test("is not made of a restart of the hub, which the headline names", async () => {
    const lab = await OnCallLab.withSites(4);
    await lab.restart(3 * HOUR, async () => {
      await lab.wait(3);
      expect(lab.headline().text).toMatch(/^The hub has just started/);
    });
    expect(lab.headline().text).toBe("Nothing needs you.");
    await lab.wait(10);
    expect((await lab.hub.faults({ since: 0, until: lab.clock.now() })).faults).toEqual([]);
  });

  test("is computed from what the reader may see", async () => {
    const lab = await OnCallLab.withSites(8);
    for (const id of [...CARRIER, "s-5"]) await lab.setBroken(id, true);
    const seen = async (limits: object) =>
      (await lab.incidents(limitedHub(lab.hub, [{ roles: ["viewer"], ...limits }]))).map(({ sites }) => sites?.first);
    for (const _ of ["open", "stored"]) {
      await lab.wait(70, 10);
      expect(await seen({ sites: { region: "north" } })).toEqual([["s-1", "s-3", "s-5"]]);
      expect(await seen({ sites: { region: "south" } })).toEqual([]);
      expect(await seen({ bundles: ["cameras"] })).toEqual([]);
      for (const id of lab.sites.keys()) await lab.setBroken(id, false);
    }
  });
});

test("a link that flaps all day adds only a few rows", async () => {
  const lab = await OnCallLab.withSites(1);
  for (const minutes of [...Array.from({ length: 20 }, () => 10), 90]) {
    await lab.cut("s-1");
    await lab.wait(minutes, 10);
    await lab.mend("s-1");
    await lab.wait(2);
  }
  expect((await lab.hub.faults({ since: 0, until: lab.clock.now() })).faults).toHaveLength(7);
});

test("old trouble alone does not make the headline red", async () => {
  const lab = await OnCallLab.withSites(2);
  await lab.setBroken("s-1", true);
  await lab.wait(2);
  expect(lab.headline().severity).toBe("error");
  await lab.restart(40 * DAY);
  expect(lab.headline().severity).toBe("warning");
});

describe("known trouble", () => {
  test("leaves headline and alerts until its date, but stays in counts, metrics and the audit log", async () => {
    const lab = await OnCallLab.withSites(4);
    await lab.setBroken("s-1", true);
    await lab.cut("s-2");
    await lab.wait(2);
    await lab.mark({ sites: ["s-1", "s-2"] });
    await lab.setBroken("s-1", false);
    await lab.wait(90, 10);
    await lab.restart(0);
    await lab.setBroken("s-1", true);
    await lab.wait(180, 10);
    expect(lab.headline()).toMatchObject({ text: "Nothing needs you.", severity: "normal" });
    expect([...lab.alertsOf("stuck"), ...lab.alertsOf("offline")]).toEqual([]);
    const { fleet, stateMetrics } = await show(lab.hub);
    expect(fleet).toMatch(
      /1 offline, 1 unhealthy\n\nOlder:\n {2}· pos is unhealthy at 1 site \(.*ada: "ticket 17"\): Shop 1/,
    );
    expect(stateMetrics).toEqual(["1 offline", "1 unhealthy", "2 healthy"]);
    expect(await lab.store.audit({ limit: 1 })).toMatchObject([
      { action: "mark-known", target: "site s-2", who: "ada" },
    ]);
    await lab.restart(DAY);
    await lab.wait(7);
    expect([...lab.alertsOf("stuck"), ...lab.alertsOf("offline")]).toMatchObject([
      { subjects: ["s-1"] },
      { subjects: ["s-2"] },
    ]);
    expect(statusAtHub(lab.hub.read()).entries.filter(({ known }) => known)).toEqual([]);
  });

  test("at dead shops leaves out a shop whose link has only just dropped", async () => {
    const lab = await OnCallLab.withSites(8);
    await lab.cut("s-1");
    await lab.restart(8 * DAY);
    await lab.cut("s-2");
    expect(await lab.mark({ offlineFor: "7d" })).toMatch(/offline at s-1$/);
    await lab.wait(80, 10);
    expect(lab.alertsOf("offline")).toMatchObject([{ subjects: ["s-2"] }]);
  });

  test("closes no alert, and another cause at the site gets its own", async () => {
    const lab = await OnCallLab.withSites(1);
    lab.repository.commit("bundles/pos-db", lab.bundleFiles(1, { name: "pos-db" }), "1.0.0");
    await lab.push({ pos: { version: "1.0.0" }, db: { bundle: "pos-db", version: "1.0.0" } });
    await lab.setBroken("s-1", true);
    await lab.wait(140, 10);
    await lab.mark({ cause: "unhealthy" });
    await lab.wait(10, 10);
    expect(states(lab)).toEqual(["open"]);
    await lab.setBroken("s-1", true, "pos-db");
    await lab.wait(110, 10);
    expect([lab.headline().text, states(lab)]).toEqual(["pos-db is unhealthy at 1 site.", ["open"]]);
    await lab.wait(40, 10);
    expect(states(lab)).toEqual(["open", "open"]);
    await lab.setBroken("s-1", false, "pos-db");
    await lab.wait(2);
    await lab.mark({ sites: ["s-1"], until: null });
    await lab.wait(20, 10);
    expect([lab.headline().text, states(lab)]).toEqual(["pos is unhealthy at 1 site.", ["open", "ended"]]);
  });

  test("needs a role for its bundle, or else for the whole site", async () => {
    const lab = await OnCallLab.withSites(2);
    await lab.setBroken("s-1", true);
    await lab.cut("s-2");
    const ofPos = limitedHub(lab.hub, [{ roles: ["operator"], bundles: ["pos"] }]);
    const ofSouth = limitedHub(lab.hub, [{ roles: ["operator"], sites: { region: "south" } }, { roles: ["viewer"] }]);
    await expect(lab.mark({ sites: ["s-2"] }, ofPos)).rejects.toThrow("needs a role for all bundles at s-2");
    await expect(lab.mark({ sites: ["s-1"] }, ofSouth)).rejects.toThrow("needs a role for pos at s-1");
    expect(await lab.mark({ sites: ["s-1"] }, ofPos)).toMatch(/unhealthy objects \(pos\) at s-1$/);
    expect(await lab.mark({ sites: ["s-2"] }, ofSouth)).toMatch(/offline at s-2$/);
  });
});

test("the timeline gives a pause its own age, and not that of its run", async () => {
  const lab = await OnCallLab.withSites(2);
  lab.publish(2);
  await lab.release("1.1.0", { waves: [{ name: "all", soak: "48h" }], site: { deadline: "9h", reportEvery: "8h" } });
  await lab.wait(300, 60);
  const at = formatTimestamp(lab.clock.now());
  await lab.ask("pause", "pos-2");
  const now = lab.clock.now();
  const { entries } = await timeline(lab.hub, lab.hub.read(), { since: now - DAY, until: now });
  expect(entries.filter(({ run }) => run === "pos-2")).toMatchObject([
    { title: "pos 1.1.0: started", at: expect.toSatisfy((time: string) => now - Date.parse(time) > 5 * HOUR) },
    { title: "pos 1.1.0: paused", at, until: null },
  ]);
});
