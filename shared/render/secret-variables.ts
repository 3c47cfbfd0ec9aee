/**
 * Handles variables whose values are encrypted in the site record. They may be used only in
 * Secrets.
 */

import type { BundleManifest } from "../contract/documents/bundle-manifest.ts";
import type { SiteRecord } from "../contract/documents/site-record.ts";
import { sealedValuesOf } from "../contract/documents/site-secrets.ts";
import { jsonPointer } from "../contract/documents/validate.ts";
import { sha256Hex } from "../crypto/sha256.ts";
import { AppError } from "../errors.ts";
import { isSecret, type Json, type KubeObject, objectAt } from "../kubernetes/kube-object.ts";
import { parseReference } from "./encodings.ts";
import { placeholderOf } from "./encrypted-secret.ts";

type Variables = NonNullable<BundleManifest["variables"]>;

/** Without a site, as in a build, a secret variable is treated like a string without a default. */
export function allVariables(variables: Variables = {}, names: readonly string[] = []): Variables {
  return { ...variables, ...Object.fromEntries(names.map((name) => [name, {}])) };
}

/** Returns the variables in `names` that a text uses. `$${NAME}` is an escape, not a use. */
export function variablesIn(text: Json, names: readonly string[]): string[] {
  if (typeof text !== "string" || !text.includes("${")) return [];
  const references = [...text.matchAll(/(\$?)\$\{([^}]*)\}/g)].filter(([, escape]) => escape === "");
  const used = new Set(references.map(([, , inner = ""]) => parseReference(inner)?.name));
  return names.filter((name) => used.has(name));
}

/** Returns the keys of a Secret whose values use one of these variables. */
export function keysWithVariables(file: KubeObject, names: readonly string[]): string[] {
  if (names.length === 0 || !isSecret(file)) return [];
  const entries = Object.entries(objectAt(file, "stringData"));
  return entries.flatMap(([key, text]) => (variablesIn(text, names).length > 0 ? [key] : []));
}

/** Yields an error for each use of a secret variable outside the `stringData` of a Secret. */
export function* misplacedVariables(file: KubeObject, names: readonly string[], path: string): Generator<AppError> {
  if (names.length === 0) return;
  function* search(value: Json, at: readonly string[]): Generator<AppError> {
    if (isSecret(file) && at[0] === "stringData") return;
    for (const name of variablesIn(value, names)) {
      yield new AppError("variable", `the secret variable ${name} may stand only in stringData of a Secret`, {
        where: `files/${path} ${jsonPointer(at)}`,
        fix: "put it into a Secret, and let the Pods read that, for example with secretKeyRef",
      });
    }
    if (typeof value !== "object" || value === null) return;
    for (const [key, item] of Object.entries(value)) yield* search(item, [...at, key]);
  }
  yield* search(file, []);
}

/**
 * Returns the stand-in for each secret value while the objects are checked. A stand-in changes when
 * the ciphertext does.
 */
export function standIns(
  bundle: string,
  names: readonly string[],
  record: Pick<SiteRecord, "values">,
): Map<string, string> {
  const values = names.length === 0 ? {} : sealedValuesOf(record, bundle);
  return new Map(names.map((name) => [name, sha256Hex(values[name]?.sealed ?? "")]));
}

/**
 * Throws `variable` if the file uses a secret variable without a value. This is checked per file,
 * because a site whose overlays remove the Secret needs no value.
 */
export function requireValues(
  file: KubeObject,
  bundle: string,
  names: readonly string[],
  record: Pick<SiteRecord, "id" | "values">,
): void {
  const values = sealedValuesOf(record, bundle);
  const used = Object.values(objectAt(file, "stringData")).flatMap((text) => variablesIn(text, names));
  const missing = used.find((name) => values[name] === undefined);
  if (missing === undefined) return;
  throw new AppError("variable", `the secret variable ${missing} has no value`, {
    where: `sites/${record.id}.json`,
    fix: `run \`skerry secret set ${bundle} ${missing}\``,
  });
}

/** Replaces the values of these keys in a rendered Secret with `sealed:<hash>`. */
export function withPlaceholders(secret: KubeObject, keys: readonly string[]): KubeObject {
  const data = objectAt(secret, "data");
  return withData(secret, keys, (key) => placeholderOf(String(data[key])));
}

export function withData(secret: KubeObject, keys: readonly string[], valueOf: (key: string) => Json): KubeObject {
  const changed = keys.map((key) => [key, valueOf(key)]);
  return { ...secret, data: { ...objectAt(secret, "data"), ...Object.fromEntries(changed) } };
}
