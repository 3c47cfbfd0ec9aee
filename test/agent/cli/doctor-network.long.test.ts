import { once } from "node:events";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { test } from "vitest";
import { checkHubConnections } from "../../../agent/cli/doctor-network.ts";
import { SiteConnector } from "../../../agent/network/site-connector.ts";
import { selfSigned } from "../../../shared/tls/certificate.ts";

const own = selfSigned(["127.0.0.1"], Date.now());

test.concurrent.for([
  ["/livez", /large ones get lost/],
  ["nothing", /sends nothing for 30 s/],
] as const)("after the handshake, a hub answers only %s", { timeout: 300_000 }, async ([path, message], context) => {
  const server = createServer(own, ({ url }, response) => void (url === path && response.end("ok\n")));
  await once(server.listen(0, "127.0.0.1"), "listening");
  context.onTestFinished(() => server.close().closeAllConnections());
  const hub = { url: `https://127.0.0.1:${(server.address() as AddressInfo).port}`, pins: own.cert };
  const findings = await checkHubConnections([hub], new SiteConnector({}), null);
  context.expect(findings.at(-1)).toMatchObject({ check: "hub", message: context.expect.stringMatching(message) });
});
