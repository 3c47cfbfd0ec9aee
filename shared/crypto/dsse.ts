/**
 * Verifies signatures from supply chain tools and key services. Such a signature is a DSSE envelope
 * (secure-systems-lab DSSE 1.0.2) with an in-toto statement that contains the document's hash. The
 * statement must authorise this kind of document, because the same key may also sign other things,
 * such as scan results.
 */
import { constants, type VerifyKeyObjectInput, verify } from "node:crypto";
import * as z from "zod/mini";
import { validate } from "../contract/documents/validate.ts";
import { AppError } from "../errors.ts";
import { parseJsonUniqueKeys } from "./json-unique-keys.ts";
import { sha256Hex } from "./sha256.ts";
import { isSecurityKey, type PublicKey, type SoftwareKey } from "./ssh-public-key.ts";
import { strictBase64 } from "./ssh-wire.ts";

export const PAYLOAD_TYPE = "application/vnd.in-toto+json";
export const PREDICATE_TYPE = "https://skerry.dev/authorise/v1";

/** SSH signatures have the same size limit. */
const MAX_CHARS = 16 * 1024;
/** Limits the work, since each signature is tried with each key. */
const MAX_SIGNATURES = 8;

// The envelope and the statement may have additional fields, as their specifications require.
// Skerry defines the predicate, and allows no additional fields in it.
const envelope = z.object({
  payloadType: z.literal(PAYLOAD_TYPE),
  payload: z.string(),
  signatures: z.array(z.object({ sig: z.string() })).check(z.minLength(1), z.maxLength(MAX_SIGNATURES)),
});
const statement = z.object({
  // cosign still writes v0.1, which has the same fields.
  _type: z.enum(["https://in-toto.io/Statement/v1", "https://in-toto.io/Statement/v0.1"]),
  subject: z.array(z.object({ digest: z.record(z.string(), z.string()) })),
  predicateType: z.string(),
  predicate: z.unknown(),
});
const predicate = z.strictObject({ kind: z.string() });

/** Returns the bytes that are signed, in DSSE's pre-authentication encoding. */
export function preAuthentication(payloadType: string, payload: Uint8Array): Uint8Array {
  const head = `DSSEv1 ${Buffer.byteLength(payloadType)} ${payloadType} ${payload.byteLength} `;
  return Buffer.concat([Buffer.from(head), payload]);
}

/**
 * Returns the keys among `candidates` that signed the document as this `kind`, such as
 * `skerry-bundle@v1`. An envelope does not name its signer, so an invalid signature looks like a
 * signature by an unknown key, and is ignored. Keys in security tokens cannot sign envelopes.
 * Throws `too-large`, `malformed` or `schema`, and `signature` if a candidate signed something
 * else.
 */
export function verifyDsse(
  document: Uint8Array,
  text: string,
  kind: string,
  candidates: readonly PublicKey[],
): PublicKey[] {
  if (text.length > MAX_CHARS) throw new AppError("too-large", `the envelope has more than ${MAX_CHARS} characters`);
  // ASCII has the same meaning in every encoding that a reader may assume.
  if (!/^[\t\n\r\x20-\x7e]*$/.test(text)) throw new AppError("malformed", "the envelope is not ASCII");
  const { payloadType, payload, signatures } = validate(envelope, parseJsonUniqueKeys(text, "envelope"), "envelope");
  const bytes = strictBase64(payload, "payload of the envelope");
  const signed = preAuthentication(payloadType, bytes);
  const signatureBytes = signatures.map(({ sig }) => strictBase64(sig, "signature in the envelope"));
  const signers = candidates.filter(
    (key) => !isSecurityKey(key) && signatureBytes.some((signature) => isValidSignature(signed, signature, key)),
  );
  if (signers.length > 0) requireAuthorization(bytes, document, kind);
  return signers;
}

function requireAuthorization(payload: Uint8Array, document: Uint8Array, kind: string): void {
  let text: string;
  try {
    text = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(payload);
  } catch (cause) {
    throw new AppError("malformed", "the statement is not UTF-8", { cause });
  }
  const parsed = validate(statement, parseJsonUniqueKeys(text, "statement"), "statement");
  if (parsed.predicateType !== PREDICATE_TYPE) {
    throw new AppError(
      "signature",
      `the statement has the type ${parsed.predicateType.slice(0, 120)}, which does not authorise documents`,
      {
        fix: `sign a statement with the predicateType ${PREDICATE_TYPE}`,
      },
    );
  }
  const authorization = validate(predicate, parsed.predicate, "statement /predicate");
  if (authorization.kind !== kind) {
    throw new AppError("signature", `the statement is for ${authorization.kind.slice(0, 60)}, not for ${kind}`, {
      fix: `sign a statement with the predicate {"kind":"${kind}"}`,
    });
  }
  const digest = sha256Hex(document);
  if (
    !parsed.subject.some((subject) => Object.hasOwn(subject.digest, "sha256") && subject.digest["sha256"] === digest)
  ) {
    throw new AppError("signature", `the statement is for other bytes: no subject has the sha256 ${digest}`);
  }
}

/**
 * Accepts the schemes that cosign and key services use for each type of key: ed25519 over the plain
 * bytes; ECDSA in DER, with the hash that matches the curve's size; and RSA with SHA-256, as PKCS
 * #1 v1.5 or as PSS with a salt as long as the hash.
 */
function isValidSignature(data: Uint8Array, signature: Buffer, key: SoftwareKey): boolean {
  const { keyObject: object } = key;
  switch (key.type) {
    case "ssh-ed25519":
      return opensslVerify(null, data, { key: object }, signature);
    case "ecdsa-sha2-nistp256":
      return opensslVerify("sha256", data, { key: object, dsaEncoding: "der" }, signature);
    case "ecdsa-sha2-nistp384":
      return opensslVerify("sha384", data, { key: object, dsaEncoding: "der" }, signature);
    case "ssh-rsa": {
      const pss = { key: object, padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: 32 };
      return opensslVerify("sha256", data, { key: object }, signature) || opensslVerify("sha256", data, pss, signature);
    }
  }
}

/** OpenSSL throws for some malformed signatures instead of returning false. */
function opensslVerify(hash: string | null, data: Uint8Array, key: VerifyKeyObjectInput, signature: Buffer): boolean {
  try {
    return verify(hash, data, key, signature);
  } catch {
    return false;
  }
}
