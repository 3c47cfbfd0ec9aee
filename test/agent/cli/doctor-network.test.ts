import { once } from "node:events";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { checkHubConnections } from "../../../agent/cli/doctor-network.ts";
import { SiteConnector } from "../../../agent/network/site-connector.ts";
import type { Status } from "../../../agent/status/status.ts";
import type { Finding } from "../../../shared/finding.ts";
import { answersSmallHandshake } from "../../../shared/http/large-packets.ts";
import type { KeyAndCertificate } from "../../../shared/tls/certificate.ts";
import { createAuthority } from "../../lab/git/certificates.ts";
import { PATIENCE_MS } from "../../support/wait.ts";

const company = createAuthority("Company");
const valid = company.issue(["127.0.0.1"]);

/** The server is an inspecting proxy without WebSockets, which answers `/roots` with this status. */
async function failures(shown: KeyAndCertificate, status: number, link: Status["hub"] = null): Promise<Finding[]> {
  const server = createServer(shown, ({ url }, response) =>
    response.writeHead(url === "/roots" ? status : 404).end('{"roots":[]}'),
  );
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  const hub = { url: `https://127.0.0.1:${(server.address() as AddressInfo).port}`, pins: createAuthority().ca };
  return (await checkHubConnections([hub], new SiteConnector({}, {}, { ca: company.ca }), link)).filter(
    ({ isOk }) => !isOk,
  );
}

test.each([2001, 2045])("a certificate of the company from %d points to the machine's clock", async (year) => {
  const shown = company.issue(["127.0.0.1"], { from: new Date(year, 0), until: new Date(year, 1) });
  expect(await failures(shown, 200)).toMatchObject([{ check: "TLS", fix: expect.stringContaining("set the clock") }]);
});

test.each([
  [302, "login page"],
  [403, "port 443"],
  [503, "trust the hub's certificate"],
])("the status %d in place of the hub's answer has its own advice", async (status, advice) => {
  expect(await failures(valid, status)).toMatchObject([{ check: "hub", fix: expect.stringContaining(advice) }]);
});

test("a missing WebSocket is a failure, unless the site is connected with MQTT alone", async () => {
  expect(await failures(valid, 200)).toMatchObject([
    { check: "WebSocket", message: expect.stringContaining("cannot replace") },
  ]);
  expect(
    await failures(valid, 200, { url: "mqtts://broker.test", connected: true, heardAt: null, transport: "mqtts" }),
  ).toEqual([]);
});

test("a server that is up answers the small handshake that tells a small MTU from a dead hub", async () => {
  const server = createServer(valid);
  await once(server.listen(0, "127.0.0.1"), "listening");
  const url = new URL(`https://127.0.0.1:${(server.address() as AddressInfo).port}`);
  const answers = () => answersSmallHandshake(url, new SiteConnector({}), PATIENCE_MS);
  expect(await answers()).toBe(true);
  await once(server.close(), "close");
  expect(await answers()).toBe(false);
});
