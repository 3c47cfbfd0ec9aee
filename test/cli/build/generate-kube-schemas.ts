import { globSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { brotliCompressSync, constants } from "node:zlib";

/**
 * Writes `cli/build/schema/kube-schemas.ts` from the OpenAPI documents of the oldest and the
 * newest Kubernetes that we support:
 *
 *    go mod download k8s.io/kubernetes@v1.30.14 k8s.io/kubernetes@v1.37.3 k8s.io/api@v0.30.14 k8s.io/api@v0.37.3
 *    node test/cli/build/generate-kube-schemas.ts "$(go env GOMODCACHE)"/k8s.io/kubernetes@v1.{30.14,37.3}
 *
 * The result has fields, types, required fields and list keys. Allowed values come from the Go
 * types in `k8s.io/api`, and rules for names from `k8s.io/kubernetes/pkg/apis`. Descriptions and
 * `status` are left out.
 */
interface Schema {
  $ref?: string;
  allOf?: Schema[];
  oneOf?: Schema[];
  type?: string;
  format?: string;
  default?: unknown;
  items?: Schema;
  additionalProperties?: Schema;
  properties?: Record<string, Schema>;
  required?: string[];
  "x-kubernetes-list-type"?: string;
  "x-kubernetes-list-map-keys"?: string[];
  "x-kubernetes-patch-strategy"?: string;
  "x-kubernetes-patch-merge-key"?: string;
}

interface Operation {
  "x-kubernetes-action"?: string;
  "x-kubernetes-group-version-kind"?: { group: string; version: string; kind: string };
  requestBody?: { content: Record<string, { schema: Schema }> };
}

interface Release {
  name: string;
  types: Map<string, Schema>;
  kinds: Map<string, { type: string; namespaced: boolean }>;
  /**
   * The only values that a field may have, by `core.v1.Container.imagePullPolicy`; with `[]` behind
   * it those of entries.
   */
  values: Map<string, readonly string[]>;
}

/** Required by the documents, but not by the servers. */
const NOT_REQUIRED = new Set([
  "core.v1.HTTPHeader.value",
  "core.v1.Sysctl.value",
  "core.v1.SleepAction.seconds",
  "core.v1.LimitRangeSpec.limits",
  "core.v1.PreferredSchedulingTerm.preference",
  "core.v1.ISCSIVolumeSource.lun",
  "core.v1.ISCSIPersistentVolumeSource.lun",
  "storage.v1.CSIDriver.spec",
  "discovery.v1.EndpointSlice.endpoints",
]);

/** Required by the servers, but not by the documents. */
const REQUIRED: Readonly<Record<string, readonly string[]>> = { "core.v1.Container": ["image"] };

/** The only values of fields whose Go types do not tell them. */
const VALUES: Readonly<Record<string, readonly string[]>> = {
  "meta.v1.LabelSelectorRequirement.operator": ["In", "NotIn", "Exists", "DoesNotExist"],
  "networking.v1.HTTPIngressPath.pathType": ["Exact", "Prefix", "ImplementationSpecific"],
  "autoscaling.v2.MetricSpec.type": ["ContainerResource", "External", "Object", "Pods", "Resource"],
  "rbac.v1.RoleRef.kind": ["Role", "ClusterRole"],
  "rbac.v1.Subject.kind": ["ServiceAccount", "User", "Group"],
};

/** What a field must be, by type and name: of a map, `keys` and `values` apart. */
const NAMES: Readonly<Record<string, string | { keys?: string; values?: string }>> = {
  "meta.v1.ObjectMeta.namespace": "dns-label",
  "meta.v1.ObjectMeta.labels": { keys: "label-key", values: "label-value" },
  "meta.v1.ObjectMeta.annotations": { keys: "annotation-key" },
  "meta.v1.LabelSelector.matchLabels": { keys: "label-key", values: "label-value" },
  "core.v1.ServiceSpec.selector": { keys: "label-key", values: "label-value" },
  "core.v1.PodSpec.nodeSelector": { keys: "label-key", values: "label-value" },
  "core.v1.Container.name": "dns-label",
  "core.v1.Volume.name": "dns-label",
  "core.v1.ServicePort.name": "dns-label",
  "core.v1.ContainerPort.name": "port-name",
  "core.v1.EnvVar.name": "variable-name",
  "core.v1.ConfigMap.data": { keys: "file-name" },
  "core.v1.ConfigMap.binaryData": { keys: "file-name" },
  "core.v1.Secret.data": { keys: "file-name" },
  "core.v1.Secret.stringData": { keys: "file-name" },
};

function read(module: string): Release {
  const folder = join(module, "api/openapi-spec/v3");
  const types = new Map<string, Schema>();
  const kinds: Release["kinds"] = new Map();
  for (const file of readdirSync(folder)) {
    const document = JSON.parse(readFileSync(join(folder, file), "utf8")) as {
      components?: { schemas?: Record<string, Schema> };
      paths?: Record<string, Record<string, Operation>>;
    };
    for (const [name, schema] of Object.entries(document.components?.schemas ?? {})) types.set(short(name), schema);
    for (const [path, { post, patch }] of Object.entries(document.paths ?? {})) {
      // What can be created in a collection has the body as its own type; a `patch` of that path
      // follows with `/{name}`.
      const kind = post?.["x-kubernetes-group-version-kind"];
      const body = Object.values(post?.requestBody?.content ?? {})[0]?.schema.$ref;
      const item = document.paths?.[`${path}/{name}`];
      if (kind === undefined || body === undefined || patch !== undefined || item?.["patch"] === undefined) continue;
      const apiVersion = kind.group === "" ? kind.version : `${kind.group}/${kind.version}`;
      kinds.set(`${apiVersion} ${kind.kind}`, { type: short(body), namespaced: path.includes("/{namespace}/") });
    }
  }
  const name = /@v(\d+\.\d+)/.exec(module)?.[1];
  if (name === undefined) throw new Error(`${module} is no module k8s.io/kubernetes@v...`);
  return { name, types, kinds, values: readValues(module.replace("/kubernetes@v1.", "/api@v0.")) };
}

/** Of Go types that are marked `+enum`, and the fields that have them. */
function readValues(module: string): Release["values"] {
  const texts = new Map(
    globSync("*/v*/types.go", { cwd: module }).map((file) => [
      file.split("/").slice(0, 2).join("."),
      readFileSync(join(module, file), "utf8"),
    ]),
  );
  const allowed = new Map<string, string[]>();
  for (const [group, text] of texts) {
    for (const [, type = ""] of text.matchAll(/^\/\/ \+enum\n(?:\/\/.*\n)*type (\w+) string$/gm)) {
      const constants = text.matchAll(new RegExp(`^\\s+\\w+\\s+${type}\\s+= "(.*)"`, "gm"));
      allowed.set(
        `${group}.${type}`,
        [...constants].map(([, value = ""]) => value),
      );
    }
  }
  const values: Release["values"] = new Map();
  for (const [group, text] of texts) {
    for (const [, struct = "", body = ""] of text.matchAll(/^type (\w+) struct \{\n(.*?)^\}/gms)) {
      for (const [, list = "", type = "", field = ""] of body.matchAll(
        /^\s+\w+\s+(\[\])?\*?([\w.]+)\s+`json:"(\w+)/gm,
      )) {
        const found = allowed.get(`${group}.${type}`) ?? allowed.get(`core.v1.${type.replace(/^(?:core)?v1\./, "")}`);
        if (found !== undefined) values.set(`${group}.${struct}.${field}${list}`, found);
      }
    }
  }
  return values;
}

/** `core.v1.Container` of `#/components/schemas/io.k8s.api.core.v1.Container`. */
function short(name: string): string {
  return name
    .replace("#/components/schemas/", "")
    .replace(/^io\.k8s\.(?:api|[\w-]+\.pkg\.apis|apimachinery\.pkg)\./, "")
    .replace(/^apis\.meta\./, "meta.");
}

const [older = "", newer = ""] = process.argv.slice(2);
const [oldest, newest] = [read(older), read(newer)];
const types = new Map<string, object>();

/** In which release alone something is; undefined for what both have. */
function only(has: (release: Release) => boolean): { only?: string } {
  if (has(oldest) && has(newest)) return {};
  return { only: has(newest) ? newest.name : oldest.name };
}

/** The name of a type that is written out with all that it leads to. */
function reach(name: string): string {
  if (types.has(name)) return name;
  types.set(name, {});
  const [before, now] = [oldest.types.get(name), newest.types.get(name)];
  const fields = { ...before?.properties, ...now?.properties };
  const isObject = [...newest.kinds.values()].some(({ type }) => type === name) || "status" in fields;
  const properties = Object.fromEntries(
    Object.entries(fields).map(([field, schema]) => {
      if (field === "status" && isObject) return [field, {}];
      const isIn = (type: Schema | undefined) => type === undefined || type.properties?.[field] !== undefined;
      const since = before === undefined || now === undefined ? {} : only((release) => isIn(release.types.get(name)));
      return [field, { ...reduced(schema, `${name}.${field}`), ...since }];
    }),
  );
  const required = [...((now ?? before)?.required ?? []), ...(REQUIRED[name] ?? [])].filter((field) => {
    const isOurs = REQUIRED[name]?.includes(field) === true;
    const isAlways = isOurs || before === undefined || before.required?.includes(field) === true;
    return isAlways && fields[field]?.type !== "boolean" && !NOT_REQUIRED.has(`${name}.${field}`);
  });
  const plain = now ?? before ?? {};
  // An object without fields is one that takes any; a type without a type anything at all.
  const closed = { type: "object", properties, additionalProperties: false };
  const whole = Object.keys(fields).length === 0 ? reduced({ ...plain, properties: {} }, name) : closed;
  types.set(name, { ...whole, ...(required.length > 0 && { required }) });
  return name;
}

function reduced(schema: Schema, at: string): object {
  const target = schema.$ref ?? schema.allOf?.[0]?.$ref;
  if (target !== undefined) {
    const name = short(target);
    if (name === "api.resource.Quantity") return { type: ["string", "number"], format: "quantity" };
    if (name === "util.intstr.IntOrString") return { type: ["integer", "string"] };
    const type = newest.types.get(name) ?? oldest.types.get(name);
    return type?.properties === undefined ? reduced(type ?? {}, at) : { $ref: `#/$defs/${reach(name)}` };
  }
  const names = NAMES[at];
  if (schema.items !== undefined) {
    const listKeys = keysOf(schema);
    return { type: "array", items: reduced(schema.items, `${at}[]`), ...(listKeys !== undefined && { listKeys }) };
  }
  if (schema.additionalProperties !== undefined) {
    const { keys = undefined, values = undefined } = typeof names === "object" ? names : {};
    const values_ = {
      ...reduced(schema.additionalProperties, `${at}{}`),
      ...(values !== undefined && { format: values }),
    };
    return {
      type: "object",
      additionalProperties: values_,
      ...(keys !== undefined && { propertyNames: { format: keys } }),
    };
  }
  const format = typeof names === "string" ? names : schema.format;
  const values = VALUES[at] ?? [oldest, newest].flatMap((release) => release.values.get(at) ?? []);
  return {
    // An empty text counts as a field that is left out.
    ...(values.length > 0 && { enum: [...new Set([...values, ""])] }),
    ...(schema.type !== undefined && { type: schema.type }),
    ...(format !== undefined && format !== "double" && format !== "int64" && { format }),
  };
}

/**
 * The keys of a list, each with its default or null; `{}` for a set. undefined where an entry may
 * stand twice.
 */
function keysOf(schema: Schema): Record<string, unknown> | undefined {
  const type = schema["x-kubernetes-list-type"];
  const merge = schema["x-kubernetes-patch-strategy"]?.split(",").includes("merge") === true;
  const mergeKey = schema["x-kubernetes-patch-merge-key"];
  const keys = schema["x-kubernetes-list-map-keys"] ?? (mergeKey === undefined ? [] : [mergeKey]);
  if (type === "atomic" || (type === undefined && !merge)) return undefined;
  const item = short(schema.items?.$ref ?? schema.items?.allOf?.[0]?.$ref ?? "");
  const fields = newest.types.get(item)?.properties ?? oldest.types.get(item)?.properties ?? {};
  return Object.fromEntries(keys.map((key) => [key, fields[key]?.default ?? null]));
}

const kinds = Object.fromEntries(
  [...new Set([...oldest.kinds.keys(), ...newest.kinds.keys()])].toSorted().flatMap((name) => {
    const kind = newest.kinds.get(name) ?? oldest.kinds.get(name);
    if (kind === undefined) return [];
    return [[name, { ...kind, type: reach(kind.type), ...only(({ kinds }) => kinds.has(name)) }]];
  }),
);
const schemas = { releases: [oldest.name, newest.name], kinds, $defs: Object.fromEntries([...types].toSorted()) };
const packed = brotliCompressSync(JSON.stringify(schemas), {
  params: { [constants.BROTLI_PARAM_QUALITY]: 11, [constants.BROTLI_PARAM_LGWIN]: 24 },
});
writeFileSync(
  join(import.meta.dirname, "../../../cli/build/schema/kube-schemas.ts"),
  `/**
 * Made by \`test/cli/build/generate-kube-schemas.ts\` from the OpenAPI documents of Kubernetes ${oldest.name} and ${newest.name}
 * (Apache License 2.0): JSON, packed with Brotli.
 */
export const PACKED_SCHEMAS =
  "${packed.toString("base64")}";
`,
);
if (process.env["DUMP"]) writeFileSync(process.env["DUMP"], JSON.stringify(schemas, null, 1));
process.stdout.write(`${types.size} types, ${Object.keys(kinds).length} kinds, ${packed.byteLength} bytes packed\n`);
