import { readFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { BUNDLE_YAML, fleetFixture, SITE_YAML, TILL_YAML } from "../fleet-fixture.ts";
import { job } from "./chart-fleet.ts";

const ENCRYPTED = readFileSync(new URL("../../golden/sops/one-group.sops.yaml", import.meta.url), "utf8");

async function fleetWith(files: Record<string, string>) {
  const fleet = await fleetFixture();
  onTestFinished(() => fleet.remove());
  for (const [file, text] of Object.entries(files)) await fleet.write(file, text);
  fleet.commit("a move");
  return fleet;
}

test("`movesTo` annotates each object, also an encrypted Secret, and needs no newer agent", async () => {
  const fleet = await fleetWith({
    "bundles/pos/bundle.yaml": `${BUNDLE_YAML}secrets: [secrets/*.sops.yaml]\nmovesTo: till\n`,
    "bundles/pos/secrets/db.sops.yaml": ENCRYPTED,
    "sites/s-0017.yaml": SITE_YAML,
  });
  await fleet.skerry("site", "sign", "sites/s-0017.yaml", "--key", "../ada");
  const noReceiver = expect.stringMatching(/^warning: .* to move to the bundle till, which does not have them/);
  expect(await fleet.skerry("bundle", "build", "bundles/pos")).toMatchObject({ code: 0, err: [noReceiver] });
  const { out, err } = await fleet.skerry("bundle", "render", "pos@1.4.2", "--site", "s-0017");
  expect([err, out.join("\n").match(/skerry.dev\/moves-to"?: ?"?till/g)?.length]).toEqual([[], 3]);
  expect(readFileSync(`${fleet.folder}/.skerry/pos/1.4.2/bundle.json`, "utf8")).not.toMatch(/minAgent|movesTo/);
});

test.each([
  ["agent", "cannot move to or from the bundle agent"],
  ["Not A Name", "is not the name of a bundle"],
])("the receiver %j is refused", async (receiver, message) => {
  const annotated = TILL_YAML.replace(
    "{ name: till,",
    `{ name: till, annotations: { skerry.dev/moves-to: ${receiver} },`,
  );
  const fleet = await fleetWith({ "bundles/pos/manifests/till.yaml": annotated });
  const { code, err } = await fleet.skerry("bundle", "check", "bundles/pos");
  expect([code === 0, err.join("\n")]).toEqual([false, expect.stringContaining(message)]);
});

test("a Job that is annotated to move gives a warning", async () => {
  const annotated = job("name: migrate, namespace: shop, annotations: { skerry.dev/moves-to: till }");
  const fleet = await fleetWith({ "bundles/pos/manifests/job.yaml": annotated });
  const { err } = await fleet.skerry("bundle", "check", "bundles/pos");
  expect(err).toContainEqual(expect.stringMatching(/^warning: .*job\.yaml:3.*a Job does not move/));
});
