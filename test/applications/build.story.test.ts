import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { workloadsToProbe } from "../../agent/losses/admission-changes.ts";
import { readBundleSource } from "../../cli/build/bundle-source.ts";
import { rolloutFile } from "../../shared/contract/documents/rollout.ts";
import { healthOf } from "../../shared/health/health.ts";
import type { KubeObject } from "../../shared/kubernetes/kube-object.ts";
import { forecastLosses } from "../../shared/render/losses.ts";
import { readYaml } from "../../shared/yaml/read-yaml.ts";
import type { FleetFixture } from "../cli/fleet-fixture.ts";
import { pathWithBuiltTools } from "../k8s/build-tools.ts";
import { APPLICATIONS, fleetOfApplications } from "./fleet.ts";

/** An ordinary application must not roll back when the link of its shop drops. */
const WITH_HUB_CHECK: ReadonlySet<string> = new Set([
  "cert-manager",
  "home-assistant",
  "ingress-nginx",
  "k3s-helmchart",
  "kube-prometheus-stack",
  "metrics-server",
  "traefik",
]);

let fleet: FleetFixture;
beforeAll(async () => {
  vi.stubEnv("PATH", pathWithBuiltTools());
  fleet = await fleetOfApplications();
  await fleet.skerry("site", "sign", "../site.yaml", "--key", "../ada");
});
afterAll(async () => {
  vi.unstubAllEnvs();
  await fleet.remove();
});

test.for(APPLICATIONS)("examples/%s builds as it stands", async (name, { skip }) => {
  const { code, out, err } = await fleet.skerry("bundle", "build", `bundles/${name}`);
  if (/^config: .* on the PATH/.test(err[0] ?? "")) skip(err[0]);
  expect({ code, err }).toEqual({ code: 0, err: [] });
  expect(readFileSync(out[1] ?? "", "utf8").includes('"hub":{}')).toBe(WITH_HUB_CHECK.has(name));
});

test("keeps `$` in dashboards, rules and scripts", async ({ skip }) => {
  const { code, err } = await fleet.skerry("bundle", "build", "bundles/kube-prometheus-stack");
  if (code !== 0) skip(err[0]);
  const render = async (name: string) =>
    (await fleet.skerry("bundle", "render", `${name}@1.0.0`, "--site", "s-0017")).out.join("\n");
  const stack = await render("kube-prometheus-stack");
  for (const text of ["${datasource}", "${namespace:regex}", "${__from:date:iso}", "[$__rate_interval]", "${1}"]) {
    expect(stack).toContain(text);
  }
  expect(await render("podinfo-production")).toContain("${FRONTEND_URL:-http://frontend}");
  expect(await render("flux-tree")).toContain(String.raw`till --region \"north\" --home \"${"${HOME:-/tmp}"}\"`);
});

// The site of these tests has no password for restic.
const RENDERED = APPLICATIONS.filter((name) => name !== "restic-backup");

test.for(RENDERED)("new images for examples/%s lose nothing, and need no dry run", async (name, { skip }) => {
  const { out, err } = await fleet.skerry("bundle", "render", `${name}@1.0.0`, "--site", "s-0017");
  if (out.length === 0) skip(err[0]);
  // A chart also writes the application's version into the labels of its objects and Pods.
  const bump = (line: string) => line.replaceAll(/sha256:|"app.kubernetes.io\/version":"/g, "$&0");
  const parse = (line: string): KubeObject => JSON.parse(line);
  const [old, next] = [out.map(parse), out.map(bump).map(parse)];
  expect(forecastLosses(old, next)).toEqual([]);
  expect(workloadsToProbe(old, next)).toEqual([]);
});

describe("examples/k3s-upgrade", () => {
  const read = (file: string) => readFileSync(join(fleet.folder, "bundles/k3s-upgrade", file), "utf8");

  test.each([
    ["v1.34.3-k3s1", "True", "healthy"],
    ["v1.34.3-k3s1", "False", "progressing"],
    ["v1.33.5-k3s1", "True", "progressing"],
  ])("a Plan at %s with Complete=%s is %s", (latestVersion, status, health) => {
    expect(readBundleSource(read("bundle.yaml"), "bundle.yaml").policy.health.rules).toBeUndefined();
    const plan = {
      apiVersion: "upgrade.cattle.io/v1",
      kind: "Plan",
      metadata: { name: "k3s-server" },
      spec: { version: "v1.34.3-k3s1" },
      status: { latestVersion, conditions: [{ type: "Complete", status }] },
    };
    expect(healthOf(plan).health).toBe(health);
  });

  test("has a valid rollout in waves", () => {
    expect(readYaml(read("rollout.yaml"), "rollout.yaml", rolloutFile).waves).toHaveLength(3);
  });

  test("refuses a new version with the old image", async () => {
    const plans = read("manifests/plans.yaml").replace("version: v1.34.3", "version: v1.35.0");
    await fleet.write("bundles/k3s-upgrade/manifests/plans.yaml", plans);
    const { err } = await fleet.skerry("bundle", "check", "bundles/k3s-upgrade");
    expect(err.at(-1)).toMatch(/^policy: .*the tag of the image must be the version of the Plan/);
  });
});
