import { createDecipheriv, createHash } from "node:crypto";
import { ageDecrypt } from "../../../shared/crypto/age-file.ts";
import type { AgeIdentity } from "../../../shared/crypto/age-key.ts";
import { AppError } from "../../../shared/errors.ts";
import { isJsonObject, type Json, type JsonObject, type KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import {
  type EncryptedValue,
  parseEncryptedValue,
  readSopsSecret,
  type SopsMetadata,
} from "../../../shared/kubernetes/sops-secret.ts";

/**
 * SOPS starts a MAC over only the encrypted values with these bytes, and calls them
 * `MACOnlyEncryptedInitialization`.
 */
const MAC_ONLY_ENCRYPTED = Buffer.from("8a3fd2ad54ce66527b1034f3d147be0b0b975b3bf44f72c6fdadec8176f27d69", "hex");
const DATA_KEY_BYTES = 32;
const TAG_BYTES = 16;

/**
 * Decrypts a Secret in the format of SOPS (getsops/sops `sops.go`, `aes/cipher.go`) and checks its
 * MAC. Throws `record` if the site has no group that can decrypt it, `key` for a wrong key, and
 * `signature` if the file was changed. No error contains plaintext.
 */
export function decryptSops(file: KubeObject, groups: ReadonlyMap<string, AgeIdentity>, where: string): KubeObject {
  const { metadata, object } = readSopsSecret(file, where);
  const key = dataKey(metadata, groups, where);
  const mac = createHash("sha512");
  // Kustomize adds the namespace after SOPS has computed the MAC. The bundle's signature still
  // protects the namespace.
  const macWithoutNamespace = createHash("sha512");
  if (metadata.mac_only_encrypted === true) mac.update(MAC_ONLY_ENCRYPTED);
  const decryptValue = (value: Json, path: readonly string[]): Json => {
    if (Array.isArray(value)) return value.map((item) => decryptValue(item, path));
    if (isJsonObject(value)) return decryptMap(value, path);
    const encrypted = parseEncryptedValue(value);
    const at = `${where} /${path.join("/")}`;
    const bytes = encrypted === null ? macBytesOf(value) : decrypt(encrypted, key, `${path.join(":")}:`, at);
    if (encrypted !== null || metadata.mac_only_encrypted !== true) {
      mac.update(bytes);
      if (path.join("/") !== "metadata/namespace") macWithoutNamespace.update(bytes);
    }
    return encrypted === null ? value : textOf(bytes, at);
  };
  const decryptMap = (map: JsonObject, path: readonly string[]): JsonObject =>
    Object.fromEntries(Object.entries(map).map(([name, value]) => [name, decryptValue(value, [...path, name])]));
  const result = decryptMap(object, []) as KubeObject;
  const encryptedMac = parseEncryptedValue(metadata.mac);
  if (encryptedMac === null)
    throw new AppError("malformed", "the MAC does not have the format of SOPS", { where: `${where} /sops/mac` });
  const expected = decrypt(encryptedMac, key, metadata.lastmodified, `${where} /sops/mac`).toString("latin1");
  if ([mac, macWithoutNamespace].some((hash) => hash.digest("hex").toUpperCase() === expected)) return result;
  throw new AppError("signature", "the MAC of SOPS is wrong: a value was changed, moved or removed", {
    where,
    fix: "edit the file only with `sops`, and quote dates and numbers outside of `data`",
  });
}

function dataKey({ age }: SopsMetadata, groups: ReadonlyMap<string, AgeIdentity>, where: string): Buffer {
  const index = age.findIndex(({ recipient }) => [...groups.values()].some((own) => own.recipient === recipient));
  const entry = age[index];
  if (entry === undefined) {
    const names = groups.size === 0 ? "none" : [...groups.keys()].join(", ");
    throw new AppError("record", `it is not encrypted for a group of the site record (${names})`, {
      where,
      fix: `sign a site record with the group of ${age.map(({ recipient }) => recipient).join(" or ")}`.slice(0, 200),
    });
  }
  const identities = [...groups.values()].filter(({ recipient }) => recipient === entry.recipient);
  const at = `${where} /sops/age/${index}/enc`;
  const key = withLocation(at, () => ageDecrypt(entry.enc, identities));
  if (key.length === DATA_KEY_BYTES) return key;
  throw new AppError("malformed", `the data key has ${key.length} bytes, not ${DATA_KEY_BYTES}`, { where: at });
}

function decrypt({ data, iv, tag }: EncryptedValue, key: Uint8Array, context: string, where: string): Buffer {
  const authTag = Buffer.from(tag, "base64");
  const nonce = Buffer.from(iv, "base64");
  if (authTag.length !== TAG_BYTES || nonce.length < 12 || nonce.length > 64) {
    throw new AppError("malformed", "the tag or the nonce of an encrypted value has a wrong length", { where });
  }
  const decipher = createDecipheriv("aes-256-gcm", key, nonce, { authTagLength: TAG_BYTES });
  decipher.setAAD(Buffer.from(context));
  decipher.setAuthTag(authTag);
  const plaintext = decipher.update(Buffer.from(data, "base64"));
  try {
    return Buffer.concat([plaintext, decipher.final()]);
  } catch {
    throw new AppError("signature", "an encrypted value was changed, or belongs to another field or file", { where });
  }
}

/** Returns the bytes that an unencrypted value contributes to the MAC, like `ToBytes` in SOPS. */
function macBytesOf(value: Json): Buffer {
  if (value === null) return Buffer.alloc(0);
  if (typeof value === "boolean") return Buffer.from(value ? "True" : "False");
  return Buffer.from(String(value));
}

function textOf(bytes: Buffer, where: string): string {
  try {
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    throw new AppError("malformed", "an encrypted value is not UTF-8 text", {
      where,
      fix: "put binary values under `data`, in base64",
    });
  }
}

/** Adds the location to an `AppError`. */
export function withLocation<T>(where: string, run: () => T): T {
  try {
    return run();
  } catch (cause) {
    if (!(cause instanceof AppError)) throw cause;
    throw new AppError(cause.code, cause.message, { where, cause, ...(cause.fix !== undefined && { fix: cause.fix }) });
  }
}
