import { type AddressInfo, connect, createServer } from "node:net";
import { afterEach, expect, test } from "vitest";
import { type KeyAndCertificate, selfSigned } from "../../shared/tls/certificate.ts";
import { Undo } from "../lab/demo/undo.ts";
import { type TlsFleet, tlsFleet } from "../lab/solo/tls-fleet.ts";
import { freePort } from "../support/free-port.ts";
import { NEEDS_NGINX, startNginx } from "../support/nginx.ts";
import { waitFor, waitUntil } from "../support/wait.ts";

const undo = new Undo();
afterEach(() => undo.all());

/** Rolls out a version to a site that knows only the address of the proxy. */
async function rollsOutThrough(
  fleet: TlsFleet,
  proxyPort: number,
  { shown, ofHub }: { shown: KeyAndCertificate; ofHub: KeyAndCertificate },
): Promise<void> {
  const root = fleet.publishRoot(1, { url: `mqtts://localhost:${proxyPort}`, ca: shown.cert });
  fleet.rollOut(1);
  await fleet.startHub(ofHub, root);
  // Git has the first root, and after that the mirror is asked first.
  const sources = `[{ mirror: hub }, { git: "${fleet.gitUrl}" }]`;
  // Polls use the connection to the hub, which must be idle between them.
  const agent = await fleet.startAgent(root, { sources, poll: "5s" });
  await waitUntil(async () => (await fleet.greeting()) === "v1");
  await waitFor(() => expect(agent.status().sources[0]?.state).toBe("well"));
  fleet.rollOut(2);
  await waitUntil(async () => (await fleet.greeting()) === "v2");
}

test("a site works behind a proxy that cuts idle connections", async () => {
  const fleet = await tlsFleet(undo);
  let cuts = 0;
  const server = createServer((client) => {
    const upstream = connect(fleet.hubPort, "127.0.0.1");
    const end = () => {
      client.destroy();
      upstream.destroy();
    };
    client.setTimeout(2_000, () => {
      cuts += 1;
      end();
    });
    for (const socket of [client, upstream]) socket.on("error", end).on("close", end);
    client.pipe(upstream).pipe(client);
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  undo.add(() => void server.close());
  const certificate = selfSigned(["localhost"], Date.now());
  const { port } = server.address() as AddressInfo;
  await rollsOutThrough(fleet, port, { shown: certificate, ofHub: certificate });
  await waitUntil(() => cuts > 1);
  fleet.rollOut(3);
  await waitUntil(async () => (await fleet.greeting()) === "v3");
});

test("a site works behind nginx with the configuration in the docs", NEEDS_NGINX, async () => {
  const fleet = await tlsFleet(undo);
  const port = await freePort();
  const certificate = selfSigned(["localhost"], Date.now());
  const nginx = await startNginx(port, fleet.hubPort, certificate);
  undo.add(() => nginx.stop());
  await rollsOutThrough(fleet, port, { shown: certificate, ofHub: selfSigned(["localhost"], Date.now()) });
});
