import { sha256Hex } from "../crypto/sha256.ts";
import { AppError } from "../errors.ts";
import { type JsonObject, type KubeObject, objectAt } from "../kubernetes/kube-object.ts";
import { parseEncryptedValue, readSopsSecret } from "../kubernetes/sops-secret.ts";
import { mergeStringData } from "./secret-data.ts";

/**
 * Maps the path of a file to its decrypted Secret, without the SOPS metadata, and maps `${NAME}` to
 * the value of a secret variable.
 */
export type DecryptedSecrets = ReadonlyMap<string, KubeObject | string>;

/**
 * The placeholder `sealed:<first 8 bytes of the ciphertext's SHA-256>` shows when a value has
 * changed, but reveals nothing about its content.
 */
const ENCRYPTED_PLACEHOLDER = /^sealed:[0-9a-f]{16}$/;

/**
 * Replaces the encrypted values of a Secret with placeholders. Throws `schema` if SOPS did not
 * encrypt the file.
 */
export function redactSecret(file: KubeObject, path: string): KubeObject {
  const { data: _data, stringData: _stringData, ...rest } = readSopsSecret(file, `files/${path}`).object;
  const data = entries(file, "data").map(([key, value]) => [key, placeholder(value) ?? value]);
  const stringData = entries(file, "stringData").map(([key, value]) => ({ key, value, redacted: placeholder(value) }));
  const encrypted = stringData.flatMap(({ key, redacted }) => (redacted === null ? [] : [[key, redacted]]));
  const plain = stringData.flatMap(({ key, value, redacted }) => (redacted === null ? [[key, value]] : []));
  return {
    ...rest,
    data: Object.fromEntries([...data, ...encrypted]),
    ...(plain.length > 0 && { stringData: Object.fromEntries(plain) }),
  } as KubeObject;
}

/** Removes the placeholders and the empty values from a redacted Secret. */
export function withoutEncryptedValues(sealed: KubeObject): KubeObject {
  const data = entries(sealed, "data").filter(([, value]) => value !== "" && !isPlaceholder(value));
  return { ...sealed, data: Object.fromEntries(data) };
}

/** Keeps a decrypted object out of logs, messages and stored plans. */
export class DecryptedObject {
  readonly #object: KubeObject;

  constructor(object: KubeObject) {
    this.#object = object;
  }

  /** Call this only to send the object to the API server. */
  reveal(): KubeObject {
    return this.#object;
  }
}

/**
 * Replaces the placeholders in a rendered Secret with the decrypted values. Values that an overlay
 * has replaced are kept.
 */
export function insertDecrypted(
  rendered: KubeObject,
  redacted: KubeObject,
  secrets: DecryptedSecrets,
  path: string,
): DecryptedObject {
  const secret = secrets.get(path);
  if (typeof secret !== "object")
    throw new AppError("internal", "the Secret was not decrypted", { where: `files/${path}` });
  const placeholders = objectAt(redacted, "data");
  const plain = objectAt(mergeStringData(secret, path), "data");
  const data = entries(rendered, "data").map(([key, value]) => [
    key,
    isPlaceholder(value) && placeholders[key] === value ? (plain[key] ?? value) : value,
  ]);
  return new DecryptedObject({ ...rendered, data: Object.fromEntries(data) });
}

function placeholder(value: JsonObject[string]): string | null {
  return parseEncryptedValue(value) === null ? null : placeholderOf(String(value));
}

export function placeholderOf(ciphertext: string): string {
  return `sealed:${sha256Hex(ciphertext).slice(0, 16)}`;
}

function isPlaceholder(value: JsonObject[string]): boolean {
  return typeof value === "string" && ENCRYPTED_PLACEHOLDER.test(value);
}

function entries(object: KubeObject, key: "data" | "stringData"): [string, JsonObject[string]][] {
  return Object.entries(objectAt(object, key));
}
