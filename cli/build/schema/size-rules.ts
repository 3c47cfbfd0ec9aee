import { groupKindOf, type JsonObject, type KubeObject, objectAt } from "../../../shared/kubernetes/kube-object.ts";
import type { SchemaError } from "./schema-errors.ts";

const DATA_MAX_BYTES = 1024 * 1024;
const ANNOTATIONS_MAX_BYTES = 256 * 1024;

/** Finds what is too large for every API server. The schemas do not have these limits. */
export function sizeErrors(object: KubeObject): SchemaError[] {
  const annotations = Object.entries(objectAt(object.metadata, "annotations")).flat().join("");
  const parts = [
    { path: "", name: "data", size: dataBytes(object), limit: DATA_MAX_BYTES },
    {
      path: "/metadata/annotations",
      name: "annotations",
      size: Buffer.byteLength(annotations),
      limit: ANNOTATIONS_MAX_BYTES,
    },
  ];
  return parts
    .filter(({ size, limit }) => size > limit)
    .map(({ path, name, size, limit }) => ({
      path,
      what: `the ${object.kind} has ${size} bytes of ${name}, and Kubernetes accepts at most ${limit}`,
      fix: "split the content among several objects, or put it into an image",
    }));
}

/** Kubernetes counts the decoded values, without their keys. */
function dataBytes(object: KubeObject): number {
  const kind = groupKindOf(object);
  if (kind !== "ConfigMap" && kind !== "Secret") return 0;
  const [text, binary] = kind === "Secret" ? ["stringData", "data"] : ["data", "binaryData"];
  const sizes = (values: JsonObject, encoding: BufferEncoding): [string, number][] =>
    Object.entries(values).map(([key, value]) => [key, Buffer.from(String(value), encoding).length]);
  const byKey = new Map([...sizes(objectAt(object, binary), "base64"), ...sizes(objectAt(object, text), "utf8")]);
  return [...byKey.values()].reduce((sum, size) => sum + size, 0);
}
