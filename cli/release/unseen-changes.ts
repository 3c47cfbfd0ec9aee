import { equalJson, stringifySorted } from "../../shared/documents/canonical-json.ts";
import type { LabelSelector } from "../../shared/documents/schema-types.ts";
import { AppError } from "../../shared/errors.ts";
import { formatRef, type Json, type KubeObject, objectAt, refOf } from "../../shared/kubernetes/kube-object.ts";
import { actionOfFile } from "../../shared/render/action-jobs.ts";
import {
  ALL_KEYS,
  type ConfigRead,
  configReadsOf,
  isRestartable,
  restartAnnotationOf,
} from "../../shared/render/config-readers.ts";
import { redactSecret } from "../../shared/render/encrypted-secret.ts";
import { rerunAnnotationOf } from "../../shared/render/job-reruns.ts";
import { applyOverlays } from "../../shared/render/overlays.ts";
import type { BundleVersion } from "../inspect/diff-bundles.ts";

/** These kinds create new Pods at each run, and so see new configuration. */
const RUN_AGAIN: ReadonlySet<string> = new Set(["Job", "CronJob"]);

/** Describes a version as the sites of one overlay get it, before their values are filled in. */
interface Content {
  objects: ReadonlyMap<string, KubeObject>;
  /** The returned text differs if the value differs, or if the default of a variable in it does. */
  textOf(value: Json): string;
}

/** Warns about workloads whose Pods keep running with configuration that `after` has changed. */
export function unseenChanges(before: BundleVersion, after: BundleVersion): string[] {
  const selectors = [before, after].flatMap(({ manifest }) => (manifest.overlays ?? []).map(({ sites }) => sites));
  const distinct = new Map([{}, ...selectors].map((sites) => [stringifySorted(sites), sites]));
  const warnings = [...distinct.values()].flatMap((sites) => {
    const [old, next] = [contentOf(before, sites), contentOf(after, sites)];
    return [...next.objects.values()].flatMap((workload) => warningsOf(workload, old, next));
  });
  return [...new Set(warnings)];
}

/** Returns true if a workload of the version restarts when its configuration changes. */
export function hasRestarts(version: BundleVersion): boolean {
  const { objects } = contentOf(version, {});
  return [...objects.values()].some(
    (object) =>
      restartAnnotationOf(object) === "true" && configReadsOf(object).some(({ ref }) => objects.has(formatRef(ref))),
  );
}

export function hasReruns(version: BundleVersion): boolean {
  return [...contentOf(version, {}).objects.values()].some((object) => rerunAnnotationOf(object) === "true");
}

export function hasJobs(version: BundleVersion): boolean {
  return [...contentOf(version, {}).objects.values()].some(({ kind }) => kind === "Job");
}

function warningsOf(workload: KubeObject, old: Content, next: Content): string[] {
  const name = formatRef(refOf(workload));
  const former = old.objects.get(name);
  const annotation = restartAnnotationOf(workload);
  if (former === undefined || annotation === "false" || RUN_AGAIN.has(workload.kind)) return [];
  const spec = objectAt(workload, "spec");
  const canRestart = isRestartable(refOf(workload)) && objectAt(spec, "updateStrategy")["type"] !== "OnDelete";
  const hasNewPods =
    canRestart &&
    old.textOf(objectAt(objectAt(former, "spec"), "template")) !== next.textOf(objectAt(spec, "template"));
  return configReadsOf(workload).flatMap((read) => {
    const config = `${read.ref.kind} ${read.ref.name}`;
    if (dataOf(read, old) === dataOf(read, next)) return [];
    if (!next.objects.has(formatRef(read.ref)))
      return [`${name} reads ${config}, which is deleted after the update; no wave tests its Pods without it`];
    if (hasNewPods || (canRestart && annotation === "true")) return [];
    const fix = canRestart
      ? "add the line `restartOnChange: true` to bundle.yaml"
      : "a site cannot restart its Pods, so give the new content a new name";
    return [`${name} will not see the change of ${config}, and no wave tests it: ${fix}`];
  });
}

function dataOf({ ref, key }: ConfigRead, { objects, textOf }: Content): string {
  const config = objects.get(formatRef(ref));
  if (config === undefined) return "";
  const data = { ...objectAt(config, "data"), ...objectAt(config, "binaryData"), ...objectAt(config, "stringData") };
  return textOf(key === ALL_KEYS ? data : (data[key] ?? null));
}

function contentOf({ manifest, files }: BundleVersion, selector: LabelSelector): Content {
  const { overlays = [], variables = {}, secrets = [] } = manifest;
  const parsed = files.map(({ path, bytes }) => {
    const object = JSON.parse(Buffer.from(bytes).toString()) as KubeObject;
    return { path, object: secrets.includes(path) ? redactSecret(object, path) : object };
  });
  const selected = overlays.filter(({ sites }) => equalJson(sites, {}) || equalJson(sites, selector));
  const textOf = (value: Json): string =>
    stringifySorted(value).replaceAll(/\$\{(\w+)\}/g, (text, name: string) => text + (variables[name]?.default ?? ""));
  try {
    const patched = applyOverlays(parsed, overlays, selected).filter(
      ({ path }) => actionOfFile(manifest.actions, path) === undefined,
    );
    return { objects: new Map(patched.map(({ object }) => [formatRef(refOf(object)), object])), textOf };
  } catch (error) {
    // A patch may depend on another overlay that its sites always have.
    if (error instanceof AppError) return { objects: new Map(), textOf };
    throw error;
  }
}
