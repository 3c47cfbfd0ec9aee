import { once } from "node:events";
import { connect } from "node:net";
import { pipeline } from "node:stream";
import { createServer } from "node:tls";
import { expect, test } from "vitest";
import { findHub } from "../../cli/login/find-hub.ts";
import { type KeyAndCertificate, selfSigned } from "../../shared/tls/certificate.ts";
import { Undo } from "../lab/demo/undo.ts";
import { tlsFleet } from "../lab/solo/tls-fleet.ts";
import { freePort } from "../support/free-port.ts";
import { jumpingClock } from "../support/jumping-clock.ts";
import { NEEDS_MOSQUITTO, startMosquitto } from "../support/mosquitto.ts";
import { PATIENCE_MS, waitFor, waitUntil } from "../support/wait.ts";

test("an agent that has fallen back to the hub returns to the broker", NEEDS_MOSQUITTO, async ({ onTestFinished }) => {
  const undo = new Undo();
  onTestFinished(() => undo.all());
  const fleet = await tlsFleet(undo);
  const certificate = selfSigned(["localhost"], Date.now());
  const [plainPort, tlsPort] = [await freePort(), await freePort()];
  const [broker, hub] = [`mqtts://localhost:${tlsPort}`, `mqtts://localhost:${fleet.hubPort}`];
  const root = fleet.publishRoot(1, ...[broker, hub].map((url) => ({ url, ca: certificate.cert })));
  const config = { dataDir: "hub", port: fleet.hubPort, broker: { url: `mqtt://127.0.0.1:${plainPort}` } };
  await fleet.startReplica(certificate, root, config);

  const sources = `[{ git: "${fleet.gitUrl}" }]`;
  const agent = await fleet.startAgent(root, { sources });
  const isAt = (url: string) => agent.status().hub?.connected === true && agent.status().hub?.url === url;
  await waitUntil(() => isAt(hub));

  await startBalancer(certificate, tlsPort, plainPort, undo);
  undo.add((await startMosquitto(plainPort)).stop);
  await waitUntil(() => isAt(broker));
  fleet.rollOut(1);
  await waitUntil(async () => (await fleet.greeting()) === "v1" && isAt(broker));
});

test("a fleet gets past a cluster that takes no site, and a standby without it", NEEDS_MOSQUITTO, async (context) => {
  const undo = new Undo();
  context.onTestFinished(() => undo.all());
  const fleet = await tlsFleet(undo);
  const certificate = selfSigned(["localhost"], Date.now());
  const [plainPort, tlsPort, standbyPort] = [await freePort(), await freePort(), await freePort()];
  const ports = [tlsPort, fleet.hubPort, standbyPort];
  const hubs = ports.map((port) => ({ url: `mqtts://localhost:${port}`, ca: certificate.cert }));
  const root = fleet.publishRoot(1, ...hubs);
  undo.add((await startMosquitto(plainPort)).stop);
  const broker = { url: `mqtt://127.0.0.1:${plainPort}` };
  const leader = await fleet.startReplica(certificate, root, { dataDir: "hub", port: fleet.hubPort, broker });
  await fleet.startReplica(certificate, root, { dataDir: "hub", port: standbyPort });
  const shows = (name: string, state: string, text: string) =>
    waitFor(async () => {
      const dependency = expect.objectContaining({ name, state, message: expect.stringContaining(text) });
      const response = await fetch(`http://127.0.0.1:${leader.http}/api/v1/fleet`);
      expect(await response.json()).toMatchObject({ dependencies: expect.arrayContaining([dependency]) });
    });
  const options = { sources: `[{ git: "${fleet.gitUrl}" }]`, timers: jumpingClock() };
  const before = await fleet.startAgent(root, options);
  await shows("standby", "failed", "has no `broker`");
  await shows("broker", "warning", "no site gets into the MQTT cluster");

  await startBalancer(certificate, tlsPort, plainPort, undo);
  await before.stop();
  const agent = await fleet.startAgent(root, options);
  await shows("broker", "ok", "");
  const candidates = ports.map((port) => ({
    server: { url: `https://localhost:${port}`, pins: certificate.cert, idleTimeoutMs: PATIENCE_MS },
  }));
  expect(await findHub(candidates, context.signal)).toBe(candidates[1]);
  const withoutHub = findHub(candidates.toSpliced(1, 1), context.signal);
  await expect(withoutHub).rejects.toMatchObject({ code: "unreachable", fix: expect.stringContaining("SKERRY_HUB") });

  await leader.stop();
  fleet.rollOut(1);
  const stoppedAt = options.timers.monotonic();
  await waitUntil(() => {
    const { connected, url } = agent.status().hub ?? {};
    // An idle site would report by itself after six hours, so time jumps only for a quarter hour.
    if (connected && options.timers.monotonic() - stoppedAt < 900_000) options.timers.jump(5_000);
    return url === hubs[2]?.url;
  });
  await waitUntil(async () => (await fleet.greeting()) === "v1");
});

/** Sites reach the broker through a load balancer that ends TLS. */
async function startBalancer(certificate: KeyAndCertificate, port: number, brokerPort: number, undo: Undo) {
  const balancer = createServer(certificate, (site) =>
    pipeline(site, connect(brokerPort, "127.0.0.1"), site, () => {}),
  );
  await once(balancer.listen(port, "127.0.0.1"), "listening");
  undo.add(() => void balancer.close());
}
