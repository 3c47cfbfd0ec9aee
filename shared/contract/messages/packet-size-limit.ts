/**
 * Checks the size of each MQTT packet in a stream before the packet is buffered, using the
 * remaining length in its header (MQTT 3.1.1, 2.2.3). Returns a description of the violation, if
 * there is one. After a violation, the function must not be called again.
 */
export type PacketSizeLimit = (chunk: Uint8Array, maxBytes: number) => string | undefined;

/** The length has at most four bytes. */
const LAST_SCALE = 128 ** 3;

export function packetSizeLimit(): PacketSizeLimit {
  /** The number of bytes that are still to come in the current packet. */
  let body = 0;
  /** The multiplier for the next length byte, or 0 before the first byte of a packet. */
  let scale = 0;
  let length = 0;

  return (chunk, maxBytes) => {
    for (let at = 0; at < chunk.length;) {
      if (body > 0) {
        const available = Math.min(body, chunk.length - at);
        body -= available;
        at += available;
        continue;
      }
      const byte = chunk[at++] ?? 0;
      if (scale === 0) {
        scale = 1;
        length = 0;
        continue;
      }
      length += (byte & 127) * scale;
      if (length > maxBytes) return `sends a packet of ${length} bytes or more; ${maxBytes} are allowed`;
      if (byte < 128) {
        body = length;
        scale = 0;
      } else if (scale === LAST_SCALE) {
        return "sends a packet whose length has more than four bytes";
      } else {
        scale *= 128;
      }
    }
    return undefined;
  };
}
