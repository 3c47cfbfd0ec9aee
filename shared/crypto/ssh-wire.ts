/**
 * Reads and writes the data types of the SSH protocol (RFC 4251, section 5), in canonical form
 * only. Throws only AppError.
 */
import { AppError } from "../errors.ts";

export class SshReader {
  readonly #bytes: Buffer;
  readonly #name: string;
  #at = 0;

  /** `what` names the structure in error messages, such as `public key`. */
  constructor(bytes: Uint8Array, what: string) {
    this.#bytes = Buffer.from(bytes);
    this.#name = what;
  }

  raw(length: number): Buffer {
    if (length > this.#bytes.length - this.#at) throw this.#malformed(`ends too early, at byte ${this.#at}`);
    this.#at += length;
    return this.#bytes.subarray(this.#at - length, this.#at);
  }

  uint32(): number {
    return this.raw(4).readUInt32BE();
  }

  /** Reads a length, followed by that many bytes. */
  string(): Buffer {
    return this.raw(this.uint32());
  }

  /** Reads a string of printable ASCII, such as the name of an algorithm. */
  text(): string {
    const text = this.string().toString("latin1");
    if (!/^[\x20-\x7e]*$/.test(text)) throw this.#malformed("has a name that is not printable ASCII");
    return text;
  }

  /**
   * Reads a positive mpint, and returns it in big-endian order without leading zeros. Non-canonical
   * encodings are refused.
   */
  mpint(): Buffer {
    const bytes = this.string();
    const [first = 0x80, second = 0] = bytes;
    if (first >= 0x80 || (first === 0 && second < 0x80)) throw this.#malformed("has a number not in canonical form");
    return first === 0 ? bytes.subarray(1) : bytes;
  }

  rest(): Buffer {
    return this.raw(this.#bytes.length - this.#at);
  }

  /** Throws unless all bytes have been read. */
  end(): void {
    if (this.#at !== this.#bytes.length) throw this.#malformed("is followed by more bytes");
  }

  #malformed(why: string): AppError {
    return new AppError("malformed", `the ${this.#name} ${why}`);
  }
}

export function sshUint32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
}

/** Text is encoded as UTF-8. */
export function sshString(value: Uint8Array | string): Buffer {
  const bytes = Buffer.from(value);
  return Buffer.concat([sshUint32(bytes.length), bytes]);
}

/** `magnitude` is a big-endian number, and may have leading zeros. */
export function sshMpint(magnitude: Uint8Array): Buffer {
  const start = magnitude.findIndex((byte) => byte !== 0);
  const bytes = start === -1 ? Buffer.alloc(0) : Buffer.from(magnitude.subarray(start));
  return sshString((bytes[0] ?? 0) >= 0x80 ? Buffer.concat([Buffer.of(0), bytes]) : bytes);
}

/** Accepts only canonical, padded base64. Node's own decoder would ignore invalid characters. */
export function strictBase64(text: string, what: string): Buffer {
  const bytes = Buffer.from(text, "base64");
  if (bytes.toString("base64") !== text) throw new AppError("malformed", `the ${what} is not base64`);
  return bytes;
}
