import { once } from "node:events";
import { createServer } from "node:https";
import type { AddressInfo, Socket } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { createWebSocketStream, WebSocketServer } from "ws";
import { mqttLink } from "../../../agent/hub-link/mqtt.ts";
import { embeddedBroker } from "../../../hub/broker/embedded-broker.ts";
import { SITE_ALPN } from "../../../shared/contract/messages/protocol.ts";
import { systemClock } from "../../../shared/process/system-clock.ts";
import { selfSigned } from "../../../shared/tls/certificate.ts";
import { recordLinkEvents } from "../../contract/bus/link-events.ts";
import { quiet } from "../../support/quiet-log.ts";
import { waitUntil } from "../../support/wait.ts";

test("a site that has lost its WebSocket first tries only that, and later also MQTT without one", async () => {
  const own = selfSigned(["127.0.0.1"], Date.now());
  const broker = await embeddedBroker(
    { host: "", port: null, fleet: "harbour", isKnownSite: () => true, log: quiet },
    { onMessage: async () => {}, onViolation: () => {} },
  );
  const server = createServer(own);
  new WebSocketServer({ server }).on("connection", (each) => broker.accept(createWebSocketStream(each), "", false));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const url = `mqtts://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const site = { fleet: "harbour", site: "pos-1", will: new Uint8Array(), keepaliveSeconds: 60 };
  const timing = { clock: systemClock, random: () => 0, backoff: { firstSpreadMs: 0, baseMs: 1, maxMs: 1 } };
  const link = mqttLink({ ...site, ...timing, url, ca: own.cert }, recordLinkEvents());
  onTestFinished(async () => {
    await Promise.all([link.close(), broker.close()]);
    server.close();
  });
  await waitUntil(() => link.connected);

  // The hub is too busy for handshakes.
  const attempts: string[] = [];
  server.removeAllListeners("connection").on("connection", (socket: Socket) => {
    socket.on("error", () => {});
    socket.once("data", (hello: Buffer) => {
      attempts.push(hello.includes(SITE_ALPN) ? "wss" : "mqtts");
      socket.destroy();
    });
  });
  broker.disconnect();
  await waitUntil(() => attempts.includes("mqtts"));
  expect(attempts.indexOf("mqtts")).toBe(8);
});
