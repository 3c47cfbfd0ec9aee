import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { generate, parser } from "mqtt-packet";
import { expect, onTestFinished, test } from "vitest";
import { externalBroker } from "../../../hub/broker/external-broker.ts";
import { FakeClock } from "../../support/clock.ts";
import { pretendPublicPeers } from "../../support/public-peers.ts";
import { quiet } from "../../support/quiet-log.ts";
import { waitFor } from "../../support/wait.ts";

test("a hub whose lease has ended leaves the session at the broker to the next one", async () => {
  const server = createServer((socket) => socket.on("error", () => {}).resume()).listen(0, "127.0.0.1");
  await once(server, "listening");
  const url = `mqtt://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const clock = new FakeClock(0);
  const lease = { isValid: true };
  const parts = { fleet: "shops", sites: () => [], isOnline: () => true, clock, random: () => 0.5, log: quiet };
  const bus = externalBroker(
    { ...parts, url, isLeading: () => lease.isValid },
    { onMessage: async () => {}, onViolation: () => {} },
  );
  onTestFinished(() => (server.close(), bus.close()));
  const [socket] = (await once(server, "connection")) as [Socket];
  lease.isValid = false;
  bus.disconnect();
  await new Promise((resolve) => socket.on("close", resolve));
  clock.advance(60_000);
  await expect(bus.publish("t", new Uint8Array(), { retain: false })).rejects.toThrow("lease of this hub has ended");
  lease.isValid = true;
  clock.advance(1_000);
  await once(server, "connection");
});

test("without TLS, a broker at a public address gets not a byte", async () => {
  pretendPublicPeers();
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const url = `mqtt://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const parts = { fleet: "shops", sites: () => [], isOnline: () => true, random: () => 0.5, log: quiet };
  const bus = externalBroker(
    { ...parts, url, user: "hub", password: "secret", clock: new FakeClock(0) },
    { onMessage: async () => {}, onViolation: () => {} },
  );
  onTestFinished(() => (server.close(), bus.close()));
  const [socket] = (await once(server, "connection")) as [Socket];
  expect(await socket.toArray()).toEqual([]);
  expect(bus.failure()).toContain("`broker.url` needs mqtts://");
});

test("after a crash of the broker, a site counts as connected only when the hub hears from it", async () => {
  const broker = { isDown: false, hasSession: false, sites: ["s-1", "s-2"], published: [] as string[] };
  const server = createServer((socket) => {
    if (broker.isDown) return void socket.destroy();
    const packets = parser().on("packet", (packet) => {
      const { cmd, messageId = 0 } = packet;
      if (cmd === "publish") broker.published.push(packet.topic);
      if (cmd === "connect")
        socket.write(generate({ cmd: "connack", returnCode: 0, sessionPresent: broker.hasSession }));
      if (cmd !== "subscribe") return;
      socket.write(generate({ cmd: "suback", messageId, granted: [1, 1] }));
      const message = { cmd: "publish", payload: "", qos: 0, dup: false, retain: false } as const;
      for (const site of broker.sites) {
        socket.write(generate({ ...message, topic: `skerry/1/shops/${site}/up/hello` }));
        socket.write(generate({ ...message, topic: `skerry/1/shops/${site}/up/answer` }));
      }
    });
    socket.on("error", () => {}).on("data", (data: Buffer) => packets.parse(data));
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const url = `mqtt://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const proofs = {
    passwordProblem: () => null,
    question: () => ({ topic: "skerry/1/shops/s-1/down/identify", frame: new Uint8Array() }),
    readAnswer: () => ({ proxy: null }),
  };
  const clock = new FakeClock(0);
  const parts = { fleet: "shops", sites: () => ["s-1", "s-2"], isOnline: () => true, random: () => 0.5, log: quiet };
  const bus = externalBroker({ ...parts, url, proofs, clock }, { onMessage: async () => {}, onViolation: () => {} });
  onTestFinished(() => (server.close(), bus.close()));
  const [socket] = (await once(server, "connection")) as [Socket];
  await waitFor(() => expect([...bus.connections().keys()].toSorted()).toEqual(["s-1", "s-2"]));
  broker.isDown = true;
  socket.destroy();
  await waitFor(() => expect(bus.connections().size).toBe(0));
  clock.advance(30_000);
  await waitFor(() => expect(bus.failure()).toContain(new URL(url).host));

  Object.assign(broker, { isDown: false, hasSession: true, sites: ["s-1"], published: [] });
  clock.advance(30_000);
  await waitFor(() => expect([...bus.connections().keys()]).toEqual(["s-1"]));
  await waitFor(() => expect(broker.published).toContain("skerry/1/shops/s-2/down/hello"));
  expect(bus.failure()).toBeNull();
});

test("messages are acknowledged in the order of their arrival, and only once they are stored", async () => {
  const acknowledged: (number | undefined)[] = [];
  const server = createServer((socket) => {
    const packets = parser().on("packet", ({ cmd, messageId = 0 }) => {
      if (cmd === "connect") socket.write(generate({ cmd: "connack", returnCode: 0, sessionPresent: true }));
      if (cmd === "puback") acknowledged.push(messageId);
      if (cmd !== "subscribe") return;
      socket.write(generate({ cmd: "suback", messageId, granted: [1, 1] }));
      const message = { cmd: "publish", payload: "", qos: 1, dup: false, retain: false } as const;
      for (const number of [1, 2, 3, 4])
        socket.write(generate({ ...message, messageId: number, topic: `skerry/1/shops/s-${number}/up/report` }));
    });
    socket.on("error", () => {}).on("data", (data: Buffer) => packets.parse(data));
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const url = `mqtt://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const finishStoring = new Map<string, () => void>();
  const onMessage = ({ client }: { client: string }) => new Promise<void>((done) => finishStoring.set(client, done));
  const parts = { fleet: "shops", sites: () => [], isOnline: () => true, random: () => 0.5, log: quiet };
  const bus = externalBroker({ ...parts, url, clock: new FakeClock(0) }, { onMessage, onViolation: () => {} });
  onTestFinished(() => (server.close(), bus.close()));
  await waitFor(() => expect(finishStoring.size).toBe(4));

  for (const site of ["s-4", "s-2", "s-1"]) finishStoring.get(site)?.();
  await waitFor(() => expect(acknowledged.length).toBeGreaterThanOrEqual(2));
  expect(acknowledged).toEqual([1, 2]);
  finishStoring.get("s-3")?.();
  await waitFor(() => expect(acknowledged).toEqual([1, 2, 3, 4]));
});
