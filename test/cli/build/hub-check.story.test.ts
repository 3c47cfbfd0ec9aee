import { expect, test } from "vitest";
import { mayCutLink } from "../../../cli/build/hub-check.ts";
import { openRepository } from "../../../cli/git/repository.ts";
import type { JsonObject } from "../../../shared/kubernetes/kube-object.ts";
import { BUNDLE_YAML, TILL_YAML } from "../fleet-fixture.ts";
import { ADA, harmsIn, ONE_SIGNER, releaseFleet } from "../release/release-fleet.ts";

const LINK = [{ name: "link", hub: {} }];
const DNS = "apiVersion: v1\nkind: ConfigMap\nmetadata: { name: coredns-custom, namespace: kube-system }\n";
const POLICY = ["networking.k8s.io/v1", "NetworkPolicy"] as const;

test("the objects that can cut a site off", async () => {
  const repository = await openRepository((await releaseFleet()).folder);
  const cases: [boolean, string, string, JsonObject][] = [
    [true, ...POLICY, { spec: { policyTypes: ["Egress"] } }],
    [true, ...POLICY, { spec: { egress: [{ ports: [{ port: 53 }] }] } }],
    [false, ...POLICY, { spec: { policyTypes: ["Ingress", "Egress"], egress: [{}] } }],
    [false, ...POLICY, { spec: { policyTypes: ["Ingress"] } }],
    [true, "cilium.io/v2", "CiliumClusterwideNetworkPolicy", { spec: { egressDeny: [{}] } }],
    [true, "apps/v1", "DaemonSet", { spec: { template: { spec: { hostNetwork: true } } } }],
    [true, "apps/v1", "DaemonSet", { spec: { template: { spec: { hostNetwork: "${ON_HOST}" } } } }],
    [false, "apps/v1", "DaemonSet", { spec: { template: { spec: { hostNetwork: false } } } }],
    [true, "apps/v1", "DaemonSet", { patch: [{ op: "add", path: "/spec/template/spec/hostNetwork", value: true }] }],
    [false, "v1", "ConfigMap", { data: { egress: "none" } }],
  ];
  for (const [wanted, apiVersion, kind, fields] of cases) {
    const object = { apiVersion, kind, metadata: { name: "egress", namespace: "shop" }, ...fields };
    expect(await mayCutLink(repository, [object], []), JSON.stringify(object)).toBe(wanted);
  }
});

async function fleetWithDns() {
  const fleet = await releaseFleet(ONE_SIGNER.replace("[shop]", "[shop, kube-system]"));
  const release = async (objects: string, settings = "") => {
    await fleet.write("bundles/pos/bundle.yaml", BUNDLE_YAML + settings);
    await fleet.write("bundles/pos/manifests/till.yaml", objects);
    const shown = (await fleet.ok("release", "pos", ...ADA)).join("\n");
    return { shown, version: fleet.newest().version, checks: fleet.newest().health.checks };
  };
  return { fleet, release };
}

test("a version that has such an object gets the check, and so do those that a late site takes without it", async () => {
  const { fleet, release } = await fleetWithDns();
  expect((await release(TILL_YAML)).checks).toBeUndefined();
  const added = await release(`${TILL_YAML}---\n${DNS}`);
  expect(added).toMatchObject({ checks: LINK, shown: expect.stringContaining("/health/checks") });
  const later = TILL_YAML.replace("replicas: 2", "replicas: 3");
  expect((await release(later)).checks).toEqual(LINK);
  expect(await release(later.replace("yes", "no"))).toMatchObject({ version: "1.4.5", checks: LINK });
  expect(await fleet.ok("release", "pos", ...ADA)).toEqual(["pos@1.4.5: nothing is new"]);
});

test("a version lacks the check if bundle.yaml declines it, but not because of its floor", async () => {
  const { release } = await fleetWithDns();
  expect((await release(DNS)).checks).toEqual(LINK);
  expect(await release(DNS, "health: { hubCheck: false }\n")).toMatchObject({ version: "1.4.3", checks: undefined });
  expect(await release(DNS)).toMatchObject({ version: "1.4.4", checks: LINK });
  expect(await release(DNS, "floor: this\n")).toMatchObject({ version: "1.4.5", checks: LINK });
});

test("a version that cannot roll back is refused if it adds, changes or drops such an object", async () => {
  const { fleet, release } = await fleetWithDns();
  const noReturn = "phases: [{ name: till, objects: { kind: Deployment }, noReturn: true }]\n";
  const withDns = `${TILL_YAML}---\n${DNS}`;
  const refusal = /coredns-custom can cut a site's link.*--accept cut-link:ConfigMap\/kube-system\/coredns-custom:/s;
  await release(TILL_YAML);
  await expect(release(withDns, noReturn)).rejects.toThrow(refusal);
  await release(withDns);
  await expect(release(`${withDns}data: { a: b }\n`, noReturn)).rejects.toThrow(refusal);
  await expect(release(TILL_YAML, noReturn)).rejects.toThrow(refusal);
  expect(fleet.newest().version).toBe("1.4.3");
  expect(await release(withDns.replace("replicas: 2", "replicas: 3"), noReturn)).toMatchObject({ version: "1.4.4" });
});

test("the acceptance of a new image for such an object covers later tags, but no other change", async () => {
  const { release } = await fleetWithDns();
  const noReturn = "phases: [{ name: till, objects: { kind: Deployment }, noReturn: true }]\n";
  const withTag = (tag: string) => TILL_YAML.replace("namespace: shop", "namespace: kube-system").replace("1.4.2", tag);
  await release(withTag("1"));
  const [name] = harmsIn(await release(withTag("2"), noReturn).then(String, String));
  const accepted = `${noReturn}accept: [${name}]\n`;
  await release(withTag("2"), accepted);
  expect(await release(withTag("3"), accepted)).toMatchObject({ version: "1.4.4" });
  await expect(release(withTag("4").replace("replicas: 2", "replicas: 0"), accepted)).rejects.toThrow("cut-link:");
});
