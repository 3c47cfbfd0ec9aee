import { expect, onTestFinished, test } from "vitest";
import { BUNDLE_YAML, buildAndSign, fleetFixture, ROOT_YAML } from "../fleet-fixture.ts";

test("an epoch below that of the root is refused", async () => {
  const fleet = await fleetFixture(ROOT_YAML.replace("epoch: 1", "epoch: 2"));
  onTestFinished(() => fleet.remove());
  await fleet.write("bundles/pos/bundle.yaml", `${BUNDLE_YAML}epoch: 1\n`);
  fleet.commit("an old epoch");
  for (const command of ["check", "build"]) {
    expect(await fleet.skerry("bundle", command, "bundles/pos")).toMatchObject({
      code: 1,
      err: [expect.stringMatching(/^floor: epoch 1 is too low: the root requires 2 .*:6 \/epoch/)],
    });
  }
});

test("an old version cannot be built again with a later version as its floor", async () => {
  const fleet = await fleetFixture();
  onTestFinished(() => fleet.remove());
  for (const version of ["1.4.2", "1.5.0"]) {
    await fleet.write("bundles/pos/bundle.yaml", BUNDLE_YAML.replace("1.4.2", version));
    fleet.commit(version);
    await buildAndSign(fleet, version);
    await fleet.skerry("bundle", "publish", `pos@${version}`);
  }
  await fleet.write("bundles/pos/bundle.yaml", `${BUNDLE_YAML}floor: 1.5.0\n`);
  fleet.commit("a later floor");
  expect(await fleet.skerry("bundle", "build", "bundles/pos")).toMatchObject({
    code: 1,
    err: [expect.stringMatching(/^floor: floor 1.5.0 is later than this version, 1.4.2/)],
  });
});
