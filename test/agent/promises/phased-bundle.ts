import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { type KubeObject, objectAt } from "../../../shared/kubernetes/kube-object.ts";
import { IMAGE } from "../../shared/render/sample.ts";

/** The names of the objects of each phase. Only the phase of the two migrations can be `noReturn`. */
export const PHASES: readonly (readonly string[])[] = [["db"], ["copy-a", "copy-b"], ["app", "conf"], ["drop"]];
export const MIGRATIONS: readonly string[] = ["copy-a", "copy-b"];
export const HOLD_MS = 3_600_000;
export const DEADLINE_MS = 100 * HOLD_MS;

export function rulesOf(noReturn: boolean): Partial<BundleManifest> {
  return {
    health: { holdFor: "1h", deadline: "100h" },
    phases: [
      { name: "db", objects: { name: "db" } },
      { name: "copy", objects: { kind: "Job", namespace: "shop" }, ...(noReturn && { noReturn }) },
      { name: "app" },
      { name: "clean", objects: { name: "drop" } },
    ],
  };
}

/** Each object and each Pod names its version. No Pod becomes ready or ends unless the test says so. */
export function objectsOf(seq: number, backoffLimit = 0): KubeObject[] {
  const annotations = { seq: String(seq) };
  const metadata = (name: string, namespace = "shop") => ({ name, namespace, annotations });
  const template = (name: string, restartPolicy: string) => ({
    metadata: { labels: { app: name, "skerry.dev/test": "stuck" }, annotations },
    spec: { restartPolicy, containers: [{ name: "main", image: IMAGE }] },
  });
  const job = (name: string, namespace?: string): KubeObject => ({
    apiVersion: "batch/v1",
    kind: "Job",
    metadata: metadata(name, namespace),
    spec: { backoffLimit, template: template(name, "Never") },
  });
  const deployment = (name: string): KubeObject => ({
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: metadata(name),
    spec: { selector: { matchLabels: { app: name } }, template: template(name, "Always") },
  });
  const configMap = (name: string): KubeObject => ({ apiVersion: "v1", kind: "ConfigMap", metadata: metadata(name) });
  const later = [job("drop", "shop-2"), deployment("app"), configMap("conf"), configMap(`only-${seq}`)];
  return [...later, ...MIGRATIONS.map((name) => job(name)), deployment("db")];
}

/** 0 for an object of no version. */
export function seqOf(object: KubeObject | null): number {
  return Number(objectAt(object?.metadata ?? {}, "annotations")["seq"] ?? 0);
}
