import { jsonPointer } from "../contract/documents/validate.ts";
import {
  groupKindOf,
  isJsonObject,
  type Json,
  type JsonObject,
  type KubeObject,
  objectAt,
  objectsAt,
} from "../kubernetes/kube-object.ts";
import { BUILT_IN } from "./merge-keys.ts";

/** The pod template of an object, with the JSON pointer of its spec. */
export interface PodTemplate {
  path: string;
  spec: JsonObject;
  labels: JsonObject;
  annotations: JsonObject;
  /** False for a partial Pod template in a custom kind, whose controller may add the rest. */
  isComplete: boolean;
}

const TEMPLATE_PATHS: ReadonlyMap<string, readonly string[]> = new Map(
  Object.entries({
    Pod: [],
    PodTemplate: ["template"],
    ReplicationController: ["spec", "template"],
    "Deployment.apps": ["spec", "template"],
    "ReplicaSet.apps": ["spec", "template"],
    "StatefulSet.apps": ["spec", "template"],
    "DaemonSet.apps": ["spec", "template"],
    "Job.batch": ["spec", "template"],
    "CronJob.batch": ["spec", "jobTemplate", "spec", "template"],
  }),
);

/**
 * Finds the Pod templates in an object. In a custom kind, every object with a list of containers
 * counts, because the controller may create Pods from it. Other forms, such as an image in a plain
 * string, are not found. Only the delegation can exclude such kinds.
 */
export function podTemplatesOf(object: KubeObject): PodTemplate[] {
  const steps = TEMPLATE_PATHS.get(groupKindOf(object));
  if (steps === undefined) return Object.hasOwn(BUILT_IN, object.apiVersion) ? [] : templatesIn(object, [], {});
  let template: JsonObject = object;
  for (const step of steps) template = objectAt(template, step);
  const path = [...steps, "spec"].map((step) => `/${step}`).join("");
  return [{ path, spec: objectAt(template, "spec"), ...metadataOf(template), isComplete: true }];
}

function metadataOf(template: JsonObject): Pick<PodTemplate, "labels" | "annotations"> {
  const metadata = objectAt(template, "metadata");
  return { labels: objectAt(metadata, "labels"), annotations: objectAt(metadata, "annotations") };
}

function templatesIn(value: Json, path: readonly PropertyKey[], parent: JsonObject): PodTemplate[] {
  if (Array.isArray(value)) return value.flatMap((item, index) => templatesIn(item, [...path, index], {}));
  if (!isJsonObject(value)) return [];
  const below = Object.entries(value).flatMap(([key, item]) => templatesIn(item, [...path, key], value));
  if (!["containers", "initContainers", "ephemeralContainers"].some((key) => Array.isArray(value[key]))) return below;
  return [{ path: jsonPointer(path), spec: value, ...metadataOf(parent), isComplete: false }, ...below];
}

/** Returns all containers of a Pod, with their JSON pointers relative to its spec. */
export function containersOf(spec: JsonObject): { path: string; container: JsonObject }[] {
  return ["initContainers", "containers", "ephemeralContainers"].flatMap((key) =>
    objectsAt(spec, key).map((container, index) => ({ path: `/${key}/${index}`, container })),
  );
}
