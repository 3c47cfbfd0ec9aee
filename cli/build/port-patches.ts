/**
 * A strategic merge patch finds a port by its number alone, in kubectl and in all agents. If a
 * number has several protocols, the build therefore writes a JSON patch for the intended entry.
 */
import { canonicalJson } from "../../shared/contract/documents/canonical-json.ts";
import { jsonPointer } from "../../shared/contract/documents/validate.ts";
import {
  formatRef,
  isJsonObject,
  type Json,
  type JsonObject,
  type KubeObject,
  objectsAt,
  refOf,
} from "../../shared/kubernetes/kube-object.ts";
import type { ObjectFile } from "./content/manifests.ts";
import type { Overlays } from "./overlays.ts";

type Path = readonly PropertyKey[];

interface Split {
  /** These operations go into the JSON patch. */
  operations: JsonObject[];
  warnings: string[];
}

/** `targets` are the bundle's objects. Patches without an ambiguous port keep their bytes. */
export function withPortPatches(read: Overlays, targets: readonly ObjectFile[]): Overlays {
  const strategic = new Set(read.overlays.filter(({ type }) => type === "strategic").map(({ patch }) => patch));
  const [added, warnings] = [new Map<string, string>(), [...read.warnings]];
  const files = read.files.flatMap((file) => {
    const name = formatRef(refOf(file.object));
    const target = targets.find(({ object }) => formatRef(refOf(object)) === name);
    if (target === undefined || !strategic.has(file.path)) return [file];
    const split: Split = { operations: [], warnings: [] };
    const rest = withoutAmbiguousPorts(file.object, target.object, [], split) as KubeObject;
    warnings.push(...split.warnings.map((warning) => `${file.where("")}: ${warning}`));
    if (split.operations.length === 0) return [file];
    const { apiVersion, kind, namespace, ...metadata } = refOf(file.object);
    const patch = { apiVersion, kind, metadata: { ...metadata, namespace }, patch: split.operations };
    const path = file.path.replace(/\.json$/, ".ports.json");
    added.set(file.path, path);
    return [
      { path, object: patch, bytes: Buffer.from(canonicalJson(patch)), where: () => file.where("") },
      { ...file, object: rest, bytes: Buffer.from(canonicalJson(rest)) },
    ];
  });
  const overlays = read.overlays.flatMap((overlay) => {
    const patch = added.get(overlay.patch);
    return patch === undefined ? [overlay] : [{ ...overlay, patch, type: "json" as const }, overlay];
  });
  return { ...read, files, overlays, warnings };
}

/** `path` is the path of `target` within its object. */
function withoutAmbiguousPorts(patch: JsonObject, target: JsonObject, path: Path, split: Split): JsonObject {
  if ("$patch" in patch) return patch;
  const entries = Object.entries(patch).map(([key, value]): [string, Json] => {
    const current = target[key];
    if (isJsonObject(value) && isJsonObject(current)) {
      return [key, withoutAmbiguousPorts(value, current, [...path, key], split)];
    }
    const [items, existing] = [objectsAt(patch, key), objectsAt(target, key)];
    if (items.length === 0 || items.some((item) => item["$patch"] === "replace")) return [key, value];
    if (/^(?:containers|initContainers)$/.test(key)) {
      return [key, items.map((item) => inContainer(item, existing, [...path, key], split))];
    }
    const numberKey = path.length === 1 ? "port" : "containerPort";
    return [key, key === "ports" ? inPorts(items, existing, numberKey, [...path, key], split) : value];
  });
  return Object.fromEntries(entries);
}

function inContainer(patch: JsonObject, containers: readonly JsonObject[], path: Path, split: Split): JsonObject {
  const index = containers.findIndex(({ name }) => name === patch["name"]);
  const [container, before] = [containers[index], split.operations.length];
  if (container === undefined) return patch;
  const rest = withoutAmbiguousPorts(patch, container, [...path, index], split);
  if (split.operations.length > before)
    split.operations.splice(before, 0, ...tests(container, ["name"], [...path, index]));
  return rest;
}

/**
 * Returns the items that a strategic merge patch applies to the right entry. The other items become
 * operations in `split`.
 */
function inPorts(
  items: readonly JsonObject[],
  ports: readonly JsonObject[],
  key: string,
  path: Path,
  split: Split,
): JsonObject[] {
  const removed: number[] = [];
  const rest = items.filter((item) => {
    const { protocol, $patch: directive } = item;
    const same = ports.filter((port) => port[key] !== undefined && port[key] === item[key]);
    const meant = same.find((port) => (port["protocol"] ?? "TCP") === protocol);
    if (meant === undefined && same.length > 0 && typeof protocol === "string") {
      split.warnings.push(
        `the target has port ${String(item[key])} only with another protocol than ${protocol}, and the patch changes that entry; to add an entry, write a JSON patch`,
      );
    }
    if (meant === undefined || (directive === "delete" ? same.length === 1 : meant === same[0])) return true;
    const at = [...path, ports.indexOf(meant)];
    split.operations.push(...tests(meant, [key, "protocol"], at));
    if (directive === "delete") removed.push(ports.indexOf(meant));
    else split.operations.push(...changes(item, meant, at));
    return false;
  });
  // Entries are removed from the end, so that the indexes of the other entries stay valid.
  const indexes = [...new Set(removed)].toSorted((a, b) => b - a);
  split.operations.push(...indexes.map((index) => ({ op: "remove", path: jsonPointer([...path, index]) })));
  return rest;
}

/**
 * An earlier overlay may move the entry. These tests then fail the build, instead of letting the
 * patch change another entry.
 */
function tests(entry: JsonObject, keys: readonly string[], path: Path): JsonObject[] {
  return keys.flatMap((key) => {
    const value = entry[key];
    return value === undefined ? [] : [{ op: "test", path: jsonPointer([...path, key]), value }];
  });
}

function changes(item: JsonObject, port: JsonObject, path: Path): JsonObject[] {
  return Object.entries(item).flatMap(([key, value]): JsonObject[] => {
    const at = jsonPointer([...path, key]);
    if (value !== null) return [{ op: "add", path: at, value }];
    return key in port ? [{ op: "remove", path: at }] : [];
  });
}
