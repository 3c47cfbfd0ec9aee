import { cpSync, rmSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test, vi } from "vitest";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { type FakePath, fakePath } from "../build/fake-path.ts";
import { BUNDLE_YAML, ROOT_YAML, TILL_YAML } from "../fleet-fixture.ts";
import { ADA, BOB, type ReleaseFleet, releaseFleet } from "./release-fleet.ts";

const WAITING = "signatures/pos/bundle.json";
const RELEASE = ["release", "pos"];

afterEach(() => void vi.unstubAllEnvs());

/**
 * Real releases of kustomize rarely differ in their output, so this one prints what the test wants.
 */
function kustomize(path: FakePath, version: string, value: string): Promise<void> {
  const output = `{ apiVersion: v1, kind: ConfigMap, metadata: { name: till, namespace: shop }, data: { a: ${value} } }`;
  return path.put("kustomize", `[ "$1" = version ] && echo ${version} || echo '${output}'`);
}

/** Ada has signed first, with kustomize 5.4.0. Bob's clone has another address. */
async function signedByAda() {
  const ada = await releaseFleet(ROOT_YAML);
  await ada.write("bundles/pos/bundle.yaml", BUNDLE_YAML.replace("manifests: manifests", "kustomize: manifests"));
  await ada.write("bundles/pos/manifests/kustomization.yaml", "resources: [till.yaml]\n");
  const path = await fakePath(ada.base);
  await kustomize(path, "v5.4.0", "one");
  expect((await ada.skerry(...RELEASE, ...ADA)).err).toEqual([expect.stringContaining("1 of 2")]);
  return { ada, path, bob: ada.clone("of-bob"), signed: ada.pushed("main", WAITING) };
}

function commitAndPush(fleet: ReleaseFleet): void {
  fleet.commit("by hand");
  fleet.git("push", "--quiet");
}

test("another tool and a later comment give the same version, and so does each later build", async () => {
  const { bob, path, signed } = await signedByAda();
  await kustomize(path, "v5.8.1", "one");
  await bob.write("bundles/pos/manifests/till.yaml", `${TILL_YAML}# reviewed\n`);
  commitAndPush(bob);
  expect(await bob.skerry(...RELEASE, ...BOB)).toMatchObject({ code: 0, err: [] });
  expect(bob.pushed("bundles/pos", "bundle.json")).toBe(signed);
  expect(bob.git("ls-tree", "origin/main", "signatures")).toBe("");

  const third = bob.clone("third");
  expect(await third.ok(...RELEASE)).toEqual(["pos@1.4.2: nothing is new"]);
  third.git("switch", "--quiet", "--detach", bob.newest().source.commit);
  expect((await third.ok("bundle", "build", "bundles/pos"))[0]).toContain(sha256Hex(signed));
});

test("if the same sources give other content, the difference is shown and nothing is signed", async () => {
  const { ada, bob, path } = await signedByAda();
  await kustomize(path, "v5.8.1", "two");
  const refs = bob.refs();
  const { out, err } = await bob.skerry(...RELEASE, ...BOB);
  expect(out.slice(-3)).toEqual([
    "this build differs from the pos@1.4.2 that ada signed:",
    "  ~ v1 ConfigMap shop/till",
    '      /data/a: "one" -> "two"',
  ]);
  expect(err).toEqual([expect.stringMatching(/^digest: .*use kustomize v5\.4\.0 instead of kustomize v5\.8\.1/)]);
  expect([bob.refs(), bob.git("status", "--short")]).toEqual([refs, ""]);

  // Ada may replace her own signature.
  expect((await ada.skerry(...RELEASE, ...ADA)).err.at(-1)).toContain("1 of 2");
  await kustomize(path, "v5.4.0", "one");
  bob.git("pull", "--quiet");
  expect((await bob.skerry(...RELEASE, ...BOB)).err).toEqual([
    expect.stringContaining("delete the folder signatures/pos"),
  ]);
  rmSync(join(bob.folder, "signatures/pos"), { recursive: true });
  expect((await bob.skerry(...RELEASE, ...BOB)).err).toEqual([
    expect.stringContaining("1 of 2 required signatures; ada"),
  ]);
  ada.git("pull", "--quiet");
  await ada.ok(...RELEASE, ...ADA);
});

test("after a change of the sources, the earlier signature is dropped with the reason", async () => {
  const { ada, bob, path } = await signedByAda();
  await bob.write("bundles/pos/manifests/till.yaml", `${TILL_YAML}# other\n`);
  await kustomize(path, "v5.4.0", "two");
  const { out, err } = await bob.skerry(...RELEASE, ...BOB);
  expect(out).toContain("this build differs from the pos@1.4.2 that ada signed:");
  expect(err).toEqual([
    "warning: the stored signature of ada does not count, because the content has changed since",
    expect.stringContaining("1 of 2 required signatures; ada runs"),
  ]);
  ada.git("pull", "--quiet");
  expect(await ada.skerry(...RELEASE, ...ADA)).toMatchObject({ code: 0, err: [] });
});

test("a stored manifest that no signature covers is not taken over", async () => {
  const { bob, signed } = await signedByAda();
  await bob.write(WAITING, signed.replace("v5.4.0", "forged"));
  commitAndPush(bob);
  const { err } = await bob.skerry(...RELEASE, ...BOB);
  expect(err[0]).toMatch(
    /^warning: the stored signature of ada does not count, because it is not valid for this build/,
  );
  expect(bob.pushed("main", WAITING)).not.toContain("forged");
});

test("after a squash merge, the version names a commit of main, and the warning says so @long", async () => {
  const { ada, bob } = await signedByAda();
  bob.git("reset", "--quiet", "--soft", "HEAD~2");
  bob.commit("squashed");
  bob.git("push", "--quiet", "--force");
  const squashed = bob.git("rev-parse", "HEAD").trim();
  expect((await bob.skerry(...RELEASE, ...BOB)).err[0]).toMatch(
    /the manifest has changed since, in .*\/source\/commit/,
  );
  await ada.clone("again").ok(...RELEASE, ...ADA);
  expect(ada.newest().source.commit).toBe(squashed);
});

test("`bundle build` keeps the signatures of a copied .skerry folder, or says that they are lost", async () => {
  const ada = await releaseFleet(ROOT_YAML);
  const bob = ada.clone("of-bob");
  await ada.ok("bundle", "build", "bundles/pos");
  await ada.ok("bundle", "sign", "pos@1.4.2", ...ADA);
  cpSync(join(ada.folder, ".skerry"), join(bob.folder, ".skerry"), { recursive: true });
  await bob.ok("bundle", "build", "bundles/pos");
  await bob.ok("bundle", "sign", "pos@1.4.2", ...BOB);
  await bob.ok("bundle", "verify", "pos@1.4.2");
  await bob.write("bundles/pos/manifests/till.yaml", TILL_YAML.replace("replicas: 2", "replicas: 3"));
  bob.commit("three");
  expect((await bob.skerry("bundle", "build", "bundles/pos")).err).toEqual([
    "warning: this build replaces another pos@1.4.2 in .skerry/, so ada and bob must sign again",
  ]);
});

test("a signature that Git ignores is an error, whose cure works", async () => {
  const ada = await releaseFleet(ROOT_YAML);
  await ada.write(".git/info/exclude", "*.sig\n");
  expect((await ada.skerry(...RELEASE, ...ADA)).err).toEqual([
    expect.stringMatching(/^config: Git ignores .*ada\.sig/),
  ]);
  ada.git("add", "--force", "signatures/pos");
  await ada.skerry(...RELEASE, ...ADA);
  await ada.clone("of-bob").ok(...RELEASE, ...BOB);
});
