import { describe, expect, test } from "vitest";
import { parse } from "yaml";
import { ADA, type ReleaseFleet, releaseFleet, SIGNAGE_YAML } from "./release-fleet.ts";

describe.each(["2048", "no"])("a bundle with the name %s, which is not a string in YAML without quotes", (name) => {
  const release = async (fleet: ReleaseFleet) => {
    await fleet.ok("release", name, "--delegate", ...ADA);
    const rollout: unknown = parse(fleet.pushed("main", `rollouts/${name}.yaml`), { version: "1.1" });
    return { manifest: fleet.newest(name), rollout };
  };
  const released = { manifest: { name }, rollout: { bundle: name } };

  test("is released after `bundle init`", async () => {
    const fleet = await releaseFleet();
    await fleet.ok("bundle", "init", name);
    expect(await release(fleet)).toMatchObject(released);
  });

  test("is released from a folder that has only manifests", async () => {
    const fleet = await releaseFleet();
    await fleet.write(`bundles/${name}/screen.yaml`, SIGNAGE_YAML);
    expect(await release(fleet)).toMatchObject(released);
  });
});
