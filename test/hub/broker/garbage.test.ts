import { connect } from "node:net";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import type { Bus, BusEvents } from "../../../hub/broker/bus.ts";
import { embeddedBroker } from "../../../hub/broker/embedded-broker.ts";
import { fc } from "../../support/property.ts";
import { quiet } from "../../support/quiet-log.ts";
import { waitFor, waitUntil } from "../../support/wait.ts";
import { CONNACK, connectPacket, header, PUBACK, publishPacket, raw, subscribePacket } from "./raw.ts";

const REPORT = "skerry/1/harbour/pos-1/up/report";

/** Random bytes, and packets that are more or less valid. */
function hostileBytes(): fc.Arbitrary<Buffer> {
  const bytes = fc.uint8Array({ maxLength: 300 }).map((array) => Buffer.from(array));
  const framed = fc
    .tuple(fc.integer({ min: 0, max: 255 }), fc.uint8Array({ maxLength: 200 }))
    .map(([type, body]) => Buffer.concat([header(type, body.length), body]));
  const valid = fc.constantFrom(
    connectPacket("pos-1"),
    connectPacket("pos-1", { clean: false, will: { topic: "skerry/1/harbour/pos-1/presence", payload: "offline" } }),
    publishPacket(REPORT, "r1"),
    subscribePacket("skerry/1/harbour/pos-1/down/#"),
  );
  const damaged = fc.tuple(valid, fc.nat(), fc.integer({ min: 0, max: 255 })).map(([packet, at, byte]) => {
    const copy = Buffer.from(packet);
    copy[at % copy.length] = byte;
    return copy;
  });
  const parts = fc.array(fc.oneof(bytes, framed, valid, damaged), { minLength: 1, maxLength: 6 });
  return fc
    .tuple(fc.boolean(), parts)
    .map(([greeted, rest]) => Buffer.concat(greeted ? [connectPacket("pos-1"), ...rest] : rest));
}

describe("embedded broker with random packets", () => {
  const onMessage = vi.fn<BusEvents["onMessage"]>(async () => undefined);
  let bus: Bus;

  beforeAll(async () => {
    bus = await embeddedBroker(
      {
        host: "127.0.0.1",
        port: 0,
        fleet: "harbour",
        isKnownSite: (site) => site === "pos-1" || site === "pos-2",
        log: quiet,
        connectTimeoutMs: 300,
      },
      { onMessage, onViolation: () => undefined },
    );
  });
  afterAll(() => bus.close());

  async function throwAt(bytes: Buffer, chunk: number, abrupt: boolean): Promise<void> {
    const socket = connect(Number(new URL(bus.url).port), "127.0.0.1");
    socket.on("error", () => undefined);
    socket.resume();
    const closed = new Promise<void>((resolve) => socket.on("close", () => resolve()));
    for (let at = 0; at < bytes.length; at += chunk) socket.write(bytes.subarray(at, at + chunk));
    if (abrupt) socket.destroySoon();
    else socket.end();
    await closed;
  }

  it("keeps working, closes the connections, and accepts nothing for other topics", async () => {
    const before = openSockets();
    await fc.assert(fc.property(hostileBytes(), fc.integer({ min: 1, max: 400 }), fc.boolean(), throwAt), {
      numRuns: 400,
    });
    for (const [{ topic, client }] of onMessage.mock.calls) {
      expect(client).toMatch(/^pos-[12]$/);
      expect(topic).toMatch(new RegExp(`^skerry/1/harbour/${client}/(?:up/(?:hello|report|event|answer)|presence)$`));
    }
    // On a busy machine, a good client can miss the short timeout, too.
    await waitFor(async () => {
      const client = await raw(bus.url);
      client.send(connectPacket("pos-2"), publishPacket(REPORT.replace("pos-1", "pos-2"), "alive"));
      await waitUntil(() => client.socket.closed || client.types().length === 2);
      client.socket.destroy();
      expect(client.types()).toEqual([CONNACK, PUBACK]);
    });
    await waitFor(() => expect(openSockets()).toBeLessThanOrEqual(before));
  });

  /** Open connections of this process to itself, counted at both ends. */
  function openSockets(): number {
    return process.getActiveResourcesInfo().filter((kind) => kind === "TCPSocketWrap").length;
  }
});
