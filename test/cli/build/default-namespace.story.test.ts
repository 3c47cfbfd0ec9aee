import { expect, test } from "vitest";
import { dropClusterNamespaces, setDefaultNamespace } from "../../../cli/build/content/default-namespace.ts";
import type { ObjectFile } from "../../../cli/build/content/manifests.ts";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { ADA, releaseFleet } from "../release/release-fleet.ts";

const fileOf = (object: KubeObject): ObjectFile => ({
  path: "a.json",
  bytes: Buffer.from(JSON.stringify(object)),
  object,
  where: () => "",
});
const objectOf = (apiVersion: string, kind: string, metadata = {}): KubeObject => {
  return { apiVersion, kind, metadata: { name: "a", ...metadata } };
};
const definition = (kind: string, scope: string): KubeObject => ({
  ...objectOf("apiextensions.k8s.io/v1", "CustomResourceDefinition"),
  spec: { group: "example.com", scope, names: { kind } },
});

test.each([
  ["v1", "ConfigMap", "shop"],
  ["apps/v1", "Deployment", "shop"],
  ["rbac.authorization.k8s.io/v1", "Role", "shop"],
  ["v1", "Namespace", undefined],
  ["rbac.authorization.k8s.io/v1", "ClusterRole", undefined],
  ["admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration", undefined],
  ["example.com/v1", "Till", "shop"],
  ["example.com/v2", "Till", "shop"],
  ["example.com/v1", "Fleet", undefined],
  ["other.example.com/v1", "Till", "shop"],
  ["cert-manager.io/v1", "Certificate", "shop"],
  ["cert-manager.io/v1", "ClusterIssuer", undefined],
])("%s %s without a namespace gets %s", (apiVersion, kind, namespace) => {
  const bundle = [definition("Till", "Namespaced"), definition("Fleet", "Cluster"), objectOf(apiVersion, kind)];
  const file = setDefaultNamespace(bundle.map(fileOf), "shop", ["*", "ClusterIssuer.cert-manager.io"]).at(-1);
  expect(file?.object.metadata["namespace"]).toBe(namespace);
  expect(JSON.parse(Buffer.from(file?.bytes ?? []).toString())).toEqual(file?.object);
});

test("without a wildcard in the delegation, the name of a custom kind tells whether it is cluster-wide", () => {
  const kinds = [
    "Certificate.cert-manager.io",
    "ClusterIssuer.cert-manager.io",
    "GatewayClass.gateway.networking.k8s.io",
  ];
  const namespaceOf = (apiVersion: string, kind: string) =>
    setDefaultNamespace([fileOf(objectOf(apiVersion, kind))], "shop", kinds)[0]?.object.metadata["namespace"];
  expect(namespaceOf("cert-manager.io/v1", "Certificate")).toBe("shop");
  expect(namespaceOf("cert-manager.io/v1", "ClusterIssuer")).toBeUndefined();
  expect(namespaceOf("gateway.networking.k8s.io/v1", "GatewayClass")).toBeUndefined();
});

test("an object keeps its own namespace", () => {
  const [file] = setDefaultNamespace([fileOf(objectOf("v1", "ConfigMap", { namespace: "bank" }))], "shop");
  expect(file?.object.metadata["namespace"]).toBe("bank");
});

test.each([
  ["rbac.authorization.k8s.io/v1", "ClusterRoleBinding", undefined],
  ["rbac.authorization.k8s.io/v1", "RoleBinding", "shop"],
  ["example.com/v1", "Fleet", undefined],
  ["example.com/v1", "Listed", undefined],
  ["cert-manager.io/v1", "ClusterIssuer", undefined],
  ["postgresql.cnpg.io/v1", "Cluster", "shop"],
])("%s %s in the namespace shop is built with %s", (apiVersion, kind, namespace) => {
  const bundle = [definition("Fleet", "Cluster"), objectOf(apiVersion, kind, { namespace: "shop" })];
  const file = dropClusterNamespaces(bundle.map(fileOf), ["Listed.example.com"]).at(-1);
  expect(JSON.parse(Buffer.from(file?.bytes ?? []).toString()).metadata).toEqual({ name: "a", namespace });
});

test("a first bundle with only a Gateway and a GatewayClass gives the Gateway its namespace", async () => {
  const fleet = await releaseFleet();
  for (const kind of ["Gateway", "GatewayClass"])
    await fleet.write(`bundles/web/${kind}.json`, JSON.stringify(objectOf("gateway.networking.k8s.io/v1", kind)));
  await fleet.ok("release", "web", "--delegate", ...ADA);
  const published = fleet.newest("web").files.map(({ path }) => fleet.pushed("bundles/web", `files/${path}`));
  expect(published.map((text) => JSON.parse(text).metadata.namespace)).toEqual(["web", undefined]);
});
