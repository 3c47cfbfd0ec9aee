/** Charts of repositories, with the real helm. */
import { execFile } from "node:child_process";
import { readdirSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { describe, expect, onTestFinished, test } from "vitest";
import { parse } from "yaml";
import { runSkerry } from "../../../cli/program.ts";
import { bundleYaml, configMap, deployment, job, useBuildTools } from "../build/chart-fleet.ts";
import { startChartServer } from "../build/chart-server.ts";
import { startFakeRegistry } from "../build/fake-registry.ts";
import { ADA, addSites, releaseFleet } from "./release-fleet.ts";

useBuildTools();

const TEMPLATE = configMap('chart: "{{ .Chart.Version }}"\n  rule: $${1}');
const LOCKED = "bundles/pos/locked-charts";

async function fleetWithChart(kind: "http" | "oci", version: string, template = TEMPLATE) {
  const fleet = await releaseFleet();
  const server = await startChartServer(join(fleet.base, "repository"));
  const digest = server.publish("1.0.0", template);
  await rm(join(fleet.folder, "bundles/pos/manifests"), { recursive: true });
  const chart = `{ repository: "${server.repositories[kind]}", name: till, version: "${version}" }`;
  await fleet.write("bundles/pos/bundle.yaml", bundleYaml(`helm: ${chart}, namespace: shop`));
  const env = { HOME: join(fleet.base, "home") };
  /** Runs as a user whose Helm has its settings in `env`. */
  const skerry = async (...args: string[]) => {
    const [out, err]: [string[], string[]] = [[], []];
    const output = { print: (line: string) => out.push(line), printError: (line: string) => err.push(line) };
    const code = await runSkerry(args, { folder: fleet.folder, now: Date.now(), env, ...output });
    return { code, out, err };
  };
  const release = (...args: string[]) => skerry("release", "pos", ...ADA, ...args);
  const archives = () => readdirSync(join(fleet.folder, LOCKED));
  return { fleet, server, digest, env, skerry, release, archives };
}

describe.each(["http", "oci"] as const)("a chart of a repository (%s)", (kind) => {
  test("is locked by the release, builds without the repository, and moves on with one command", async () => {
    const { fleet, server, digest, release, archives } = await fleetWithChart(kind, "1.0.0");
    await addSites(fleet, { "s-1": "" });
    const dataAtSite = async (version: string) =>
      JSON.parse((await fleet.ok("bundle", "render", `pos@${version}`, "--site", "s-1"))[0] ?? "").data;
    server.publish("2.0.0", TEMPLATE);
    const withoutHub = "not checked: only the hub knows whether the agents can take over existing objects safely";
    expect(await release()).toMatchObject({ code: 0, err: [withoutHub] });
    expect(Object.values(parse(fleet.pushed("main", "bundles/pos/lock.yaml")).charts)).toEqual([
      { version: "1.0.0", digest },
    ]);
    expect(await dataAtSite("1.4.2")).toEqual({ chart: "1.0.0", rule: "$${1}" });

    server.requests.length = 0;
    expect((await fleet.clone("other").ok("bundle", "check", "bundles/pos")).at(-1)).toContain("no errors");
    expect((await release()).out).toEqual(["pos@1.4.2: nothing is new"]);
    expect(server.requests).toEqual([]);

    const next = await release("--chart", "till:2.0.0");
    expect(next.out[0]).toMatch(/^chart till: 1\.0\.0 sha256:\w+ -> 2\.0\.0 sha256:\w+$/);
    expect(await dataAtSite("1.4.3")).toMatchObject({ chart: "2.0.0" });
    expect([archives(), fleet.git("status", "--porcelain")]).toEqual([["till-2.0.0.tgz"], ""]);
    expect(fleet.pushed("main", "bundles/pos/bundle.yaml")).toMatch(/name: till, version: "?2\.0\.0/);
  });

  test("follows its range, but not new content of the locked version @long", async () => {
    const { fleet, server, skerry, release, archives } = await fleetWithChart(kind, "1.x");
    expect(await release()).toMatchObject({ code: 0, err: [] });
    const replaced = server.publish("1.0.0", configMap("chart: replaced"));
    expect((await release()).out).toEqual(["pos@1.4.2: nothing is new"]);
    await rm(join(fleet.folder, LOCKED), { recursive: true });
    expect((await release()).err).toEqual([
      expect.stringMatching(/^digest: the repository has other content for till 1\.0\.0/),
    ]);
    expect((await skerry("bundle", "lock", "bundles/pos")).out).toEqual([
      expect.stringContaining(`-> 1.0.0 ${replaced}`),
    ]);
    for (const version of ["1.10.0", "2.0.0"]) server.publish(version, TEMPLATE);
    expect(await release("--dry-run")).toMatchObject({ code: 0, err: [] });
    expect(archives()).toEqual(["till-1.0.0.tgz"]);
    expect(await release()).toMatchObject({ code: 0, err: [] });
    expect(archives()).toEqual(["till-1.10.0.tgz"]);
    expect(fleet.newest().source.inputs["chart pos"]).toContain("/till:1.10.0@sha256:");
  });

  test("that does not have the version changes nothing", async () => {
    const { fleet, release } = await fleetWithChart(kind, "3.0.0");
    const before = [fleet.refs(), fleet.git("status", "--porcelain")];
    expect((await release()).err).toEqual([
      expect.stringMatching(/^not-found: cannot download the chart till 3\.0\.0 .*yaml:4 /),
    ]);
    expect([fleet.refs(), fleet.git("status", "--porcelain")]).toEqual(before);
  });
});

test("a build refuses a chart that is not locked, or whose archive was changed", async () => {
  const { fleet, server, skerry } = await fleetWithChart("http", "1.0.0");
  const build = async () => {
    fleet.commit("a change");
    return (await skerry("bundle", "build", "bundles/pos")).err;
  };
  expect([await build(), server.requests]).toEqual([
    [expect.stringContaining("run `skerry bundle lock bundles/pos`")],
    [],
  ]);
  expect(await skerry("bundle", "check", "bundles/pos")).toMatchObject({
    code: 0,
    err: [],
  });
  await skerry("bundle", "lock", "bundles/pos");
  expect(await build()).toEqual([]);
  await fleet.write(`${LOCKED}/till-1.0.0.tgz`, "other");
  expect(await build()).toEqual([expect.stringMatching(/^digest: the archive has the digest /)]);
  await rm(join(fleet.folder, LOCKED), { recursive: true });
  expect(await build()).toEqual([expect.stringContaining(`there is no ${LOCKED}/till-1.0.0.tgz in the commit`)]);
});

test("a private repository is read with the login of `helm repo add` @long", async () => {
  const { server, env, release } = await fleetWithChart("http", "1.x");
  server.login = "ada:secret";
  expect((await release()).err).toEqual([expect.stringMatching(/^unreachable: .*401.*`helm repo add`/)]);
  const add = ["repo", "add", "ours", server.repositories.http, "--username", "ada", "--password", "secret"];
  await promisify(execFile)("helm", add, { env: { ...env, PATH: process.env["PATH"] } });
  server.publish("1.1.0", TEMPLATE);
  expect((await release()).out[0]).toContain("-> 1.1.0 ");
});

test("an archive that Git ignores is refused before the release, with the line to add @long", async () => {
  const { fleet, release } = await fleetWithChart("http", "1.0.0");
  await fleet.write(".gitignore", ".skerry\n*.tgz\n");
  const { err } = await release();
  expect(err).toEqual([expect.stringMatching(/^config: Git ignores the archive/)]);
  await fleet.write(".gitignore", `.skerry\n*.tgz\n${/`(.*)`/.exec(err[0] ?? "")?.[1]}\n`);
  expect(await release()).toMatchObject({ code: 0 });
});

test("`bundle add` downloads the chart, and a wrong --chart is explained", async () => {
  const { fleet, skerry, release } = await fleetWithChart("http", "1.0.0");
  expect(await skerry("bundle", "add", "pos", ...ADA)).toMatchObject({ code: 0, err: [] });
  expect(fleet.git("ls-files", LOCKED)).toBe(`${LOCKED}/till-1.0.0.tgz\n`);
  expect((await release("--chart", "till")).err).toEqual([expect.stringContaining("write NAME:VERSION")]);
  expect((await release("--chart", "other:1.0.0")).err).toEqual([expect.stringContaining("of a repository are: till")]);
});

test("a release prints the faults of the chart, of the registry and of the objects at once", async () => {
  const registry = await startFakeRegistry();
  onTestFinished(() => registry.stop());
  registry.tags.set("till:1", `sha256:${"b2".repeat(32)}`);
  const template = [
    job("name: uninstall, annotations: { helm.sh/hook: pre-delete }"),
    deployment("found", "", `${registry.host}/till:1`),
    deployment("lost", "", `${registry.host}/till:2`),
    `${configMap("a: b")}dta: {}\n`,
    "apiVersion: v1\nkind: Secret\nmetadata: { name: plain }\nstringData: { a: b }\n",
  ].join("---\n");
  const { release } = await fleetWithChart("http", "1.0.0", template);
  expect((await release()).err.toSorted()).toEqual([
    expect.stringMatching(/^not-found: .*till:2/),
    expect.stringMatching(/^schema: .*dta/),
    expect.stringMatching(/^unsupported: the Helm hook pre-delete .*till-1\.0\.0\.tgz\/templates\/all\.yaml/),
    expect.stringMatching(/^unsupported: the Secret is not encrypted/),
  ]);
});

test("an exact version is that version or an error, also where an older lock has another one @long", async () => {
  const { fleet, server, skerry, release, archives } = await fleetWithChart("http", "3.0.0+up1.8.2");
  server.publish("3.0.0+up1.8.1", TEMPLATE);
  for (const version of ["3.0.0+up1.8.2", "3.0.0"]) {
    expect((await release("--chart", `till:${version}`)).err).toEqual([
      expect.stringMatching(/^not-found: .* has no version 3\.0\.0.* the closest one there is 3\.0\.0\+up1\.8\.1/),
    ]);
  }
  expect(await release("--chart", "till:v3.0.0+up1.8.1")).toMatchObject({ code: 0, err: [] });

  for (const file of ["bundles/pos/bundle.yaml", "bundles/pos/lock.yaml"])
    await fleet.write(file, fleet.pushed("main", file).replace("v3.0.0+up1.8.1", "3.0.0+up1.8.2"));
  fleet.commit("another build of the chart");
  expect((await skerry("bundle", "build", "bundles/pos")).err).toEqual([
    expect.stringContaining("asks for the chart till 3.0.0+up1.8.2, but bundles/pos/lock.yaml has 3.0.0+up1.8.1"),
  ]);
  server.publish("3.0.0+up1.8.2", TEMPLATE);
  expect(await release()).toMatchObject({ code: 0, err: [] });
  expect(archives()).toEqual(["till-3.0.0+up1.8.2.tgz"]);
});
