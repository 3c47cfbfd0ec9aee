import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { runSkerry } from "../../../cli/program.ts";
import { recordedLayerSizes } from "../../../shared/images/image-sizes.ts";
import { digestOf, imageOf, noise } from "../../support/oci-image.ts";
import { startFakeRegistry } from "../build/fake-registry.ts";
import { TILL_YAML } from "../fleet-fixture.ts";
import { ADA, releaseFleet } from "./release-fleet.ts";

const IMAGE = imageOf([noise("base", 1_900_000), noise("app", 100)], ["amd64", "arm64"]);

/** `reference` is what the manifest writes after the name of the image. */
async function fleetWith(reference: string) {
  const registry = await startFakeRegistry();
  onTestFinished(() => registry.stop());
  registry.tags.set("till:1", IMAGE.digest);
  registry.instead = ({ url = "" }, response) => {
    const found = [...IMAGE.blobs.values()].find((bytes) => url.endsWith(digestOf(bytes)));
    if (found !== undefined) response.end(found);
    return found !== undefined;
  };
  const fleet = await releaseFleet();
  const till = TILL_YAML.replace(/image: .*/, `image: ${registry.host}/till${reference}`);
  await fleet.write("bundles/pos/manifests/till.yaml", till);
  const login = JSON.stringify({ auths: { [registry.host]: { username: "ada", password: "secret" } } });
  const release = async (hasLogin: boolean): Promise<string> => {
    const lines: string[] = [];
    const print = (line: string) => lines.push(line);
    const env = hasLogin ? { DOCKER_AUTH_CONFIG: login } : {};
    const environment = { folder: fleet.folder, now: Date.now(), env, print, printError: print };
    expect(await runSkerry(["release", "pos", ...ADA], environment), lines.join("\n")).toBe(0);
    return lines.join("\n");
  };
  const signedSizes = async (platform: string): Promise<number[]> => {
    const { source } = JSON.parse(await readFile(join(fleet.folder, ".skerry/pos/1.4.2/bundle.json"), "utf8"));
    return [...(recordedLayerSizes(source.inputs, IMAGE.digest, platform)?.values() ?? [])];
  };
  return { registry, release, signedSizes };
}

test.each([
  ["a tag", ":1", false],
  ["a digest, at a registry for which there is a login", `@${IMAGE.digest}`, true],
  ["a digest, at a public registry", `@${IMAGE.digest}`, false],
])("a release records the size of an image with %s, and asks only once", async (_, reference, hasLogin) => {
  const { registry, release, signedSizes } = await fleetWith(reference);
  await release(hasLogin);
  // A layer takes 3.5 times its packed size, rounded up to a megabyte.
  for (const platform of ["linux/amd64", "linux/arm64"]) expect(await signedSizes(platform)).toEqual([7e6, 1e6]);
  registry.asked.length = 0;
  await release(hasLogin);
  expect(registry.asked).toEqual([]);
});

test("a size that is recorded later makes no version", async () => {
  const { registry, release, signedSizes } = await fleetWith(`@${IMAGE.digest}`);
  const { instead } = registry;
  registry.instead = (_, response) => response.writeHead(500).end() !== undefined;
  await release(false);
  expect(await signedSizes("linux/amd64")).toEqual([]);
  registry.instead = instead;
  expect(await release(true)).not.toContain("published pos@1.4.3");
});

test("a release goes on with a warning if the registry does not give out the size", async () => {
  const { registry, release } = await fleetWith(":1");
  registry.instead = ({ method, url = "" }, response) =>
    method === "GET" && url.includes("/manifests/") && response.writeHead(500).end() !== undefined;
  expect(await release(false)).toMatch(/warning: the size of \S+till:1 is not recorded.*500/);
});
