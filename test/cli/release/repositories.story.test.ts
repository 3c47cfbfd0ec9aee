/** Content from another Git repository, with the real git, kustomize and helm. */
import { existsSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { readBundleSource } from "../../../cli/build/bundle-source.ts";
import { LACKS_SSHD, newSshKey, startSshd } from "../../lab/git/sshd.ts";
import { bundleYaml, chartYaml, configMap, DIGEST, useBuildTools } from "../build/chart-fleet.ts";
import { startChartServer } from "../build/chart-server.ts";
import { ROOT_YAML, TILL_YAML } from "../fleet-fixture.ts";
import { startApplication } from "./application-repository.ts";
import { ADA, BOB, releaseFleet } from "./release-fleet.ts";

const COPIES = "bundles/pos/locked-git";
const tills = (count: number) => ({ "deploy/till.yaml": TILL_YAML.replace("replicas: 2", `replicas: ${count}`) });
const matching = (...patterns: RegExp[]) => patterns.map((pattern) => expect.stringMatching(pattern));

/** In `content`, URL stands for the address of the application's repository. */
async function setUp(content: string, { root, old }: { root?: string; old?: boolean } = {}) {
  const fleet = await releaseFleet(root);
  const app = await startApplication(fleet, old);
  rmSync(join(fleet.folder, "bundles/pos/manifests"), { recursive: true });
  const use = (text: string) =>
    fleet.write("bundles/pos/bundle.yaml", bundleYaml(text.replaceAll("URL", `"${app.url}"`)));
  await use(content);
  const state = () => [fleet.refs(), fleet.git("status", "--porcelain", "-uall", "--ignored"), fleet.git("diff")];
  const release = async (...args: string[]) => {
    const result = await fleet.skerry("release", "pos", ...ADA, ...args);
    expect(result.code, result.err.join("\n")).toBe(0);
    return result;
  };
  /** Returns the errors of a release, which must change nothing. */
  const refused = async (...args: string[]) => {
    const before = state();
    const { code, err } = await fleet.skerry("release", "pos", ...ADA, ...args);
    expect([code === 0, state()]).toEqual([false, before]);
    return err;
  };
  const copied = (name: string) =>
    fleet.git("ls-tree", "-r", "--name-only", `HEAD:${COPIES}/${name}`).trim().split("\n");
  const objects = () =>
    fleet.newest().files.map(({ path }) => JSON.parse(fleet.pushed("bundles/pos", `files/${path}`)));
  return { fleet, app, use, state, release, refused, copied, objects };
}

test("a tag is locked by the release, builds offline, and moves on with one command", async () => {
  const { fleet, app, state, release, copied, objects } = await setUp(
    "manifests: { git: URL, tag: v1.0.0, path: ./deploy/ }",
  );
  const old = { "deploy/old.yaml/a.yaml": configMap("a: b", "old, namespace: shop") };
  const first = app.commit({ ...tills(1), ...old, "deploy/README.md": "a", "src/a.json": "{}" }, "v1.0.0");
  const second = app.commit({ ...tills(2), "deploy/old.yaml": "# This was a folder.\n" }, "v2.0.0");
  expect(await fleet.skerry("bundle", "check", "bundles/pos")).toMatchObject({ code: 0, err: [] });
  const before = state();
  await release("--dry-run");
  expect(state()).toEqual(before);
  await release();
  expect(copied("manifests")).toEqual(["deploy/old.yaml/a.yaml", "deploy/till.yaml"]);
  expect(fleet.newest().source).toMatchObject({
    commit: fleet.git("log", "-1", "--format=%H", "--", "bundles/pos").trim(),
    inputs: { "git manifests": `127.0.0.1/till v1.0.0 ${first}` },
  });

  app.commit(tills(9), "v1.0.0");
  app.server.faults.cut = true;
  await fleet.clone("other").ok("bundle", "check", "bundles/pos");
  expect((await release()).out).toEqual(["pos@1.4.2: nothing is new"]);
  await release("--image", `registry.example.com/till:7@${DIGEST}`);
  expect(objects()[1].spec).toMatchObject({
    replicas: 1,
    template: { spec: { containers: [{ image: `registry.example.com/till:7@${DIGEST}` }] } },
  });

  app.server.faults.cut = false;
  const { out, err } = await release("--ref", "v2.0.0");
  expect(out).toContain(`  git manifests: 127.0.0.1/till v1.0.0 ${first} -> v2.0.0 ${second}`);
  expect(err).toEqual(matching(/^warning: .*till stays at 7@/));
  expect(objects()[0].spec.replicas).toBe(2);
  expect(copied("manifests")).toEqual(["deploy/old.yaml", "deploy/till.yaml"]);
  await fleet.ok("bundle", "remove", "pos", ...ADA);
  expect([existsSync(join(fleet.folder, COPIES)), fleet.git("status", "--porcelain")]).toEqual([false, ""]);
});

test("a range takes the highest tag, and a moved or deleted tag only after `bundle lock` @long", async () => {
  const { fleet, app, release, objects } = await setUp("manifests: { git: URL, semver: 1.x, path: deploy }", {
    old: true,
  });
  app.commit(tills(1), "1.9.0");
  await release();
  const locked = app.commit(tills(2), "v1.10.0");
  for (const [index, tag] of ["v1.11.0-rc.1", "v2.0.0", "latest"].entries()) app.commit(tills(3 + index), tag);
  await fleet.ok("release", "--all", ...ADA);
  expect(objects()[0].spec.replicas).toBe(2);
  const kept = { out: ["pos@1.4.3: nothing is new"], err: matching(/^warning: .* keeps v1\.10\.0 at /) };
  app.git("tag", "--delete", "v1.10.0");
  expect(await release()).toMatchObject(kept);
  const moved = app.commit(tills(9), "v1.10.0");
  expect(await release()).toMatchObject(kept);
  const change = `git manifests: 127.0.0.1/till v1.10.0 ${locked} -> v1.10.0 ${moved}`;
  expect(await fleet.ok("bundle", "lock", "bundles/pos")).toEqual([change]);
  expect((await release("--dry-run")).out).toContain(`  ${change}`);
});

test("a branch stays at its commit until all have signed, and then follows a force push @long", async () => {
  const root = ROOT_YAML.replace("roles:", "roles:\n  move: { keys: [ada, bob], threshold: 2 }");
  const { fleet, app, release, objects } = await setUp("manifests: { git: URL, branch: main, path: deploy }", { root });
  const base = app.commit(tills(1));
  const signed = app.commit(tills(2));
  expect((await fleet.skerry("release", "pos", ...ADA)).err).toEqual(matching(/^threshold: pos@1.4.2 /));
  app.git("reset", "--hard", base);
  const forced = app.commit(tills(3));
  // Bob has no login for the application's repository.
  const bob = fleet.clone("of-bob");
  bob.git("remote", "set-url", "origin", fleet.origin);
  expect((await bob.skerry("release", "pos", ...BOB)).err).toEqual(matching(/^threshold: rollouts/));
  fleet.git("pull", "--quiet");
  await release();
  expect(objects()[0].spec.replicas).toBe(2);
  expect((await release("--dry-run")).out).toContain(`  git manifests: 127.0.0.1/till ${signed} -> ${forced}`);
  app.commit({ ...tills(2), "main.c": "int a;" });
  expect((await release()).out).toEqual(["pos@1.4.2: nothing is new"]);
});

test("a changed copy is refused by a build, and restored from the locked commit by a release", async () => {
  const { fleet, app, release, refused } = await setUp("manifests: { git: URL, tag: v1 }");
  app.commit(tills(1), "v1");
  await fleet.ok("bundle", "lock", "bundles/pos");
  app.commit(tills(2), "v1");
  const file = `${COPIES}/manifests/deploy/till.yaml`;
  await fleet.write(file, TILL_YAML);
  fleet.commit("an edited copy");
  expect((await fleet.skerry("bundle", "build", "bundles/pos")).err).toEqual(matching(/^digest: the files differ /));
  expect((await release()).err).toEqual(matching(/^warning: .* was changed, and is replaced/));
  expect(fleet.pushed("main", file)).toContain("replicas: 1");
  rmSync(join(fleet.folder, COPIES), { recursive: true });
  symlinkSync(fleet.base, join(fleet.folder, COPIES));
  expect(await refused()).toEqual(matching(/^unsupported: symbolic links/));
});

test("a build refuses a copy that was locked for another tag or folder", async () => {
  const { fleet, app, use } = await setUp("manifests: { git: URL, tag: v1, path: deploy }");
  app.commit(tills(1), "v1");
  await fleet.ok("bundle", "lock", "bundles/pos");
  for (const keys of ["tag: v2, path: deploy", "tag: v1, path: other"]) {
    await use(`manifests: { git: URL, ${keys} }`);
    fleet.commit("another source");
    expect((await fleet.skerry("bundle", "build", "bundles/pos")).err).toEqual(
      matching(/^config: .*lock\.yaml does not have the folder /),
    );
  }
});

test("errors name their place, come at once, and change nothing", async () => {
  const { fleet, app, use, refused } = await setUp("");
  const commit = app.commit(tills(1));
  app.git("update-index", "--add", "--cacheinfo", `160000,${commit},outside/module`);
  app.commit(
    {
      "outside/large.yaml": `version https://git-lfs.github.com/spec/v1\noid ${DIGEST}\nsize 1\n`,
      "outside/link.yaml": "-> ../../logins",
      "outside/loop": "-> .",
      "remote/kustomization.yaml": `resources:\n  - ../../base\n  - ${app.url}\n`,
      "wrong/till.yaml": TILL_YAML.replace("replicas", "replica"),
      "key/a.yaml": `${TILL_YAML}# AGE-SECRET-KEY-1${"A".repeat(58)}\n`,
    },
    "v1",
  );
  const cases: [string, ...RegExp[]][] = [
    [
      "manifests: { git: URL, tag: v1, path: outside }",
      /Git LFS.*till@v1\/outside\/large/,
      /link.*outside\/link/,
      /link.*outside\/loop/,
      /submodule.*outside\/module/,
    ],
    [
      "kustomize: { git: URL, tag: v1, path: remote }",
      /outside the repository.*yaml:2/,
      /outside the repository.*yaml:3/,
    ],
    ["manifests: { git: URL, tag: v1, path: wrong }", /127\.0\.0\.1\/till@v1\/wrong\/till\.yaml:7 /],
    ["manifests: { git: URL, tag: v1, path: key }", /has a private key.*remove it from its own repository/],
    [
      "helm: { git: URL, tag: main }, namespace: shop, manifests: { git: URL, semver: 3.x }",
      /no tag main.*bundle\.yaml:4 .*`branch: main`/,
      /no tag in the range 3\.x.*its tags are: v1/,
    ],
    [
      `helm: { git: URL, commit: "${commit}" }, namespace: shop, kustomize: { git: URL, tag: v1, path: a }`,
      /no Chart\.yaml/,
      /no folder a/,
    ],
    [`manifests: { git: URL, commit: ${"a".repeat(40)} }`, /^not-found: .* has no commit a{40}/],
  ];
  for (const [content, ...errors] of cases) {
    await use(content);
    expect(await refused()).toEqual(matching(...errors));
  }
  expect(await refused("--ref", "till:v1")).toEqual(matching(/^usage: .* sets `commit`/));
  expect(await refused("--ref", "scale:v1")).toEqual(matching(/^usage: .*write --ref till:v1/));
  await fleet.write(".gitignore", "locked-*/\n");
  app.server.faults.truncate = 100;
  expect(await refused("--ref", commit)).toEqual(
    matching(/^unreachable: cannot read .*bundle\.yaml:4 /, /Git ignores/),
  );
});

test.each([
  ['git: "https://ada:hidden@example.com/a", tag: v1', "without a password"],
  ['git: "https://hidden@example.com/a", tag: v1', "without a password"],
  ['git: "https://example.com/a?token=hidden", tag: v1', "without a password"],
  ['git: "ssh://ada:hidden@example.com/a", tag: v1', "without a password"],
  ['git: "ada:hidden@example.com:a", tag: v1', "without a password"],
  ['git: "http://example.com/a", tag: v1', "HTTPS or SSH"],
  ['git: "ext::a", tag: v1', "HTTPS or SSH"],
  ['git: "--option:a", tag: v1', "HTTPS or SSH"],
  ['git: "git@example.com:a"', "exactly one"],
  ['git: "git@example.com:a", tag: v1, branch: main', "exactly one"],
  ['git: "git@example.com:a", tag: 1.5', "quote it"],
  ['git: "git@example.com:a", commit: abc1234', "full id"],
  ['git: "git@example.com:a", tag: v1, path: a/../..', "inside the repository"],
  ['git: "git@example.com:a", tag: v1, paht: a', 'unknown key "paht"'],
])("{ %s } is refused", (keys, words) => {
  for (const key of ["manifests", "namespace: shop, helm"]) {
    const read = () => readBundleSource(bundleYaml(`${key}: { ${keys} }`), "bundle.yaml");
    expect(read).toThrow(words);
    expect(read).not.toThrow("hidden");
  }
});

test("a repository is read over SSH with the user's key, and its Secret stays encrypted", async ({ skip }) => {
  if (LACKS_SSHD) skip("sshd is not installed");
  const { fleet, app, use, release, refused } = await setUp("");
  const secret = readFileSync(new URL("../../golden/sops/one-group.sops.yaml", import.meta.url), "utf8");
  const commit = app.commit({ "deploy/.secrets/db.yaml": secret }, "v1");
  const sshd = await startSshd();
  onTestFinished(() => sshd.stop());
  const [key, hosts] = [join(fleet.base, "ssh-key"), join(fleet.base, "hosts")];
  const publicKey = newSshKey(key);
  writeFileSync(hosts, `[127.0.0.1]:${sshd.port} ${sshd.hostKey}\n`);
  const options = `-o IdentityAgent=none -o BatchMode=yes -o UserKnownHostsFile=${hosts}`;
  fleet.git("config", "core.sshCommand", `ssh -F /dev/null -i ${key} ${options}`);
  await use(`manifests: { git: "ssh://${sshd.user}@127.0.0.1:${sshd.port}${app.folder}", tag: v1, path: deploy }`);
  expect(await refused()).toEqual(matching(/^unreachable: .*Permission denied/));
  sshd.allow(publicKey);
  await release();
  expect(fleet.newest().source.inputs["git manifests"]).toContain(commit);
  expect(fleet.pushed("bundles/pos", `files/${fleet.newest().secrets?.[0]}`)).toContain("ENC[AES256_GCM");
});

describe("with the build tools", () => {
  useBuildTools();

  test("a kustomization gets exactly the files that it refers to, whatever Git ignores or converts", async () => {
    const { fleet, app, release, copied, objects } = await setUp("kustomize: { git: URL, tag: v1, path: .k8s/store }");
    const needed = {
      ".k8s/store/kustomization.yaml":
        "namespace: shop\nresources: [../../base]\ntransformers: [plugin.yaml]\nconfigMapGenerator: [{ name: menu, env: a.env, files: [text=../../src/menu.txt] }]\n",
      ".k8s/store/a.env": "A=b\n",
      ".k8s/store/plugin.yaml":
        "apiVersion: builtin\nkind: PatchTransformer\nmetadata: { name: a }\npath: patch.yaml\n",
      ".k8s/store/patch.yaml":
        "apiVersion: apps/v1\nkind: Deployment\nmetadata: { name: till, namespace: shop }\nspec: { replicas: 5 }\n",
      "base/kustomization.yaml": "resources: [till.yaml]\n",
      "base/till.yaml": "-> ../deploy/till.yaml",
      "src/menu.txt": "tea\r\n$Id: a $\n",
    };
    app.commit(
      {
        ...needed,
        ...tills(1),
        "src/main.c": "int a;",
        "base/notes.yaml": "a: b",
        ".gitattributes": "* export-ignore\n",
      },
      "v1",
    );
    await fleet.write("bundles/.gitignore", "*.env\nsrc/\n");
    await fleet.write("bundles/.gitattributes", "* text eol=lf ident\n");
    await release();
    expect(copied("kustomize")).toEqual(Object.keys(needed).toSorted());
    expect(objects().map(({ data, spec }) => data ?? spec.replicas)).toEqual([
      { A: "b", text: needed["src/menu.txt"] },
      { greeting: "yes" },
      5,
    ]);
    await fleet.clone("windows", "--config=core.autocrlf=true").ok("bundle", "check", "bundles/pos");
  });

  test("an error names the right origin if the name of one copy begins with that of another", async () => {
    const entry = (name: string, tag: string) =>
      `{ helm: { git: URL, tag: ${tag}, path: chart }, releaseName: ${name}, namespace: shop }`;
    const { app, refused } = await setUp(`charts: [${entry("a", "v1")}, ${entry("ab", "v2")}]`);
    const files = { "chart/Chart.yaml": chartYaml("till"), "chart/templates/a.yaml": configMap("a: b") };
    app.commit(files, "v1");
    app.commit({ ...files, "chart/templates/a.yaml": configMap("a: 1", "other") }, "v2");
    expect(await refused()).toEqual(matching(/must be text.*till@v2\/chart\/templates\/a\.yaml/));
  });

  test("a chart gets its dependencies, and values of both repositories", async () => {
    const values = "[locked-git/chart-a/chart/values-store.yaml, own.yaml]";
    const { fleet, app, release, copied, objects } = await setUp(
      `manifests: ., charts: [{ helm: { git: URL, tag: v1, path: chart }, releaseName: a, namespace: shop, values: ${values} }]`,
    );
    const server = await startChartServer(join(fleet.base, "charts"));
    for (const version of ["1.0.0", "1.1.0"]) server.publish(version, configMap('chart: "{{ .Chart.Version }}"'));
    const dependencies = (version: string) => `dependencies:
  - { name: till, version: ${version}, repository: "${server.repositories.http}" }
  - { name: lib, version: 1.0.0, repository: "file://../lib" }\n`;
    app.commit(
      {
        "chart/Chart.yaml": chartYaml("shop") + dependencies("1.x"),
        "chart/Chart.lock": dependencies("1.0.0"),
        "chart/.gitignore": "charts/\n",
        "chart/.helmignore": "src/\n*.md\n",
        "chart/README.md": "a",
        "chart/src/main.c": "int a;",
        "chart/values-store.yaml": "{ a: app, b: app }",
        "chart/templates/a.yaml": configMap('values: "{{ .Values.a }} {{ .Values.b }}"', "shop"),
        "lib/Chart.yaml": chartYaml("lib"),
        "lib/templates/a.yaml": configMap("from: lib", "lib"),
      },
      "v1",
    );
    await fleet.write("bundles/pos/own.yaml", "b: fleet");
    await fleet.write("bundles/pos/more.yaml", configMap("from: fleet", "more, namespace: shop"));
    await release();
    expect(objects().map(({ data }) => data)).toEqual([
      { from: "lib" },
      { chart: "1.0.0" },
      { values: "app fleet" },
      { from: "fleet" },
    ]);
    expect(copied("chart-a").filter((path) => /README|src|gitignore/.test(path))).toEqual([]);
  });
});
