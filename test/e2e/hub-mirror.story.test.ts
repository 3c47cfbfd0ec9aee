import { createHash } from "node:crypto";
import { writeFileSync } from "node:fs";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import type { Duplex } from "node:stream";
import { setTimeout } from "node:timers/promises";
import { connect, createServer } from "node:tls";
import { afterEach, expect, test } from "vitest";
import { statusText } from "../../agent/status/text.ts";
import { type KeyAndCertificate, selfSigned } from "../../shared/tls/certificate.ts";
import { Undo } from "../lab/demo/undo.ts";
import { createAuthority } from "../lab/git/certificates.ts";
import { openLine } from "../lab/git/line.ts";
import { tlsFleet } from "../lab/solo/tls-fleet.ts";
import { freePort } from "../support/free-port.ts";
import { jumpingClock } from "../support/jumping-clock.ts";
import { waitFor, waitUntil } from "../support/wait.ts";

const undo = new Undo();
afterEach(() => undo.all());

test("a site whose clock is wrong finds the hub after a dark year, in which its certificate changed @long", async () => {
  const fleet = await tlsFleet(undo);
  const url = `mqtts://localhost:${fleet.hubPort}`;
  const first = selfSigned(["localhost"], Date.now());
  const root = fleet.publishRoot(1, { url, ca: first.cert });
  fleet.rollOut(1);
  const hub = await fleet.startHub(first, root);
  const agent = await fleet.startAgent(root, { sources: `[{ git: "${fleet.gitUrl}" }]` });
  await waitUntil(async () => (await fleet.greeting()) === "v1");
  await agent.stop();
  await hub.stop();

  const second = selfSigned(["localhost"], Date.now());
  fleet.publishRoot(2, { url, ca: second.cert });
  fleet.rollOut(2);
  await fleet.startHub(second, root);
  const woken = await fleet.startAgent(root, {
    sources: "[{ mirror: hub }]",
    now: () => Date.parse("2001-01-01T00:00:00Z"),
  });
  await waitUntil(async () => (await fleet.greeting()) === "v2");
  const mirror = { address: `https://localhost:${fleet.hubPort}/mirror`, state: "well" };
  await waitFor(() => expect(woken.status()).toMatchObject({ root: 2, hub: { connected: true }, sources: [mirror] }));
});

test.each([
  ["and shows another certificate", selfSigned(["localhost"], Date.now())],
  ["and has another address in the root", undefined],
])("a site finds a hub that was set up again with a later root, %s @long", async (_title, changed) => {
  const fleet = await tlsFleet(undo);
  const first = selfSigned(["localhost"], Date.now());
  const second = changed ?? first;
  const root = fleet.publishRoot(1, { url: `mqtts://localhost:${fleet.hubPort}`, ca: first.cert });
  fleet.rollOut(1);
  const hub = await fleet.startHub(first, root);
  const agent = await fleet.startAgent(root, { sources: `[{ git: "${fleet.gitUrl}" }]` });
  await waitUntil(async () => (await fleet.greeting()) === "v1");
  await agent.stop();
  await hub.stop();

  const next = { url: `mqtts://127.0.0.1:${fleet.hubPort}`, ca: second.cert };
  fleet.publishRoot(2, next);
  const pinned = fleet.publishRoot(3, next);
  await fleet.startHub(second, pinned, "new-hub");
  const woken = await fleet.startAgent(root, { sources: "[{ mirror: hub }]" });
  const found = { root: 3, hub: { url: next.url, connected: true }, sources: [{ state: "well" }] };
  await waitFor(() => expect(woken.status()).toMatchObject(found));
});

test("a site finds the second hub of its root, with its own certificate and mirror", async () => {
  const fleet = await tlsFleet(undo);
  const [first, second] = [selfSigned(["localhost"], Date.now()), selfSigned(["localhost"], Date.now())];
  const port = await freePort();
  const standby = { url: `mqtts://localhost:${port}`, ca: second.cert };
  const root = fleet.publishRoot(1, { url: `mqtts://localhost:${fleet.hubPort}`, ca: first.cert }, standby);
  const leader = await fleet.startHub(first, root);
  const agent = await fleet.startAgent(root, { sources: `[{ mirror: hub }, { git: "${fleet.gitUrl}" }]` });
  await waitFor(() => expect(agent.status().hub?.connected).toBe(true));
  await leader.stop();
  await fleet.startHub(second, root, "hub", port);
  await waitFor(() => {
    const { hub, sources } = agent.status();
    expect(hub).toMatchObject({ url: standby.url, connected: true });
    expect(sources[0]).toMatchObject({ address: `https://localhost:${port}/mirror`, state: "well" });
  });
});

test("a site connects after its clock went back: while it runs, and after a restart", async () => {
  const fleet = await tlsFleet(undo);
  const own = selfSigned(["localhost"], Date.now());
  const root = fleet.publishRoot(1, { url: `mqtts://localhost:${fleet.hubPort}`, ca: own.cert });
  await fleet.startHub(own, root);
  let now = Date.parse("2090-01-01T00:00:00Z");
  const options = { sources: `[{ git: "${fleet.gitUrl}" }]`, now: () => now };
  const agent = await fleet.startAgent(root, options);
  await waitUntil(() => typeof agent.status().hub?.heardAt === "string");
  expect((await agent.hub.lend()).number).toBeGreaterThanOrEqual(now);
  now = Date.parse("2030-01-01T00:00:00Z");
  agent.hub.takeBack();
  await waitFor(() => expect(agent.status().hub?.heardAt).toMatch(/^2030/));
  await agent.stop();
  now = 1_000;
  const restarted = await fleet.startAgent(root, options);
  await waitFor(() => expect(restarted.status().hub?.heardAt).toMatch(/^1970/));
});

test("a running agent follows `hub.caFile`", async () => {
  const fleet = await tlsFleet(undo);
  const own = selfSigned(["localhost"], Date.now());
  const root = fleet.publishRoot(1, { url: `mqtts://localhost:${fleet.hubPort}`, ca: own.cert });
  await fleet.startHub(own, root);
  const authority = createAuthority("Proxy Inc");
  const hub = `mqtts://localhost:${await openingProxy(authority.issue(["localhost"]), fleet.hubPort)}`;
  writeFileSync(join(fleet.dir, "ca.pem"), createAuthority().ca);
  const sources = `[{ git: "${fleet.gitUrl}" }]`;
  const agent = await fleet.startAgent(root, { sources, more: `hub: { url: "${hub}", caFile: ca.pem }` });
  await waitFor(() => expect(agent.status().hub?.problem).toContain("not trusted"));
  writeFileSync(join(fleet.dir, "ca.pem"), authority.ca);
  await waitFor(() => expect(agent.status().hub?.connected).toBe(true));
});

test("a proxy that opens TLS is named by its issuer, and `hub.caFile` admits it to hub and mirror", async () => {
  const fleet = await tlsFleet(undo);
  const own = selfSigned(["localhost"], Date.now());
  const root = fleet.publishRoot(1, { url: `mqtts://localhost:${fleet.hubPort}`, ca: own.cert });
  fleet.rollOut(1);
  await fleet.startHub(own, root);
  const authority = createAuthority("Proxy Inc");
  const hub = `mqtts://localhost:${await openingProxy(authority.issue(["localhost"]), fleet.hubPort)}`;
  const sources = `[{ git: "${fleet.gitUrl}" }]`;
  const refused = await fleet.startAgent(root, { sources, more: `hub: { url: "${hub}" }` });
  await waitUntil(() => refused.status().hub?.problem !== undefined);
  expect(statusText(refused.status())).toContain("issued by CN=Proxy Inc, which is not pinned");
  await refused.stop();

  writeFileSync(join(fleet.dir, "proxy.pem"), authority.ca);
  const more = `hub: { url: "${hub}", caFile: proxy.pem }`;
  const admitted = await fleet.startAgent(root, { sources: "[{ mirror: hub }]", more });
  await waitUntil(async () => (await fleet.greeting()) === "v1");
  await waitFor(() =>
    expect(admitted.status()).toMatchObject({ hub: { connected: true }, sources: [{ state: "well" }] }),
  );
});

test("a small update needs no second connection, and a large one comes over HTTPS", async () => {
  const fleet = await tlsFleet(undo);
  const line = await openLine({ port: fleet.hubPort });
  undo.add(() => line.stop());
  const own = selfSigned(["localhost"], Date.now());
  const root = fleet.publishRoot(1, { url: `mqtts://localhost:${line.port}`, ca: own.cert });
  await fleet.startHub(own, root);
  const first = await fleet.startAgent(root, { sources: `[{ git: "${fleet.gitUrl}" }]` });
  await waitUntil(() => first.status().hub?.connected);
  await first.stop();
  const agent = await fleet.startAgent(root, { sources: "[{ mirror: hub }]" });
  // The poll at the start comes before the WebSocket, and has a connection of its own.
  await waitUntil(() => agent.status().hub?.connected === true && line.openConnections() === 1);
  const { connections } = line.counted;
  for (const seq of [1, 2]) {
    fleet.rollOut(seq);
    await waitUntil(async () => (await fleet.greeting()) === `v${seq}`);
  }
  expect(line.counted.connections).toBe(connections);

  const large = createHash("shake256", { outputLength: 20_000 }).digest("base64");
  fleet.rollOut(3, large);
  await waitUntil(async () => (await fleet.greeting()) === large);
  expect(line.counted.connections).toBeGreaterThan(connections);
});

/** Shows a certificate of its own, and passes everything on. Returns its port. */
async function openingProxy(certificate: KeyAndCertificate, hubPort: number): Promise<number> {
  const open = new Set<Duplex>();
  const server = createServer(certificate, (client) => {
    const upstream = connect({ host: "127.0.0.1", port: hubPort, rejectUnauthorized: false });
    for (const [from, to] of [
      [client, upstream],
      [upstream, client],
    ] as const) {
      open.add(from);
      from.on("error", () => to.destroy()).on("close", () => to.destroy());
      from.pipe(to);
    }
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  undo.add(() => {
    for (const socket of open) socket.destroy();
    server.close();
  });
  return (server.address() as AddressInfo).port;
}

test("a connected site with the default `poll` skips its polls until the hub has a new version", async () => {
  const clock = jumpingClock();
  const fleet = await tlsFleet(undo, { clock, lease: "24h" });
  const certificate = selfSigned(["localhost"], Date.now());
  const root = fleet.publishRoot(1, { url: `mqtts://localhost:${fleet.hubPort}`, ca: certificate.cert });
  fleet.rollOut(1);
  await fleet.startHub(certificate, root);
  const first = await fleet.startAgent(root, { sources: `[{ git: "${fleet.gitUrl}" }]` });
  await waitUntil(async () => (await fleet.greeting()) === "v1");
  await first.stop();
  const agent = await fleet.startAgent(root, { sources: "[{ mirror: hub }]", poll: "5m" });
  await waitUntil(() => agent.status().sourcedAt !== null && agent.hub.connected);
  const pollsIn = async (intervals: number, pauseMs: number) => {
    const before = agent.status().sourcedAt;
    for (let each = 0; each < intervals; each += 1) {
      clock.jump(6 * 60_000);
      await setTimeout(pauseMs);
    }
    return agent.status().sourcedAt !== before;
  };
  await waitUntil(async () => !(await pollsIn(3, 300)));

  const lastPoll = agent.status().sourcedAt ?? "";
  fleet.publish(2);
  await waitUntil(async () => (await pollsIn(1, 1_000)) || agent.status().sourcedAt !== lastPoll);
  // After 6 hours, it would poll without news.
  expect(clock.now() - Date.parse(lastPoll)).toBeLessThan(5.5 * 3_600_000);
});
