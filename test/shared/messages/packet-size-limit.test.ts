import { describe, expect, it } from "vitest";
import { packetSizeLimit } from "../../../shared/contract/messages/packet-size-limit.ts";
import { header } from "../../hub/broker/raw.ts";
import { fc } from "../../support/property.ts";

/** Packets with bodies of these lengths, filled with bytes that look like headers. */
function stream(lengths: readonly number[]): Buffer {
  return Buffer.concat(lengths.flatMap((length) => [header(0x30, length), Buffer.alloc(length, 0xff)]));
}

function cut(bytes: Buffer, sizes: readonly number[]): Buffer[] {
  const chunks: Buffer[] = [];
  for (let at = 0, turn = 0; at < bytes.length; turn += 1) {
    const size = sizes[turn % sizes.length] ?? 1;
    chunks.push(bytes.subarray(at, at + size));
    at += size;
  }
  return chunks;
}

describe("packet size limit", () => {
  const sizes = fc.array(fc.integer({ min: 1, max: 300 }), { minLength: 1 });

  it("accepts packets within the limit in chunks of any size", async () => {
    const lengths = fc.array(fc.oneof(fc.constant(0), fc.integer({ min: 0, max: 20_000 })), { maxLength: 5 });
    await fc.assert(
      fc.property(lengths, sizes, (packets, chunks) => {
        const gate = packetSizeLimit();
        for (const chunk of cut(stream(packets), chunks)) expect(gate(chunk, 20_000)).toBeUndefined();
      }),
    );
  });

  it("refuses an oversized packet at its header", async () => {
    await fc.assert(
      fc.property(fc.array(fc.integer({ min: 0, max: 1024 }), { maxLength: 5 }), sizes, (packets, chunks) => {
        const gate = packetSizeLimit();
        const bytes = Buffer.concat([stream(packets), header(0x30, 1025)]);
        expect(
          cut(bytes, chunks)
            .map((chunk) => gate(chunk, 1024))
            .filter(Boolean),
        ).toHaveLength(1);
      }),
    );
  });

  it("uses the limit that applies when the packet starts", () => {
    const gate = packetSizeLimit();
    expect(gate(stream([1024]), 1024)).toBeUndefined();
    expect(gate(stream([5000]), 262_144)).toBeUndefined();
    expect(gate(header(0x30, 262_145), 262_144)).toBe("sends a packet of 262145 bytes or more; 262144 are allowed");
  });

  it("refuses a length of more than four bytes", () => {
    expect(packetSizeLimit()(Buffer.from([0x30, 0x80, 0x80, 0x80, 0x80]), 1024)).toMatch(/more than four bytes/);
  });
});
