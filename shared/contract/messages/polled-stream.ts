/**
 * Where no WebSocket gets through, POST requests carry the bytes of an MQTT connection. Everything
 * is in the bodies, because proxies log addresses and may remove headers that they do not know.
 */

export const POLL_STEPS = ["open", "send", "receive", "close"] as const;
export type PollStep = (typeof POLL_STEPS)[number];

export const TOKEN_BYTES = 16;
const OFFSET_BYTES = 6;
export const HEAD_BYTES = TOKEN_BYTES + OFFSET_BYTES + 2;
/** A request or an answer carries at most this much of the stream. */
export const CHUNK_MAX_BYTES = 16 * 1024;
/** A site closes a connection after this time without a request, and the hub waits for that. */
export const UNUSED_CONNECTION_MS = 25_000;
/** The hub answers with this status if it does not know the stream, as after a restart. */
export const STREAM_GONE = 410;

/**
 * Each request begins with a head, and the answer repeats it. So a site notices an answer that
 * comes from a cache, or from a proxy's error page.
 */
export interface PollHead {
  /** The secret name of the stream, in hexadecimal digits. The hub chooses it at `open`. */
  token: string;
  /** The position in the stream of the first byte that the site sends or wants to receive. */
  offset: number;
  /** The hub holds a `receive` for this long if it has nothing to send. */
  waitSeconds: number;
}

export function encodeHead({ token, offset, waitSeconds }: PollHead): Buffer {
  const head = Buffer.alloc(HEAD_BYTES);
  head.write(token, "hex");
  head.writeUIntBE(offset, TOKEN_BYTES, OFFSET_BYTES);
  head.writeUInt16BE(waitSeconds, TOKEN_BYTES + OFFSET_BYTES);
  return head;
}

/** `body` must have at least `HEAD_BYTES`. */
export function decodeHead(body: Buffer): PollHead {
  return {
    token: body.toString("hex", 0, TOKEN_BYTES),
    offset: body.readUIntBE(TOKEN_BYTES, OFFSET_BYTES),
    waitSeconds: body.readUInt16BE(TOKEN_BYTES + OFFSET_BYTES),
  };
}
