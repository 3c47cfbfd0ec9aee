import type { encodeFrame, openFrame } from "../../shared/crypto/signed-message.ts";
import type { PublicKey } from "../../shared/crypto/ssh-public-key.ts";
import { AppError } from "../../shared/errors.ts";
import { keepReplacements, replace } from "./replace-functions.ts";

/**
 * Fast messages for the simulation, without signature and compression. They name the sender, and
 * are bound to the topic, the kind and the keys of the sender like real ones.
 */
const HEAD = 65;

export function leaveOutSignatures(): void {
  replace("shared/crypto/signed-message.ts encodeFrame", () => encodeUnsignedFrame);
  replace("shared/crypto/signed-message.ts openFrame", () => openUnsignedFrame);
  replace("shared/crypto/signed-message.ts openFrameInBackground", () => async (frame) => openUnsignedFrame(frame));
  replace("shared/crypto/signed-message.ts parseWireKey", remembered);
  keepReplacements();
}

// oxlint-disable-next-line typescript/no-explicit-any -- as replace has it
function remembered(real: (line: string) => any): (line: string) => PublicKey {
  const known = new Map<string, PublicKey>();
  return (line) => {
    const key = known.get(line) ?? (real(line) as PublicKey);
    known.set(line, key);
    return key;
  };
}

const encodeUnsignedFrame: typeof encodeFrame = ({ topic, namespace, json, key }) => {
  const bytes = Buffer.allocUnsafe(HEAD + Buffer.byteLength(json));
  bytes.fill(0, 0, HEAD);
  bytes.write(key.public.spki, 1, 43, "latin1");
  bytes.writeUInt32LE(seal(topic, namespace), 45);
  bytes.write(json, HEAD);
  return bytes;
};

const openUnsignedFrame: typeof openFrame = ({ topic, namespace, bytes, maxBytes, keys }) => {
  if (bytes.length > maxBytes)
    throw new AppError("too-large", `a message of ${bytes.length} bytes, at most ${maxBytes} are taken`, {
      where: topic,
    });
  const view = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const signer = view.toString("latin1", 1, 44);
  const key = keys.find(({ spki }) => spki.slice(0, 43) === signer);
  if (key === undefined || view.readUInt32LE(45) !== seal(topic, namespace)) {
    throw new AppError("signature", "the message is not signed by a key of its sender for this topic", {
      where: topic,
    });
  }
  return { json: bodyOf(bytes), key };
};

/** By topic and namespace. */
const seals = new Map<string, Map<string, number>>();

function seal(topic: string, namespace: string): number {
  const known = seals.get(topic) ?? new Map<string, number>();
  const found = known.get(namespace);
  if (found !== undefined) return found;
  let hash = 0x811c9dc5;
  for (const text of [topic, namespace]) {
    for (let at = 0; at < text.length; at += 1) hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193);
  }
  seals.set(topic, known.set(namespace, hash >>> 0));
  return hash >>> 0;
}

/** The content of a message. It is parsed once, because messages never change. */
export function bodyOf(frame: Uint8Array & { says?: unknown }): unknown {
  frame.says ??= JSON.parse(Buffer.from(frame.buffer, frame.byteOffset, frame.byteLength).toString("utf8", HEAD));
  return frame.says;
}
