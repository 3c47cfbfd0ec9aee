import { afterEach, beforeEach, expect, it, vi } from "vitest";
import type { BusEvents, ConnectionProofs } from "../../../hub/broker/bus.ts";
import { type Broker, embeddedBroker } from "../../../hub/broker/embedded-broker.ts";

import { quiet } from "../../support/quiet-log.ts";
import { waitFor } from "../../support/wait.ts";
import { CONNACK, connectPacket, PUBACK, publishPacket, type Raw, raw, SUBACK, subscribePacket } from "./raw.ts";

const SITE = "skerry/1/harbour/pos-1";
const [REPORT, ANSWER, PRESENCE] = [`${SITE}/up/report`, `${SITE}/up/answer`, `${SITE}/presence`];
const PUBLISH = 0x30;
const settle = () => new Promise((resolve) => setTimeout(resolve, 50));

/** The answer to each question is its id. */
const proofs: ConnectionProofs = {
  passwordProblem: (_site, password) => (password === "valid" ? null : "connects with a wrong password"),
  question: (_site, id) => ({ topic: `${SITE}/down/identify`, frame: Buffer.from(id) }),
  readAnswer: (_site, id, { topic, frame }) =>
    topic === ANSWER && Buffer.from(frame).toString() === id ? { proxy: "CN=Filter" } : null,
};

const onMessage = vi.fn<BusEvents["onMessage"]>();
const onViolation = vi.fn<BusEvents["onViolation"]>();
let bus: Broker;
const clients: Raw[] = [];

beforeEach(async () => {
  onMessage.mockReset().mockResolvedValue(undefined);
  onViolation.mockReset();
  const options = { host: "127.0.0.1", port: 0, fleet: "harbour", isKnownSite: () => true, log: quiet };
  bus = await embeddedBroker({ ...options, proofs }, { onMessage, onViolation });
});

afterEach(async () => {
  for (const { socket } of clients.splice(0)) socket.destroy();
  await bus.close();
});

async function connected(password = "valid"): Promise<Raw> {
  const client = await raw(bus.url);
  clients.push(client);
  client.send(connectPacket("pos-1", { password, will: { topic: PRESENCE, payload: "offline" } }));
  await waitFor(() => expect(client.types()).toEqual([CONNACK]));
  return client;
}

const delivered = () => onMessage.mock.calls.map(([{ frame }]) => Buffer.from(frame).toString());

it("a connection that has not answered its question is not heard, subscribed or not", async () => {
  const client = await connected();
  client.send(publishPacket(REPORT, "copied"));
  await settle();
  client.socket.destroy();
  await settle();
  expect(delivered()).toEqual([]);
});

it("before its answer a connection can send only small packets", async () => {
  const client = await connected();
  client.send(publishPacket(REPORT, new Uint8Array(2_000)));
  await waitFor(() => expect(onViolation).toHaveBeenCalledOnce());
  expect(onViolation.mock.calls[0]?.[0].message).toMatch(/^too-large: /);
});

it("after the answer its messages are delivered, and it gets what is retained", async () => {
  await bus.publish(`${SITE}/down/assign`, Buffer.from("set 1"), { retain: true });
  const client = await connected();
  client.send(publishPacket(REPORT, "report"), subscribePacket(`${SITE}/down/#`, 2));
  await waitFor(() => expect(client.types()).toEqual([CONNACK, SUBACK, PUBLISH]));
  expect(delivered()).toEqual([]);
  const question = client.bytes().toString();
  expect(question).not.toContain("set 1");
  client.send(publishPacket(ANSWER, /identify-[0-9a-f]{32}/.exec(question)?.[0] ?? "", { id: 3 }));
  await waitFor(() =>
    expect(client.types().toSorted()).toEqual([CONNACK, PUBLISH, PUBLISH, PUBACK, PUBACK, SUBACK].toSorted()),
  );
  expect(client.bytes().toString()).toContain("set 1");
  expect(delivered()).toEqual(["report"]);
  expect(bus.connections()).toEqual(new Map([["pos-1", { proxy: "CN=Filter" }]]));

  // The hello says that a site is online, so of its presence only the will reaches the hub.
  client.send(publishPacket(PRESENCE, "online", { id: 4 }));
  await waitFor(() => expect(client.types().filter((type) => type === PUBACK)).toHaveLength(3));
  client.socket.destroy();
  await waitFor(() => expect(delivered()).toEqual(["report", "offline"]));
});

it("the connection that a site replaces is closed, and the site does not count as offline", async () => {
  const prove = async () => {
    const client = await connected();
    client.send(publishPacket(REPORT, "report"), subscribePacket(`${SITE}/down/#`, 2));
    await waitFor(() => expect(client.bytes().toString()).toContain("identify-"));
    const id = /identify-[0-9a-f]{32}/.exec(client.bytes().toString())?.[0] ?? "";
    client.send(publishPacket(ANSWER, id, { id: 3 }));
    await waitFor(() => expect(bus.connections().get("pos-1")).toBeDefined());
    return client;
  };
  const older = await prove();
  await prove();
  await waitFor(() => expect(older.socket.closed).toBe(true));
  await settle();
  expect(delivered()).toEqual(["report", "report"]);
});

it("the port without TLS refuses a wrong password, and a site without one", async () => {
  expect((await connected("wrong")).bytes().at(-1)).toBe(4);
  const client = await raw(bus.url);
  clients.push(client);
  client.send(connectPacket("pos-1", { will: { topic: PRESENCE, payload: "offline" } }));
  await waitFor(() => expect(client.types()).toEqual([CONNACK]));
  expect(client.bytes().at(-1)).toBe(4);
  expect(onViolation.mock.calls.at(-1)?.[0].message).toContain("connects without a password; upgrade its agent");
  expect(bus.connections()).toEqual(new Map());
});

it("refuses a site that must wait with a code of its own, which only the site learns", async () => {
  const options = { host: "127.0.0.1", port: 0, fleet: "harbour", isKnownSite: () => true, log: quiet };
  await bus.close();
  bus = await embeddedBroker({ ...options, proofs, mustWait: () => true }, { onMessage, onViolation });
  expect((await connected()).bytes().at(-1)).toBe(2);
  expect(onViolation).not.toHaveBeenCalled();
  expect((await connected("wrong")).bytes().at(-1)).toBe(4);
});
