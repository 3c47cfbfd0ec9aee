import { describe, expect, onTestFinished, test } from "vitest";
import { configMap, useBuildTools } from "../build/chart-fleet.ts";
import { startFakeRegistry } from "../build/fake-registry.ts";
import { BUNDLE_YAML, TILL_YAML } from "../fleet-fixture.ts";
import { ADA, releaseFleet, SIGNAGE_YAML } from "./release-fleet.ts";

const TILL = "bundles/pos/manifests/till.yaml";
const digest = (pair: string) => `sha256:${pair.repeat(32)}`;

/** It lists one tag on each page. */
async function registryOfTills() {
  const registry = await startFakeRegistry();
  onTestFinished(() => registry.stop());
  registry.instead = (request, response) => {
    const url = new URL(request.url ?? "", "http://x");
    if (url.pathname !== "/v2/till/tags/list" || request.headers.authorization === undefined) return false;
    const tags = [...registry.tags.keys()].map((image) => image.slice("till:".length));
    const [tag, more] = tags.slice(tags.indexOf(url.searchParams.get("last") ?? "") + 1);
    if (more !== undefined) response.setHeader("link", `</v2/till/tags/list?last=${tag}>; rel="next"`);
    response.end(JSON.stringify({ name: "till", tags: [tag] }));
    return true;
  };
  return { ...registry, till: `${registry.host}/till` };
}

test("a release follows the tag policy, and ignores tags that were moved", async () => {
  const [fleet, { till, tags }] = await Promise.all([releaseFleet(), registryOfTills()]);
  tags.set("till:1.0.0", digest("a1")).set("till:2.0.0", digest("b2"));
  const manifest = (tag: string) => TILL_YAML.replace(/image: .*/, `image: "${till}:${tag}" # the till`);
  await fleet.write(TILL, manifest("1.0.0"));
  await fleet.write("bundles/pos/bundle.yaml", `${BUNDLE_YAML}images: [{ name: "${till}", semver: 1.x }]\n`);
  await fleet.ok("release", "pos", ...ADA);
  tags.set("till:1.0.0", digest("c3"));
  expect(await fleet.ok("release", "pos")).toEqual(["pos@1.4.2: nothing is new"]);
  tags.set("till:1.1.0", digest("d4"));
  await fleet.ok("release", "pos", ...ADA);
  expect([fleet.newest().images, fleet.pushed("main", TILL)]).toMatchObject([
    [{ digest: digest("d4") }],
    manifest("1.1.0"),
  ]);
  expect(fleet.pushed("main", "bundles/pos/lock.yaml")).not.toContain("1.0.0");
  tags.set("till:1.1.0", digest("e5"));
  expect((await fleet.ok("release", "pos", "--image", `${till}:1.1.0`, "--dry-run")).join()).toContain(
    digest("e5").slice(0, 19),
  );
  await fleet.write("bundles/pos/bundle.yaml", `${BUNDLE_YAML}images: [{ name: "${till}", semver: 3.x }]\n`);
  expect((await fleet.skerry("release", "pos")).err[0]).toMatch(/none of the 3 tags .* \(bundles\/pos\/bundle.yaml:6/);
});

test("a tag that cannot be edited where it stands goes into bundle.yaml", async () => {
  const [fleet, { till, tags }] = await Promise.all([releaseFleet(), registryOfTills()]);
  tags.set("till:1.10", digest("a1"));
  await fleet.write(TILL, TILL_YAML.replace(/image: .*/, `image: >-\n            ${till}:1.9`));
  await fleet.ok("release", "pos", "--image", `${till}:1.10`, ...ADA);
  expect(fleet.read("bundles/pos/bundle.yaml")).toContain('tag: "1.10" }');
  expect(fleet.newest().images).toMatchObject([{ digest: digest("a1") }]);
});

describe("in a bundle with a chart", () => {
  useBuildTools();

  test("--image edits the bundle's own manifests, so that a later edit of them is released", async () => {
    const [fleet, { till, tags }] = await Promise.all([releaseFleet(), registryOfTills()]);
    tags.set("till:1.1.0", digest("a1")).set("till:2.0.0", digest("b2"));
    const content = "content: { helm: db, namespace: shop, manifests: manifests }";
    await fleet.write("bundles/pos/bundle.yaml", BUNDLE_YAML.replace(/^content:.*/m, content));
    await fleet.write("bundles/pos/db/Chart.yaml", "apiVersion: v2\nname: db\nversion: 1.0.0\n");
    await fleet.write("bundles/pos/db/templates/map.yaml", configMap("a: b", "db"));
    await fleet.write(TILL, withImages(`${till}:1.0.0`));
    await fleet.ok("release", "pos", "--image", `${till}:1.1.0`, ...ADA);
    expect(fleet.pushed("main", TILL)).toBe(withImages(`${till}:1.1.0`));
    await fleet.write(TILL, withImages(`${till}:2.0.0`));
    await fleet.ok("release", "pos", ...ADA);
    expect(fleet.newest().images).toMatchObject([{ digest: digest("b2") }]);
  });
});

/** One Deployment with a container for each image. */
const withImages = (...images: string[]) =>
  TILL_YAML.replace(
    / {8}- name: till\n.*\n/,
    images.map((image, index) => `        - name: c${index}\n          image: ${image}\n`).join(""),
  );

test("a policy and --image leave other major versions alone, and keep a variant @long", async () => {
  const [fleet, { till, tags }] = await Promise.all([releaseFleet(), registryOfTills()]);
  const all = ["6.2.6-alpine", "6.2.7", "6.2.7-alpine", "15.4.0", "17.1.0", "17.2.0"];
  for (const tag of all) tags.set(`till:${tag}`, digest("a1"));
  const manifest = (...used: string[]) => withImages(...used.map((tag) => `${till}:${tag}`));
  await fleet.write(TILL, manifest("15.4.0", "17.1.0", "6.2.6-alpine"));
  const policies = `images: [{ name: "${till}", semver: 17.x }, { name: "${till}", semver: 6.x }]\n`;
  await fleet.write("bundles/pos/bundle.yaml", BUNDLE_YAML + policies);
  await fleet.ok("release", "pos", ...ADA);
  expect(fleet.pushed("main", TILL)).toBe(manifest("15.4.0", "17.2.0", "6.2.7-alpine"));

  tags.set("till:15.4.0", digest("b2"));
  await fleet.ok("release", "pos", "--image", `${till}:17.1.0`, ...ADA);
  expect(fleet.pushed("main", TILL)).toBe(manifest("15.4.0", "17.1.0", "6.2.7-alpine"));
  expect(fleet.pushed("main", "bundles/pos/lock.yaml")).not.toContain(digest("b2"));

  // The release cannot edit this tag, as it cannot edit one in a chart.
  await fleet.write(TILL, manifest("15.4.0", "17.1.0", "6.2.7-alpine").replace(`${till}:17`, ">-\n            $&"));
  expect((await fleet.skerry("release", "pos", ...ADA)).err).toEqual([
    expect.stringMatching(/as 15.4.0 and 17.1.0 and 6.2.7-alpine, .* write 17.2.0 into the values/),
  ]);
});

test("a pattern that never ends is named with its line and the tag, and other bundles go on @long", async () => {
  const [fleet, { till, tags }] = await Promise.all([releaseFleet(), registryOfTills()]);
  await fleet.write("bundles/signage/screen.yaml", SIGNAGE_YAML);
  for (const name of ["pos", "signage"]) await fleet.ok("release", name, ...ADA);
  const slow = "sha-11f6ad8ec52a2984abaafd7c3b516503785c2072";
  tags.set("till:main-7", digest("a1")).set(`till:${slow}`, digest("a1"));
  await fleet.write(TILL, withImages(`${till}:main-7`));
  const pattern = String.raw`^(\w+-?)+-(\d+)$`;
  await fleet.write("bundles/pos/bundle.yaml", `${BUNDLE_YAML}images: [{ name: "${till}", pattern: '${pattern}' }]\n`);
  await fleet.write("bundles/signage/screen.yaml", SIGNAGE_YAML.replace("hello", "welcome"));
  const { code, err } = await fleet.skerry("release", "--all", ...ADA);
  const words = `${pattern} takes more than 3 s on the tag ${slow} (bundles/pos/bundle.yaml:6 `;
  expect([code, err]).toEqual([1, [expect.stringContaining(words)]]);
  expect(fleet.newest("signage").version).toBe("0.1.1");
});
