import {
  groupKindOf,
  isJsonObject,
  type Json,
  type JsonObject,
  type KubeObject,
  objectAt,
  objectsAt,
} from "../../../shared/kubernetes/kube-object.ts";

/** Describes a kind that one of the bundle's CustomResourceDefinitions defines. */
export interface CustomKind {
  namespaced: boolean;
  /** This is the JSON Schema of the kind's objects. */
  schema: object;
}

/** Returns the kinds that these objects define, under names such as `example.com/v1 Till`. */
export function customKinds(objects: readonly KubeObject[]): Map<string, CustomKind> {
  return new Map(
    objects
      .flatMap(definedKinds)
      .map(({ name, namespaced, openApiSchema }) => [name, { namespaced, schema: rootSchema(openApiSchema) }]),
  );
}

/**
 * Returns one kind for each version of a CustomResourceDefinition, and none for any other object.
 */
export function definedKinds(object: KubeObject): { name: string; namespaced: boolean; openApiSchema: JsonObject }[] {
  if (groupKindOf(object) !== "CustomResourceDefinition.apiextensions.k8s.io") return [];
  const spec = objectAt(object, "spec");
  return objectsAt(spec, "versions").map((version) => ({
    name: `${String(spec["group"])}/${String(version["name"])} ${String(objectAt(spec, "names")["kind"])}`,
    namespaced: spec["scope"] === "Namespaced",
    openApiSchema: objectAt(objectAt(version, "schema"), "openAPIV3Schema"),
  }));
}

function rootSchema(openApiSchema: JsonObject): object {
  const schema = fieldSchema(openApiSchema) as { properties?: object };
  const own = { apiVersion: {}, kind: {}, metadata: { $ref: "kubernetes#/$defs/meta.v1.ObjectMeta" }, status: {} };
  return { ...schema, properties: { ...schema.properties, ...own } };
}

/** Converts the schema of a field. An API server refuses fields that the schema does not list. */
function fieldSchema(schema: JsonObject): object {
  const isFree = schema["x-kubernetes-preserve-unknown-fields"] === true;
  const isEmbedded = schema["x-kubernetes-embedded-resource"] === true;
  const hasFields = isJsonObject(schema["properties"]);
  const below = nestedSchemas(schema, fieldSchema);
  const embedded = isEmbedded ? { properties: { apiVersion: {}, kind: {}, metadata: {}, ...below.properties } } : {};
  return {
    ...valueRules(schema),
    ...below,
    ...embedded,
    ...(schema["x-kubernetes-int-or-string"] === true && { type: ["integer", "string"] }),
    ...(schema["default"] !== undefined && { default: schema["default"] }),
    ...(hasFields && !isFree && schema["additionalProperties"] === undefined && { additionalProperties: false }),
    ...listKeysOf(schema),
  };
}

/** Converts a schema below `allOf`, `anyOf`, `oneOf` or `not`, which need not list all fields. */
function valueSchema(schema: JsonObject): object {
  return { ...valueRules(schema), ...nestedSchemas(schema, valueSchema) };
}

interface NestedSchemas {
  properties?: object;
  additionalProperties?: object;
  items?: object;
}

function nestedSchemas(schema: JsonObject, convert: (schema: JsonObject) => object): NestedSchemas {
  const { properties, additionalProperties, items } = schema;
  return {
    ...(isJsonObject(properties) && {
      properties: Object.fromEntries(
        Object.entries(properties).map(([key, property]) => [key, isJsonObject(property) ? convert(property) : {}]),
      ),
    }),
    ...(isJsonObject(additionalProperties) && { additionalProperties: convert(additionalProperties) }),
    ...(isJsonObject(items) && { items: convert(items) }),
  };
}

const COPIED_KEYWORDS = [
  "type",
  "enum",
  "required",
  "minimum",
  "maximum",
  "multipleOf",
  "minLength",
  "maxLength",
  "minItems",
  "maxItems",
  "minProperties",
  "maxProperties",
];

function valueRules(schema: JsonObject): object {
  const copied = COPIED_KEYWORDS.flatMap((key): [string, Json][] =>
    schema[key] === undefined ? [] : [[key, schema[key]]],
  );
  const combined = ["allOf", "anyOf", "oneOf"].flatMap((key): [string, object][] => {
    const forms = objectsAt(schema, key).map(valueSchema);
    return forms.length === 0 ? [] : [[key, forms]];
  });
  const { pattern, not } = schema;
  return {
    ...Object.fromEntries([...copied, ...combined]),
    ...(isJsonObject(not) && { not: valueSchema(not) }),
    ...(typeof pattern === "string" && isJavaScriptPattern(pattern) && { pattern }),
    // In JSON Schema an exclusive limit is a number. In a CustomResourceDefinition it is a boolean
    // that modifies `minimum` or `maximum`.
    ...(schema["exclusiveMinimum"] === true && { exclusiveMinimum: schema["minimum"] }),
    ...(schema["exclusiveMaximum"] === true && { exclusiveMaximum: schema["maximum"] }),
  };
}

/** Returns false if JavaScript could read the pattern differently than Go. */
function isJavaScriptPattern(pattern: string): boolean {
  try {
    return new RegExp(pattern, "u").unicode;
  } catch {
    return false;
  }
}

function listKeysOf(schema: JsonObject): object {
  const type = schema["x-kubernetes-list-type"];
  if (type === "set") return { listKeys: {} };
  const keys = schema["x-kubernetes-list-map-keys"];
  if (type !== "map" || !Array.isArray(keys)) return {};
  const fields = objectAt(objectAt(schema, "items"), "properties");
  return {
    listKeys: Object.fromEntries(keys.map((key) => [String(key), objectAt(fields, String(key))["default"] ?? null])),
  };
}
