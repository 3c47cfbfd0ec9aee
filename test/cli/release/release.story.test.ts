import { cpSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { openRepository } from "../../../cli/git/repository.ts";
import { findVersion } from "../../../cli/inspect/versions.ts";
import { shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import { BUNDLE_YAML, ROOT_YAML, TILL_YAML } from "../fleet-fixture.ts";
import { ADA, addSites, BOB, ONE_SIGNER, type ReleaseFleet, releaseFleet, SIGNAGE_YAML } from "./release-fleet.ts";

const TILL = "bundles/pos/manifests/till.yaml";
const ROLLOUT = "rollouts/pos.yaml";
const deployed = (fleet: ReleaseFleet, branch = "main", file = ROLLOUT) =>
  /^version: (.*)$/m.exec(fleet.pushed(branch, file))?.[1];
const scale = (fleet: ReleaseFleet, to: number) =>
  fleet.write(TILL, TILL_YAML.replace("replicas: 2", `replicas: ${to}`));
const withoutIds = (lines: string[]) => lines.map((line) => line.replaceAll(/\b[0-9a-f]{7,64}\b/g, "ID"));

async function released(rootYaml?: string): Promise<ReleaseFleet> {
  const fleet = await releaseFleet(rootYaml);
  await fleet.ok("release", "pos", ...ADA);
  return fleet;
}

test("a release raises the version, shows what it signs, and does nothing the second time", async () => {
  const fleet = await released();
  await addSites(fleet, { "s-0": "ring: lab" });
  expect([fleet.newest().version, deployed(fleet)]).toEqual(["1.4.2", "1.4.2"]);
  await scale(fleet, 3);
  await fleet.write("notes.txt", "not of the bundle");
  const plan = [
    "sign pos@1.4.3, with these changes since 1.4.2:",
    "  ~ apps/v1 Deployment shop/till",
    "      /spec/replicas: 2 -> 3",
    "commit bundles/pos/bundle.yaml, bundles/pos/manifests/till.yaml",
    "roll out with rollouts/pos.yaml: 1.4.2 -> 1.4.3",
    "  pos: 1 site, at once",
  ];
  const before = [fleet.refs(), fleet.git("status", "--short")];
  expect(await fleet.ok("release", "pos", "--dry-run")).toEqual([...plan, "dry run: nothing was changed"]);
  expect([fleet.refs(), fleet.git("status", "--short")]).toEqual(before);
  const page = readFileSync(join(import.meta.dirname, "../../../docs/operate/deploy.md"), "utf8");
  const [, shown = ""] = /^\$ skerry release pos\n(.*?)\n```/ms.exec(page) ?? [];
  expect(withoutIds(await fleet.ok("release", "pos", ...ADA))).toEqual(withoutIds(shown.split("\n")));
  expect(fleet.pushed("main", "bundles/pos/bundle.yaml")).toBe(BUNDLE_YAML.replace("1.4.2", "1.4.3"));
  expect([fleet.newest().seq, deployed(fleet), fleet.git("status", "--short")]).toEqual([2, "1.4.3", "?? notes.txt\n"]);
  const refs = fleet.refs();
  expect(await fleet.ok("release", "--all")).toEqual(["pos@1.4.3: nothing is new"]);
  expect(fleet.refs()).toBe(refs);

  // A scheduled release must not undo a rollback.
  fleet.git("revert", "--no-edit", "HEAD");
  fleet.git("push", "--quiet");
  expect(await fleet.ok("release", "pos", ...ADA)).toEqual([
    "rollouts/pos.yaml was reverted from 1.4.3 to 1.4.2; add --version 1.4.3 to roll it out again",
    "pos@1.4.3: nothing is new",
  ]);
  await fleet.ok("release", "pos", "--version", "1.4.3", ...ADA);
  expect([fleet.newest().seq, deployed(fleet)]).toEqual([2, "1.4.3"]);
});

test("manifests alone get a delegation, a bundle.yaml and a rollout file", async () => {
  const fleet = await releaseFleet();
  await fleet.write("bundles/signage/screen.yaml", SIGNAGE_YAML);
  const [first] = await fleet.ok("release", "signage", ...ADA);
  expect(first).toBe("sign root 2: signage is signed by 1 of ada, bob; namespaces signage; kinds *");
  expect(fleet.newest("signage")).toMatchObject({ version: "0.1.0", health: { holdFor: "30s" } });
  expect(fleet.pushed("main", "rollouts/signage.yaml")).toMatch(/^waves: auto /m);
  expect(fleet.git("status", "--short")).toBe("");
  // The draft gives the same delegations again, and keeps its comment.
  await fleet.ok("root", "rotate", "--from", "root.yaml");
  const { bundles } = JSON.parse(fleet.pushed("trust", "root/2.json")) as { bundles: object[] };
  expect(JSON.parse(fleet.read("root/3.json"))).toMatchObject({ bundles });
  expect(fleet.read("root.yaml")).toMatch(/^# Ask Ada/);
  expect(await fleet.ok("release", "signage")).toEqual(["signage@0.1.0: nothing is new"]);
});

test("a release says how long the planned waves soak, and how to go faster", async () => {
  const fleet = await releaseFleet();
  const about = async (...args: string[]) =>
    (await fleet.ok("release", "pos", ...args)).filter((line) => line.includes("soak")).join("\n");
  await addSites(fleet, { "s-0": "role: store" });
  expect(await about("--dry-run")).toBe("");

  // It is 08:00, and the bundle's scope keeps stores waiting for a day.
  await addSites(fleet, { "s-1": "role: store" });
  expect(await about("--dry-run")).toMatch(
    /2 sites.* ends tomorrow at 09:00 .*`skerry rollout promote pos --wave first --reason TEXT`/s,
  );

  await addSites(fleet, Object.fromEntries(Array.from({ length: 8 }, (_, index) => [`t-${index}`, "role: store"])));
  expect(await about(...ADA)).toMatch(/10 sites in 4 waves\. The run ends .* at 10:00 at the earliest/);
  expect(fleet.pushed("main", ROLLOUT)).toMatch(/^waves: auto /m);
});

test("a release after a new epoch says why it signs the same content again @long", async () => {
  const fleet = await released();
  await fleet.write("root.yaml", fleet.read("root.yaml").replaceAll("epoch: 1", "epoch: 2"));
  await fleet.ok("root", "rotate", "--from", "root.yaml");
  await fleet.ok("root", "sign", ...ADA);
  fleet.commit("a new epoch");
  expect((await fleet.ok("release", "--all", ...ADA)).slice(1, 3)).toEqual([
    "  epoch of the delegation: 1 -> 2",
    "  the same content",
  ]);
  expect(fleet.newest()).toMatchObject({ version: "1.4.3", epoch: 2 });
});

test("a release in an epoch that the root does not have yet commits and pushes nothing", async () => {
  const fleet = await released();
  await fleet.write("bundles/pos/bundle.yaml", `${BUNDLE_YAML}epoch: 2\n`);
  const before = [fleet.refs(), fleet.git("rev-parse", "HEAD")];
  const { code, err } = await fleet.skerry("release", "pos", ...ADA);
  expect([code, err.join()]).toEqual([1, expect.stringMatching(/epoch 2 is above epoch 1 .*pos\/bundle\.yaml/)]);
  expect([fleet.refs(), fleet.git("rev-parse", "HEAD")]).toEqual(before);
});

test("a release that needs no new version says that it leaves bundle.yaml uncommitted", async () => {
  const fleet = await released();
  await fleet.write("bundles/pos/bundle.yaml", `${BUNDLE_YAML}# Ask Ada.\n`);
  expect(await fleet.skerry("release", "pos")).toMatchObject({
    code: 0,
    out: ["pos@1.4.2: nothing is new"],
    err: [expect.stringMatching(/^warning: bundles\/pos\/bundle\.yaml .* commit and push/)],
  });
});

test("a release after a reverted one shows no change of the floor @long", async () => {
  const fleet = await released();
  for (const replicas of [3, 4]) {
    await scale(fleet, replicas);
    expect((await fleet.ok("release", "pos", ...ADA)).join()).not.toContain("floor");
    fleet.git("revert", "--no-edit", "HEAD");
    fleet.git("push", "--quiet");
  }
});

test("a shallow clone continues the history, by a release and by the single steps @long", async () => {
  const fleet = await released();
  const ci = fleet.clone("ci", "--depth=1");
  await scale(ci, 3);
  await ci.ok("release", "pos", ...ADA);
  const steps = fleet.clone("steps", "--depth=1", "--no-single-branch");
  await steps.write("bundles/pos/bundle.yaml", BUNDLE_YAML.replace("1.4.2", "2.0.0"));
  steps.commit("2.0.0");
  await steps.ok("bundle", "build", "bundles/pos");
  await steps.ok("bundle", "sign", "pos@2.0.0", ...ADA);
  await steps.ok("bundle", "publish", "pos@2.0.0");
  expect([deployed(fleet), fleet.newest().seq]).toEqual(["1.4.3", 3]);
  const { code, err } = await fleet.skerry("release", "pos", ...ADA);
  expect([code, err[0]]).toEqual([1, expect.stringContaining("main of origin has 2 commits that this checkout lacks")]);
});

test("--branch leaves main as it is, and a pipeline that runs again changes nothing", async () => {
  const fleet = await released();
  const image = ["--image", `registry.example.com/till:2@sha256:${"b2".repeat(32)}`, "--branch", "next", ...ADA];
  expect((await fleet.clone("first").ok("release", "pos", ...image)).at(-1)).toBe(
    "merge the branch next to roll out 1.4.3",
  );
  expect([deployed(fleet), deployed(fleet, "next")]).toEqual(["1.4.2", "1.4.3"]);
  const refs = fleet.refs();
  await fleet.clone("second", "--depth=1").ok("release", "pos", ...image);
  expect(fleet.refs()).toBe(refs);

  const person = fleet.clone("person", "--branch=next");
  person.commit("a person's work");
  person.git("push", "--quiet");
  await scale(fleet, 5);
  expect((await fleet.skerry("release", "pos", ...image)).err[0]).toContain("origin/next has commits of people");
  expect((await fleet.skerry("release", "pos", ...ADA)).err[0]).toContain("this checkout is on the branch next");

  const merged = fleet.clone("merged");
  merged.git("merge", "--quiet", "--squash", "origin/next");
  merged.commit("merged");
  merged.git("push", "--quiet");
  expect(await merged.ok("release", "pos")).toEqual(["pos@1.4.3: nothing is new"]);
});

test("each signer is told who is next: for the version, and for the rollout file", async () => {
  const fleet = await releaseFleet(ROOT_YAML.replace("roles:", "roles:\n  move: { keys: [ada, bob], threshold: 2 }"));
  await fleet.write(ROLLOUT, "kind: Rollout/v1\nbundle: pos\nversion: 1.4.2\nsites: { ring: lab }\n");
  expect((await fleet.skerry("release", "pos", ...ADA)).err[0]).toContain("next signer would roll out without it");
  rmSync(join(fleet.folder, ROLLOUT));
  expect((await fleet.skerry("release", "pos", ...ADA)).err).toEqual([
    "threshold: pos@1.4.2 has 1 of 2 required signatures; bob runs `git pull`, then `skerry release pos`",
  ]);
  expect(fleet.refs()).not.toContain("bundles/pos");
  const bob = fleet.clone("of-bob");
  expect((await bob.skerry("release", "pos", ...BOB)).err).toEqual([
    "threshold: rollouts/pos.yaml has 1 of 2 required signatures; ada runs `git pull`, then `skerry release pos`",
  ]);
  expect(fleet.newest().version).toBe("1.4.2");
  fleet.git("pull", "--quiet");
  // Anyone who can push can change the file, so its signers see all of it.
  expect((await fleet.ok("release", "pos", ...ADA)).join("\n")).toContain(
    `sign ${ROLLOUT}:\n${fleet.read(ROLLOUT).trimEnd().replaceAll(/^/gm, "  ")}`,
  );
  expect(fleet.git("ls-tree", "-r", "--name-only", "origin/main", "rollouts", "signatures").trim().split("\n")).toEqual(
    ["rollouts/pos.move.json", "rollouts/pos.move.json.ada.sig", "rollouts/pos.move.json.bob.sig", "rollouts/pos.yaml"],
  );
  expect(await fleet.ok("release", "pos")).toEqual(["pos@1.4.2: nothing is new"]);
});

test("a first release that stops after any effect is finished by the same command @long", {
  timeout: 300_000,
}, async () => {
  const fleet = await releaseFleet(ONE_SIGNER);
  await fleet.write("bundles/signage/manifests/screen.yaml", SIGNAGE_YAML);
  const stopAtFirstChange = (state: () => string) => {
    const before = state();
    return () => {
      if (state() !== before) throw new Error("stopped");
    };
  };
  const state = () => fleet.git("status", "--short", "--ignored", "-uall") + fleet.git("for-each-ref");
  let stops = 0;
  while ((await fleet.skerryWithJournal(stopAtFirstChange(state), "release", "signage", ...ADA)).code !== 0) {
    stops += 1;
    expect(stops).toBeLessThan(30);
  }
  expect(stops).toBeGreaterThan(10);
  expect(fleet.newest("signage")).toMatchObject({ version: "0.1.0", seq: 1 });
  expect(deployed(fleet, "main", "rollouts/signage.yaml")).toBe("0.1.0");
  expect(fleet.pushed("main", "root/2.json.ada.sig")).toBe(fleet.pushed("trust", "root/2.json.ada.sig"));
  expect(fleet.git("status", "--short", "--branch")).toBe("## main...origin/main\n");
});

test("a release that is refused changes nothing", async () => {
  const fleet = await released();
  const refs = fleet.refs();
  const refusal = async (...args: string[]) => (await fleet.skerry("release", ...args)).err.at(-1);
  await scale(fleet, 3);
  expect(await refusal("pos", "--key", "../eve")).toContain("pos@1.4.3 must be signed by ada or bob");
  expect(await refusal("pos", "--version", "1.4.2", ...ADA)).toContain("already published with other content");
  expect(await refusal("pos", "--image", "registry.example.com/til:2")).toContain(
    "did you mean registry.example.com/till?",
  );
  expect(await refusal("pso")).toContain("there is no folder bundles/pso");
  expect(await refusal("pos", "--branch", "trust")).toContain("cannot be a branch for review");
  await fleet.write(TILL, TILL_YAML.replaceAll("namespace: shop", "namespace: other"));
  expect(await refusal("pos", ...ADA)).toContain("skerry release pos --delegate");
  await fleet.write("bundles/dns/dns.yaml", SIGNAGE_YAML.replace("signage", "kube-system"));
  expect(await refusal("dns", ...ADA)).toContain("skerry release dns --delegate");
  await fleet.write("bundles/dns/dns.yaml", SIGNAGE_YAML);
  expect((await fleet.skerry("bundle", "remove", "dns", ...ADA)).err[0]).toContain("no version of dns is published");
  expect([fleet.refs(), fleet.git("status", "--short")]).toEqual([refs, ` M ${TILL}\n?? bundles/dns/\n`]);
});

test("of several rollouts, a release changes those that bundle.yaml names, and a removal all", async () => {
  const fleet = await released();
  cpSync(join(fleet.folder, ROLLOUT), join(fleet.folder, "rollouts/pos-old.yaml"));
  await fleet.write(ROLLOUT, `${fleet.read(ROLLOUT)}values: {}\n`);
  fleet.commit("old tills stay behind");
  await scale(fleet, 3);
  expect((await fleet.skerry("release", "pos", ...ADA)).err[0]).toContain("`rollouts: [pos-old, pos]`");
  await fleet.write("bundles/pos/bundle.yaml", `${BUNDLE_YAML}rollouts: [pos]\n`);
  await fleet.ok("release", "pos", ...ADA);
  const versions = () => [deployed(fleet), deployed(fleet, "main", "rollouts/pos-old.yaml")];
  expect(versions()).toEqual(["1.4.3", "1.4.2"]);

  const out = await fleet.ok("bundle", "remove", "pos", ...ADA);
  expect(out).toContain("  - apps/v1 Deployment shop/till");
  expect(out.join()).toContain("the sites delete the objects");
  expect([fleet.newest().remove, fleet.newest().files, versions()]).toEqual([true, [], ["1.4.4", "1.4.4"]]);
  expect(fleet.pushed("main", ROLLOUT)).not.toContain("values");
  const { digest } = await findVersion(await openRepository(fleet.folder), "pos", "1.4.2");
  const exported = {
    kind: "FleetExport/v1",
    fleet: "demo",
    at: "2026-11-21T08:00:00Z",
    sites: [
      { id: "s-1", labels: {}, bundles: ["*"], floors: {}, runs: [{ bundle: "pos", digest: shortenDigest(digest) }] },
    ],
    versions: [{ bundle: "pos", version: "1.4.2", digest, pair: [1, 1], floor: [1, 1] }],
  };
  await fleet.write("../export.json", JSON.stringify(exported));
  expect((await fleet.ok("rollout", "plan", ROLLOUT, "--fleet", "../export.json")).join("\n")).toMatch(
    /the sites delete the objects.*\nchanges since 1.4.2 \(sites: 1\):\n {2}- apps\/v1 Deployment shop\/till/,
  );
  expect(await fleet.ok("release", "--all")).toEqual(["pos@1.4.4: nothing is new"]);
});

test("a removal of the agent's bundle announces no deletion, and names the way back", async () => {
  const agent =
    "  - { pattern: agent, keys: [ada, bob], threshold: 2, epoch: 1, namespaces: [skerry-system], kinds: [Deployment.apps] }\n";
  const fleet = await releaseFleet(ROOT_YAML + agent);
  await fleet.ok(
    "agent",
    "bundle",
    "--version",
    "0.5.0",
    "--image",
    `example.com/agent:0.5.0@sha256:${"ab".repeat(32)}`,
  );
  await fleet.ok("release", "agent", ...ADA, ...BOB);
  const out = (await fleet.ok("bundle", "remove", "agent", "--dry-run")).join("\n");
  expect(out).toMatch(/the agents stay as they are.*skerry agent bundle/);
  expect(out).not.toMatch(/- apps\/v1 Deployment|the sites delete/);
});

test("nothing is signed on top of a first root that somebody has replaced", async () => {
  const fleet = await released();
  const other = fleet.clone("other");
  other.git("rm", "--quiet", "-r", "root");
  const keys = ONE_SIGNER.replaceAll(/\w+\.pub/g, `${fleet.base}/$&`).replace("bob.pub", "eve.pub");
  await other.write("../other.yaml", keys);
  await other.ok("root", "init", "--from", "../other.yaml");
  await other.ok("root", "sign", "--key", join(fleet.base, "eve"));
  other.commit("tidy up");
  other.git("push", "--quiet");
  fleet.git("pull", "--quiet");
  await fleet.write("bundles/signage/screen.yaml", SIGNAGE_YAML);
  const refs = fleet.refs();
  const commands = ["release signage", "site accept --batch b", "site replace s-1", "site retire s-1 --reason closed"];
  for (const command of commands) {
    expect((await fleet.skerry(...command.split(" "), ...ADA)).err[0]).toContain("the first root was replaced");
  }
  expect([fleet.refs(), fleet.git("status", "--short")]).toEqual([refs, "?? bundles/signage/\n"]);
});

test("a command names the changes that it commits, and pushes no secret", async () => {
  const fleet = await releaseFleet();
  await fleet.write("bundles/pos/deploy-key", "The key is in the vault.\n");
  fleet.commit("Add a placeholder");
  const refs = fleet.refs();
  cpSync(join(fleet.base, "ada"), join(fleet.folder, "bundles/pos/deploy-key"));
  for (const command of [["release"], ["bundle", "add"]]) {
    expect((await fleet.skerry(...command, "pos", ...ADA)).err[0]).toMatch(/has a private key.*deploy-key/);
  }
  fleet.git("restore", "bundles/pos/deploy-key");
  await fleet.write("bundles/db/db.yaml", SIGNAGE_YAML.replace("ConfigMap", "Secret"));
  expect((await fleet.skerry("bundle", "add", "db", ...ADA)).err[0]).toContain("the Secret is not encrypted");
  expect(fleet.refs()).toBe(refs);
  await fleet.write("root.yaml", `${fleet.read("root.yaml")}# not finished\n`);
  for (const command of [["release"], ["bundle", "add"]]) {
    expect(await fleet.ok(...command, "pos", "--dry-run")).toContain("commit root.yaml");
  }
});
