import { expect, test } from "vitest";
import { BUNDLE_YAML, TILL_YAML } from "../fleet-fixture.ts";
import { ADA, addSites, harmsIn, ONE_SIGNER, preparedFleet, type ReleaseFleet } from "../release/release-fleet.ts";

const TILL = "bundles/pos/manifests/till.yaml";
const SETTINGS = "bundles/pos/bundle.yaml";
const WITH_PUMPS = `${BUNDLE_YAML}variables: { PUMPS: { type: integer, default: 2 } }\n`;
const SERVICE = "apiVersion: v1\nkind: Service\nmetadata: { name: till, namespace: shop }\n";

/** Has the files of each change, and the kinds of the harms for which it must be refused. */
const CHANGES: Record<string, { files: Record<string, string>; refused: string[] }> = {
  "a changed field": { files: { [TILL]: TILL_YAML.replace("replicas: 2", "replicas: 3") }, refused: [] },
  "a new object": { files: { [TILL]: `${TILL_YAML}---\n${SERVICE}spec: { ports: [{ port: 80 }] }\n` }, refused: [] },
  "a new variable": { files: { [SETTINGS]: WITH_PUMPS, [TILL]: TILL_YAML.replace("yes", "${PUMPS}") }, refused: [] },
  "a variable that would stay text": {
    files: { [SETTINGS]: WITH_PUMPS, [TILL]: TILL_YAML.replace("yes", "${PUMPS:=4}") },
    refused: ["unreplaced-variable"],
  },
};

async function changedFleet(files: Record<string, string>): Promise<ReleaseFleet> {
  const fleet = await preparedFleet(ONE_SIGNER, "released at two sites", async (made) => {
    await addSites(made, { "s-1": "ring: lab", "s-2": "role: store" });
    await made.ok("release", "pos", ...ADA);
  });
  for (const [file, text] of Object.entries(files)) await fleet.write(file, text);
  return fleet;
}

/** Returns what a command showed and refused, and what the sites would get afterwards. */
async function outcomeOf(fleet: ReleaseFleet, command: string[]): Promise<Record<string, unknown>> {
  const { code, out, err } = await fleet.skerry(...command, ...ADA);
  const { source: _, createdAt: __, ...signed } = fleet.newest();
  return {
    code,
    diff: out.map((line) => line.trim()).filter((line) => /^(?:[+~-] |\/|pos: )/.test(line)),
    refused: harmsIn([...out, ...err]).map((name) => name.split(":")[0]),
    signed,
    rollout: fleet.pushed("main", "rollouts/pos.yaml"),
  };
}

test.for(Object.entries(CHANGES))("`release` does what a commit and `apply` do with %s", async ([, change]) => {
  const released = await outcomeOf(await changedFleet(change.files), ["release", "pos"]);
  const merged = await changedFleet(change.files);
  merged.commit("the change");
  merged.git("push", "--quiet");
  expect(await outcomeOf(merged, ["apply"])).toEqual(released);
  const isRefused = change.refused.length > 0;
  expect(released).toMatchObject({ refused: change.refused, signed: { version: isRefused ? "1.4.2" : "1.4.3" } });
  expect(released["diff"]).toEqual(isRefused ? [] : expect.arrayContaining([expect.stringMatching(/^[+~] /)]));
});
