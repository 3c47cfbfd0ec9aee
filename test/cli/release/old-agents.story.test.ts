import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { runSkerry } from "../../../cli/program.ts";
import { rollingHub } from "../../hub/http/hub.ts";
import { serveApi } from "../../hub/http/serve.ts";
import { digestOf, memberOf, reportOf, targetOf, withReport } from "../../hub/rollout/samples.ts";
import { BUNDLE_YAML, TILL_YAML } from "../fleet-fixture.ts";
import { ADA, addSites, ONE_SIGNER, releaseFleet } from "./release-fleet.ts";

test("a release of the agent names the sites that run a version which it cannot render, and is not newer than the hub", async () => {
  const delegation =
    "{ pattern: agent, keys: [ada, bob], threshold: 2, epoch: 1, namespaces: [skerry-system], kinds: [Deployment.apps] }";
  const fleet = await releaseFleet(`${ONE_SIGNER}  - ${delegation}\n`);
  await addSites(fleet, { old: "role: store", new: "role: store" });
  await fleet.write("bundles/pos/bundle.yaml", `${BUNDLE_YAML}minAgent: 0.5.0\n`);
  await fleet.ok("release", "pos", "--version", targetOf(2).version, ...ADA);
  const writeAgent = (version: string) =>
    fleet.ok("agent", "bundle", "--version", version, "--image", `example.com/agent:1@sha256:${"ab".repeat(32)}`);
  await writeAgent("0.5.0");
  await fleet.ok("bundle", "add", "agent", ...ADA);
  const hub = rollingHub();
  const members = Object.entries({ old: 1, new: 2, "without-agent": 2 }).map(([id, number]) =>
    withReport(memberOf(id), reportOf({ digest: digestOf(number).slice(0, 32) }, undefined), 0),
  );
  hub.show({ members });
  const { url } = await serveApi(hub, { token: "a-long-random-word" });
  const warnings = async (version: string, env: Record<string, string>, code = 0): Promise<string[]> => {
    await writeAgent(version);
    const err: string[] = [];
    const output = { print: () => {}, printError: (line: string) => err.push(line) };
    const environment = { folder: fleet.folder, now: Date.parse("2026-11-21T08:00:00Z"), env, ...output };
    expect(await runSkerry(["release", "agent", "--dry-run"], environment), err.join("\n")).toBe(code);
    return err.filter((line) => /cannot|newer than/.test(line));
  };
  expect(await warnings("0.5.0", {})).toEqual([]);
  expect(await warnings("0.4.0", {})).toEqual([
    expect.stringContaining("only the hub knows whether a site runs a bundle that needs an agent newer"),
  ]);
  expect(await warnings("0.4.0", { SKERRY_HUB: url })).toEqual([
    expect.stringContaining("pos 1.2.0 needs agent 0.5.0 or newer, so agent 0.4.0 cannot run these sites: new."),
  ]);
  expect(await warnings("9.0.0", { SKERRY_HUB: url }, 1)).toEqual([
    expect.stringMatching(/agent 9.0.0 is newer than the hub.*upgrade the hub first/),
  ]);
});

test("a release names the sites whose agent is too old, or says that it cannot", async () => {
  const fleet = await releaseFleet();
  await addSites(fleet, { old: "role: store", new: "role: store" });
  const hub = rollingHub();
  const members = Object.entries({ old: "0.12.0", new: "0.13.0", "without-pos": "0.12.0" }).map(([id, agent]) =>
    memberOf(id, {}, { site: { ...memberOf(id).site, agent } }),
  );
  hub.show({ members, runs: [] });
  const { url } = await serveApi(hub, { token: "a-long-random-word" });
  const warnings = async (lines: string, env: Record<string, string> = { SKERRY_HUB: url }): Promise<string[]> => {
    await fleet.write("bundles/pos/bundle.yaml", BUNDLE_YAML + lines);
    const err: string[] = [];
    const output = { print: () => {}, printError: (line: string) => err.push(line) };
    const environment = { folder: fleet.folder, now: Date.parse("2026-11-21T08:00:00Z"), env, ...output };
    expect(await runSkerry(["release", "pos", "--dry-run", "--accept=takeover:pos"], environment), err.join("\n")).toBe(
      0,
    );
    return err.filter((line) => line.includes("agent before"));
  };
  const start = "warning: these sites have an agent before 0.13.0, so they";
  expect(await warnings("")).toEqual([]);
  expect(await warnings("minAgent: 0.12.0\n", {})).toEqual([]);
  expect(await warnings("minAgent: 0.13.0\n")).toEqual([
    `${start} refuse this version and keep what they run: old (0.12.0); upgrade their agents`,
  ]);
  expect(await warnings("minAgent: 0.13.0\n", {})).toEqual([
    expect.stringMatching(/^not checked: only the hub knows .*whether a site has an agent before 0.13.0/),
  ]);
});

test.each([
  ["release", ["release", "pos", ...ADA]],
  ["bundle init", ["bundle", "init", "pos"]],
])("%s writes a bundle.yaml that allows logs and repairs, also without a hub", async (command, args) => {
  const fleet = await releaseFleet();
  rmSync(join(fleet.folder, "bundles/pos"), { recursive: true, force: true });
  if (command === "release") await fleet.write("bundles/pos/manifests/till.yaml", TILL_YAML);
  await fleet.ok(...args);
  expect(readFileSync(join(fleet.folder, "bundles/pos/bundle.yaml"), "utf8").split("\n")).toEqual(
    expect.arrayContaining(["repair: { sites: {}, restart: true, suspendAtMost: 4h }", "logs: { sites: {} }"]),
  );
});
