/** This file shows the fields of one new or changed object. */

import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { jsonPointer } from "../../shared/contract/documents/validate.ts";
import { isJsonObject, type Json, type JsonObject, objectAt, objectsAt } from "../../shared/kubernetes/kube-object.ts";
import { type ChangeLine, type FieldChange, fieldChanges, formatChange, weighted, yamlLines } from "./field-changes.ts";

const CONTAINER_IMAGE = /^\/spec\/template\/spec\/(?:initC|c)ontainers\/name=([^/]+)\/image$/;
const PINNED_IMAGE = /^([\w./:-]+)@(sha256:[0-9a-f]{64})$/;
/** kubectl copies the whole Secret into this annotation. */
const LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration";

/** Holds the lines of one changed field. The pointer of a whole new object is empty. */
export interface FieldLines {
  pointer: string;
  lines: ChangeLine[];
}

export function objectLines(before: JsonObject | undefined, after: JsonObject): FieldLines[] {
  const [old, next] = [withoutSecrets(before ?? {}), withoutSecrets(after)];
  const secrets = [...new Set([...old.secrets.keys(), ...next.secrets.keys()])].flatMap((pointer) => {
    const [from, to] = [old.secrets.get(pointer), next.secrets.get(pointer)];
    const what = to === undefined ? "is removed" : from === undefined ? "is new" : "changes";
    return what === "changes" && equalJson(from, to)
      ? []
      : { pointer, lines: weighted("field", [`${pointer} ${what}`]) };
  });
  const open =
    before === undefined
      ? [{ pointer: "", lines: [...newImages(next.open), ...weighted("field", yamlLines("+", next.open))] }]
      : fieldChanges(old.open, next.open).map((each) => ({
          pointer: jsonPointer(each.path),
          lines: changeLines(each),
        }));
  return [...open, ...secrets];
}

function changeLines(change: FieldChange): ChangeLine[] {
  const [from, to] = [change.before, change.after].map(
    (value) => typeof value === "string" && PINNED_IMAGE.exec(value),
  );
  if (!from || !to) return [...newImages(change.after), ...weighted("field", formatChange(change))];
  const pointer = jsonPointer(change.path);
  const name = `image of ${CONTAINER_IMAGE.exec(pointer)?.[1] ?? pointer}`;
  return [
    { text: `${name}: ${from[1]} ${from[1] === to[1] ? "has another digest" : `-> ${to[1]}`}`, weight: "vital" },
    ...weighted("field", from[2] === to[2] ? [] : [`  ${to[2]}`]),
  ];
}

/** A build pins each image, so images are found by their digests, also in patches. */
function newImages(value: Json | undefined): ChangeLine[] {
  const imagesIn = (part: Json | undefined): string[] =>
    typeof part === "string"
      ? (PINNED_IMAGE.exec(part)?.slice(1, 2) ?? [])
      : Object.values(part ?? {}).flatMap(imagesIn);
  return [...new Set(imagesIn(value))].map((image) => ({ text: `image ${image}`, weight: "vital" }));
}

/** More people may read a plan than the repository, so it shows no value of any Secret. */
function withoutSecrets(object: JsonObject): { open: JsonObject; secrets: Map<string, Json> } {
  const secrets = new Map<string, Json>();
  if (object["kind"] !== "Secret") return { open: object, secrets };
  const open = structuredClone(object);
  const take = (parent: JsonObject, path: readonly PropertyKey[], key: string): void => {
    const value = parent[key];
    // In a patch, null deletes the key.
    if (value === undefined || value === null) return;
    if (isJsonObject(value)) return Object.keys(value).forEach((each) => take(value, [...path, key], each));
    secrets.set(jsonPointer([...path, key]), value);
    delete parent[key];
  };
  for (const key of ["data", "stringData"]) take(open, [], key);
  for (const [index, operation] of objectsAt(open, "patch").entries()) take(operation, ["patch", index], "value");
  take(objectAt(objectAt(open, "metadata"), "annotations"), ["metadata", "annotations"], LAST_APPLIED);
  return { open, secrets };
}
