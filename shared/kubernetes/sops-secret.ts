import * as z from "zod/mini";
import { jsonPointer, validate } from "../contract/documents/validate.ts";
import { AppError } from "../errors.ts";
import { isJsonObject, type Json, type KubeObject } from "./kube-object.ts";

/**
 * Reads a Secret that SOPS encrypted with age (https://getsops.io), as far as that is possible
 * without the key. Encrypted values are recognisable by their form, so SOPS's settings for what to
 * encrypt are not needed.
 */

type Path = readonly (string | number)[];

/** `data`, `iv` and `tag` are base64. */
const ENCRYPTED_VALUE =
  /^ENC\[AES256_GCM,data:([A-Za-z0-9+/=]+),iv:([A-Za-z0-9+/=]+),tag:([A-Za-z0-9+/=]+),type:([a-z]+)\]$/;
const ENCRYPT_FIX = "encrypt with `sops encrypt --encrypted-regex '^(data|stringData)$'`";
/** Only these members may be encrypted; the others are needed before decryption. */
const ENCRYPTED_FIELDS = ["data", "stringData"] as const;

const sopsMetadata = z.object({
  age: z.array(z.object({ recipient: z.string(), enc: z.string() })).check(z.minLength(1)),
  lastmodified: z.string(),
  mac: z.string(),
  mac_only_encrypted: z.optional(z.boolean()),
  /**
   * Shamir's secret sharing is refused, because a site would hold only one share of the data key.
   */
  shamir_threshold: z.optional(z.literal(0)),
});

export type SopsMetadata = z.infer<typeof sopsMetadata>;

export interface EncryptedValue {
  data: string;
  iv: string;
  tag: string;
  type: string;
}

/** Returns null if the value is not encrypted. */
export function parseEncryptedValue(value: Json): EncryptedValue | null {
  if (typeof value !== "string") return null;
  const [, data, iv, tag, type] = ENCRYPTED_VALUE.exec(value) ?? [];
  if (data === undefined || iv === undefined || tag === undefined || type === undefined) return null;
  return { data, iv, tag, type };
}

export interface SopsSecret {
  metadata: SopsMetadata;
  /** The Secret without its `sops` field. The order of its keys matters for the MAC. */
  object: KubeObject;
}

/**
 * Throws `schema` for anything but a Secret that SOPS encrypted with age, and for encrypted
 * metadata.
 */
export function readSopsSecret({ sops, ...object }: KubeObject, where: string): SopsSecret {
  if (object.apiVersion !== "v1" || object.kind !== "Secret") {
    throw new AppError("schema", "an encrypted file must hold a v1 Secret with readable apiVersion and kind", {
      where,
      fix: ENCRYPT_FIX,
    });
  }
  if (!isJsonObject(sops)) {
    throw new AppError("schema", "the Secret is not encrypted with SOPS", { where, fix: ENCRYPT_FIX });
  }
  for (const [path, value] of leafValues(object)) {
    const problem = typeof value === "string" && value.startsWith("ENC[") ? encryptionProblem(path, value) : null;
    if (problem !== null)
      throw new AppError("schema", problem.message, { where: `${where} ${jsonPointer(path)}`, fix: problem.fix });
  }
  return { metadata: validate(z.object({ sops: sopsMetadata }), { sops }, where).sops, object: object as KubeObject };
}

function encryptionProblem(path: Path, value: string): { message: string; fix: string } | null {
  if (!mayBeEncrypted(path)) {
    return { message: "only values in data and stringData may be encrypted", fix: ENCRYPT_FIX };
  }
  const type = parseEncryptedValue(value)?.type;
  if (type === "str" || type === "bytes") return null;
  if (type === undefined) return { message: "this is not a value that SOPS encrypted", fix: "encrypt the file again" };
  return {
    message: `a value of a Secret must be text, not ${type}`,
    fix: "quote the value, then encrypt the file again",
  };
}

/** Lists all values that are neither objects nor lists, with their paths, in document order. */
export function leafValues(document: Json): [Path, Json][] {
  const leaves: [Path, Json][] = [];
  const visit = (value: Json, path: Path): void => {
    if (Array.isArray(value)) for (const [index, item] of value.entries()) visit(item, [...path, index]);
    else if (isJsonObject(value)) for (const [key, item] of Object.entries(value)) visit(item, [...path, key]);
    else leaves.push([path, value]);
  };
  visit(document, []);
  return leaves;
}

/** Only a direct entry of `data` or `stringData`, such as `/data/password`, may be encrypted. */
function mayBeEncrypted([member, key, ...deeper]: Path): boolean {
  return typeof key === "string" && deeper.length === 0 && ENCRYPTED_FIELDS.some((name) => name === member);
}
