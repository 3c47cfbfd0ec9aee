import { sha256Hex } from "../crypto/sha256.ts";
import { AppError } from "../errors.ts";
import { type JsonObject, type KubeObject, objectAt } from "../kubernetes/kube-object.ts";
import { parseEncryptedValue, readSopsSecret } from "../kubernetes/sops-secret.ts";
import { mergeStringData } from "./secret-data.ts";

/**
 * Decrypted Secrets by the path of their file, without the metadata of SOPS, and the values of
 * secret variables by `${NAME}`.
 */
export type DecryptedSecrets = ReadonlyMap<string, KubeObject | string>;

/**
 * `sealed:<first 8 bytes of the SHA-256 of the ciphertext>` shows that a value has changed, but
 * nothing of its content.
 */
const ENCRYPTED_PLACEHOLDER = /^sealed:[0-9a-f]{16}$/;

/**
 * An encrypted Secret with placeholders for its encrypted values. Throws `schema` for a file that
 * SOPS did not encrypt.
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

/** A redacted Secret without its placeholders. */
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

  /** Only for requests to the API server. */
  reveal(): KubeObject {
    return this.#object;
  }
}

/**
 * A rendered Secret with its decrypted values, except where overlays have replaced the placeholder.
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
