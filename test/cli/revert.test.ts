import { expect, onTestFinished, test } from "vitest";
import { type DailyFleet, dailyFleet, deploy } from "./daily-fleet.ts";

const REVERT = ["revert", "pos", "--reason", "wrong prices", "--who", "ada"];

/** The lab runs 1.1.0, and the other sites run 1.0.0. */
async function openFleet(): Promise<DailyFleet> {
  const fleet = await dailyFleet();
  onTestFinished(() => fleet.end());
  return fleet;
}

async function versionInLab({ lab }: DailyFleet): Promise<string | undefined> {
  await lab.pass(20);
  return lab.site("s-1").set?.items[0]?.version;
}

test("a terminal shows what the sites will run, and asks", async () => {
  const fleet = await openFleet();
  const declined = await fleet.skerryInTerminal("", ...REVERT);
  expect(declined).toMatchObject({ code: 1, err: ["Revert pos? [y/N] ", "nothing was changed"] });
  expect(declined.out.join("\n")).toMatch(/\(s-1.*\) will roll back from 1.1.0 to 1.0.0/);
  expect(await versionInLab(fleet)).toBe("1.1.0");
  expect(await fleet.skerryInTerminal("y", ...REVERT)).toMatchObject({ code: 0 });
  expect(await versionInLab(fleet)).toBe("1.0.0");
});

test("a script is not asked, and may repeat the command", async () => {
  const fleet = await openFleet();
  const answer = async () => JSON.parse((await fleet.skerry(...REVERT, "-o", "json")).out.join("\n"));
  expect(await answer()).toMatchObject({ to: "1.0.0", versions: ["1.1.0"], runs: [{ id: "pos-2" }] });
  expect(await versionInLab(fleet)).toBe("1.0.0");
  expect(await answer()).toMatchObject({ to: "1.0.0", runs: [] });
  const entries = await fleet.lab.store.audit({ limit: 10 });
  expect(entries.filter(({ action }) => action === "revert")).toMatchObject([{ target: "bundle pos" }]);
});

test("an unknown application or version changes nothing", async () => {
  const fleet = await openFleet();
  expect(await fleet.skerry(...REVERT.with(1, "till"))).toMatchObject({
    code: 1,
    err: [expect.stringContaining("the hub has no rollout of till")],
  });
  expect(await fleet.skerry(...REVERT, "--to", "0.9.0")).toMatchObject({
    code: 1,
    err: [expect.stringContaining("pos has no version 0.9.0")],
  });
  expect(await versionInLab(fleet)).toBe("1.1.0");
});

test.each([true, false])(
  "with a floor in the way: %s, the status advises only a revert that works",
  async (hasFloor) => {
    const fleet = await openFleet();
    const { lab, skerry } = fleet;
    lab.site("s-2").sick.clear();
    if (hasFloor) for (const site of lab.sites.values()) site.floor = [1, 2];
    lab.publish(3);
    deploy(lab, "1.2.0", "8e3f6c5");
    expect(await versionInLab(fleet)).toBe("1.2.0");
    await skerry("rollout", ...REVERT);
    expect(await versionInLab(fleet)).toBe("1.1.0");
    const status = (await skerry("fleet", "status")).out.join("\n");
    expect(status).toContain("Release a higher version");
    expect(status.includes("skerry revert pos --to 1.0.0"), status).toBe(!hasFloor);
    expect((await skerry(...REVERT, "--to", "1.0.0")).code).toBe(hasFloor ? 1 : 0);
    expect(await versionInLab(fleet)).toBe(hasFloor ? "1.1.0" : "1.0.0");
  },
);
