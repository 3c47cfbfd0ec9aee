/**
 * Detached signatures as `ssh-keygen -Y sign` makes them (OpenSSH, PROTOCOL.sshsig). The namespace
 * ties a signature to its purpose.
 */
import { hash } from "node:crypto";
import { AppError } from "../errors.ts";
import { dearmor } from "./armor.ts";
import { type PublicKey, publicKeyFromWire } from "./ssh-public-key.ts";
import { isValidInBackground, verifyBlob } from "./ssh-signature.ts";
import { SshReader, sshString } from "./ssh-wire.ts";

export type MessageHash = "sha256" | "sha512";

export const MAGIC = "SSHSIG";
export const VERSION = 1;
export const LABEL = "SSH SIGNATURE";

/** Returns the bytes that the key signs. */
export function signedData(namespace: string, algorithm: MessageHash, message: Uint8Array): Uint8Array {
  if (namespace === "") throw new AppError("internal", "a signature needs a namespace");
  const digest = hash(algorithm, message, "buffer");
  return Buffer.concat([Buffer.from(MAGIC), ...[namespace, "", algorithm, digest].map(sshString)]);
}

/**
 * Returns the key that signed. The caller must check that this key is trusted. If the signer is
 * among `known`, its key is not parsed again. Throws `signature` if the signature is for other
 * bytes or another namespace, and otherwise `malformed`, `key`, `unsupported` or `too-large`.
 */
export function verifySsh(
  message: Uint8Array,
  armored: string,
  namespace: string,
  known: readonly PublicKey[] = [],
): PublicKey {
  const { key, data, signature } = openSignature(message, armored, namespace, known);
  verifyBlob(data, signature, key);
  return key;
}

/**
 * Verifies the signatures of a message in other threads. Returns a replacement for `verifySsh` that
 * remembers the valid ed25519 signatures, and verifies all others when it is called.
 */
export async function verifySshInBackground(
  message: Uint8Array,
  signatures: readonly string[],
  namespace: string,
  known: readonly PublicKey[],
): Promise<typeof verifySsh> {
  const valid = new Map<string, PublicKey>();
  await Promise.all(
    signatures.map(async (armored) => {
      try {
        const { key, data, signature } = openSignature(message, armored, namespace, known);
        if (await isValidInBackground(data, signature, key)) valid.set(armored, key);
      } catch {
        // The error can be ignored here, because `verifySsh` throws it again later.
      }
    }),
  );
  return (body, armored, kind, keys) => {
    const key = body === message && kind === namespace ? valid.get(armored) : undefined;
    return key ?? verifySsh(body, armored, kind, keys);
  };
}

/**
 * Returns the signature, the bytes that it covers and the key that it names, without verifying it.
 */
function openSignature(
  message: Uint8Array,
  armored: string,
  namespace: string,
  known: readonly PublicKey[],
): { key: PublicKey; data: Uint8Array; signature: Uint8Array } {
  const parts = parseSignature(armored);
  if (parts.namespace !== namespace) {
    throw new AppError("signature", `the signature is for ${parts.namespace.slice(0, 60)}, not for ${namespace}`, {
      fix: `sign with \`ssh-keygen -Y sign -n ${namespace}\``,
    });
  }
  const isSigner = ({ wire }: PublicKey) => Buffer.compare(wire, parts.publicKey) === 0;
  const key = known.find(isSigner) ?? publicKeyFromWire(parts.publicKey);
  return { key, data: signedData(namespace, parts.hash, message), signature: parts.signature };
}

interface SshSignature {
  publicKey: Uint8Array;
  namespace: string;
  hash: MessageHash;
  signature: Uint8Array;
}

function parseSignature(armored: string): SshSignature {
  const reader = new SshReader(dearmor(LABEL, armored, "signature"), "signature");
  if (reader.raw(MAGIC.length).toString("latin1") !== MAGIC) throw new AppError("malformed", "not an SSH signature");
  const version = reader.uint32();
  if (version !== VERSION) throw new AppError("unsupported", `SSH signatures of version ${version} are not supported`);
  const publicKey = reader.string();
  const namespace = reader.text();
  const reserved = reader.string();
  const hash = reader.text();
  const signature = reader.string();
  reader.end();
  // OpenSSH ignores this field. It is not signed, so anybody could make a second form of a
  // signature with it.
  if (reserved.length > 0) throw new AppError("unsupported", "the signature's reserved field is not empty");
  if (hash !== "sha256" && hash !== "sha512") {
    throw new AppError("unsupported", `signatures over ${hash.slice(0, 60)} are not supported`, {
      fix: "sign with sha512 (`ssh-keygen -Y sign -O hashalg=sha512`)",
    });
  }
  return { publicKey, namespace, hash, signature };
}
