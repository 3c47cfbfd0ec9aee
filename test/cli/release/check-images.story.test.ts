import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { runSkerry } from "../../../cli/program.ts";
import { OCI_MANIFEST } from "../../../shared/images/oci.ts";
import { rollingHub } from "../../hub/http/hub.ts";
import { serveApi } from "../../hub/http/serve.ts";
import { memberOf, reportOf, withReport } from "../../hub/rollout/samples.ts";
import { nodeOf } from "../../support/facts.ts";
import { digestOf, imageOf, noise } from "../../support/oci-image.ts";
import { waitFor } from "../../support/wait.ts";
import { startFakeRegistry } from "../build/fake-registry.ts";
import { BUNDLE_YAML, TILL_YAML } from "../fleet-fixture.ts";
import { ADA, addSites, releaseFleet } from "./release-fleet.ts";

const AMD = imageOf([noise("amd", 100)]);
const BOTH = imageOf([noise("both", 100)], ["amd64", "arm64"]);
/** A clean-up of untagged manifests has left only the index of this image. */
const CLEANED = imageOf([noise("cleaned", 100)], ["amd64", "arm64"]);

/** Returns the host of a registry that has these documents. */
async function registryWith(documents: readonly Buffer[], tags: Record<string, string> = {}): Promise<string> {
  const registry = await startFakeRegistry();
  onTestFinished(() => registry.stop());
  for (const [tag, digest] of Object.entries(tags)) registry.tags.set(tag, digest);
  registry.instead = ({ url = "" }, response) => {
    const found = documents.find((bytes) => url.endsWith(digestOf(bytes)));
    if (found !== undefined) response.end(found);
    return found !== undefined;
  };
  return registry.host;
}

const tillWith = (image: string, podSpec = ""): string =>
  TILL_YAML.replace(/image: .*/, `image: ${image}`).replace(/^( *)containers:/m, `$1${podSpec}\n$&`);

test("a release refuses an image that lacks the architecture of selected sites, and names these", async () => {
  const tags = { "till:amd": AMD.digest, "till:both": BOTH.digest, "till:cleaned": CLEANED.digest };
  const index = CLEANED.blobs.get(CLEANED.digest) as Buffer;
  const host = await registryWith([...AMD.blobs.values(), ...BOTH.blobs.values(), index], tags);
  const fleet = await releaseFleet();
  await addSites(fleet, { pc: "role: store", pi: "role: store", depot: "role: depot, ring: lab" });
  await fleet.write("rollouts/pos.yaml", "kind: Rollout/v1\nbundle: pos\nversion: 1.4.2\nsites: { role: store }\n");
  const hub = rollingHub();
  const members = Object.entries({ pc: "amd64", pi: "arm64", depot: "arm64" }).map(([id, architecture]) =>
    withReport(memberOf(id), { ...reportOf({}, undefined), facts: { nodes: [nodeOf("box", { architecture })] } }, 0),
  );
  hub.show({ members, runs: [] });
  const { url } = await serveApi(hub, { token: "a-long-random-word" });
  const env = { SKERRY_HUB: url };
  const refusalsOf = async (till: string): Promise<string[]> => {
    await fleet.write("bundles/pos/manifests/till.yaml", till);
    const err: string[] = [];
    const output = { print: () => {}, printError: (line: string) => err.push(line) };
    const environment = { folder: fleet.folder, now: Date.parse("2026-11-21T08:00:00Z"), env, ...output };
    const code = await runSkerry(["release", "pos", "--dry-run"], environment);
    const refusals = err.join("\n").match(/(?:the image is not built|the registry has the image).*there: \w+/g) ?? [];
    expect(code, err.join("\n")).toBe(refusals.length === 0 ? 0 : 1);
    return refusals;
  };
  const lacking = [
    "the image is not built for linux/arm64, only for linux/amd64. These sites have arm64 nodes, so the update would fail there: pi",
  ];
  // A release waits only a few seconds for the hub.
  for (const image of ["till:amd", `till:amd@${AMD.digest}`])
    await waitFor(async () => expect(await refusalsOf(tillWith(`${host}/${image}`))).toEqual(lacking));
  await waitFor(async () =>
    expect((await refusalsOf(tillWith(`${host}/till:cleaned`))).toSorted()).toEqual([
      expect.stringMatching(/no longer its part for linux\/amd64.* pc$/),
      expect.stringMatching(/no longer its part for linux\/arm64.* pi$/),
    ]),
  );
  expect(await refusalsOf(tillWith(`${host}/till:both`))).toEqual([]);
  expect(await refusalsOf(tillWith(`${host}/till:amd`, "nodeSelector: { kubernetes.io/arch: amd64 }"))).toEqual([]);

  // The version is published for the stores, and then gets a rollout for the depot.
  await fleet.write("bundles/pos/manifests/till.yaml", tillWith(`${host}/till:amd`));
  await fleet.ok("release", "pos", ...ADA);
  await fleet.write("bundles/pos/bundle.yaml", `${BUNDLE_YAML}rollouts: [depot]\n`);
  await fleet.write("rollouts/depot.yaml", "kind: Rollout/v1\nbundle: pos\nversion: 1.0.0\nsites: { role: depot }\n");
  await waitFor(async () =>
    expect(await refusalsOf(tillWith(`${host}/till:amd`))).toEqual([expect.stringMatching(/fail there: depot$/)]),
  );
});

test("an artifact that cannot travel through the mirror is refused before anything is pushed", async () => {
  const empty = Buffer.from("{}");
  const config = { mediaType: "application/vnd.oci.empty.v1+json", digest: digestOf(empty), size: empty.length };
  const artifact = Buffer.from(JSON.stringify({ schemaVersion: 2, mediaType: OCI_MANIFEST, config, layers: [] }));
  const host = await registryWith([...AMD.blobs.values(), empty, artifact]);
  const fleet = await releaseFleet();
  await fleet.write("bundles/pos/bundle.yaml", `${BUNDLE_YAML}imageMirror: { platforms: [linux/amd64] }\n`);
  const volumes = `volumes: [{ name: model, image: { reference: "${host}/model:1@${digestOf(artifact)}" } }]`;
  await fleet.write("bundles/pos/manifests/till.yaml", tillWith(`${host}/till:1@${AMD.digest}`, volumes));
  const before = [fleet.refs(), fleet.git("rev-parse", "HEAD")];
  const { code, err } = await fleet.skerry("release", "pos", "--to", join(fleet.base, "mirror"), ...ADA);
  expect(code).toBe(1);
  expect(err.join("\n")).toMatch(/an OCI artifact and not a container image.*model:1.*FROM scratch/s);
  expect([fleet.refs(), fleet.git("rev-parse", "HEAD")]).toEqual(before);
});

test("an image that the sites run costs no pull, and is refused once the registry has deleted it", async () => {
  const registry = await startFakeRegistry();
  onTestFinished(() => registry.stop());
  registry.tags.set("till:1", AMD.digest).set(`till:${AMD.digest}`, AMD.digest);
  registry.instead = ({ method, url = "" }, response) => {
    const found = method === "GET" ? AMD.blobs.get(url.split("/").at(-1) ?? "") : undefined;
    if (found !== undefined) response.end(found);
    return found !== undefined;
  };
  const fleet = await releaseFleet();
  await addSites(fleet, { pc: "role: store" });
  const till = tillWith(`${registry.host}/till:1`);
  await fleet.write("bundles/pos/manifests/till.yaml", till);
  const [, digest = ""] = /published \S+ sha256:(\w{32})/.exec((await fleet.ok("release", "pos", ...ADA)).join()) ?? [];
  const hub = rollingHub();
  const report = { ...reportOf({ digest }, undefined), facts: { nodes: [nodeOf("box", { architecture: "amd64" })] } };
  hub.show({ members: [withReport(memberOf("pc"), report, 0)], runs: [] });
  const { url } = await serveApi(hub, { token: "a-long-random-word" });
  await fleet.write("bundles/pos/manifests/till.yaml", tillWith(`${registry.host}/till:1`, "hostname: till"));
  const release = async (env: Record<string, string>): Promise<{ code: number; text: string }> => {
    const err: string[] = [];
    registry.asked.length = 0;
    const output = { print: () => {}, printError: (line: string) => err.push(line) };
    const code = await runSkerry(["release", "pos", "--dry-run"], {
      folder: fleet.folder,
      now: Date.now(),
      env,
      ...output,
    });
    return { code, text: err.join("\n") };
  };
  await waitFor(async () => {
    expect(await release({ SKERRY_HUB: url })).toEqual({ code: 0, text: expect.not.stringContaining("till:1") });
    expect(new Set(registry.asked.filter((line) => line.includes("/v2/")))).toEqual(
      new Set([`HEAD /v2/till/manifests/${AMD.digest}`]),
    );
  });
  registry.tags.clear();
  const text = expect.stringMatching(
    /has no \S+till:1@sha256.*skerry bundle lock bundles\/pos.*--accept missing-image:/,
  );
  expect(await release({ SKERRY_HUB: url })).toEqual({ code: 1, text });
  expect(await release({})).toEqual({ code: 1, text });
});
