import { expect, onTestFinished, test } from "vitest";
import { limitedHub } from "../../../hub/views/limited/limited-hub.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { operator } from "../../cli/daily-fleet.ts";
import { pausedVersion } from "./paused-version.ts";
import { ShopLab, SOAKING } from "./shop-lab.ts";
import { statusAtHub } from "./shown.ts";

async function terminalOf(lab: ShopLab): Promise<(command: string) => Promise<string>> {
  const { skerry, end } = await operator(lab);
  onTestFinished(end);
  return async (command) => (await skerry(...command.split(" "))).out.join("\n");
}

test("a paused version has one entry, whose advice reverts it in all rollouts", async () => {
  const lab = await pausedVersion();
  const skerry = await terminalOf(lab);
  const status = await skerry("fleet status");
  expect(status.match(/^[✗!] .*?(?=,| \()/gm)).toEqual(["✗ pos 1.1.0 is paused in rollout pos-south"]);
  expect(status).toContain("\n    pos 1.1.0 is paused in rollout pos-north\n");
  const [, advice = ""] = /`skerry (revert .*?)`/.exec(status) ?? [];
  await skerry(`${advice} --who ada`);
  await lab.pass(15);
  expect(new Set(Array.from(lab.sites.values(), (site) => site.version("pos")))).toEqual(new Set(["1.0.0"]));
});

test("the entry offers a revert of the rollout that a limited role may change", async () => {
  const { hub } = await pausedVersion();
  const seen = limitedHub(hub, [{ roles: ["viewer"] }, { roles: ["operator"], sites: { ring: "shop" } }]);
  expect(statusAtHub(seen.read()).entries).toMatchObject([
    { rollout: "pos-south", steps: [{ verb: "revert", run: { rollout: "pos-north" } }] },
  ]);
});

test("the state of a failed merge names the rollout in which it has failed", async () => {
  const skerry = await terminalOf(await pausedVersion());
  expect(await skerry("rollout ls --commit VAT")).toMatch(
    /It has failed at 1 site in pos-south\. It runs at 2 of 6 sites\. .* because pos-south needs a person/,
  );
});

test("a planned freeze names the runs that it would leave unfinished", async () => {
  const lab = await ShopLab.running();
  await lab.release("1.1.0", SOAKING);
  const skerry = await terminalOf(lab);
  const freeze = (minutes: number) =>
    skerry(`fleet pause --from ${formatTimestamp(lab.clock.now() + minutes * 60_000)} --reason sale --who ada`);
  expect(await freeze(90)).not.toContain("unfinished");
  await lab.ask("pause", "pos-2");
  expect(await skerry("fleet status")).toContain("The freeze may leave pos-2 (1.1.0) unfinished");
  await lab.ask("resume", "pos-2");
  expect(await freeze(30)).toContain("The freeze leaves pos-2 (1.1.0) unfinished.");
});
