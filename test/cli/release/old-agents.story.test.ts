import { once } from "node:events";
import { readFileSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { runSkerry } from "../../../cli/program.ts";
import { rollingHub } from "../../hub/http/hub.ts";
import { serveApi } from "../../hub/http/serve.ts";
import { digestOf, memberOf, reportOf, targetOf, withReport } from "../../hub/rollout/samples.ts";
import { BUNDLE_YAML, TILL_YAML } from "../fleet-fixture.ts";
import { ADA, addSites, ONE_SIGNER, releaseFleet } from "./release-fleet.ts";

test("a release of the agent names the sites that run a version which it cannot render", async () => {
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
  const warnings = async (version: string, env: Record<string, string>): Promise<string[]> => {
    await writeAgent(version);
    const err: string[] = [];
    const output = { print: () => {}, printError: (line: string) => err.push(line) };
    const environment = { folder: fleet.folder, now: Date.parse("2026-11-21T08:00:00Z"), env, ...output };
    expect(await runSkerry(["release", "agent", "--dry-run"], environment), err.join("\n")).toBe(0);
    return err.filter((line) => line.includes("cannot"));
  };
  expect(await warnings("0.5.0", {})).toEqual([]);
  expect(await warnings("0.4.0", {})).toEqual([
    expect.stringContaining("cannot name the sites that need an agent newer"),
  ]);
  expect(await warnings("0.4.0", { SKERRY_HUB: url })).toEqual([
    expect.stringContaining("pos 1.2.0 needs agent 0.5.0 or newer, so agent 0.4.0 cannot run these sites: new."),
  ]);
});

test("a release names the sites whose agent is too old, or says that it cannot", async () => {
  const fleet = await releaseFleet();
  await addSites(fleet, { old: "role: store", new: "role: store" });
  const hub = rollingHub();
  const members = Object.entries({ old: "0.3.0", new: "0.4.0", "without-pos": "0.1.0" }).map(([id, agent]) =>
    memberOf(id, {}, { site: { ...memberOf(id).site, agent } }),
  );
  hub.show({ members, runs: [] });
  const { url } = await serveApi(hub, { token: "a-long-random-word" });
  const warnings = async (lines: string, env: Record<string, string> = { SKERRY_HUB: url }): Promise<string[]> => {
    await fleet.write("bundles/pos/bundle.yaml", BUNDLE_YAML + lines);
    const err: string[] = [];
    const output = { print: () => {}, printError: (line: string) => err.push(line) };
    const environment = { folder: fleet.folder, now: Date.parse("2026-11-21T08:00:00Z"), env, ...output };
    expect(await runSkerry(["release", "pos", "--dry-run"], environment), err.join("\n")).toBe(0);
    return err.filter((line) => line.includes("agent before"));
  };
  const config = "apiVersion: v1\nkind: ConfigMap\nmetadata: { name: prices, namespace: shop }\n";
  const reading = TILL_YAML.replace(/^( *)image:/m, "$1envFrom: [{ configMapRef: { name: prices } }]\n$&");
  await fleet.write("bundles/pos/manifests/till.yaml", `${reading}---\n${config}`);
  const start = "warning: these sites have an agent before 0.4.0, so they";
  expect(await warnings("")).toEqual([]);
  expect(await warnings("restartOnChange: true\n")).toEqual([
    `${start} restart no Pod for a changed ConfigMap or Secret: old (0.3.0); upgrade their agents`,
  ]);
  expect(await warnings("minAgent: 0.4.0\n")).toEqual([
    `${start} refuse this version and keep what they run: old (0.3.0); upgrade their agents`,
  ]);
  expect(await warnings("minAgent: 0.4.0\n", {})).toEqual([
    expect.stringMatching(/cannot name the sites.*skerry login/),
  ]);
});

test.each([
  ["release", "0.4.0", true, "repair"],
  ["release", "0.3.0", true, "# repair"],
  ["release", "0.4.0", false, "# repair"],
  ["init", "0.4.0", true, "repair"],
  ["init", null, true, "repair"],
])(
  "%s with an agent %s (hub in use: %s) writes `%s`, and does the same for logs",
  async (command, agent, hasHub, key) => {
    const fleet = await releaseFleet();
    const hub = rollingHub();
    hub.show({ members: [memberOf("s-1", {}, { site: { ...memberOf("s-1").site, agent } })], runs: [] });
    const { url } = await serveApi(hub, { token: "a-long-random-word" });
    rmSync(join(fleet.folder, "bundles/pos"), { recursive: true, force: true });
    if (command === "release") await fleet.write("bundles/pos/manifests/till.yaml", TILL_YAML);
    const err: string[] = [];
    const output = { print: () => {}, printError: (line: string) => err.push(line) };
    const env = hasHub ? { SKERRY_HUB: url } : {};
    const environment = { folder: fleet.folder, now: Date.parse("2026-11-21T08:00:00Z"), env, ...output };
    const args = command === "release" ? ["release", "pos", ...ADA] : ["bundle", "init", "pos"];
    expect(await runSkerry(args, environment), err.join("\n")).toBe(0);
    expect(err.join("\n").includes("because these sites have an older agent: s-1.")).toBe(agent === "0.3.0");
    expect(readFileSync(join(fleet.folder, "bundles/pos/bundle.yaml"), "utf8").split("\n")).toEqual(
      expect.arrayContaining([
        `${key}: { sites: {}, restart: true, suspendAtMost: 4h }`,
        `${key.replace("repair", "logs")}: { sites: {} }`,
      ]),
    );
  },
);

test.each([
  ["0.6.0", "# crashes: pause"],
  ["0.7.0", "crashes: pause"],
])("with a hub of %s, a new rollout file has `%s`", async (version, line) => {
  const fleet = await releaseFleet();
  const hub = createServer(({ url }, response) => {
    response.statusCode = url === "/api/v1/openapi.json" ? 200 : 404;
    response.end(JSON.stringify({ info: { version } }));
  }).listen(0, "127.0.0.1");
  onTestFinished(() => void hub.close());
  await once(hub, "listening");
  rmSync(join(fleet.folder, "rollouts"), { recursive: true, force: true });
  const err: string[] = [];
  const output = { print: () => {}, printError: (text: string) => err.push(text) };
  const env = { SKERRY_HUB: `http://127.0.0.1:${(hub.address() as AddressInfo).port}` };
  const environment = { folder: fleet.folder, now: Date.parse("2026-11-21T08:00:00Z"), env, ...output };
  expect(await runSkerry(["release", "pos", ...ADA], environment), err.join("\n")).toBe(0);
  expect(fleet.pushed("main", "rollouts/pos.yaml")).toContain(`\n${line} `);
});
