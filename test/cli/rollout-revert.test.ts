import { expect, onTestFinished, test, vi } from "vitest";
import { limitedHub } from "../../hub/views/limited/limited-hub.ts";
import { revertWarnings } from "../../shared/texts/verb-effect.ts";
import { type DailyFleet, dailyFleet, deploy } from "./daily-fleet.ts";

const REVERT = ["rollout", "revert", "pos", "--reason", "wrong prices", "--who", "ada"];
const WARNING = expect.stringMatching(/^warning: A revert deletes .* deployment\/spooler \(from printer, at 1 site\)/);

/** The lab runs 1.1.0, and the hub says that a revert would delete an object from `printer`. */
async function fleetWithMovedObject(): Promise<DailyFleet> {
  const fleet = await dailyFleet();
  onTestFinished(() => fleet.end());
  const deletes = [{ object: "deployment/spooler", movedFrom: "printer", sites: 1 }];
  vi.spyOn(fleet.lab.hub, "previewRollback").mockReturnValue({ sites: 1, left: [], jobs: [], deletes });
  return fleet;
}

async function versionInLab({ lab }: DailyFleet): Promise<string | undefined> {
  await lab.pass(20);
  return lab.site("s-1").set?.items[0]?.version;
}

test("in a terminal, a revert asks before it deletes a moved object", async () => {
  const fleet = await fleetWithMovedObject();
  expect(await fleet.skerryInTerminal("", ...REVERT)).toMatchObject({
    code: 1,
    err: [WARNING, "Revert, and delete these objects? [y/N] ", "nothing was changed"],
  });
  expect(await versionInLab(fleet)).toBe("1.1.0");
  expect(await fleet.skerryInTerminal("y", ...REVERT)).toMatchObject({ code: 0 });
  expect(await versionInLab(fleet)).toBe("1.0.0");
});

test("a script is warned, and reverts", async () => {
  const fleet = await fleetWithMovedObject();
  expect(await fleet.skerry(...REVERT)).toMatchObject({ code: 0, err: [WARNING] });
  expect(await versionInLab(fleet)).toBe("1.0.0");
});

test("the warning does not name a bundle that a limited role hides", async () => {
  const { lab } = await fleetWithMovedObject();
  const warningFor = (...bundles: string[]) =>
    revertWarnings(limitedHub(lab.hub, [{ roles: ["operator"], bundles }]).previewRollback("pos-2") ?? {}).join();
  expect(warningFor("pos")).toContain("deployment/spooler (from another bundle, at 1 site)");
  expect(warningFor("pos", "printer")).toContain("deployment/spooler (from printer, at 1 site)");
});

test("a revert that moves no site says which version stays, and its advice works", async () => {
  const fleet = await dailyFleet();
  onTestFinished(() => fleet.end());
  await fleet.skerry("fleet", "pause", "--reason", "stock-taking", "--who", "ada");
  fleet.lab.publish(3);
  deploy(fleet.lab, "1.2.0", "9a1b2c3");
  await fleet.lab.pass(20);
  const { err } = await fleet.skerry(...REVERT);
  expect(err.join("\n")).toMatch(/moves no site, so pos 1.1.0 stays at 2 sites. .*skerry revert pos --to 1.0.0/);
  expect(await versionInLab(fleet)).toBe("1.1.0");
  await fleet.skerry(...REVERT.slice(1), "--to", "1.0.0");
  expect(await versionInLab(fleet)).toBe("1.0.0");
});
