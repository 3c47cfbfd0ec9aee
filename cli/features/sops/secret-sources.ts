/** This file finds single values in files that SOPS encrypted. */
import { resolve } from "node:path";
import * as z from "zod/mini";
import { textPattern } from "../../../shared/contract/documents/schema-types.ts";
import { jsonPointer, parseJsonPointer } from "../../../shared/contract/documents/validate.ts";
import { AppError } from "../../../shared/errors.ts";
import { ownValue } from "../../../shared/own-value.ts";
import type { CliContext } from "../../context.ts";
import {
  asText,
  decrypt,
  encryptedType,
  parseQuietly,
  readBoundedText,
  type SopsFormat,
  sopsFormat,
  withoutComments,
} from "./decrypt.ts";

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

/** Holds the text of a file, before or after decryption. */
interface Content {
  text: string;
  documents: () => readonly unknown[];
  isStructured: boolean;
}

interface OpenFile {
  stored: Content;
  decrypted(output?: SopsFormat): Promise<Content>;
}

/**
 * Returns a function that reads a value, and decrypts each file once. Files are relative to
 * `folder`. The function throws `AppError`, and no error quotes a value. `checkStored` gets each
 * value as the encrypted file has it.
 */
export function sopsReader(
  folder: string,
  env: CliContext["env"] = process.env,
  checkStored: (stored: string, where: string) => void = () => {},
): (source: SecretSource) => Promise<string> {
  const files = new Map<string, Promise<OpenFile>>();
  return async (source) => {
    const path = resolve(folder, source.file);
    const opening = files.get(path) ?? openFile(path, env);
    files.set(path, opening);
    const file = await opening;
    let content = await file.decrypted();
    const place = placeOf(content, source, path);
    const stored = entryAt(file.stored, place);
    if (typeof stored === "string") checkStored(stored, `${path} ${jsonPointer(place.keys)}`);
    // The YAML that sops prints has null for a text of several lines that begins with a tab.
    if (entryAt(content, place) === null && encryptedType(stored) === "str") content = await file.decrypted("json");
    const value = source.key === undefined ? content.text : textAt(content, place, source, path);
    if (source.path === undefined) return value;
    const found = valueAt(parseQuietly(value, path)[0], ...parseJsonPointer(source.path));
    return requireText(found, `${source.key ?? "the file"} has no value at ${source.path}`, path);
  };
}

async function openFile(path: string, env: CliContext["env"]): Promise<OpenFile> {
  const stored = await readBoundedText(path);
  const format = sopsFormat(path, stored);
  if (format === null) {
    throw new AppError("schema", "SOPS did not encrypt this file", {
      where: path,
      fix: "encrypt it with `sops encrypt`",
    });
  }
  const contentOf = (text: string): Content => {
    return { text, documents: () => parseQuietly(text, path), isStructured: format === "yaml" || format === "json" };
  };
  const outputs: Partial<Record<SopsFormat, Promise<Content>>> = {};
  return {
    stored: { ...contentOf(stored), documents: () => withoutComments(parseQuietly(stored, path)) },
    decrypted: (output = format) => (outputs[output] ??= decrypt({ path, format }, output, env).then(contentOf)),
  };
}

/** Says where a value is. `document` is undefined for a line of a dotenv file, or a whole file. */
interface Place {
  document?: number;
  keys: readonly string[];
}

function placeOf(content: Content, { secret, namespace, key, path }: SecretSource, where: string): Place {
  if (secret === undefined || key === undefined) {
    const keys = key === undefined ? parseJsonPointer(path ?? "") : [key];
    return content.isStructured && keys.length > 0 ? { document: 0, keys } : { keys };
  }
  const documents = content.documents();
  const object = findSecret(documents, secret, namespace, where);
  const isPlain = (valueAt(object, "stringData", key) ?? null) !== null || valueAt(object, "data", key) === undefined;
  return { document: documents.indexOf(object), keys: [isPlain ? "stringData" : "data", key] };
}

function entryAt({ text, documents }: Content, { document, keys }: Place): unknown {
  if (document !== undefined) return valueAt(documents()[document], ...keys);
  return keys[0] === undefined ? undefined : dotenvValue(text, keys[0]);
}

function textAt(content: Content, place: Place, { secret, key }: SecretSource, file: string): string {
  const owner = secret === undefined ? "the file" : `the Secret ${secret}`;
  const value = requireText(entryAt(content, place), `${owner} has no value for ${key}`, file);
  if (secret === undefined || place.keys[0] === "stringData") return value;
  const where = `${file} ${secret} /data/${key}`;
  // Kubernetes ignores line breaks in base64.
  if (z.base64().safeParse(value.replaceAll(/[\r\n]/g, "")).success) return asText(Buffer.from(value, "base64"), where);
  throw new AppError("malformed", "the value is not base64", { where, fix: "move it to `stringData`" });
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
