import { stringifySorted } from "../../../shared/contract/documents/canonical-json.ts";
import {
  isJsonObject,
  type Json,
  type JsonObject,
  type KubeObject,
  objectAt,
  objectsAt,
} from "../../../shared/kubernetes/kube-object.ts";

/**
 * OpenAPI schemas by `apiVersion kind`. The value is null if the CRD has no schema for that
 * version.
 */
export type CrdSchemas = ReadonlyMap<string, JsonObject | null>;

export function crdSchemasOf(objects: readonly KubeObject[]): CrdSchemas {
  const schemas = new Map<string, JsonObject | null>();
  for (const object of objects.filter(({ kind }) => kind === "CustomResourceDefinition")) {
    const spec = objectAt(object, "spec");
    const kind = String(objectAt(spec, "names")["kind"]);
    for (const version of objectsAt(spec, "versions")) {
      if (version["served"] !== true) continue;
      const schema = objectAt(version, "schema")["openAPIV3Schema"];
      schemas.set(`${String(spec["group"])}/${String(version["name"])} ${kind}`, isJsonObject(schema) ? schema : null);
    }
  }
  return schemas;
}

/**
 * Returns the first reason why an API server would refuse this custom resource, or null. Checks
 * types, required fields, enums and unknown fields, and leaves bounds, patterns, `oneOf` and CEL
 * rules to the server. The text contains no value of the object.
 */
export function schemaProblem(object: KubeObject, schema: JsonObject | null): string | null {
  if (schema === null) return null;
  const content = Object.fromEntries(Object.entries(object).filter(([key]) => !COMMON_FIELDS.has(key)));
  const required = Array.isArray(schema["required"]) ? schema["required"] : [];
  return problem(content, { ...schema, required: required.filter((key) => !COMMON_FIELDS.has(String(key))) }, "");
}

/** The server checks these fields in the same way for all kinds. */
const COMMON_FIELDS = new Set(["apiVersion", "kind", "metadata"]);

function problem(value: Json, schema: JsonObject, path: string): string | null {
  const at = path === "" ? "/" : path;
  if (value === null) return schema["nullable"] === true || "default" in schema ? null : `${at} may not be null`;
  const type = schema["type"];
  if (schema["x-kubernetes-int-or-string"] === true) {
    return typeof value === "string" || Number.isInteger(value) ? null : `${at} must be an integer or a string`;
  }
  if (typeof type === "string" && !isOfType(type, value)) return `${at} must be of type ${type}`;
  const allowed = schema["enum"];
  if (Array.isArray(allowed) && !allowed.some((option) => stringifySorted(option) === stringifySorted(value))) {
    return `${at} must be one of ${stringifySorted(allowed).slice(0, 100)}`;
  }
  if (Array.isArray(value)) return problemInList(value, schema, path);
  return isJsonObject(value) ? problemInMap(value, schema, path) : null;
}

function problemInList(list: Json[], schema: JsonObject, path: string): string | null {
  const items = schema["items"];
  if (!isJsonObject(items)) return null;
  for (const [index, item] of list.entries()) {
    const found = problem(item, items, `${path}/${index}`);
    if (found !== null) return found;
  }
  return null;
}

function problemInMap(map: JsonObject, schema: JsonObject, path: string): string | null {
  const properties = objectAt(schema, "properties");
  const { required, additionalProperties } = schema;
  for (const key of Array.isArray(required) ? required.map(String) : []) {
    // A required field with a default may be missing, because the server fills in defaults first.
    if (!Object.hasOwn(map, key) && !("default" in objectAt(properties, key))) return `${path}/${key} is required`;
  }
  const keepsAll = schema["x-kubernetes-preserve-unknown-fields"] === true || additionalProperties === true;
  for (const [key, value] of Object.entries(map)) {
    const known = Object.hasOwn(properties, key) ? properties[key] : additionalProperties;
    if (isJsonObject(known)) {
      const found = problem(value, known, `${path}/${key}`);
      if (found !== null) return found;
    } else if (!keepsAll && !(schema["x-kubernetes-embedded-resource"] === true && COMMON_FIELDS.has(key))) {
      return `${path}/${key} is not in the schema`;
    }
  }
  return null;
}

function isOfType(type: string, value: Json): boolean {
  switch (type) {
    case "object":
      return isJsonObject(value);
    case "array":
      return Array.isArray(value);
    case "integer":
      return Number.isInteger(value);
    default:
      return typeof value === type;
  }
}
