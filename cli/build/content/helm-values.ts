import { jsonPointer } from "../../../shared/contract/documents/validate.ts";
import { AppError } from "../../../shared/errors.ts";
import { isJsonObject, type Json } from "../../../shared/kubernetes/kube-object.ts";
import { encode, expandText, formatReference, parseReference } from "../../../shared/render/encodings.ts";
import type { Value } from "../../../shared/render/variable-values.ts";
import { readYamlAsKubectl } from "../../../shared/yaml/yaml-documents.ts";
import { hasCiphertext } from "../secrets/ciphertext.ts";

/** The keys are names of variables, or whole references such as `${NAME | url}`. */
export type Values = ReadonlyMap<string, Value>;

/**
 * Throws `unsupported` for a file that SOPS encrypted, because Helm would use the ciphertext as the
 * value.
 */
export function refuseEncryptedValues(text: string, path: string): void {
  if (!hasCiphertext(text)) return;
  const { documents } = readYamlAsKubectl(text, path);
  const encrypted = documents.find(({ value }) => isJsonObject(value) && isJsonObject(value["sops"]));
  if (encrypted === undefined) return;
  throw new AppError("unsupported", "SOPS encrypted this values file, and a build decrypts nothing", {
    where: `${path}:${encrypted.lineOf("/sops")}`,
    fix: "move the secret values into an encrypted Secret, list its file under secrets, and give the chart its name (often as existingSecret)",
  });
}

/** `$${NAME}` is plain text, and does not count as a variable. */
export function hasVariable(text: string, name: string): boolean {
  return new RegExp(String.raw`(?<!\$)\$\{${name}(?: ?\|[\w |]+)?\}`).test(text);
}

/**
 * Returns a values file as its author would write it for one site. A quoted number becomes a
 * string.
 */
export function valuesFileWith(text: string, path: string, values: Values): string {
  const documents = readYamlAsKubectl(text, path).documents.map(({ value, quotingOf }) =>
    withValues(value as Json, values, (at) => quotingOf(jsonPointer(at)) !== undefined),
  );
  return documents.map((document) => JSON.stringify(document)).join("\n---\n");
}

/**
 * Replaces these variables, and leaves all other text. A variable that stands alone keeps its type.
 */
export function withValues(
  json: Json,
  values: Values,
  isQuoted: (path: readonly PropertyKey[]) => boolean = () => false,
): Json {
  const replace = (value: Json, path: readonly PropertyKey[]): Json => {
    if (Array.isArray(value)) return value.map((item, index) => replace(item, [...path, index]));
    if (isJsonObject(value)) {
      return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, replace(item, [...path, key])]));
    }
    if (typeof value !== "string") return value;
    const alone = values.get(/^\$\{(\w+)\}$/.exec(value)?.[1] ?? "");
    if (alone !== undefined) return typeof alone === "number" && isQuoted(path) ? String(alone) : alone;
    return expandText(value, /(?<!\$)\$\{([\w |]+)\}/g, textOf) ?? value;
  };
  const textOf = ([whole, inner = ""]: RegExpExecArray): string => {
    const reference = parseReference(inner);
    if (reference === null) return whole;
    const value = values.get(reference.name);
    if (value !== undefined) return encode(String(value), reference.encodings);
    return String(values.get(formatReference(reference)) ?? whole);
  };
  return replace(json, []);
}
