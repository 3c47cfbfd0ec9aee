import { expect, test } from "vitest";
import { bundleYaml, DIGEST, deployment, useChartFleet } from "./chart-fleet.ts";

const { build, renderFor } = useChartFleet({ plain: "{}", north: "{ region: north }" });

const TCP = { name: "tcp", port: 53, protocol: "TCP", targetPort: 5353 };
const UDP = { name: "udp", port: 53, protocol: "UDP", targetPort: 5353 };
const metadata = { name: "dns", namespace: "shop" };
const service = (...ports: object[]) =>
  JSON.stringify({ apiVersion: "v1", kind: "Service", metadata, spec: { ports } });
const patched = (object: string, patch: string) => ({
  "bundle.yaml": bundleYaml("manifests: manifests", "overlays: [{ sites: { region: north }, patch: north.yaml }]"),
  "manifests/dns.yaml": object,
  "north.yaml": patch,
});

test.each([
  ["changes the second entry", [{ ...UDP, targetPort: 1053 }], [TCP, { ...UDP, targetPort: 1053 }]],
  [
    "changes both entries",
    [
      { ...UDP, targetPort: 1 },
      { ...TCP, targetPort: 2 },
    ],
    [
      { ...TCP, targetPort: 2 },
      { ...UDP, targetPort: 1 },
    ],
  ],
  [
    "removes a field",
    [{ port: 53, protocol: "UDP", targetPort: null }],
    [TCP, { name: "udp", port: 53, protocol: "UDP" }],
  ],
  ["deletes one entry", [{ port: 53, protocol: "TCP", $patch: "delete" }], [UDP]],
])("a patch of a port with two protocols %s", async (_, items, expected) => {
  const { err, manifest } = await build(patched(service(TCP, UDP), service(...items)));
  expect([err, manifest?.minAgent]).toEqual([[], undefined]);
  expect((await renderFor("plain"))[0]?.["spec"]).toEqual({ ports: [TCP, UDP] });
  expect((await renderFor("north"))[0]?.["spec"]).toEqual({ ports: expected });
});

test("a patch finds the port of a container by its protocol", async () => {
  const ports = "ports: [{ containerPort: 53 }, { containerPort: 53, protocol: UDP }]";
  const object = deployment("dns")
    .replace("name: dns", "name: dns, namespace: shop")
    .replace(/\] \}\n$/, `, { name: b, image: "registry.example.com/dns@${DIGEST}", ${ports} }] }`);
  const containers = [{ name: "b", args: ["-v"], ports: [{ containerPort: 53, protocol: "UDP", name: "udp" }] }];
  const patch = { apiVersion: "apps/v1", kind: "Deployment", metadata, spec: { template: { spec: { containers } } } };
  expect((await build(patched(object, JSON.stringify(patch)))).err).toEqual([]);
  const b = { args: ["-v"], ports: [{ containerPort: 53 }, { containerPort: 53, protocol: "UDP", name: "udp" }] };
  expect(await renderFor("north")).toMatchObject([
    { spec: { template: { spec: { containers: [{ name: "a" }, b] } } } },
  ]);
});

test("a patch that finds the right entry keeps its bytes, and one that changes a protocol gives a warning", async () => {
  const first = service({ ...TCP, targetPort: 1 });
  const { err, objects } = await build(patched(service(TCP, UDP), first));
  expect([err, objects.slice(1)]).toEqual([[], [JSON.parse(first)]]);
  const changed = await build(patched(service(TCP), service(UDP)));
  expect(changed.err).toEqual([
    expect.stringMatching(/^warning: .*north\.yaml:1: .*to add an entry, write a JSON patch$/),
  ]);
  expect((await renderFor("north"))[0]?.["spec"]).toEqual({ ports: [UDP] });
});

test("a patch deletes both protocols of a port, and keeps the next port", async () => {
  const web = { name: "web", port: 80 };
  const deleted = [TCP, UDP].map(({ port, protocol }) => ({ port, protocol, $patch: "delete" }));
  expect((await build(patched(service(TCP, UDP, web), service(...deleted)))).err).toEqual([]);
  expect((await renderFor("north"))[0]?.["spec"]).toEqual({ ports: [web] });
});

test("a patch that replaces the whole spec keeps its ports", async () => {
  const patch = { apiVersion: "v1", kind: "Service", metadata, spec: { $patch: "replace", ports: [UDP] } };
  expect((await build(patched(service(TCP, UDP), JSON.stringify(patch)))).err).toEqual([]);
  expect((await renderFor("north"))[0]?.["spec"]).toEqual({ ports: [UDP] });
});

test("a patch adds a container with its ports", async () => {
  const object = deployment("dns").replace("name: dns", "name: dns, namespace: shop");
  const containers = [{ name: "b", image: `registry.example.com/dns@${DIGEST}`, ports: [{ containerPort: 53 }] }];
  const patch = { apiVersion: "apps/v1", kind: "Deployment", metadata, spec: { template: { spec: { containers } } } };
  expect((await build(patched(object, JSON.stringify(patch)))).err).toEqual([]);
  expect((await renderFor("north"))[0]).toHaveProperty(
    "spec.template.spec.containers",
    expect.arrayContaining(containers),
  );
});
