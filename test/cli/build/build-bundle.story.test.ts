import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, describe, expect, test } from "vitest";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { BUNDLE_YAML, buildAndSign, type FleetFixture, fleetFixture } from "../fleet-fixture.ts";

const fleets: FleetFixture[] = [];
const fleetOf = async () => {
  const fleet = await fleetFixture();
  // The manifest contains the address of `origin`. A build does not connect to it.
  fleet.git("remote", "set-url", "origin", "https://ada:secret@git.example.com/fleet.git");
  fleets.push(fleet);
  return fleet;
};
const built = (fleet: FleetFixture, version: string, file = "bundle.json") =>
  readFile(join(fleet.folder, ".skerry/pos", version, file), "utf8");

afterEach(async () => {
  await Promise.all(fleets.splice(0).map((fleet) => fleet.remove()));
});

describe("bundle build", () => {
  test("writes a manifest and one JSON file per object", async () => {
    const fleet = await fleetOf();
    const { code, out } = await fleet.skerry("bundle", "build", "bundles/pos");
    expect(code).toBe(0);
    const manifest = await built(fleet, "1.4.2");
    await expect(manifest).toMatchFileSnapshot("golden/bundle.json");
    await expect(await built(fleet, "1.4.2", "files/00-deployment-till.json")).toMatchFileSnapshot("golden/00.json");
    await expect(await built(fleet, "1.4.2", "files/01-configmap-till.json")).toMatchFileSnapshot("golden/01.json");
    expect(out[0]).toBe(`pos@1.4.2 1.1 sha256:${sha256Hex(Buffer.from(manifest))}`);
    expect(fleet.git("status", "--porcelain")).toBe("");
  });

  test("gives the same bytes in another clone", async () => {
    const [one, two] = [await fleetOf(), await fleetOf()];
    await one.skerry("bundle", "build", "bundles/pos");
    two.git("config", "core.autocrlf", "true");
    two.git("rm", "--quiet", "--cached", "-r", "bundles");
    two.git("reset", "--quiet", "--hard");
    await two.skerry("bundle", "build", join(two.folder, "bundles/pos/"));
    expect(await built(two, "1.4.2")).toBe(await built(one, "1.4.2"));
  });

  test("keeps the signatures unless the content changes", async () => {
    const fleet = await fleetOf();
    await buildAndSign(fleet, "1.4.2");
    await fleet.skerry("bundle", "build", "bundles/pos");
    expect(await built(fleet, "1.4.2", "bundle.json.ada.sig")).toContain("SSH SIGNATURE");
    await fleet.write("bundles/pos/bundle.yaml", `${BUNDLE_YAML}health: { holdFor: 1m, deadline: 15m }\n`);
    fleet.commit("longer");
    await fleet.skerry("bundle", "build", "bundles/pos");
    expect(JSON.parse(await built(fleet, "1.4.2")).health).toEqual({ deadline: "15m", holdFor: "1m" });
    await expect(built(fleet, "1.4.2", "bundle.json.ada.sig")).rejects.toThrow("ENOENT");
  });

  test("ignores files that Git ignores", async () => {
    const fleet = await fleetOf();
    await fleet.write(".gitignore", "*.local.yaml\n");
    fleet.commit("ignore");
    await fleet.write("bundles/pos/manifests/x.local.yaml", "not: committed\n");
    const { code } = await fleet.skerry("bundle", "build", "bundles/pos");
    expect(code).toBe(0);
    expect(JSON.parse(await built(fleet, "1.4.2")).files).toHaveLength(2);
  });

  test("reads YAML and JSON files of a folder, and ignores others", async () => {
    const fleet = await fleetOf();
    const big = Array.from({ length: 3 }, (_, at) => {
      return `---\napiVersion: v1\nkind: ConfigMap\nmetadata: { name: big-${at}, namespace: shop }\ndata: { a: ${"x".repeat(400_000)} }\n`;
    });
    const json = {
      apiVersion: "v1",
      kind: "ConfigMap",
      metadata: { name: "json", namespace: "shop" },
      data: { a: "\u20ac/" },
    };
    await fleet.write("bundles/pos/manifests/README.md", "# What this is\n");
    await fleet.write("bundles/pos/manifests/logo.png", "\u0000");
    await fleet.write("bundles/pos/manifests/big.yaml", big.join(""));
    await fleet.write("bundles/pos/manifests/object.json", JSON.stringify(json, null, "\t"));
    fleet.commit("more files");
    expect(await fleet.skerry("bundle", "build", "bundles/pos")).toMatchObject({ code: 0, err: [] });
    const files = JSON.parse(await built(fleet, "1.4.2")).files.map(({ path }: { path: string }) => path);
    expect(files.slice(0, 4)).toEqual([
      "00-configmap-big-0.json",
      "01-configmap-big-1.json",
      "02-configmap-big-2.json",
      "03-configmap-json.json",
    ]);
    expect(JSON.parse(await built(fleet, "1.4.2", "files/03-configmap-json.json"))).toEqual(json);
  });

  test("accepts manifests next to bundle.yaml, lock.yaml and patches", async () => {
    const fleet = await fleetOf();
    fleet.git("mv", "bundles/pos/manifests/till.yaml", "bundles/pos/till.yaml");
    const source = BUNDLE_YAML.replace("manifests: manifests", "manifests: .");
    await fleet.write("bundles/pos/bundle.yaml", `${source}overlays: [{ sites: {}, patch: patches/all.yaml }]\n`);
    await fleet.write("bundles/pos/lock.yaml", "kind: BundleLock/v1\nimages: {}\n");
    const patch = 'apiVersion: v1\nkind: ConfigMap\nmetadata: { name: till, namespace: shop }\ndata: { a: "b" }\n';
    await fleet.write("bundles/pos/patches/all.yaml", patch);
    fleet.commit("one folder");
    expect(await fleet.skerry("bundle", "build", "bundles/pos")).toMatchObject({ code: 0, err: [] });
    const files = JSON.parse(await built(fleet, "1.4.2")).files.map(({ path }: { path: string }) => path);
    expect(files).toEqual([
      "00-deployment-till.json",
      "01-configmap-till.json",
      "patches/all.yaml/00-configmap-till.json",
    ]);
  });

  test("accepts integers above 2^53 that JSON can represent", async () => {
    const fleet = await fleetOf();
    const till = "apiVersion: example.com/v1\nkind: Till\nmetadata: { name: a, namespace: shop }\n";
    await fleet.write("bundles/pos/manifests/a.yaml", `${till}spec: { maximum: 9223372036854775000 }\n`);
    fleet.commit("a bound");
    await fleet.skerry("bundle", "build", "bundles/pos");
    expect(await built(fleet, "1.4.2", "files/00-till-a.json")).toContain('"maximum":9223372036854775000');
  });

  test("refuses uncommitted changes", async () => {
    const fleet = await fleetOf();
    await fleet.write("bundles/pos/manifests/new.yaml", "a: 1\n");
    const { code, err } = await fleet.skerry("bundle", "build", "bundles/pos");
    expect(code).toBe(1);
    expect(err).toEqual([expect.stringMatching(/^config: .*\(bundles\/pos\/manifests\/new\.yaml\); commit them/)]);
  });
});
