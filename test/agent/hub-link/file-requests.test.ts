import { setImmediate } from "node:timers/promises";
import { expect, test } from "vitest";
import { FileRequests } from "../../../agent/hub-link/file-requests.ts";
import { type ConnectionEvents, keepConnected } from "../../../agent/hub-link/reconnect.ts";
import { FakeClock } from "../../support/clock.ts";

const SITE = "skerry/1/shops/s-1";
const INDEX = { path: "index.zst" };
const USE_HTTPS = { kind: "use-https" };

function connectedLink({ offersFiles = true } = {}) {
  const clock = new FakeClock(0);
  const asked: string[] = [];
  const connections: ConnectionEvents[] = [];
  const backoff = { firstSpreadMs: 0, baseMs: 1, maxMs: 1 };
  const link = keepConnected(
    { fleet: "shops", site: "s-1", clock, random: () => 0, backoff },
    (on) => {
      connections.push(on);
      const publish = async (topic: string, frame: Uint8Array) => {
        if (topic === `${SITE}/up/file`) asked.push(String(frame));
      };
      return { publish, offersFiles, bytes: { up: 0, down: 0 }, drop: () => {}, leave: () => {} };
    },
    { onConnect: () => {}, onDisconnect: () => {}, onMessage: () => {} },
  );
  const connect = () => {
    clock.advance(1);
    connections.at(-1)?.onUp();
  };
  connect();
  return {
    clock,
    asked,
    connect,
    ask: () => link.askForFile?.(INDEX),
    greet: () => link.publish("presence", new Uint8Array()).then(() => setImmediate()),
    answer: (text: string) => connections.at(-1)?.onMessage(`${SITE}/down/file`, Buffer.from(text)),
    end: () => connections.at(-1)?.onEnd("cut"),
  };
}

test("a hub that has not offered files is not asked", async () => {
  const { ask, greet, asked } = connectedLink({ offersFiles: false });
  await greet();
  expect([await ask(), asked]).toEqual([USE_HTTPS, []]);
});

test("a request waits until the hub has acknowledged a message, and a second one uses HTTPS", async () => {
  const { ask, greet, answer, asked } = connectedLink();
  const first = ask();
  expect([await ask(), asked]).toEqual([USE_HTTPS, []]);
  await greet();
  expect(asked).toEqual(['{"path":"index.zst"}']);
  answer("\x00index");
  expect(await first).toEqual({ kind: "content", bytes: Buffer.from("index") });
});

test("an answer that comes too late is not taken for that of the next request", async () => {
  const { ask, greet, answer, clock } = connectedLink();
  await greet();
  const first = ask();
  clock.advance(30_000);
  const second = ask();
  answer("\x00late");
  const third = ask();
  answer("\x01");
  expect(await Promise.all([first, second, third])).toEqual([USE_HTTPS, USE_HTTPS, { kind: "unchanged" }]);
});

test("a request ends with its connection, and the next connection takes requests again", async () => {
  const { ask, greet, answer, end, connect } = connectedLink();
  const cut = ask();
  end();
  expect([await cut, await ask()]).toEqual([USE_HTTPS, USE_HTTPS]);
  connect();
  await greet();
  const next = ask();
  answer("\x02");
  expect(await next).toEqual({ kind: "missing" });
});

test.each(["", "\x09", `\x00${"x".repeat(5_000)}`])("an invalid answer (%#) leads to HTTPS", async (text) => {
  const { ask, answer } = connectedLink();
  const asked = ask();
  answer(text);
  expect(await asked).toEqual(USE_HTTPS);
});

test("a request that cannot be sent leads to HTTPS without a wait", async () => {
  const requests = new FileRequests(new FakeClock(0), () => Promise.reject(new Error("cut")));
  requests.onAcknowledged();
  expect(await requests.ask(INDEX)).toEqual(USE_HTTPS);
});
