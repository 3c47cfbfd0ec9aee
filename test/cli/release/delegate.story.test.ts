/** A bundle that needs more rights: the printed steps are followed word for word. */
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { parse } from "yaml";
import { findTool } from "../../../cli/build/content/run-tool.ts";
import { runSkerry } from "../../../cli/program.ts";
import type { RootDocument } from "../../../shared/contract/documents/root.ts";
import { pathWithBuiltTools } from "../../k8s/build-tools.ts";
import { createRepository } from "../../lab/git/repository.ts";
import { ROOT_YAML, TILL_YAML } from "../fleet-fixture.ts";
import { ADA, BOB, ONE_SIGNER, releaseFleet } from "./release-fleet.ts";

const rbac = (kind: string, rest: string) =>
  `---\napiVersion: rbac.authorization.k8s.io/v1\nkind: ${kind}\nmetadata: { name: till }\n${rest}\n`;
const RULES = 'rules: [{ apiGroups: [""], resources: [pods], verbs: [get] }]';
const ROLE = rbac("ClusterRole", RULES);
const binding = (kind: string) =>
  rbac(`${kind}Binding`, `roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ${kind}, name: till }`);
const ONLY_ADA = ONE_SIGNER.replace("pattern: pos, keys: [ada, bob]", "pattern: pos, keys: [ada]");

/** The arguments of the `skerry` command that an error tells the next signer to run. */
const nextCommand = (err: readonly string[]) =>
  /`git pull`, then `skerry (.*)`/.exec(err.join())?.[1]?.split(" ") ?? [];

test("after init, the steps printed for a chart with RBAC end in a release", async ({ skip }) => {
  vi.stubEnv("PATH", pathWithBuiltTools());
  const home = mkdtempSync(join(tmpdir(), "skerry-delegate-"));
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(home, { recursive: true, maxRetries: 10 });
  });
  if ((await findTool(["helm"])) === null) skip("helm is not on the PATH");
  const [origin, folder] = [createRepository(home, "shops.git"), join(home, "clone")];
  const git = (cwd: string, ...args: string[]) => execFileSync("git", args, { cwd, encoding: "utf8", stdio: "pipe" });
  git(home, "clone", origin, folder);
  const skerry = async (...args: string[]) => {
    const lines: string[] = [];
    const print = (line: string) => void lines.push(line);
    const code = await runSkerry(args, { folder, now: Date.now(), env: { HOME: home }, print, printError: print });
    return { code, lines };
  };
  const write = (path: string, text: string) => {
    mkdirSync(dirname(join(folder, "bundles/till", path)), { recursive: true });
    writeFileSync(join(folder, "bundles/till", path), text);
  };
  await skerry("init", "--hub", "hub.example.com", "--git", "https://git.example.com/shops.git");
  const content = "content: { helm: chart, namespace: shop }";
  write("bundle.yaml", `kind: BundleSource/v1\nname: till\nversion: 1.0.0\n${content}\nscope: [{ sites: {} }]\n`);
  write("chart/Chart.yaml", "apiVersion: v2\nname: till\nversion: 1.0.0\n");
  write("chart/templates/rbac.yaml", ROLE + binding("ClusterRole") + rbac("Role", RULES) + binding("Role"));
  write("chart/templates/till.yaml", TILL_YAML.replace("    spec:\n", "    spec:\n      hostNetwork: true\n"));
  write("chart/templates/dns.yaml", "apiVersion: v1\nkind: ConfigMap\nmetadata: { name: a, namespace: kube-system }\n");

  const { code, lines } = await skerry("release", "till");
  expect([code, lines.filter((line) => !line.startsWith(" "))]).toEqual([1, [expect.stringMatching(/^privilege: /)]]);
  expect(await skerry("release", "till", "--delegate")).toEqual({ code, lines });
  for (const command of lines.flatMap((line) => /^ +\$ (.*)/.exec(line)?.[1] ?? [])) {
    if (command.startsWith("skerry ")) expect(await skerry(...command.split(" ").slice(1))).toMatchObject({ code: 0 });
    else execFileSync("sh", ["-c", command], { cwd: folder });
  }

  const root = JSON.parse(git(origin, "show", "trust:root/2.json")) as RootDocument;
  expect(root.bundles).toEqual(parse(lines.find((line) => line.includes("pattern:")) ?? ""));
  const kinds = ["ClusterRole", "ClusterRoleBinding", "Role", "RoleBinding"];
  expect(root.bundles).toMatchObject([
    {
      keys: ["release", "second"],
      threshold: 2,
      namespaces: ["shop", "kube-system"],
      kinds: ["*", ...kinds.map((kind) => `${kind}.rbac.authorization.k8s.io`)],
      podSecurity: "privileged",
    },
  ]);
  expect(git(origin, "show", "main:rollouts/till.yaml")).toContain("version: 1.0.0");
  expect(git(origin, "ls-tree", "--name-only", "bundles/till")).toMatch(/release\.sig[^]*second\.sig/);
  expect(git(folder, "status", "--short")).toBe("");
  expect(git(origin, "log", "--all", "--patch")).not.toContain("PRIVATE KEY");

  write("chart/templates/till.yaml", TILL_YAML);
  expect(await skerry("release", "till")).toMatchObject({ code: 0 });
  expect(git(origin, "show", "main:rollouts/till.yaml")).toContain("version: 1.0.1");
  await skerry("root", "rotate", "--from", "root.yaml");
  const { keys, bundles } = root;
  expect(JSON.parse(readFileSync(join(folder, "root/3.json"), "utf8"))).toMatchObject({ keys, bundles });
});

test("a released bundle gains RBAC with the public key of another person, who then signs @long", async () => {
  const fleet = await releaseFleet(ONLY_ADA);
  await fleet.ok("release", "pos", ...ADA);
  await fleet.write("bundles/pos/manifests/role.yaml", ROLE);
  const refs = fleet.refs();
  const delegate = (key: string, ...more: string[]) =>
    fleet.skerry("release", "pos", "--delegate", "--second-key", key, ...ADA, ...more);
  await fleet.write("../other/bob.pub", fleet.read("../eve.pub"));
  for (const [key, words] of [
    ["../ada", "which is the first one"],
    ["../hub.pub", "the key of the hub"],
    ["../other/bob.pub", "another key with the name bob"],
  ] as const) {
    expect((await delegate(key)).err).toEqual([expect.stringContaining(words)]);
  }
  expect((await delegate("../eve.pub", "--dry-run")).out.join("\n")).toMatch(/2 of ada, eve.*\n {2}new key eve: ssh-/);
  expect([fleet.refs(), fleet.git("status", "--short")]).toEqual([refs, "?? bundles/pos/manifests/role.yaml\n"]);

  const { err } = await delegate("../eve.pub");
  expect(err).toEqual([expect.stringContaining("fewer than 2 signatures"), expect.stringContaining("eve runs")]);
  const eve = fleet.clone("of-eve");
  await eve.ok(...nextCommand(err), "--key", join(fleet.base, "eve"));
  expect(fleet.pushed("main", "rollouts/pos.yaml")).toContain("version: 1.4.3");
  expect(fleet.newest()).toMatchObject({ version: "1.4.3", seq: 2 });
  expect(parse(eve.read("root.yaml"))).toMatchObject({
    keys: { eve: "keys/eve.pub" },
    bundles: [{ keys: ["ada", "eve"], threshold: 2 }],
  });
});

test("the second signer of the root comes to the same root", async () => {
  const fleet = await releaseFleet(
    ROOT_YAML.replace("keys: [ada, bob], threshold: 2, e", "keys: [ada], threshold: 1, e"),
  );
  await fleet.write("bundles/pos/manifests/role.yaml", ROLE);
  const first = await fleet.skerry("release", "pos", "--delegate", "--second-key", "../bob.pub", ...ADA);
  const second = await fleet.clone("of-bob").skerry(...nextCommand(first.err), ...BOB);
  fleet.git("pull", "--quiet");
  await fleet.ok(...nextCommand(second.err), ...ADA);
  expect(fleet.newest().version).toBe("1.4.2");
});

test("a release that is interrupted after it signed the root goes on @long", async () => {
  const fleet = await releaseFleet(ONLY_ADA);
  await fleet.ok("release", "pos", ...ADA);
  await fleet.write("bundles/pos/manifests/role.yaml", ROLE);
  const command = ["release", "pos", "--delegate", "--second-key", "../eve", ...ADA];
  const stopped = await fleet.skerryWithJournal(
    (effect, side) => {
      if (effect === "sign.write" && side === "after") throw new Error("stopped");
    },
    ...command,
  );
  expect(stopped.code).toBe(1);
  await fleet.ok(...command);
  expect([fleet.newest().version, fleet.git("status", "--short")]).toEqual(["1.4.3", ""]);
  expect(fleet.pushed("main", "keys/eve.pub")).toBe(fleet.read("../eve.pub"));
});

test("a Plan of k3s under a wildcard, as 0.2.0 built it, is released after the upgrade step @long", async () => {
  const fleet = await releaseFleet(ONLY_ADA.replace('"*.apps"', '"*.apps", "*.upgrade.cattle.io"'));
  const spec = "{ concurrency: 1, version: v1.33.1+k3s1, upgrade: { image: rancher/k3s-upgrade } }";
  const plan = `{ apiVersion: upgrade.cattle.io/v1, kind: Plan, metadata: { name: k3s, namespace: shop }, spec: ${spec} }`;
  await fleet.write("bundles/pos/manifests/plan.yaml", plan);
  expect((await fleet.skerry("release", "pos", ...ADA)).err.join()).toContain("--delegate --second-key");
  await fleet.ok("release", "pos", "--delegate", "--second-key", "../bob", ...ADA);
  expect(fleet.pushed("main", "rollouts/pos.yaml")).toContain("version: 1.4.2");
});
