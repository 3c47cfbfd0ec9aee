import { expect, test } from "vitest";
import { BUNDLE_YAML, TILL_YAML } from "../fleet-fixture.ts";
import { ADA, releaseFleet } from "./release-fleet.ts";

const IMAGE = /image: (\S+)/.exec(TILL_YAML)?.[1];

test("hotfixes are released after the next version, and say what that means for it", async () => {
  const fleet = await releaseFleet();
  let edits = 0;
  /** Releases new content for one rollout, with this version in bundle.yaml. */
  const release = async (rollout: string, version: string): Promise<string[]> => {
    edits += 1;
    const job = `apiVersion: batch/v1
kind: Job
metadata: { name: warm-up-${edits}, namespace: shop }
spec: { template: { spec: { restartPolicy: Never, containers: [{ name: main, image: "${IMAGE}" }] } } }
`;
    await fleet.write("bundles/pos/manifests/job.yaml", job);
    await fleet.write(
      "bundles/pos/bundle.yaml",
      `${BUNDLE_YAML.replace("1.4.2", version)}floor: previous\nrollouts: [${rollout}]\n`,
    );
    const { code, err } = await fleet.skerry("release", "pos", ...ADA);
    expect(code, err.join("\n")).toBe(0);
    return err.filter((line) => /1\.3\.\d/.test(line));
  };
  for (const name of ["staging", "production"]) {
    await fleet.write(
      `rollouts/${name}.yaml`,
      `kind: Rollout/v1\nbundle: pos\nversion: 1.2.0\nsites: { ring: ${name} }\n`,
    );
  }
  await release("staging, production", "1.2.0");
  expect(await release("staging", "1.3.0")).toEqual([]);
  expect(await release("production", "1.2.1")).toEqual([]);
  expect(await release("production", "1.2.1")).toEqual([
    expect.stringContaining("sites that run 1.2.2 will refuse 1.3.0"),
  ]);
  // A version that nobody has chosen never makes a file step back.
  expect(await release("staging", "1.2.2")).toEqual([]);
  expect(fleet.newest().version).toBe("1.3.1");
  expect(await release("staging", "1.2.3")).toEqual([
    "warning: rollouts/staging.yaml now names the lower version 1.2.3, which reverts 1.3.1",
  ]);
  expect(await release("production", "1.3.2")).toEqual([
    expect.stringContaining("rollouts/production.yaml skips 1.2.3 of rollouts/staging.yaml"),
  ]);
});
