/** A bundle that needs the keys of Ada and Bob is deployed by pull request. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { protectMain } from "../../lab/git/pull-requests.ts";
import { replicas, rolloutYaml, SOURCE, SOURCE_YAML, TILL, teamOf } from "../apply/team.ts";
import { ROOT_YAML } from "../fleet-fixture.ts";
import { type Job, RUNNERS, squashMerge } from "./pipeline-runner.ts";
import { ADA, BOB, ONE_SIGNER, type ReleaseFleet, releaseFleet } from "./release-fleet.ts";

const CLUSTER_ROLE = `apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: read-pods }
rules: [{ apiGroups: [""], resources: [pods], verbs: [get] }]
`;
const HOST = {
  SKERRY_PACKAGE: "https://example.com/skerry.tgz",
  SKERRY_PUSH_KEY: "deploy key",
  SKERRY_PUSH_TOKEN: "push-token",
};

const keyOf = (fleet: ReleaseFleet, name: string): string => readFileSync(join(fleet.base, name), "utf8");
const signersOf = (fleet: ReleaseFleet): string[] =>
  fleet.git("-C", fleet.origin, "ls-tree", "--name-only", "bundles/pos").match(/\w+(?=\.sig)/g) ?? [];

test.each(["github", "gitlab"] as const)("at %s, two jobs sign a ClusterRole in turn", async (kind) => {
  const fleet = await releaseFleet(ONE_SIGNER.replace("pattern: pos, keys: [ada, bob]", "pattern: pos, keys: [ada]"));
  await fleet.ok("init", "--pipeline", kind);
  fleet.commit("a pipeline");
  fleet.git("push", "--quiet");
  protectMain(fleet.origin);
  await fleet.write("bundles/pos/manifests/role.yaml", CLUSTER_ROLE);
  const proposal = ["--delegate", "--second-key", "../bob.pub", "--branch", "add", "--no-publish"];
  expect((await fleet.ok("release", "pos", ...proposal, ...ADA)).join("\n")).toContain("only after the merge");
  squashMerge(fleet, "add");
  const keys = { SKERRY_RELEASE_KEY: keyOf(fleet, "ada"), SKERRY_SECOND_KEY: keyOf(fleet, "bob") };
  const run = (name: Job["name"], signer: string, env = {}) =>
    RUNNERS[kind](fleet, { name, set: { ...HOST, ...keys, SKERRY_SECOND_SIGNER: signer }, env });

  expect(await run("release", "")).toMatchObject({ passed: false, log: expect.stringContaining("holders of bob") });
  const refs = fleet.refs();
  expect(refs).not.toContain("bundles/pos");
  const first = await run("release", "bob");
  expect(first.passed, first.log).toBe(true);
  if (kind === "github") expect(first.read("../output")).toBe("wait=true\n");
  if (kind === "gitlab") {
    const both = await run("second", "bob", { SKERRY_RELEASE_KEY: join(fleet.base, "ada") });
    expect(both).toMatchObject({ passed: false, log: expect.stringContaining("two signing keys") });
  }
  expect(fleet.refs()).toBe(refs);

  const second = await run("second", "bob");
  expect(second.passed, second.log).toBe(true);
  expect(signersOf(fleet)).toEqual(["ada", "bob"]);
  expect(fleet.newest().files.map(({ path }) => path)).toContainEqual(expect.stringMatching(/read-pods/));
  expect(fleet.pushed("main", "rollouts/pos.yaml")).toContain(`version: ${fleet.newest().version}`);
  expect(() => fleet.pushed("main", "signatures")).toThrow("signatures");
});

test("a person signs by hand what main has by then, and a reverted merge asks nobody", async () => {
  const fleet = await releaseFleet(ROOT_YAML);
  await fleet.write(SOURCE, SOURCE_YAML);
  await fleet.write("rollouts/pos.yaml", rolloutYaml("pos"));
  await fleet.ok("release", "pos", ...ADA, ...BOB);
  const { host, key, apply, versionIn } = teamOf(fleet);
  const waiting = (): string => host.origin.git("ls-tree", "-r", "--name-only", "main", "signatures");

  host.merge(host.open(replicas(3)));
  const withWrongJob = await host.job().skerry("apply", ...key("ada"), "--next-signer", "ada");
  expect(withWrongJob).toEqual({ code: 3, text: expect.stringContaining("bob signs it with `skerry apply`") });
  host.merge(host.open(replicas(4)));
  await apply("ada", 3);
  expect([fleet.newest().version, versionIn()]).toEqual(["1.4.2", "1.4.2"]);

  expect(await host.clone().skerry("apply", ...key("bob"), "--branch", "signed")).toMatchObject({ code: 0 });
  host.merge("signed");
  expect([versionIn(), signersOf(fleet), waiting()]).toEqual(["1.4.3", ["ada", "bob"], ""]);
  expect(host.origin.git("grep", "-h", "replicas", "bundles/pos", "--", "files")).toContain('"replicas":4');

  const merge = host.merge(host.open(replicas(5)));
  await apply("ada", 3);
  host.merge(host.revert(merge));
  await apply("ada", 0);
  expect([versionIn(), waiting()]).toEqual(["1.4.3", ""]);
  expect(fleet.pushed("main", TILL)).toContain("replicas: 4");
});

test("the signer without the key for rollout files publishes, and the other one rolls out", async () => {
  const fleet = await releaseFleet(ROOT_YAML.replace("  assign:", "  move: { keys: [ada], threshold: 1 }\n  assign:"));
  await fleet.write("rollouts/pos.yaml", rolloutYaml("pos"));
  await fleet.ok("release", "pos", ...ADA, ...BOB);
  const { host, apply, versionIn } = teamOf(fleet);
  host.merge(host.open(replicas(3)));
  await apply("ada", 3);
  await apply("bob", 0);
  expect([fleet.newest().version, versionIn()]).toEqual(["1.4.3", "1.4.2"]);
  await apply("ada", 0);
  expect([fleet.newest().version, versionIn()]).toEqual(["1.4.3", "1.4.3"]);
});
