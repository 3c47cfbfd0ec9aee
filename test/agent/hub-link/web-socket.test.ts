import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { type WebSocket, WebSocketServer } from "ws";
import { mqttLink } from "../../../agent/hub-link/mqtt.ts";
import { openTransport } from "../../../agent/hub-link/transport.ts";
import { PACKET_MAX_BYTES } from "../../../shared/contract/messages/protocol.ts";
import { systemClock } from "../../../shared/process/system-clock.ts";
import { FAST, recordLinkEvents } from "../../contract/bus/link-events.ts";
import { createAuthority } from "../../lab/git/certificates.ts";
import { waitFor, waitUntil } from "../../support/wait.ts";

const { cert, key } = createAuthority().issue(["127.0.0.1"]);

async function listening(serve: (webSocket: WebSocket) => void): Promise<string> {
  const server = createServer({ cert, key });
  new WebSocketServer({ server }).on("connection", serve);
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

test("a long write arrives unchanged, in WebSocket messages that are no longer than a packet", async () => {
  const messages: Buffer[] = [];
  const host = await listening((webSocket) => webSocket.on("message", (bytes: Buffer) => messages.push(bytes)));
  const { stream, ping } = await openTransport({ url: `wss://${host}/mqtt`, ca: cert }, new AbortController().signal);
  onTestFinished(() => void stream.destroy());
  const packets = Array.from({ length: 3 }, () => randomBytes(200_000));
  stream.cork();
  const written = packets.map((packet) => new Promise((resolve) => stream.write(packet, resolve)));
  stream.uncork();
  await Promise.all(written);
  // The server answers the ping only after it has read all earlier messages.
  await ping?.();
  expect(Buffer.concat(messages).equals(Buffer.concat(packets))).toBe(true);
  expect(Math.max(...messages.map(({ length }) => length))).toBeLessThanOrEqual(PACKET_MAX_BYTES);
});

test("a packet that is too large is not delivered, even if it arrives in one WebSocket message", async () => {
  const topic = Buffer.from("skerry/1/harbour/pos-1/down/ask");
  const publish = (length: number) =>
    Buffer.concat(
      [Buffer.of(0x30, 128 | (length & 127), 128 | ((length >> 7) & 127), length >> 14, 0, topic.length), topic],
      4 + length,
    );
  let broker: WebSocket | undefined;
  const host = await listening((webSocket) => {
    broker = webSocket;
    // The broker answers CONNECT and SUBSCRIBE.
    webSocket.on("message", (bytes: Buffer) => {
      if (bytes[0] === 0x10) webSocket.send(Buffer.of(0x20, 2, 0, 0));
      if (bytes[0] === 0x82) webSocket.send(Buffer.of(0x90, 4, ...bytes.subarray(2, 4), 1, 1));
    });
  });
  const heard = recordLinkEvents();
  const site = { fleet: "harbour", site: "pos-1", will: new Uint8Array(), keepaliveSeconds: 600 };
  const timing = { clock: systemClock, random: () => 0, backoff: FAST };
  const link = mqttLink({ ...site, ...timing, url: `mqtts://${host}`, ca: cert }, heard);
  onTestFinished(() => link.close());
  await waitUntil(() => link.connected);
  broker?.send(publish(PACKET_MAX_BYTES));
  await waitUntil(() => heard.frames().length === 1);
  broker?.send(publish(PACKET_MAX_BYTES + 1));
  await waitFor(() => expect(heard.ends()[0]).toMatch(/^the broker sent a packet of more than 262144 bytes/));
  expect(heard.frames().length).toBe(1);
});
