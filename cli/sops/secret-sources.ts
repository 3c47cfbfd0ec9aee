/** This file finds single values in files that SOPS encrypted. */
import { resolve } from "node:path";
import * as z from "zod/mini";
import { textPattern } from "../../shared/documents/schema-types.ts";
import { parseJsonPointer } from "../../shared/documents/validate.ts";
import { AppError } from "../../shared/errors.ts";
import { ownValue } from "../../shared/own-value.ts";
import type { CliContext } from "../context.ts";
import { readText } from "../sign/signed-files.ts";
import { asText, decrypt, parseQuietly, type SopsFormat, sopsFormat } from "./decrypt.ts";

export const secretSource = z
  .strictObject({
    file: z.string(),
    /** Names a Kubernetes Secret among the documents of the file. */
    secret: z.optional(z.string()),
    namespace: z.optional(z.string()),
    /** Names an entry of the Secret or of the file. Without it, the value is the whole file. */
    key: z.optional(z.string()),
    /** Points into the YAML text that the value contains. */
    path: z.optional(textPattern("must be a JSON pointer such as /db/password", /^\//)),
  })
  .check(
    z.refine(({ secret, key }) => secret === undefined || key !== undefined, "`secret` needs `key`"),
    z.refine(({ secret, namespace }) => namespace === undefined || secret !== undefined, "`namespace` needs `secret`"),
  );

export type SecretSource = z.infer<typeof secretSource>;

interface Decrypted {
  format: SopsFormat;
  text: string;
}

/**
 * Returns a function that reads a value, and decrypts each file once. Files are relative to
 * `folder`. The function throws `AppError`, and no error quotes a value.
 */
export function sopsReader(
  folder: string,
  env: CliContext["env"] = process.env,
): (source: SecretSource) => Promise<string> {
  const files = new Map<string, Promise<Decrypted>>();
  return async (source) => {
    const path = resolve(folder, source.file);
    const file = files.get(path) ?? decryptFile(path, env);
    files.set(path, file);
    const value = entryOf(await file, source, path);
    if (source.path === undefined) return value;
    const found = valueAt(parseQuietly(value, path)[0], ...parseJsonPointer(source.path));
    return requireText(found, `${source.key ?? "the file"} has no value at ${source.path}`, path);
  };
}

async function decryptFile(path: string, env: CliContext["env"]): Promise<Decrypted> {
  const format = sopsFormat(path, await readText(path));
  if (format !== null) return { format, text: await decrypt({ path, format }, format, env) };
  throw new AppError("schema", "SOPS did not encrypt this file", {
    where: path,
    fix: "encrypt it with `sops encrypt`",
  });
}

function entryOf({ format, text }: Decrypted, { secret, namespace, key }: SecretSource, where: string): string {
  if (key === undefined) return text;
  if (secret === undefined) {
    const isStructured = format === "yaml" || format === "json";
    const found = isStructured ? valueAt(parseQuietly(text, where)[0], key) : dotenvValue(text, key);
    return requireText(found, `the file has no value for ${key}`, where);
  }
  const object = findSecret(parseQuietly(text, where), secret, namespace, where);
  const plain = valueAt(object, "stringData", key);
  const value = requireText(
    plain ?? valueAt(object, "data", key),
    `the Secret ${secret} has no value for ${key}`,
    where,
  );
  if (value === plain) return value;
  const place = `${where} ${secret} /data/${key}`;
  // Kubernetes ignores line breaks in base64.
  if (z.base64().safeParse(value.replaceAll(/[\r\n]/g, "")).success) return asText(Buffer.from(value, "base64"), place);
  throw new AppError("malformed", "the value is not base64", { where: place, fix: "move it to `stringData`" });
}

/** Reads the line as kustomize and kubectl do, so quotes and backslashes are part of the value. */
function dotenvValue(text: string, key: string): string | undefined {
  const lines = text.split(/\r?\n/).map((line) => line.trimStart());
  return lines.findLast((line) => line.startsWith(`${key}=`))?.slice(key.length + 1);
}

/** A Secret without a namespace also matches, because kustomize may have added the namespace. */
function findSecret(objects: readonly unknown[], name: string, namespace: string | undefined, where: string): unknown {
  const named = objects.filter(
    (each) => valueAt(each, "kind") === "Secret" && valueAt(each, "metadata", "name") === name,
  );
  const within = (wanted?: string): unknown[] =>
    named.filter((each) => valueAt(each, "metadata", "namespace") === wanted);
  const found = namespace === undefined ? named : within(within(namespace).length > 0 ? namespace : undefined);
  if (found.length === 1) return found[0];
  const secret = namespace === undefined ? name : `${namespace}/${name}`;
  throw found.length === 0
    ? new AppError("not-found", `the file has no Secret ${secret}`, { where, fix: "correct `secret` or `namespace`" })
    : new AppError("schema", `the file has several Secrets ${secret}`, { where, fix: "choose one with `namespace`" });
}

export function valueAt(top: unknown, ...keys: readonly string[]): unknown {
  return keys.reduce(
    (value, key) =>
      typeof value === "object" && value !== null ? ownValue(value as Record<string, unknown>, key) : undefined,
    top,
  );
}

function requireText(value: unknown, message: string, where: string): string {
  if (typeof value === "string") return value;
  throw new AppError("not-found", message, { where, fix: "let `key` and `path` name a single value that exists" });
}
