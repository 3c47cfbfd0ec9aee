import { FILE_MAX_BYTES } from "../../../shared/contract/documents/bundle-manifest.ts";
import { canonicalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { AppError } from "../../../shared/errors.ts";
import {
  formatRef,
  isJsonObject,
  type JsonObject,
  type KubeObject,
  objectAt,
  refOf,
} from "../../../shared/kubernetes/kube-object.ts";
import { parseKubeObject, verifyStoredFile } from "../../../shared/verify/bundle-file.ts";
import { readYamlAsKubectl } from "../../../shared/yaml/yaml-documents.ts";
import type { Quoting, YamlWarning } from "../../../shared/yaml/yaml-reader.ts";
import { withDetails } from "../../error-details.ts";

/** Says where the value at a JSON pointer comes from. */
interface SourceLocation {
  /** Returns the location as `file:line`. */
  where(pointer: string): string;
  /** Says how a string that contains `${` is quoted. */
  quotingOf?(pointer: string): Quoting | undefined;
}

/**
 * Describes a Helm hook that runs at each installation and upgrade, before or after the other
 * objects.
 */
export interface Hook {
  when: "pre" | "post";
  weight: number;
}

/** Holds one object of a bundle as a JSON file, with its location in the source. */
export interface ObjectFile extends SourceLocation {
  /** The path is relative to the bundle's `files/`. */
  path: string;
  bytes: Uint8Array;
  object: KubeObject;
  /** Names the Helm release, if a chart made the object. */
  release?: string;
  hook?: Hook;
}

/** Returns `file:line`, followed by the object and the pointer. */
export function locationIn({ object, where }: ObjectFile, pointer: string): string {
  const name = formatRef(refOf(object));
  const location = where(pointer);
  return location.includes(name) ? location : `${location} ${name} ${pointer}`.trimEnd();
}

export interface ParsedManifests {
  files: ObjectFile[];
  /** Each error names its file and line. */
  faults: AppError[];
  /** Lists the values that kubectl and YAML 1.2 read differently. */
  warnings: YamlWarning[];
}

interface SourceObject extends SourceLocation {
  value: JsonObject;
}

/** Returns the part of an object's file name that follows its number. */
export function fileTitle({ kind, metadata }: KubeObject): string {
  return `${kind}-${metadata.name}`
    .toLowerCase()
    .replaceAll(/[^a-z0-9.-]/g, "-")
    .slice(0, 200);
}

/** Makes one JSON file of each object, in the order of the files. Reads YAML as kubectl does. */
export function readManifests(files: readonly { path: string; text: string }[]): ParsedManifests {
  const warnings: YamlWarning[] = [];
  const faults: AppError[] = [];
  /** One error must not hide the errors of later documents. */
  const collectErrors = <T>(read: () => T[]): T[] => {
    try {
      return read();
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      faults.push(error);
      return [];
    }
  };
  const objects = files.flatMap(({ path, text }) => {
    const documents = collectErrors(() => {
      const yaml = readWithoutQuotingSecrets(text, path);
      warnings.push(...yaml.warnings.filter((warning) => !isFileMode(warning, text)));
      return yaml.documents;
    });
    return documents.flatMap(({ value, lineOf, quotingOf }) => {
      const where = (pointer: string) => `${path}:${lineOf(pointer)}`;
      // In JSON every string has quotes, so the quoting says nothing.
      return collectErrors(() => objectsOf(value, path.endsWith(".json") ? { where } : { where, quotingOf }));
    });
  });
  const digits = Math.max(2, String(objects.length - 1).length);
  const built = objects.flatMap(({ value, ...source }, index) =>
    collectErrors(() => {
      requireIdentity(value, source.where);
      const bytes = Buffer.from(canonicalJson(value));
      const object = parseManifestObject(bytes, source.where(""));
      const path = `${String(index).padStart(digits, "0")}-${fileTitle(object)}.json`;
      return [{ path, bytes, object, ...source }];
    }),
  );
  return { files: built, faults, warnings };
}

/** Kubernetes' own manual writes the mode of a volume's files in octal, as kubectl reads it. */
function isFileMode({ where, text }: YamlWarning, yaml: string): boolean {
  if (!/^0[0-7]{3}$/.test(text)) return false;
  const lines = yaml.split("\n");
  const at = Number(where.split(":").at(-1)) - 1;
  const hasKey = (key: string): boolean => lines[at]?.includes(`${key}: ${text}`) === true;
  // An item of a volume has its `mode` next to its `path`.
  return hasKey("defaultMode") || (hasKey("mode") && /\bpath:/.test(lines.slice(Math.max(0, at - 2), at + 3).join()));
}

/** A pipeline posts errors and warnings as a comment, so they must not quote a Secret's value. */
function readWithoutQuotingSecrets(text: string, path: string): ReturnType<typeof readYamlAsKubectl> {
  const isInSecret = ({ where }: { where?: string | undefined }): boolean => {
    const [lines, at] = [text.split("\n"), Number(where?.split(":").at(-1))];
    const [above, below] = [lines.slice(0, at), lines.slice(at)].map((part) => part.join("\n").split(/^---/m));
    return /\bkind"?: *["']?Secret\b/.test(`${above?.at(-1)}\n${below?.[0]}`);
  };
  try {
    const yaml = readYamlAsKubectl(text, path);
    // A value of a Secret that is not text is an error anyway.
    return { ...yaml, warnings: yaml.warnings.filter((warning) => !isInSecret(warning)) };
  } catch (error) {
    if (!(error instanceof AppError) || error.subcode !== "quotes-input" || !isInSecret(error)) throw error;
    throw withDetails(error, { message: "YAML does not read this value as text", fix: "put it in quotes" });
  }
}

export function formatYamlWarning({ where, text, asKubectl, asYaml12 }: YamlWarning): string {
  return `${where}: \`${text}\` means ${asKubectl}, as for kubectl, but ${asYaml12} in YAML 1.2; put it in quotes if it is text`;
}

/**
 * Returns the objects of a document. Like kubectl, it treats every object with `items` as a list.
 */
function objectsOf(value: unknown, source: SourceLocation): SourceObject[] {
  const { where, quotingOf } = source;
  if (!isJsonObject(value)) {
    throw new AppError("malformed", `expected a Kubernetes object, not ${typeOf(value)}`, {
      where: where(""),
      subcode: "no-object",
      fix: "write apiVersion, kind and metadata; separate documents with a line `---`",
    });
  }
  const { items } = value;
  if (items === undefined) return [{ value, ...source }];
  if (items !== null && !Array.isArray(items)) {
    throw new AppError("malformed", "`items` must be a list", { where: where("/items") });
  }
  return (items ?? []).map((item, index) => {
    const at = (pointer: string) => where(`/items/${index}${pointer}`);
    if (!isJsonObject(item)) {
      throw new AppError("malformed", `expected a Kubernetes object, not ${typeOf(item)}`, {
        where: at(""),
        subcode: "no-object",
      });
    }
    if (item["items"] !== undefined) {
      throw new AppError("unsupported", "a list inside a list is not supported", { where: at("") });
    }
    const quoted = (pointer: string) => quotingOf?.(`/items/${index}${pointer}`);
    return { value: withItemKind(item, value), where: at, quotingOf: quoted };
  });
}

/** An item of a `ConfigMapList` may leave out its kind. */
function withItemKind(item: JsonObject, { apiVersion, kind }: JsonObject): JsonObject {
  if (item["kind"] !== undefined || typeof kind !== "string" || !/.List$/.test(kind)) return item;
  return { ...item, kind: kind.slice(0, -"List".length), ...(apiVersion !== undefined && { apiVersion }) };
}

/** Throws `malformed` if apiVersion, kind or name is missing. */
function requireIdentity(value: JsonObject, where: SourceLocation["where"]): void {
  const { name, generateName } = objectAt(value, "metadata");
  const required = { "/apiVersion": value["apiVersion"], "/kind": value["kind"], "/metadata/name": name };
  const invalid = Object.entries(required).find(([, field]) => typeof field !== "string");
  if (invalid === undefined) return;
  const [pointer, field] = invalid;
  const key = pointer.slice(1).replace("/", ".");
  const refuse = (problem: string, fix: string) => {
    return new AppError("malformed", `not a Kubernetes object: ${key} ${problem}`, {
      where: where(pointer),
      fix,
      subcode: "no-object",
    });
  };
  if (field !== undefined && field !== null) throw refuse(`must be text, not ${typeOf(field)}`, "put it in quotes");
  const isGenerated = pointer === "/metadata/name" && generateName !== undefined;
  throw refuse(
    "is missing",
    isGenerated ? "replace generateName by name, so that all sites have the same object" : "add it",
  );
}

function typeOf(value: unknown): string {
  if (Array.isArray(value)) return "a list";
  return value === null ? "null" : `a ${typeof value}`;
}

function parseManifestObject(bytes: Uint8Array, where: string): KubeObject {
  if (bytes.byteLength > FILE_MAX_BYTES) {
    throw new AppError("too-large", `an object of ${bytes.byteLength} bytes, at most ${FILE_MAX_BYTES}`, { where });
  }
  try {
    return parseKubeObject(verifyStoredFile(sha256Hex(bytes), bytes), "");
  } catch (error) {
    throw withDetails(error, { where });
  }
}
