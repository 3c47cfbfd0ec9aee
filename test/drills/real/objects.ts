/** The objects of the drills' bundles. They are in the namespace `shop`. */
import type { JsonObject, KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { STUCK_LABEL, STUCK_VALUE } from "../../k8s/stages.ts";

const PROGRAMS = ["works", "crashes", "arm64", "fills-disk"] as const;
/** The name of an image tells the played node what its container does. */
export type Program = (typeof PROGRAMS)[number];

const DIGEST = `sha256:${"a1".repeat(32)}`;
export const IMAGES = PROGRAMS.map((program) => ({ ref: `registry.example.com/${program}`, digest: DIGEST }));
/** The node has one such device. */
export const SCANNER = "example.com/scanner";

export function runs(program: Program, more: JsonObject = {}): { containers: JsonObject[] } {
  return { containers: [{ name: "app", image: `registry.example.com/${program}@${DIGEST}`, ...more }] };
}

/** An example of `type` is "apps/v1 Deployment". */
export function inShop(type: string, name: string, body: JsonObject): KubeObject {
  const [apiVersion = "", kind = ""] = type.split(" ");
  return { apiVersion, kind, metadata: { name, namespace: "shop" }, ...body };
}

export function clusterWide(type: string, name: string, body: JsonObject): KubeObject {
  return { ...inShop(type, name, body), metadata: { name } };
}

/** With the second label, kwok leaves the Pod to the played node. */
export function podTemplate(app: string, pod: JsonObject): JsonObject {
  return { metadata: { labels: { app, [STUCK_LABEL]: STUCK_VALUE } }, spec: pod };
}

export function workload(kind: string, name: string, pod: JsonObject, more: JsonObject = {}): KubeObject {
  const spec = { selector: { matchLabels: { app: name } }, template: podTemplate(name, pod), ...more };
  return inShop(`apps/v1 ${kind}`, name, { spec });
}

export function till(pod: JsonObject = runs("works"), more: JsonObject = {}): KubeObject {
  return workload("Deployment", "till", pod, more);
}

function job(program: Program): JsonObject {
  return { spec: { template: podTemplate("job", { ...runs(program), restartPolicy: "Never" }) } };
}

export const MIGRATION = inShop("batch/v1 Job", "migrate", job("works"));

/** Returns a version of the bundle `pos`. */
export function pos(...objects: KubeObject[]): { pos: { objects: KubeObject[] } } {
  return { pos: { objects } };
}
