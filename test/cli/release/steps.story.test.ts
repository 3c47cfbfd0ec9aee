import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { neededSteps } from "../../../cli/inspect/upgrade-steps.ts";
import { runSkerry } from "../../../cli/program.ts";
import { exportFleet } from "../../../hub/views/fleet/fleet-export.ts";
import { ShopLab } from "../../hub/views/shop-lab.ts";
import { operator } from "../daily-fleet.ts";
import { BUNDLE_YAML } from "../fleet-fixture.ts";
import { ADA, addSites, ONE_SIGNER, releaseFleet } from "./release-fleet.ts";

const PHASES = "phases: [{ name: migrate, objects: { kind: Job }, noReturn: true }]\n";

function job(name: string): string {
  const container = { name: "migrate", image: `example.com/migrate:1@sha256:${"ab".repeat(32)}`, args: [name] };
  const spec = { template: { spec: { restartPolicy: "Never", containers: [container] } } };
  return JSON.stringify({ apiVersion: "batch/v1", kind: "Job", metadata: { name, namespace: "shop" }, spec });
}

/** All sites run 1.1.0, except for s-4, which is offline and runs 1.0.0. */
async function hubWithLateSite(): Promise<ShopLab> {
  const lab = await ShopLab.running();
  await lab.disconnect("s-4");
  await lab.release("1.1.0");
  return lab;
}

test("release refuses if a late site would skip a migration, and names its step once `from` is set", async () => {
  const fleet = await releaseFleet(ONE_SIGNER.replace('"*.apps"', '"*.apps", "*.batch"'));
  await addSites(fleet, { "s-4": "role: store" });
  await fleet.ok("release", "pos", "--version", "1.0.0", ...ADA);
  await fleet.write("bundles/pos/bundle.yaml", BUNDLE_YAML + PHASES);
  await fleet.write("bundles/pos/manifests/job.yaml", job("migrate-to-1-1"));
  await fleet.ok("release", "pos", "--version", "1.1.0", ...ADA);
  await fleet.write("bundles/pos/manifests/job.yaml", job("migrate-to-1-2"));
  const lab = await hubWithLateSite();
  const hub = await operator(lab);
  onTestFinished(() => hub.end());
  const withHub = { SKERRY_HUB: hub.url, SKERRY_TOKEN_FILE: join(hub.folder, "token") };
  const printed: string[] = [];
  const warnings = async (lines: string, env: Record<string, string> = withHub): Promise<string[]> => {
    await fleet.write("bundles/pos/bundle.yaml", BUNDLE_YAML + PHASES + lines);
    const err: string[] = [];
    const output = { print: (line: string) => printed.push(line), printError: (line: string) => err.push(line) };
    const environment = { folder: fleet.folder, now: Date.parse("2026-11-21T08:00:00Z"), env, ...output };
    const code = await runSkerry(["release", "pos", "--version", "1.2.0", "--dry-run"], environment);
    expect(code, err.join("\n")).toBe(err.some((line) => line.includes("would never run it")) ? 1 : 0);
    return err.filter((line) => line.includes("from") && !line.startsWith("not checked"));
  };

  expect(await warnings("")).toEqual([
    expect.stringMatching(/1\.2\.0 drops .*migrate-to-1-1.* would never run it .* add `from: 1\.1\.0`/),
  ]);
  expect(await warnings("", {})).toEqual([expect.stringContaining("a site that has missed that version would never")]);
  expect(await warnings("from: 1.0.0\n", {})).toEqual([expect.stringContaining("would never run it")]);
  expect([await warnings("from: any\n"), await warnings("from: 1.1.0\n", {})]).toEqual([[], []]);
  expect(await warnings("from: 1.1.0\n")).toEqual([]);
  expect(printed.join("\n")).toContain("s-4 will first get 1.1.0");
  expect(printed.join("\n")).toContain('/from: (none) -> "1.1.0"');
  await lab.reconnect("s-4");
  // A site that is up to date now may be late for the next version, so the question stays.
  expect(await warnings("")).toEqual([expect.stringContaining("would never run it")]);
  expect(await warnings("from: 1.1.0\n")).toEqual([]);
});

test("rollout plan names the sites that need a step, and those that have no way", async () => {
  const lab = await hubWithLateSite();
  lab.publish(5, undefined, { from: [1, 2] });
  lab.publish(6, undefined, { from: [1, 3] });
  await lab.release("1.1.0");
  const hub = await operator(lab);
  onTestFinished(() => hub.end());
  const plan = async (version: string): Promise<string[]> => {
    await writeFile(join(hub.folder, "pos.yaml"), `kind: Rollout/v1\nbundle: pos\nversion: ${version}\nsites: {}\n`);
    return (await hub.skerry("rollout", "plan", "pos.yaml")).out.filter((line) => line.includes(" will "));
  };
  expect(await plan("1.3.0")).toEqual([]);
  expect(await plan("1.4.0")).toEqual(["s-4 will first get 1.1.0, because `from` allows no direct update to 1.4.0"]);
  expect(await plan("1.5.0")).toEqual([
    expect.stringMatching(/^s-1, s-2, s-3, s-4 will wait, because 1\.5\.0 needs 1\.2\.0/),
  ]);
});

test("the images of a step are in use until the last site has taken it", async () => {
  const lab = await hubWithLateSite();
  lab.publish(5, undefined, { from: [1, 2] });
  await lab.release("1.4.0");
  const digestOf = (run: string) => lab.run(run).run.target.digest;
  const [step, goal] = [digestOf("pos-2"), { rollout: "pos", digest: digestOf("pos-3") }];
  const needed = () => neededSteps([goal], exportFleet(lab.hub.read()));
  expect(needed()).toEqual([step]);
  await lab.reconnect("s-4");
  expect(needed()).toEqual([]);
});
