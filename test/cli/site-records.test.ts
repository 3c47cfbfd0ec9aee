import { afterAll, beforeAll, expect, test } from "vitest";
import { bundleList } from "../../hub/views/bundles/bundle-details.ts";
import { withDescription } from "../../shared/contract/documents/site-details.ts";
import type { SiteRecord } from "../../shared/contract/documents/site-record.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { recordBranch } from "../../shared/source/source.ts";
import { rollout, siteKey } from "../hub/engine/hub-lab.ts";
import { line, signedFiles, signedSite } from "../support/fleet.ts";
import { type DailyFleet, dailyFleet } from "./daily-fleet.ts";

/** What commands show after s-1 got a name, s-3 was retired, and runs with approvals began. */

let fleet: DailyFleet;
beforeAll(async () => {
  fleet = await dailyFleet();
  const description = { displayName: "Köln Süd", address: "Ring 1", hostname: "box-1", serial: "004711" };
  sign("s-1", { labels: { ring: "lab" }, values: withDescription({}, description) });
  sign("s-3", { retired: true });
  await fleet.lab.pass(6);
});
afterAll(() => fleet.end());

function sign(id: string, changes: Partial<SiteRecord>): void {
  const document = signedSite({ id, number: 2, bundles: ["pos*"], reportKeys: [line(siteKey(id))], ...changes });
  fleet.lab.repository.add(recordBranch(sha256Hex(id)), signedFiles(`sites/${id}.json`, document), id);
}

const answer = async (command: string) => (await fleet.skerry(...command.split(" "))).out;

test("the name, the address and the machine of a site", async () => {
  expect((await answer("site ls")).slice(0, 3)).toEqual([
    expect.stringMatching(/^SITE +NAME +STATE/),
    expect.stringMatching(/^s-1 +Köln Süd +healthy/),
    expect.stringMatching(/^s-2 +- +rolled back/),
  ]);
  expect((await answer("site ls -o csv"))[1]).toContain(",Köln Süd,Ring 1,");
  expect((await answer("site show s-1")).slice(1, 6)).toEqual([
    expect.stringMatching(/^name +Köln Süd$/),
    expect.stringMatching(/^state +healthy$/),
    expect.stringMatching(/^address +Ring 1$/),
    expect.stringMatching(/^hostname +box-1$/),
    expect.stringMatching(/^serial number +004711$/),
  ]);
  expect((await answer("site show s-1 -o json")).join()).not.toContain("skerry-site");
});

test("a retired site is not counted for versions and rollouts", async () => {
  expect(JSON.parse((await answer("fleet status -o json")).join("\n"))).toMatchObject({
    versions: [
      { version: "1.0.0", sites: 3 },
      { version: "1.1.0", sites: 1 },
    ],
    rollouts: [{ done: 1, of: 4 }],
  });
  expect(bundleList(fleet.lab.hub.read()).bundles[0]?.running).toMatchObject([{ sites: 3 }, { sites: 1 }]);
});

test("the gate of a wave has its approvals", async () => {
  fleet.lab.publish(3);
  fleet.lab.deploy(rollout("1.2.0").replace("soak: 8s", "soak: 8s, approve: 2"));
  await fleet.lab.pass(6);
  expect(await answer("rollout status pos")).toContainEqual(
    expect.stringMatching(/^lab .* for 8 s, then 2 approvals$/),
  );
});

test("the history names the approved wave as the command does, and says that a run had failed", async () => {
  const { lab } = fleet;
  lab.publish(4);
  lab.site("s-1").sick.add("1.3.0");
  lab.deploy(rollout("1.3.0"));
  await lab.pass(20);
  lab.deploy(rollout("1.1.0").replace("soak: 8s", "approve: 2"));
  await lab.pass(6);
  await lab.hub.act({
    run: lab.hub.read().runs.at(-1)?.run.id ?? "",
    verb: "approve",
    wave: "lab",
    who: "bob",
    reason: "fine",
  });
  const history = (await answer("rollout history pos")).join("\n");
  expect(history).toContain("bob approved wave lab, for the start of wave rest: fine");
  expect(history).toContain("1.1.0, failed, superseded since");
  // The file has gone back from 1.3.0 to a lower version, which reverts 1.3.0.
  expect(history).toContain("1.3.0, reverted, superseded since");
});
