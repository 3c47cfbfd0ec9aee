import { brotliDecompressSync } from "node:zlib";
import { Ajv, type ValidateFunction } from "ajv";
import { isBuiltInGroup } from "../../../shared/kubernetes/built-in-groups.ts";
import { groupKindOf, isSecret, type KubeObject, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { type CustomKind, customKinds } from "./custom-kinds.ts";
import { nameRuleFor, TEXT_RULES } from "./formats.ts";
import { PACKED_SCHEMAS } from "./kube-schemas.ts";
import { duplicateEntries, type ListKeys, type SchemaError, schemaErrors } from "./schema-errors.ts";
import { sizeErrors } from "./size-rules.ts";
import { workloadErrors } from "./workload-rules.ts";

interface KubeSchemas {
  /** These are the oldest and the newest supported Kubernetes release. */
  releases: [string, string];
  /**
   * The keys are names such as `apps/v1 Deployment`. `only` is set if just one of the two releases
   * has the kind.
   */
  kinds: Readonly<Record<string, { type: string; namespaced: boolean; only?: string }>>;
  $defs: Readonly<Record<string, SchemaPart>>;
}

const SCHEMAS = JSON.parse(brotliDecompressSync(Buffer.from(PACKED_SCHEMAS, "base64")).toString()) as KubeSchemas;

const isInt32 = (value: number) => Math.abs(value + 0.5) < 2 ** 31;

const ajv = new Ajv({
  // Each validator runs only a few times, so optimizing its code costs more than it saves.
  code: { optimize: false },
  allErrors: true,
  verbose: true,
  strict: false,
  validateSchema: false,
  useDefaults: true,
});
for (const [name, { fits }] of Object.entries(TEXT_RULES)) ajv.addFormat(name, fits);
ajv.addFormat("int32", { type: "number", validate: isInt32 });
ajv.addKeyword({
  keyword: "listKeys",
  type: "array",
  validate: (keys: ListKeys, list: Parameters<typeof duplicateEntries>[0]) => duplicateEntries(list, keys).length === 0,
});
ajv.addKeyword({ keyword: "only", validate: (_release: string, value: unknown) => value === null });
ajv.addSchema({ $id: "kubernetes", $defs: SCHEMAS.$defs });

/**
 * Caches the validators by type or definition, because compiling a schema takes longer than
 * checking an object.
 */
const compiled = new Map<string | CustomKind, ValidateFunction>();

function compile(of: string | CustomKind, schema: object): ValidateFunction {
  const validate = compiled.get(of) ?? ajv.compile(schema);
  compiled.set(of, validate);
  return validate;
}

/**
 * Checks objects against the schemas of all supported Kubernetes releases, and against the
 * CustomResourceDefinitions of the bundle.
 */
export class Validator {
  readonly #custom: ReadonlyMap<string, CustomKind>;

  constructor(objects: readonly KubeObject[]) {
    this.#custom = customKinds(objects);
  }

  /** Returns errors if no supported release accepts the object, and warnings if only some do. */
  check(object: KubeObject): SchemaError[] {
    const name = `${object.apiVersion} ${object.kind}`;
    const [builtIn, custom] = [SCHEMAS.kinds[name], this.#custom.get(name)];
    const unknown = builtIn === undefined && custom === undefined ? this.#unknown(object) : [];
    const rule = nameRuleFor(groupKindOf(object), builtIn !== undefined || custom !== undefined);
    const schema = builtIn === undefined ? (custom?.schema ?? ONLY_METADATA) : refTo(builtIn.type);
    const validate = compile(builtIn?.type ?? custom ?? "", schema);
    return [
      ...unknown,
      ...this.#onlyIn(builtIn?.only),
      ...this.#serviceName(object),
      ...(TEXT_RULES[rule]?.fits(object.metadata.name) === false ? [nameError(object, rule)] : []),
      ...((builtIn ?? custom)?.namespaced === true && refOf(object).namespace === "" ? [missingNamespace(object)] : []),
      ...this.#run(validate, object, custom !== undefined),
      ...workloadErrors(object),
      ...sizeErrors(object),
    ];
  }

  /** Returns the type of a field, "any" if it has several types, or undefined if it is unknown. */
  typeAt(apiVersion: string, kind: string, path: readonly PropertyKey[]): string | undefined {
    const name = `${apiVersion} ${kind}`;
    const type = SCHEMAS.kinds[name]?.type;
    let at: SchemaPart | undefined = type === undefined ? this.#custom.get(name)?.schema : refTo(type);
    for (const key of path) {
      const { properties, additionalProperties, items }: SchemaPart = this.#resolved(at);
      at = items ?? properties?.[String(key)] ?? additionalProperties;
      if (typeof at !== "object") return undefined;
    }
    const { type: found } = this.#resolved(at);
    return Array.isArray(found) ? "any" : found;
  }

  #resolved(part: SchemaPart = {}): SchemaPart {
    return part.$ref === undefined ? part : (SCHEMAS.$defs[part.$ref.split("/").at(-1) ?? ""] ?? {});
  }

  #run(validate: ValidateFunction, object: KubeObject, hasDefaults: boolean): SchemaError[] {
    const copy = hasDefaults ? structuredClone(object) : object;
    // As in the API server, defaults are added before validation. The first run adds them.
    if (hasDefaults) validate(copy);
    return validate(copy) ? [] : schemaErrors(validate.errors ?? [], SCHEMAS.releases, isSecret(object));
  }

  #onlyIn(only: string | undefined): SchemaError[] {
    if (only === undefined) return [];
    const without = SCHEMAS.releases.find((release) => release !== only) ?? "";
    return [{ path: "/apiVersion", what: `Kubernetes ${without} does not have this kind`, isWarning: true }];
  }

  /** Old releases refuse a Service whose name begins with a digit. */
  #serviceName(object: KubeObject): SchemaError[] {
    if (groupKindOf(object) !== "Service" || !/^\d/.test(object.metadata.name)) return [];
    const what = `Kubernetes ${SCHEMAS.releases[0]} requires a letter at the start of a Service name`;
    return [{ path: "/metadata/name", what, isWarning: true }];
  }

  /**
   * An unknown beta version is only a warning, because a release between the oldest and the newest
   * may have it.
   */
  #unknown({ apiVersion, kind }: KubeObject): SchemaError[] {
    if (!isBuiltInGroup(apiVersion.includes("/") ? (apiVersion.split("/")[0] ?? "") : "")) return [];
    const [oldest, newest] = SCHEMAS.releases;
    const what = `no Kubernetes from ${oldest} to ${newest} has ${apiVersion} ${kind}`;
    const stable = Object.entries(SCHEMAS.kinds).findLast(
      ([name, { only }]) => only === undefined && name.endsWith(` ${kind}`) && !/alpha|beta/.test(name),
    );
    if (stable !== undefined)
      return [{ path: "/apiVersion", what, fix: `write apiVersion: ${stable[0].split(" ")[0]}` }];
    if (!/alpha|beta/.test(apiVersion)) return [{ path: "/apiVersion", what }];
    const between = `neither Kubernetes ${oldest} nor ${newest} has ${apiVersion} ${kind}`;
    return [{ path: "/apiVersion", what: between, isWarning: true }];
  }
}

interface SchemaPart {
  $ref?: string;
  type?: string | string[];
  properties?: Readonly<Record<string, SchemaPart>>;
  additionalProperties?: SchemaPart;
  items?: SchemaPart;
}

const ONLY_METADATA = { type: "object", properties: { metadata: refTo("meta.v1.ObjectMeta") } };

function refTo(type: string): object {
  return { $ref: `kubernetes#/$defs/${type}` };
}

function nameError({ metadata: { name } }: KubeObject, rule: string): SchemaError {
  return { path: "/metadata/name", what: `the name \`${name}\` must be ${TEXT_RULES[rule]?.description}` };
}

function missingNamespace({ kind }: KubeObject): SchemaError {
  return {
    path: "/metadata",
    what: `a ${kind} needs a namespace`,
    fix: "add metadata.namespace",
  };
}
