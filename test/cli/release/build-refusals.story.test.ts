/** The refusals of a build that depend on earlier versions, or on the files on the disk. */
import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";
import { bundleYaml, chart, configMap, DIGEST, job, useBuildTools } from "../build/chart-fleet.ts";
import { ADA, harmsIn, ONE_SIGNER, type ReleaseFleet, releaseFleet } from "./release-fleet.ts";

useBuildTools();

const ROOT = ONE_SIGNER.replace('"*.apps"', '"*.apps", "*.batch"');
const RELEASE = ["release", "pos", ...ADA];
const CHECK = ["bundle", "check", "bundles/pos"];
const TEMPLATE = "bundles/pos/chart/templates/all.yaml";
const SOURCE = "bundles/pos/bundle.yaml";

async function fleetWith(files: Record<string, string>): Promise<ReleaseFleet> {
  const fleet = await releaseFleet(ROOT);
  fleet.git("rm", "-r", "--quiet", "bundles/pos/manifests");
  for (const [path, text] of Object.entries(files)) await fleet.write(`bundles/pos/${path}`, text);
  fleet.commit("a chart");
  return fleet;
}

function setup(first: string, later: string, tag = "1"): string {
  const args = `args: [{{ ternary "${first}" "${later}" .Release.IsInstall }}]`;
  return job("name: setup", `registry.example.com/till:${tag}@${DIGEST}`).replace(`${DIGEST}"`, `$&, ${args}`);
}

async function refusals(fleet: ReleaseFleet, command = RELEASE): Promise<string[]> {
  const { code, err } = await fleet.skerry(...command);
  const names = harmsIn(err);
  expect(code, err.join("\n")).toBe(Math.min(names.length, 1));
  return names;
}

/** Leaves a version whose bundle.yaml has the name without a hash, as 0.13.0 wrote it. */
async function fleetWithShortName(): Promise<ReleaseFleet> {
  const fleet = await fleetWith(chart(setup("greet", "greet-again"), "{}", "accept: [install-job:Job/setup]"));
  const [name = ""] = await refusals(fleet);
  await fleet.ok(...RELEASE, "--accept", name);
  await fleet.write(SOURCE, fleet.read(SOURCE).replace(/accept:.*/s, "accept: [install-job:Job/setup]\n"));
  return fleet;
}

test("a name without a hash covers the difference of the last version, and no later one", async () => {
  const fleet = await fleetWithShortName();
  for (const tag of ["2", "3"]) {
    await fleet.write(TEMPLATE, setup("greet", "greet-again", tag));
    expect(await refusals(fleet)).toEqual([]);
  }
  expect(fleet.newest()).toMatchObject({ version: "1.4.4", images: [{ ref: "registry.example.com/till:3" }] });
  await fleet.write(TEMPLATE, setup("reset-database", "migrate-database", "3"));
  expect(await refusals(fleet)).toEqual([expect.stringMatching(/^install-job:Job\/setup:\w{6}$/)]);
  expect(fleet.newest().version).toBe("1.4.4");
});

test("such a name also holds in a clone that lacks the version's commit after a squash merge", async () => {
  const fleet = await fleetWithShortName();
  const tree = fleet.git("rev-parse", "HEAD^{tree}").trim();
  const first = fleet.git("rev-list", "--max-parents=0", "HEAD").trim();
  const identity = ["-c", "user.name=Ada", "-c", "user.email=ada@example.com"];
  const env = { ...process.env, GIT_COMMITTER_DATE: fleet.newest().createdAt };
  const squashed = execFileSync(
    "git",
    ["-C", fleet.folder, ...identity, "commit-tree", tree, "-p", first, "-m", "All"],
    { env },
  );
  fleet.git("push", "--quiet", "--force", "origin", `${String(squashed).trim()}:refs/heads/main`);
  const clone = fleet.clone("pipeline");
  expect(() => clone.git("cat-file", "-e", fleet.newest().source.commit)).toThrow();
  await clone.write(SOURCE, fleet.read(SOURCE));
  expect(await refusals(clone, CHECK)).toEqual([]);
  await clone.write(TEMPLATE, setup("reset-database", "migrate-database"));
  expect(await refusals(clone, CHECK)).toHaveLength(1);
});

test("an object that a new chart leaves out for an API is refused, although apiVersions is set", async () => {
  const monitor = "apiVersion: monitoring.coreos.com/v1\nkind: ServiceMonitor\nmetadata: { name: till }\n";
  const guarded = `{{ if .Capabilities.APIVersions.Has "monitoring.coreos.com/v1" }}\n${monitor}{{ end }}`;
  const fleet = await fleetWith(chart(`${configMap("a: b")}---\n${monitor}`, "{}", "", "apiVersions: []"));
  await fleet.ok(...RELEASE);
  await fleet.write(TEMPLATE, `${configMap("a: c")}---\n${guarded}`);
  expect(await refusals(fleet)).toEqual([expect.stringMatching(/^missing-api:ServiceMonitor\/till:/)]);
  await fleet.write(SOURCE, fleet.read(SOURCE).replace("[]", "[monitoring.coreos.com/v1]"));
  await fleet.ok(...RELEASE);
  expect(fleet.newest().files).toHaveLength(2);
});

test("an ignored file of a chart is refused only if it changes an object", async () => {
  const fleet = await fleetWith(chart(configMap('a: x{{ .Files.Get "till.conf" }}'), "{}"));
  await fleet.write(".git/info/exclude", "logs/\n*.conf\n.env\n");
  await fleet.write("bundles/pos/chart/.env", "A=made-up");
  await fleet.write("bundles/pos/chart/other.conf", "b");
  expect(await refusals(fleet, CHECK)).toEqual([]);
  await fleet.write("bundles/pos/chart/till.conf", "b");
  await fleet.write("bundles/pos/chart/templates/logs/shipper.yaml", configMap("a: b", "shipper"));
  expect((await refusals(fleet, CHECK)).map((name) => name.split(":")[1]).toSorted()).toEqual([
    "chart/templates/logs/shipper.yaml",
    "chart/till.conf",
  ]);
});

test("a build that fails for lack of an ignored file names the rule", async () => {
  const fleet = await fleetWith({
    "bundle.yaml": bundleYaml("kustomize: ., namespace: shop"),
    "kustomization.yaml": "configMapGenerator: [{ name: look, envs: [look.env] }]\n",
  });
  await fleet.write(".git/info/exclude", "*.env\n");
  await fleet.write("bundles/pos/look.env", "COLOR=red\n");
  const { code, err } = await fleet.skerry(...RELEASE);
  expect(code).toBe(1);
  expect(err).toContainEqual(
    expect.stringMatching(/^config: Git ignores .*exclude:1.*git add --force bundles\/pos\/look\.env/),
  );
});
