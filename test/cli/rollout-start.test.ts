import { expect, onTestFinished, test } from "vitest";
import { type DailyFleet, dailyFleet } from "./daily-fleet.ts";

const BY = ["--reason", "new passwords", "--who", "ada"];
const START = ["rollout", "start", "pos", ...BY];
const WARNING = expect.stringMatching(/^warning: .*lifts the stop.*--records-only/);

/** Version 1.1.0 is reverted, and all sites run 1.0.0. */
async function revertedFleet(): Promise<DailyFleet> {
  const fleet = await dailyFleet();
  onTestFinished(() => fleet.end());
  await fleet.skerry("rollout", "revert", "pos", ...BY);
  await fleet.lab.pass(20);
  return fleet;
}

async function versionInLab({ lab }: DailyFleet): Promise<string | undefined> {
  await lab.pass(10);
  return lab.site("s-1").set?.items[0]?.version;
}

test("in a terminal, start asks before it lifts a stop", async () => {
  const fleet = await revertedFleet();
  expect(await fleet.skerryInTerminal("", ...START)).toMatchObject({
    code: 1,
    err: [WARNING, "Lift the stop? [y/N] ", "nothing was changed: the version stays stopped"],
  });
  expect(await versionInLab(fleet)).toBe("1.0.0");
  expect(await fleet.skerryInTerminal("y", ...START)).toMatchObject({ code: 0 });
  expect(await versionInLab(fleet)).toBe("1.1.0");
});

test("--records-only keeps the stop, and a script lifts it without a question", async () => {
  const fleet = await revertedFleet();
  expect(await fleet.skerryInTerminal("", ...START, "--records-only")).toMatchObject({ code: 0, err: [] });
  expect(await versionInLab(fleet)).toBe("1.0.0");
  await fleet.skerry("rollout", "abort", "pos", ...BY);
  expect(await fleet.skerry(...START)).toMatchObject({ code: 0, err: [WARNING] });
  expect(await versionInLab(fleet)).toBe("1.1.0");
});

test("the same start is a repetition only within ten minutes", async () => {
  const fleet = await revertedFleet();
  await fleet.skerry(...START);
  expect(await fleet.skerry(...START)).toMatchObject({
    code: 0,
    err: [expect.stringContaining("nothing was changed")],
  });
  fleet.lab.clock.advance(600_000);
  expect(await fleet.skerry(...START)).toMatchObject({ code: 1 });
});
