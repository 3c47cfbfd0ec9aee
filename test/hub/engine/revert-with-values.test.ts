import { expect, onTestFinished, test } from "vitest";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { recordBranch } from "../../../shared/source/source.ts";
import { line, signedFiles, signedSite } from "../../support/fleet.ts";
import { type HubLab, hubWithSites, rollout, siteKey } from "./hub-lab.ts";

const BY = { who: "ada", reason: "a test" };

test.each<[string, (lab: HubLab) => Promise<unknown>]>([
  ["rollout revert", (lab) => lab.hub.act({ run: "pos-2", verb: "revert", ...BY })],
  ["site revert", (lab) => lab.hub.actOnSite({ site: "s-1", verb: "revert", bundles: ["pos"], ...BY })],
])("`%s` gives a site no record that the older version refuses", async (_, revert) => {
  const lab = await hubWithSites([{ ring: "lab" }], { variables: { TILLS: { default: "1" } } });
  onTestFinished(() => lab.end());
  lab.publish(2, undefined, { variables: { PUMPS: { default: "1" } }, floor: [1, 1] });
  for (const version of ["1.0.0", "1.1.0"]) {
    lab.deploy(rollout(version));
    await lab.pass(20);
  }
  for (const number of [2, 3]) {
    const site = { id: "s-1", number, labels: { ring: "lab" }, bundles: ["pos*"], reportKeys: [line(siteKey("s-1"))] };
    const record = signedSite({ ...site, values: { pos: { PUMPS: String(number) } } });
    lab.repository.add(recordBranch(sha256Hex("s-1")), signedFiles("sites/s-1.json", record), "a new value");
    await lab.pass(7);
    await lab.hub.actOnSite({ site: "s-1", verb: "redeploy", ...BY });
    await lab.pass(20);
  }
  expect(lab.site("s-1").set?.items[0]).toMatchObject({ version: "1.1.0", record: 3 });
  await revert(lab);
  await lab.pass(20);
  expect(lab.site("s-1").set?.items[0]).toMatchObject({ version: "1.0.0", record: 1 });
});
