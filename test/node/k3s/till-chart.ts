/** Writes the manifests for the chart in `chart/`, and reads what the cluster has of it. */
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { stringify } from "yaml";
import type { JsonObject } from "../../../shared/kubernetes/kube-object.ts";
import { prebuiltFolder } from "../../k8s/prebuilt.ts";
import { REGISTRY } from "../registry.ts";
import type { Shop } from "../shop.ts";

const TYPE = { apiVersion: "helm.cattle.io/v1" };
const IMAGE = `${REGISTRY}/base:1`;

export const ARCHIVE: Buffer = execFileSync("tar", ["-C", import.meta.dirname, "-cz", "chart"]);
export const SOURCE: JsonObject = { chartContent: ARCHIVE.toString("base64"), set: { image: IMAGE } };

export function helmChart(name: string, values: JsonObject, spec: JsonObject = {}, annotations = {}): string {
  const metadata = { name, namespace: "shop", annotations };
  const whole = { ...SOURCE, targetNamespace: "shop", valuesContent: JSON.stringify(values), ...spec };
  return `---\n${stringify({ ...TYPE, kind: "HelmChart", metadata, spec: whole }, { lineWidth: 0 })}`;
}

export function helmChartConfig(name: string, values: JsonObject): string {
  const spec = { valuesContent: JSON.stringify(values) };
  return `---\n${stringify({ ...TYPE, kind: "HelmChartConfig", metadata: { name, namespace: "shop" }, spec })}`;
}

/** `image` has a digest, as a bundle needs it. */
export function renderedChart(name: string, image: string, greeting: string): string {
  const helm = join(prebuiltFolder("kubernetes-helm", process.env), "helm");
  const args = ["template", name, join(import.meta.dirname, "chart"), "--namespace=shop"];
  return execFileSync(helm, [...args, `--set=image=${image},greeting=${greeting}`], { encoding: "utf8" });
}

/** Returns the UIDs of the objects of a release by their kind and name, without those being deleted. */
export async function objectsOf({ node }: Shop, name: string, namespace = "shop"): Promise<Record<string, string>> {
  const found: Record<string, string> = {};
  for (const kind of ["apis/apps/v1/deployments", "api/v1/services", "api/v1/persistentvolumeclaims"]) {
    const { items } = JSON.parse(await node.api(`/${kind.replace(/\w+$/, `namespaces/${namespace}/$&`)}`));
    for (const { metadata } of items)
      if (`${metadata.name}-`.startsWith(`${name}-`) && metadata.deletionTimestamp === undefined)
        found[`${kind} ${metadata.name}`] = metadata.uid;
  }
  return found;
}

/** Returns the till's greeting, followed by the receipts in its volumes. */
export async function askTill({ node }: Shop, name: string): Promise<string[]> {
  return (await node.api(`/api/v1/namespaces/shop/services/${name}:80/proxy/`)).trim().split(" ");
}
