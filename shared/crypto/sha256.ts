import { createHash, createHmac, createSecretKey, hash } from "node:crypto";

/** Returns 64 lower-case hexadecimal digits. Text is hashed as UTF-8. */
export function sha256Hex(bytes: Uint8Array | string): string {
  return hash("sha256", bytes, "hex");
}

/** Returns an HMAC-SHA-256 function. Preparing the key once is faster for many short inputs. */
export function hmacSha256(key: Uint8Array): (bytes: Uint8Array) => Buffer {
  const ready = createSecretKey(key);
  return (bytes) => createHmac("sha256", ready).update(bytes).digest();
}

/** Computes the SHA-256 of data that arrives in chunks. */
export interface Sha256Stream {
  update(chunk: Uint8Array): void;
  /** The hash of all chunks so far. */
  hex(): string;
}

export function sha256Stream(): Sha256Stream {
  const hash = createHash("sha256");
  return {
    update: (chunk) => {
      hash.update(chunk);
    },
    hex: () => hash.copy().digest("hex"),
  };
}
