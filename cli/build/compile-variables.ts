import type { BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import { canonicalJson } from "../../shared/contract/documents/canonical-json.ts";
import { jsonPointer, parseJsonPointer } from "../../shared/contract/documents/validate.ts";
import { SINCE } from "../../shared/features.ts";
import { isJsonObject, type Json, type KubeObject, objectAt, objectsAt } from "../../shared/kubernetes/kube-object.ts";
import { BEGIN_BASE64, END_BASE64, parseReference } from "../../shared/render/encodings.ts";
import { containersOf, podTemplatesOf } from "../../shared/render/pod-template.ts";
import { allVariables } from "../../shared/render/secret-variables.ts";
import type { ObjectFile } from "./content/manifests.ts";
import { type Harm, subjectOf } from "./harms.ts";
import { base64Hint, escapeHint, quotesHint, type Unreplaced, variableHints } from "./variable-hint.ts";

type Variables = NonNullable<BundleManifest["variables"]>;

export interface CompiledVariables {
  files: ObjectFile[];
  /** Holds the variables of bundle.yaml, and the constants that `compileVariables` adds. */
  variables: Variables;
  /** This is set if older agents cannot render the files. */
  minAgent?: string;
  /** Warns about text that its author may have meant differently. */
  warnings: string[];
  harms: Harm[];
}

/** Returns the type of a field, "any" if it has several types, or undefined if it is unknown. */
export type FieldType = (apiVersion: string, kind: string, path: readonly PropertyKey[]) => string | undefined;

/**
 * Rewrites the strings in objects so that every agent renders what their author meant.
 *
 * In the source, `${NAME}` is the value of a declared variable, `$${` means `${`, and everything
 * else is text. An agent is stricter, and requires each `${...}` to be a declared variable. Other
 * text of that form is therefore escaped as `$${...}`. That is impossible if a variable stands
 * between `${` and `}`, so there the `$` comes from an added constant.
 *
 * A string that consists only of a variable keeps the variable's type, unless Kubernetes accepts
 * only a string there. If the field's type is unknown, quotes around the variable make it a string.
 */
export function compileVariables(
  files: readonly ObjectFile[],
  declared: Variables = {},
  overlays: NonNullable<BundleManifest["overlays"]> = [],
  typeOf: FieldType = () => "any",
  secretVariables: readonly string[] = [],
): CompiledVariables {
  const variables = allVariables(declared, secretVariables);
  const constants: Variables = {};
  const constant = (title: string, value: string): string => {
    const name = freeName(title, variables);
    constants[name] = { default: value, enum: [value] };
    return `\${${name}}`;
  };
  const warnings = new Map<string, string>();
  const harms: Harm[] = [];
  const withEncodings = new Set<ObjectFile>();
  const jsonPatches = new Set(overlays.filter(({ type }) => type === "json").map(({ patch }) => patch));
  const expected = new Set(
    files.filter(({ path }) => jsonPatches.has(path)).flatMap(({ object }) => testedFields(object)),
  );
  const environment = new Set(files.flatMap(({ object }) => environmentNamesIn(object)));
  const compiled = files.map((file) => {
    const isPatch = jsonPatches.has(file.path);
    const object = mapTexts(file.object, [], (text, path) => {
      const warn = (hint: string | null): void => {
        if (hint === null || warnings.has(`${file.path} ${hint}`)) return;
        warnings.set(`${file.path} ${hint}`, `${file.where(jsonPointer(path))}: ${hint}`);
      };
      const refuse = (found: Unreplaced | null): void => {
        if (found === null || expected.has(`${subjectOf(file.object)} ${jsonPointer(path)}`)) return;
        const { text: details, message, fix } = found;
        const where = file.where(jsonPointer(path));
        harms.push({ kind: "unreplaced-variable", subject: subjectOf(file.object), details, message, fix, where });
      };
      if (file.object.kind === "Secret" && path[0] === "data") refuse(base64Hint(text, Object.keys(variables)));
      if (!text.includes("${") || isIdentityField(path) || (isPatch && isPatchInstruction(path))) return text;
      const isCommand = /\/(?:command|args)\/\d+$|\.sh$/.test(jsonPointer(path));
      for (const found of variableHints(text, Object.keys(variables), { isCommand, environment })) refuse(found);
      warn(escapeHint(text, Object.keys(variables)));
      const parts = partsOf(text, variables);
      if (parts.some((part) => part.isVariable && /[ |]/.test(part.text))) withEncodings.add(file);
      const escaped = escapeForAgents(parts, constant);
      if (!isTyped(text, variables)) return escaped;
      const { apiVersion, kind } = file.object;
      const type = typeOf(apiVersion, kind, isPatch ? patchedPath(file.object, path) : path);
      const quoting = type === undefined ? file.quotingOf?.(jsonPointer(path)) : undefined;
      if (quoting === "quoted") warn(quotesHint(text));
      const isText = quoting !== undefined || type === "string";
      // Next to another variable, even an empty one, the value becomes a string.
      return isText ? `${escaped}${constant("EMPTY", "")}` : escaped;
    }) as KubeObject;
    return object === file.object ? file : { ...file, object, bytes: Buffer.from(canonicalJson(object)) };
  });
  return {
    files: compiled,
    variables: { ...declared, ...constants },
    ...(compiled.some(({ object }) => hasVariableInKey(object)) && { minAgent: SINCE.variablesInKeys }),
    ...(withEncodings.size > 0 && { minAgent: SINCE.encodings }),
    warnings: [...warnings.values()],
    harms,
  };
}

/** A container can also take its environment from the keys of a ConfigMap or a Secret. */
function environmentNamesIn(object: KubeObject): string[] {
  const containers = podTemplatesOf(object).flatMap(({ spec }) => containersOf(spec));
  const names = containers.flatMap(({ container }) => objectsAt(container, "env").map(({ name }) => String(name)));
  return [...names, ...Object.keys({ ...objectAt(object, "data"), ...objectAt(object, "stringData") })];
}

/** An overlay that tests a field expects its text. An import patches a shared base that way. */
function testedFields(patch: KubeObject): string[] {
  const tests = objectsAt(patch, "patch").filter(({ op }) => op === "test");
  return tests.map(({ path }) => `${subjectOf(patch)} ${String(path)}`);
}

function escapeForAgents(parts: readonly Part[], constant: (title: string, value: string) => string): string {
  const last = parts.findLastIndex(({ isVariable }) => isVariable);
  return parts
    .map(({ isVariable, text }, index) => {
      if (isVariable) return text;
      // An agent takes everything up to the next `}` as the name of a variable.
      return text.replaceAll(/(\$+)\{([^}]*\})?/g, (whole: string, dollars: string, rest?: string) => {
        if (rest !== undefined) return `$${whole}`;
        return index > last ? whole : `${constant("DOLLAR", "$").repeat(dollars.length)}{`;
      });
    })
    .join("");
}

interface Part {
  isVariable: boolean;
  text: string;
}

/** Splits a text into declared variables and the text between them, with `$${` unescaped. */
function partsOf(text: string, declared: Variables): Part[] {
  const parts: Part[] = [];
  for (const piece of text.split(/(\$\$\{|\$\{[\w |]+\})/)) {
    const name = /^\$\{.+\}$/s.test(piece) ? parseReference(piece.slice(2, -1))?.name : undefined;
    const isVariable = Object.hasOwn(declared, name ?? "") || piece === BEGIN_BASE64 || piece === END_BASE64;
    const previous = parts.at(-1);
    const unescaped = piece === "$${" ? "${" : piece;
    if (isVariable || previous === undefined || previous.isVariable) parts.push({ isVariable, text: unescaped });
    else previous.text += unescaped;
  }
  return parts;
}

function freeName(title: string, declared: Variables): string {
  return Object.hasOwn(declared, title) ? freeName(`${title}_`, declared) : title;
}

/** These fields are left unchanged, because agents refuse a variable there with a clear error. */
function isIdentityField(path: readonly PropertyKey[]): boolean {
  return /^\/(?:apiVersion|kind|metadata\/name|metadata\/namespace)$/.test(jsonPointer(path));
}

/** In a JSON patch, only `value` becomes part of the object. */
function isPatchInstruction(path: readonly PropertyKey[]): boolean {
  return path[0] === "patch" && path[2] !== "value";
}

/** Returns true if the text consists only of a variable that is a number or a boolean. */
function isTyped(text: string, declared: Variables): boolean {
  const name = /^\$\{([^}]*)\}$/.exec(text)?.[1] ?? "";
  return Object.hasOwn(declared, name) && (declared[name]?.type ?? "string") !== "string";
}

/**
 * Translates a path below `/patch/<operation>/value` of a JSON patch to the path in the patched
 * object.
 */
function patchedPath(patch: KubeObject, [, operation, , ...below]: readonly PropertyKey[]): readonly PropertyKey[] {
  const to = objectsAt(patch, "patch")[Number(operation)]?.["path"];
  return [...parseJsonPointer(String(to)), ...below];
}

function hasVariableInKey(value: Json): boolean {
  if (Array.isArray(value)) return value.some(hasVariableInKey);
  return (
    isJsonObject(value) && Object.entries(value).some(([key, item]) => key.includes("${") || hasVariableInKey(item))
  );
}

/** Returns the same value if no text changes. */
function mapTexts(
  value: Json,
  path: readonly PropertyKey[],
  change: (text: string, path: readonly PropertyKey[]) => string,
): Json {
  if (typeof value === "string") return change(value, path);
  if (Array.isArray(value)) {
    const items = value.map((item, index) => mapTexts(item, [...path, index], change));
    return items.some((item, index) => item !== value[index]) ? items : value;
  }
  if (!isJsonObject(value)) return value;
  const entries = Object.entries(value).map(([key, item]): [string, Json] => [
    key,
    mapTexts(item, [...path, key], change),
  ]);
  return entries.some(([key, item]) => item !== value[key]) ? Object.fromEntries(entries) : value;
}
