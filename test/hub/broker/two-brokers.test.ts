import { expect, onTestFinished, test } from "vitest";
import { mqttLink } from "../../../agent/hub-link/mqtt.ts";
import { Outbox } from "../../../hub/assignments/outbox.ts";
import type { Bus } from "../../../hub/broker/bus.ts";
import { embeddedBroker } from "../../../hub/broker/embedded-broker.ts";
import { externalBroker } from "../../../hub/broker/external-broker.ts";
import { publishToBoth } from "../../../hub/broker/publish-to-both.ts";
import { type TopicKind, topicOf } from "../../../shared/contract/messages/protocol.ts";
import { noJournal } from "../../../shared/ports.ts";
import { assignmentSet } from "../../agent/hub-link/session-site.ts";
import { clock, FAST, recordLinkEvents, text } from "../../contract/bus/link-events.ts";
import { FakeClock } from "../../support/clock.ts";
import { freePort } from "../../support/free-port.ts";
import { NEEDS_MOSQUITTO, startMosquitto } from "../../support/mosquitto.ts";
import { quiet } from "../../support/quiet-log.ts";
import { waitFor, waitUntil } from "../../support/wait.ts";

const COMMON = { fleet: "shops", random: () => 0.5, log: quiet };

/** The hub's clock stands still, so nothing here is owed to a retry. */
async function brokers(clusterPort: number, sites: readonly string[] = []) {
  const retired = new Set<string>();
  const heard: string[] = [];
  const events = { onMessage: async ({ client }: { client: string }) => void heard.push(client), onViolation() {} };
  const isRetired = (site: string) => retired.has(site);
  const own = { host: "127.0.0.1", port: 0, isKnownSite: (site: string) => !isRetired(site) };
  const embedded = await embeddedBroker({ ...COMMON, ...own }, events);
  const other = { url: `mqtt://127.0.0.1:${clusterPort}`, sites: () => sites, isOnline: () => true, isRetired };
  const hubClock = new FakeClock(0);
  const cluster = externalBroker({ ...COMMON, ...other, clock: hubClock }, events);
  onTestFinished(async () => void (await Promise.all([embedded.close(), cluster.close()])));
  return { embedded, cluster, retired, heard, hubClock };
}

async function connected({ url }: Pick<Bus, "url">, site: string) {
  const events = recordLinkEvents();
  const link = mqttLink({ ...COMMON, url, site, will: text(""), clock: clock(), backoff: FAST }, events);
  onTestFinished(() => link.close());
  await waitUntil(() => link.connected);
  return { link, events };
}

const send = (bus: Pick<Bus, "publish">, kind: TopicKind, site = "s-1") =>
  bus.publish(topicOf("shops", site, kind), text("x"), { retain: kind === "down/assign" });

test("while the cluster is down, 40 sites at the hub get their assignments behind 40 offline sites", async () => {
  const { embedded, cluster } = await brokers(await freePort());
  const ids = Array.from({ length: 80 }, (_, index) => `s-${index}`);
  const sites = await Promise.all(ids.slice(40).map((id) => connected(embedded, id)));
  const bus = { ...embedded, publish: publishToBoth(embedded, cluster) };
  const outbox = new Outbox({ ...COMMON, bus, clock: new FakeClock(0), journal: noJournal });
  outbox.enqueue(ids.map((site) => ({ site, set: assignmentSet({ site }), frame: text("set"), assigned: {} })));
  // This site falls back to the hub only later.
  sites.push(await connected(embedded, "s-39"));
  for (const { events } of sites) await waitFor(() => expect(events.messages()).toEqual(["down/assign set"]));
  await send(bus, "down/ask", "s-40");
  await expect(send(bus, "down/ask", "s-0")).rejects.toMatchObject({ code: "unreachable" });
});

test("a retired site that stays connected to the hub gets only its documents", async () => {
  const { embedded, retired } = await brokers(await freePort());
  const { events } = await connected(embedded, "s-1");
  retired.add("s-1");
  for (const kind of ["down/assign", "down/news", "down/trust"] as const) await send(embedded, kind);
  await waitFor(() => expect(events.messages()).toEqual(["down/trust x"]));
});

test(
  "a retired site that stays at the cluster is not heard, and gets only its documents",
  NEEDS_MOSQUITTO,
  async () => {
    const port = await freePort();
    onTestFinished((await startMosquitto(port)).stop);
    const { cluster, retired, heard } = await brokers(port);
    await waitFor(() => send(cluster, "down/assign"));
    const [stolen, other] = [await connected(cluster, "s-1"), await connected(cluster, "s-2")];
    retired.add("s-1");
    for (const { link } of [stolen, other]) await link.publish("up/hello", text(""));
    await waitFor(() => expect(heard).toEqual(["s-2"]));
    for (const kind of ["down/assign", "down/news", "down/trust"] as const) await send(cluster, kind);
    await waitFor(() => expect(stolen.events.messages()).toEqual(["down/trust x"]));
  },
);

test("a new hub asks more sites at the cluster for a hello than one batch holds", NEEDS_MOSQUITTO, async () => {
  const port = await freePort();
  onTestFinished((await startMosquitto(port)).stop);
  const { events } = await connected({ url: `mqtt://127.0.0.1:${port}` }, "s-119");
  const { hubClock } = await brokers(
    port,
    Array.from({ length: 120 }, (_, index) => `s-${index}`),
  );
  await waitFor(() => {
    hubClock.advance(50);
    expect(events.messages()).toEqual(["down/hello "]);
  });
});
