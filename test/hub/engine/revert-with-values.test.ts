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

/** s-1 runs 1.1.0 with the value 2 in a soak of an hour. s-2 has not got that value yet. */
async function revertInGit(value: string, order: "records first" | "file first"): Promise<HubLab> {
  const variables = { TILLS: { default: "1" } };
  const lab = await hubWithSites(undefined, { variables });
  onTestFinished(() => lab.end());
  lab.publish(2, undefined, { variables, floor: [1, 1] });
  const deploy = async (version: string): Promise<void> => {
    lab.deploy(rollout(version).replace("8s", version === "1.0.0" && lab.hub.read().runs.length === 0 ? "0s" : "1h"));
    await lab.pass(20);
  };
  const setValues = async (number: number, tills: string): Promise<void> => {
    for (const [id, ring] of Object.entries({ "s-1": "lab", "s-2": "shop" })) {
      const site = { id, number, labels: { ring }, bundles: ["pos*"], reportKeys: [line(siteKey(id))] };
      const record = signedSite({ ...site, values: { pos: { TILLS: tills } } });
      lab.repository.add(recordBranch(sha256Hex(id)), signedFiles(`sites/${id}.json`, record), "a value");
    }
    await lab.pass(7);
  };
  await setValues(2, "1");
  await deploy("1.0.0");
  await setValues(3, "2");
  await deploy("1.1.0");
  if (order === "records first") await setValues(4, value);
  await deploy("1.0.0");
  if (order === "file first") await setValues(4, value);
  await lab.pass(20);
  return lab;
}

test.each(["records first", "file first"] as const)(
  "a rollback run needs no soak for values that a revert in Git brings back (%s)",
  async (order) => {
    const lab = await revertInGit("1", order);
    expect(lab.run("pos-3").run.phase.kind).toBe("completed");
  },
);

test("a rollback run soaks with values that no site has had", async () => {
  const lab = await revertInGit("3", "records first");
  expect(lab.run("pos-3").heldBy).toMatchObject([{ kind: "soaking" }]);
});
