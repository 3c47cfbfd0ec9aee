import { once } from "node:events";
import { createServer as createPlainServer, type Server } from "node:http";
import { createServer } from "node:https";
import { type AddressInfo, connect } from "node:net";
import { buffer } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import { createWebSocketStream, WebSocketServer } from "ws";
import { Keepalive } from "../../../agent/hub-link/keepalive.ts";
import { mqttLink } from "../../../agent/hub-link/mqtt.ts";
import { PollRequests } from "../../../agent/hub-link/poll-requests.ts";
import { connectTwice } from "../../../agent/hub-link/polled-transport.ts";
import { proxyWorks } from "../../../agent/hub-link/route-probe.ts";
import { SiteConnector } from "../../../agent/network/site-connector.ts";
import { type BrokerOptions, embeddedBroker } from "../../../hub/broker/embedded-broker.ts";
import { PollingSites } from "../../../hub/http/polling-sites.ts";
import { CHUNK_MAX_BYTES, TOKEN_BYTES } from "../../../shared/contract/messages/polled-stream.ts";
import { connectorOf } from "../../../shared/http/connect.ts";
import { systemClock } from "../../../shared/process/system-clock.ts";
import { selfSigned } from "../../../shared/tls/certificate.ts";
import { FAST, recordLinkEvents, text } from "../../contract/bus/link-events.ts";
import { startProxy } from "../../lab/git/proxy.ts";
import { JumpingClock } from "../../support/clock.ts";
import { freePort } from "../../support/free-port.ts";
import { quiet } from "../../support/quiet-log.ts";
import { waitFor, waitUntil } from "../../support/wait.ts";

const HOUR_MS = 3_600_000;
const own = selfSigned(["127.0.0.1"], Date.now());

type Answer = { status: number; body: Buffer };
/** Decides what a proxy does with a request. If it throws, the proxy closes the connection. */
type ProxyRule = (path: string, forward: () => Promise<Answer>) => Promise<Answer>;

async function listening(server: Server): Promise<string> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** The proxy buffers each request and answer, and passes on no header. */
async function siteBehind(rule: ProxyRule, options: Partial<BrokerOptions> = {}, connector = connectorOf({})) {
  const [stored, violations, paths]: [string[], string[], string[]] = [[], [], []];
  const broker = await embeddedBroker(
    { host: "", port: null, fleet: "harbour", isKnownSite: () => true, log: quiet, ...options },
    {
      onMessage: async ({ frame }) => void stored.push(Buffer.from(frame).toString()),
      onViolation: ({ message }) => void violations.push(message),
    },
  );
  const sites = new PollingSites(systemClock, (stream) => broker.accept(stream, "", false));
  const hub = await listening(
    createPlainServer((request, response) => sites.handle(request, response) || response.writeHead(401).end()),
  );
  const forward = async (path: string, body: Buffer): Promise<Answer> => {
    const answer = await fetch(`http://${hub}${path}`, { method: "POST", body: Uint8Array.from(body) });
    return { status: answer.status, body: Buffer.from(await answer.arrayBuffer()) };
  };
  const proxy = createServer(own, (request, response) => {
    const { url: path = "" } = request;
    paths.push(path);
    buffer(request)
      .then((body) => rule(path, () => forward(path, body)))
      .then(({ status, body }) => response.writeHead(status).end(body))
      .catch(() => response.destroy());
  });
  const [clock, events] = [new JumpingClock(), recordLinkEvents()];
  const site = { fleet: "harbour", site: "pos-1", will: text("offline"), ca: own.cert, keepaliveSeconds: 600 };
  const url = `mqtts://${await listening(proxy)}`;
  const link = mqttLink({ ...site, url, connector, clock, random: () => 0.5, backoff: FAST }, events);
  onTestFinished(async () => {
    await link.close();
    await broker.close();
    sites.close();
  });
  const count = (path: string): number => paths.filter((each) => each === path).length;
  return { link, events, broker, proxy, clock, stored, violations, count };
}

const passOn: ProxyRule = (_, forward) => forward();

test("each message arrives once, although a proxy sends every request twice", async () => {
  const { link, events, broker, stored } = await siteBehind((_, forward) => forward().then(forward));
  await waitUntil(() => link.connected);
  for (const each of ["a", "b"]) {
    await broker.publish("skerry/1/harbour/pos-1/down/ask", text(each), { retain: false });
    await link.publish("up/event", text(each));
  }
  expect(stored).toEqual(["a", "b"]);
  await waitFor(() => expect(events.messages()).toEqual(["down/ask a", "down/ask b"]));
  expect(events.connects()).toBe(1);
});

test.each(["/mqtt/send", "/mqtt/receive"])(
  "after a proxy has lost the answer to %s, the site reconnects",
  async (lost) => {
    let losses = 0;
    const { link, events, stored } = await siteBehind(async (path, forward) => {
      const answer = await forward();
      if (path !== lost || losses === 0) return answer;
      losses -= 1;
      return { status: 504, body: Buffer.alloc(0) };
    });
    await waitUntil(() => link.connected);
    losses = 1;
    await link.publish("up/event", text("a")).catch(() => {});
    await waitUntil(() => events.connects() === 2);
    expect(events.ends().at(-1)).toContain("status 504");
    await link.publish("up/event", text("b"));
    expect(stored).toContain("b");
  },
);

test("an answer from a cache is refused", async () => {
  const cache = new Map<string, Answer>();
  const { events } = await siteBehind(async (path, forward) => {
    const answer = cache.get(path) ?? (await forward());
    cache.set(path, answer);
    return answer;
  });
  await waitFor(() => expect(events.ends().join()).toContain("perhaps a cache"));
  expect(events.connects()).toBe(0);
});

test("a site names the status with which its plain HTTPS requests are refused", async () => {
  const { events } = await siteBehind(async () => ({ status: 401, body: Buffer.alloc(0) }));
  await waitFor(() =>
    expect(events.ends()[1]).toContain("a plain HTTPS request to the hub is answered with status 401"),
  );
});

test("a site learns why the hub refuses it", async () => {
  const { events } = await siteBehind(passOn, { mustWait: () => true });
  await waitFor(() => expect(events.ends()[1]).toContain("two machines connect with its keys"));
});

test("the hub learns at once that a site has left, although the proxy keeps its request open", async () => {
  const { link, clock, stored, count } = await siteBehind(passOn);
  await waitUntil(() => link.connected);
  // A site that leaves waits only for a second, which a busy machine could exceed.
  clock.after = () => () => {};
  await link.close();
  await waitFor(() => expect(stored).toEqual(["offline"]));
  expect(count("/mqtt/close")).toBe(1);
});

test("a site stays connected while it probes, and returns to a WebSocket when one gets through", async () => {
  const { link, events, broker, proxy, clock, violations, count } = await siteBehind(passOn);
  const passHoursUntil = (condition: () => boolean) =>
    waitUntil(() => {
      if (link.connected) clock.jump(HOUR_MS);
      return condition();
    });
  await passHoursUntil(() => count("/mqtt") > 3);
  expect(link.network).toEqual({ transport: "https", keepalive: { seconds: 600, reason: "configured" } });

  // At first the proxy passes only the handshake.
  let handshakes = 0;
  const webSockets = new WebSocketServer({ server: proxy }).on("connection", (each) => {
    handshakes += 1;
    each.terminate();
  });
  await passHoursUntil(() => handshakes > 1);
  expect(events.connects()).toBe(1);

  webSockets
    .removeAllListeners("connection")
    .on("connection", (each) => broker.accept(createWebSocketStream(each), "", false));
  await passHoursUntil(() => events.connects() === 2);
  expect(link.network).toEqual({ transport: "websocket", keepalive: { seconds: 600, reason: "configured" } });
  expect(violations).toEqual([]);
});

test("a site that has left out its proxy stays connected, and returns when the hub answers through it", async () => {
  const dead = `127.0.0.1:${await freePort()}`;
  const connector = new SiteConnector({}, {}, { proxy: `http://${dead}` });
  const livez = { status: 200, body: Buffer.alloc(0) };
  const rule: ProxyRule = async (path, forward) => (path === "/livez" ? livez : await forward());
  const { link, events, clock, count } = await siteBehind(rule, {}, connector);
  const passHoursUntil = (condition: () => boolean) =>
    waitUntil(() => {
      if (link.connected) clock.jump(HOUR_MS);
      return condition();
    });
  await passHoursUntil(() => count("/livez") > 1);
  expect(link.network).toMatchObject({ failedProxy: dead, proxyProblem: expect.stringContaining("ECONNREFUSED") });

  const repaired = await startProxy();
  onTestFinished(repaired.stop);
  livez.status = 503;
  connector.use({ proxy: repaired.url });
  const probes = count("/livez");
  await passHoursUntil(() => count("/livez") > probes + 2);
  expect(events.connects()).toBe(1);

  livez.status = 200;
  await passHoursUntil(() => events.connects() === 2);
  expect(link.network).toEqual({ transport: "https", proxy: new URL(repaired.url).host, keepalive: expect.anything() });
});

test("an answer that is longer than any answer of a hub is refused", async () => {
  const { events } = await siteBehind(async (_, forward) => {
    const { status, body } = await forward();
    return { status, body: Buffer.concat([body, Buffer.alloc(CHUNK_MAX_BYTES)]) };
  });
  await waitFor(() => expect(events.ends()[1]).toContain("something other than the hub answers"));
});

test("a probe of the proxy fails if the connection is closed without an answer", async () => {
  const url = `mqtts://${await listening(createServer(own, (_, response) => response.destroy()))}`;
  const endpoint = { url, ca: own.cert, connector: connectorOf({}) };
  expect(await proxyWorks(endpoint, new AbortController().signal)).toBe(false);
});

/** Connects to a server that never answers. */
async function silentConnection() {
  const url = `http://${await listening(createPlainServer(() => {}))}/mqtt`;
  const socket = connect(Number(new URL(url).port), "127.0.0.1");
  await once(socket, "connect");
  return { url, connection: { socket, proxy: undefined, inspectedBy: undefined } };
}

test("a request that a proxy never answers ends with an error", async () => {
  const { url, connection } = await silentConnection();
  const endpoint = { url, opened: [], connectAgain: async () => connection };
  const requests = new PollRequests(endpoint, new Keepalive({}, systemClock));
  const poll = { step: "open", token: "00".repeat(TOKEN_BYTES), offset: 0, waitSeconds: 0, silenceMs: 10 } as const;
  await expect(requests.post(poll)).rejects.toThrow("no answer to an HTTPS request within 0.01 s");
});

test("if one of the two connections fails, the site closes the other one", async () => {
  const { connection } = await silentConnection();
  const left = [connection];
  await expect(connectTwice(async () => left.pop() ?? Promise.reject(new Error("refused")))).rejects.toThrow("refused");
  expect(connection.socket.destroyed).toBe(true);
});
