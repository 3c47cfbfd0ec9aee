/**
 * A signed message is one format byte, an ed25519 signature of 64 bytes, and the body. The
 * signature covers `topic 0x00 format body` as an SSHSIG preimage, so a broker cannot move a
 * message to another topic.
 */
import { sign, verify } from "node:crypto";
import { deflateRawSync, inflateRawSync } from "node:zlib";
import { compressionDictionary } from "../contract/messages/compression-dictionary.ts";
import { AppError } from "../errors.ts";
import { ed25519ToRaw, type PrivateKey, type PublicKey, parsePublicKey } from "./ssh-public-key.ts";
import { signedData } from "./sshsig.ts";
import { verifyInBackground } from "./verify-in-background.ts";

/**
 * `plain` is readable in `mosquitto_sub`. `deflate` falls back to `plain` if compression does not
 * make the body smaller.
 */
export type FrameFormat = "plain" | "deflate";

const PLAIN = 0;
const DEFLATE = 1;
const SIGNATURE_BYTES = 64;
/** The number of bytes that a signed message has in addition to its body. */
export const FRAME_OVERHEAD = 1 + SIGNATURE_BYTES;
const DICTIONARY = Buffer.from(compressionDictionary(1));
const UTF8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
/**
 * Most messages are short. For them, a compressor with less memory produces the same bytes at half
 * the cost, because its window still holds the dictionary and the message, and its buffer holds all
 * of the message's symbols.
 */
const SHORT_BYTES = 2_000;
const SHORT = { windowBits: 13, memLevel: 5, chunkSize: 1_024 };

export interface FrameToEncode {
  topic: string;
  /** The signature namespace for this kind of topic, such as `skerry-report@v1`. */
  namespace: string;
  json: string;
  format: FrameFormat;
  /** Must be an ed25519 key. */
  key: PrivateKey;
}

export interface FrameToVerify {
  topic: string;
  namespace: string;
  bytes: Uint8Array;
  /** The size limits for the message and for its inflated body. */
  maxBytes: number;
  maxInflated: number;
  /** The sender's ed25519 keys. */
  keys: readonly PublicKey[];
}

export function encodeFrame({ topic, namespace, json, format, key }: FrameToEncode): Uint8Array {
  ed25519ToRaw(key.public);
  const [byte, body] = compress(json, format);
  const signature = sign(null, signedBytes(topic, namespace, byte, body), key.keyObject);
  return Buffer.concat([Buffer.of(byte), signature, body]);
}

/**
 * Returns the message and the key that signed it. The signature is checked before anything is
 * inflated or parsed. Throws `too-large`, `malformed`, `signature`, or `key` for a key that is not
 * ed25519.
 */
export function openFrame(frame: FrameToVerify): OpenedFrame {
  const parts = partsOf(frame);
  const { signed, signature } = parts;
  return decode(
    frame,
    parts,
    frame.keys.find((key) => verify(null, signed, key.keyObject, signature)),
  );
}

/** Works like `openFrame`, but verifies the signature in another thread. */
export async function openFrameInBackground(frame: FrameToVerify): Promise<OpenedFrame> {
  const parts = partsOf(frame);
  let signer: PublicKey | undefined;
  for (const key of frame.keys) {
    if (signer === undefined && (await verifyInBackground(parts.signed, key, parts.signature))) signer = key;
  }
  return decode(frame, parts, signer);
}

interface OpenedFrame {
  json: unknown;
  key: PublicKey;
}

interface FrameParts {
  format: number;
  signature: Uint8Array;
  body: Uint8Array;
  /** The bytes that the signature covers. */
  signed: Uint8Array;
}

function partsOf({ topic, namespace, bytes, maxBytes, keys }: FrameToVerify): FrameParts {
  requireMaxSize(bytes, maxBytes, topic);
  const [format] = bytes;
  if (format === undefined || bytes.length < FRAME_OVERHEAD) {
    throw new AppError("malformed", `the message has only ${bytes.length} bytes, less than a signature`, {
      where: topic,
    });
  }
  for (const key of keys) ed25519ToRaw(key);
  const body = bytes.subarray(FRAME_OVERHEAD);
  const signature = bytes.subarray(1, FRAME_OVERHEAD);
  return { format, signature, body, signed: signedBytes(topic, namespace, format, body) };
}

function decode(
  { topic, maxInflated }: FrameToVerify,
  { format, body }: FrameParts,
  key: PublicKey | undefined,
): OpenedFrame {
  if (key === undefined) {
    throw new AppError("signature", "the message is not signed by a key of its sender for this topic", {
      where: topic,
    });
  }
  return { json: parseJson(decompress(format, body, maxInflated, topic), topic), key };
}

/**
 * Encodes a message as only the format byte and the body. It is for content that carries its own
 * signatures.
 */
export function encodeUnsigned(json: string, format: FrameFormat): Uint8Array {
  const [byte, body] = compress(json, format);
  return Buffer.concat([Buffer.of(byte), body]);
}

/** The caller must verify the content. Throws `too-large` or `malformed`. */
export function openUnsigned({
  topic,
  bytes,
  maxBytes,
  maxInflated,
}: Pick<FrameToVerify, "topic" | "bytes" | "maxBytes" | "maxInflated">): unknown {
  requireMaxSize(bytes, maxBytes, topic);
  const [byte] = bytes;
  if (byte === undefined) throw new AppError("malformed", "the message is empty", { where: topic });
  return parseJson(decompress(byte, bytes.subarray(1), maxInflated, topic), topic);
}

/** Parses an OpenSSH public key line. Throws `key` unless the key is ed25519. */
export function parseWireKey(line: string): PublicKey {
  const key = parsePublicKey(line);
  ed25519ToRaw(key);
  return key;
}

function compress(json: string, format: FrameFormat): [number, Uint8Array] {
  const plain = Buffer.from(json);
  if (format === "plain") return [PLAIN, plain];
  const size = plain.length <= SHORT_BYTES ? SHORT : {};
  const deflated = deflateRawSync(plain, { level: 9, dictionary: DICTIONARY, ...size });
  return deflated.length < plain.length ? [DEFLATE, deflated] : [PLAIN, plain];
}

function requireMaxSize(bytes: Uint8Array, maxBytes: number, topic: string): void {
  if (bytes.length <= maxBytes) return;
  throw new AppError("too-large", `the message has ${bytes.length} bytes, the limit is ${maxBytes}`, {
    where: topic,
  });
}

function signedBytes(topic: string, namespace: string, format: number, body: Uint8Array): Uint8Array {
  // If a topic could contain NUL, its end could be mistaken for the format and the body. MQTT
  // forbids NUL in topics too.
  if (topic.includes("\0")) throw new AppError("malformed", "a topic cannot contain a NUL");
  return signedData(namespace, "sha512", Buffer.concat([Buffer.from(topic), Buffer.of(0, format), body]));
}

function decompress(format: number, body: Uint8Array, maxInflated: number, topic: string): Uint8Array {
  if (format === PLAIN && body.length <= maxInflated) return body;
  if (format === PLAIN) throw tooLarge(maxInflated, topic);
  if (format !== DEFLATE)
    throw new AppError("malformed", `the message has the unknown format ${format}`, { where: topic });
  try {
    return inflate(body, maxInflated);
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === "ERR_BUFFER_TOO_LARGE") throw tooLarge(maxInflated, topic);
    throw new AppError("malformed", "the message cannot be inflated", { where: topic, cause });
  }
}

/** Inflating stops at `maxInflated` bytes, which limits the memory. */
function inflate(body: Uint8Array, maxInflated: number): Uint8Array {
  const chunkSize = body.length <= SHORT_BYTES ? 4_096 : 16_384;
  return inflateRawSync(body, { dictionary: DICTIONARY, maxOutputLength: maxInflated, chunkSize });
}

function tooLarge(max: number, topic: string): AppError {
  return new AppError("too-large", `the body of the message has more than ${max} bytes`, { where: topic });
}

function parseJson(bytes: Uint8Array, topic: string): unknown {
  try {
    return JSON.parse(UTF8.decode(bytes));
  } catch (cause) {
    throw new AppError("malformed", "the message is not JSON in UTF-8", { where: topic, cause });
  }
}
