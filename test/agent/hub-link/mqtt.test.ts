import { type AddressInfo, createServer, type Server, type Socket } from "node:net";
import { afterEach, describe, expect, it } from "vitest";
import type { Link } from "../../../agent/hub-link/link.ts";
import { mqttLink } from "../../../agent/hub-link/mqtt.ts";
import { embeddedBroker } from "../../../hub/broker/embedded-broker.ts";
import { PACKET_MAX_BYTES } from "../../../shared/contract/messages/protocol.ts";
import { cable } from "../../contract/bus/cable.ts";
import { clock, FAST, recordLinkEvents, text } from "../../contract/bus/link-events.ts";
import { jumpingClock } from "../../support/jumping-clock.ts";
import { fc } from "../../support/property.ts";
import { quiet } from "../../support/quiet-log.ts";
import { waitFor } from "../../support/wait.ts";
import { mosquittoLeg } from "./mosquitto.ts";

const CONNACK = Buffer.from([0x20, 2, 0, 0]);
const TOPIC = Buffer.from("skerry/1/harbour/pos-1/down/ask");

describe("MQTT link", () => {
  const closers: (() => Promise<unknown>)[] = [];
  afterEach(async () => {
    for (const close of closers.splice(0).toReversed()) await close();
  });

  function dial(port: number, { time = clock(), keepaliveSeconds = 60, firstSpreadMs = 0 } = {}) {
    const heard = recordLinkEvents();
    const link: Link = mqttLink(
      {
        url: `mqtt://127.0.0.1:${port}`,
        fleet: "harbour",
        site: "pos-1",
        clock: time,
        random: Math.random,
        backoff: { ...FAST, firstSpreadMs },
        will: text("offline"),
        keepaliveSeconds,
      },
      heard,
    );
    closers.push(() => link.close());
    return { link, heard };
  }

  /** A port that does with each connection what `serve` says. */
  async function port(serve: (socket: Socket) => void): Promise<number> {
    const sockets = new Set<Socket>();
    const server: Server = createServer((socket) => {
      sockets.add(socket);
      socket.on("error", () => undefined);
      socket.on("close", () => sockets.delete(socket));
      serve(socket);
    });
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    closers.push(async () => {
      for (const socket of sockets) socket.destroy();
      await new Promise((resolve) => server.close(resolve));
    });
    return (server.address() as AddressInfo).port;
  }

  /** Answers CONNECT and SUBSCRIBE, then goes on with `then`. */
  function greeting(then: (socket: Socket) => void): (socket: Socket) => void {
    return (socket) => {
      socket.once("data", () => {
        socket.write(CONNACK);
        socket.once("data", (subscribe: Buffer) => {
          socket.write(Buffer.from([0x90, 4, subscribe[2] ?? 0, subscribe[3] ?? 0, 1, 1]));
          then(socket);
        });
      });
    };
  }

  it("gives up on a server that accepts the connection and does not answer", async () => {
    const silent = await port((socket) => socket.resume());
    const { heard } = dial(silent, { time: clock(300) });
    await waitFor(() => expect(heard.ends().length).toBeGreaterThan(1));
    expect(heard.ends()[0]).toBe(`no answer from the broker within 30 s (127.0.0.1:${silent})`);
  });

  it("gives up on a broker that does not confirm the subscription", async () => {
    const { heard } = dial(await port((socket) => socket.once("data", () => socket.write(CONNACK))), {
      time: clock(300),
    });
    await waitFor(() => expect(heard.ends().length).toBeGreaterThan(1));
    expect(heard.ends()[0]).toMatch(/^no answer from the broker within 30 s/);
    expect(heard.connects()).toBe(0);
  });

  it("reports why the broker refused it", async () => {
    const refusing = await port((socket) => socket.once("data", () => socket.end(Buffer.from([0x20, 2, 0, 5]))));
    const { heard } = dial(refusing);
    await waitFor(() => expect(heard.ends().length).toBeGreaterThan(1));
    expect(heard.ends()[0]).toMatch(/not authorized/i);
  });

  it("treats a refused subscription as a failed connection", async () => {
    const refusing = await port((socket) =>
      socket.once("data", () => {
        socket.write(CONNACK);
        socket.once("data", (bytes: Buffer) =>
          socket.write(Buffer.from([0x90, 4, bytes[2] ?? 0, bytes[3] ?? 0, 1, 128])),
        );
      }),
    );
    const { heard } = dial(refusing);
    await waitFor(() => expect(heard.ends()[0]).toMatch(/refused the subscription/));
    expect(heard.connects()).toBe(0);
  });

  it("reports that no broker listens", async () => {
    const gone = await port(() => undefined);
    await closers.pop()?.();
    const { heard } = dial(gone);
    await waitFor(() => expect(heard.ends()[0]).toMatch(/ECONNREFUSED/));
  });

  it("detects a dead connection by its keepalive, and rejects pending messages", async () => {
    const bus = await embeddedBroker(
      { host: "127.0.0.1", port: 0, fleet: "harbour", isKnownSite: () => true, log: quiet },
      { onMessage: async () => undefined, onViolation: () => undefined },
    );
    closers.push(() => bus.close());
    const wire = await cable(() => Number(new URL(bus.url).port));
    closers.push(() => wire.end());
    const { link, heard } = dial(wire.port, { keepaliveSeconds: 3 });
    await waitFor(() => expect(link.connected).toBe(true));
    await link.publish("up/report", new Uint8Array(3000));
    await waitFor(() => expect(link.bytes).toEqual(wire.carried));
    wire.silence();
    const lost = link.publish("up/report", text("r1"));
    await expect(lost).rejects.toMatchObject({ code: "unreachable" });
    expect(heard.ends()[0]).toMatch(/keepalive/i);
  });

  it("still pings a broker that keeps sending messages with QoS 0", async () => {
    const message = Buffer.concat([Buffer.from([0x30, 2 + TOPIC.length, 0, TOPIC.length]), TOPIC]);
    const received: Buffer[] = [];
    const talkative = greeting((socket) => {
      const timer = setInterval(() => socket.write(message), 50);
      socket.on("data", (packet: Buffer) => received.push(packet)).on("close", () => clearInterval(timer));
    });
    dial(await port(talkative), { keepaliveSeconds: 1 });
    await waitFor(() => expect(received).toContainEqual(Buffer.from([0xc0, 0])));
  });

  it("connects again if the broker does not acknowledge a message", async () => {
    // It answers pings.
    const forgetful = greeting((socket) =>
      socket.on("data", (packet) => {
        if (packet[0] === 0xc0) socket.write(Buffer.from([0xd0, 0]));
      }),
    );
    const time = jumpingClock();
    const { link, heard } = dial(await port(forgetful), { time });
    await waitFor(() => expect(link.connected).toBe(true));
    const sent = link.publish("up/report", text("r1"));
    time.jump(125_000);
    await expect(sent).rejects.toThrow("no acknowledgement from the broker");
    await waitFor(() => expect(heard.connects()).toBe(2));
  });

  it("closes the connection on a packet that is too large", async () => {
    const body = Buffer.concat([Buffer.from([0, TOPIC.length]), TOPIC, Buffer.alloc(PACKET_MAX_BYTES)]);
    const whole = Buffer.concat([
      Buffer.from([0x30, 128 | (body.length & 127), 128 | ((body.length >> 7) & 127), body.length >> 14]),
      body,
    ]);
    const endless = Buffer.concat([Buffer.from([0x30, 0xff, 0xff, 0xff, 0x7f]), Buffer.alloc(8 * PACKET_MAX_BYTES)]);
    for (const packet of [whole, endless]) {
      const { link, heard } = dial(await port(greeting((socket) => socket.write(packet))));
      await waitFor(() => expect(heard.ends()[0]).toMatch(/^the broker sent a packet of more than 262144 bytes/));
      expect(heard.connects()).toBeGreaterThan(0);
      expect(heard.frames()).toEqual([]);
      await link.close();
      expect(link.bytes.down / heard.connects()).toBeLessThan(3 * PACKET_MAX_BYTES);
    }
  });

  it("closes quickly, even if its data cannot be sent", async () => {
    const { link } = dial(await port(greeting((socket) => socket.pause())), { time: clock(20) });
    await waitFor(() => expect(link.connected).toBe(true));
    const stuck = Array.from({ length: 60 }, () => link.publish("up/report", new Uint8Array(PACKET_MAX_BYTES - 100)));
    const all = Promise.allSettled(stuck);
    await link.close();
    expect((await all).every(({ status }) => status === "rejected")).toBe(true);
  });

  it("survives any bytes of a broker", async () => {
    let bytes = Buffer.alloc(0);
    const serve = (greeted: boolean) =>
      greeted ? greeting((socket) => socket.end(bytes)) : (socket: Socket) => void socket.end(bytes);
    let greet = false;
    const hostile = await port((socket) => serve(greet)(socket));
    const packets = fc.array(
      fc.oneof(
        fc.uint8Array({ maxLength: 60 }),
        fc
          .tuple(fc.integer({ min: 0, max: 255 }), fc.uint8Array({ maxLength: 100 }))
          .map(([type, body]) => Uint8Array.from([type, body.length, ...body])),
        fc.constant(Uint8Array.from(CONNACK)),
      ),
      { minLength: 1, maxLength: 5 },
    );
    await fc.assert(
      fc.property(fc.boolean(), packets, async (greeted, parts) => {
        greet = greeted;
        bytes = Buffer.concat(parts);
        const { link, heard } = dial(hostile);
        await waitFor(() => expect(heard.ends().length).toBeGreaterThan(0));
        await link.close();
        closers.pop();
      }),
      { numRuns: 300 },
    );
  });

  it("accepts only addresses such as mqtt://host:port", () => {
    for (const url of ["http://hub", "hub:1883", "mqtt://", "", "wss://hub"]) {
      const options = { url, fleet: "harbour", site: "pos-1", clock: clock(), random: () => 0, backoff: FAST };
      expect(() => mqttLink({ ...options, will: text("offline"), keepaliveSeconds: 60 }, recordLinkEvents())).toThrow(
        expect.objectContaining({ code: "config" }),
      );
    }
  });
});

mosquittoLeg();
