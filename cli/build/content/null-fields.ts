import { canonicalJson, equalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { isCustomKind } from "../../../shared/kubernetes/health-checked-kinds.ts";
import {
  isJsonObject,
  type Json,
  type JsonObject,
  type KubeObject,
  objectAt,
} from "../../../shared/kubernetes/kube-object.ts";
import { definedKinds } from "../schema/custom-kinds.ts";
import type { ObjectFile } from "./manifests.ts";

/** Flux and Argo CD keep a chart's values in these fields, where null deletes a default. */
const HELM_VALUES = new Set(["values", "valuesObject"]);

/**
 * Removes the null fields of custom resources. `kubectl apply` and `helm install` drop them too,
 * but they make server-side apply fail. A null stays if the bundle's definition of the kind accepts
 * it.
 */
export function dropNullFields(files: readonly ObjectFile[]): ObjectFile[] {
  const kinds = files.flatMap(({ object }) => definedKinds(object));
  const schemas = new Map(kinds.map(({ name, openApiSchema }) => [name, openApiSchema]));
  return files.map((file) => {
    const { apiVersion, kind } = file.object;
    if (!isCustomKind(apiVersion)) return file;
    const object = withoutNulls(file.object, schemas.get(`${apiVersion} ${kind}`)) as KubeObject;
    return equalJson(object, file.object) ? file : { ...file, object, bytes: Buffer.from(canonicalJson(object)) };
  });
}

/** `schema` is undefined if the definition is not known. */
function withoutNulls(value: Json, schema: JsonObject | undefined): Json {
  if (Array.isArray(value)) return value.map((item) => withoutNulls(item, schema && objectAt(schema, "items")));
  if (!isJsonObject(value)) return value;
  const entries = Object.entries(value).flatMap(([key, item]): [string, Json][] => {
    const field = schema && (objectAt(schema, "properties")[key] ?? schema["additionalProperties"]);
    const known = isJsonObject(field) ? field : undefined;
    if (schema !== undefined && known === undefined) return [[key, item]];
    if (item === null) return known?.["nullable"] === true ? [[key, item]] : [];
    return [[key, schema === undefined && HELM_VALUES.has(key) ? item : withoutNulls(item, known)]];
  });
  return Object.fromEntries(entries);
}
