import {
  groupKindOf,
  isJsonObject,
  type JsonObject,
  type KubeObject,
  objectAt,
  objectsAt,
} from "../../../shared/kubernetes/kube-object.ts";
import type { SchemaError } from "./schema-errors.ts";

/** Gives the path of the Pod template in each kind of workload. */
const TEMPLATES: Readonly<Record<string, readonly string[]>> = {
  "Deployment.apps": ["spec", "template"],
  "StatefulSet.apps": ["spec", "template"],
  "DaemonSet.apps": ["spec", "template"],
  "ReplicaSet.apps": ["spec", "template"],
  "Job.batch": ["spec", "template"],
  "CronJob.batch": ["spec", "jobTemplate", "spec", "template"],
};

/** Finds common mistakes in workloads that every API server refuses, but that no schema detects. */
export function workloadErrors(object: KubeObject): SchemaError[] {
  const kind = groupKindOf(object);
  const path = TEMPLATES[kind];
  if (path === undefined) return [];
  const template = path.reduce<JsonObject>((at, key) => objectAt(at, key), object);
  const at = `/${path.join("/")}`;
  const own = kind.endsWith(".batch") ? [] : selectorErrors(object, template, `${at}/metadata`);
  return [...own, ...restartPolicyErrors(template, kind.endsWith(".batch"), `${at}/spec`)];
}

function selectorErrors(object: KubeObject, { metadata }: JsonObject, path: string): SchemaError[] {
  const wanted = objectAt(objectAt(objectAt(object, "spec"), "selector"), "matchLabels");
  const labels = isJsonObject(metadata) ? objectAt(metadata, "labels") : {};
  return Object.entries(wanted).flatMap(([key, value]) =>
    labels[key] === value
      ? []
      : [
          {
            path,
            what: `the pod template lacks the label \`${key}: ${String(value)}\` of spec.selector`,
            fix: "add all labels of spec.selector.matchLabels",
          },
        ],
  );
}

function restartPolicyErrors(template: JsonObject, isJob: boolean, path: string): SchemaError[] {
  const spec = objectAt(template, "spec");
  const policy = spec["restartPolicy"] ?? "";
  const refused: readonly unknown[] = isJob ? ["Always", ""] : ["Never", "OnFailure"];
  if (objectsAt(spec, "containers").length === 0 || !refused.includes(policy)) return [];
  const what = isJob ? "a Job needs restartPolicy: Never or OnFailure" : "only a Job may have this restartPolicy";
  const fix = isJob ? "set one of them" : "remove restartPolicy";
  return [{ path: policy === "" ? path : `${path}/restartPolicy`, what, fix }];
}
