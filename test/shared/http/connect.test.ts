import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import type { ConnectionOptions } from "node:tls";
import { expect, onTestFinished, test } from "vitest";
import { explainFailure } from "../../../shared/http/explain-failure.ts";
import { connectVerified } from "../../../shared/http/verified-connection.ts";
import { waitFor } from "../../support/wait.ts";

const failureOf = (options: ConnectionOptions) => new Promise((resolve) => connectVerified(options, "", resolve));

test("a connection that never opens is blamed on the network, not on TLS", async () => {
  // Without an answer to the look-up, the socket waits as it does for dropped packets.
  const error = await failureOf({ host: "hub.invalid", port: 443, lookup: () => {}, timeout: 50 });
  expect(String(error)).toContain("a firewall may drop the packets");
  expect(explainFailure(error, "hub.invalid", "").fix).toContain("firewall");
});

test("a server that accepts the connection and stays silent is blamed for the handshake", async () => {
  const server = createServer((socket) => socket.resume());
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const { port } = server.address() as AddressInfo;
  // On a busy machine, the time can be over before the connection is open.
  await waitFor(async () =>
    expect(String(await failureOf({ host: "127.0.0.1", port, timeout: 200 }))).toContain(
      "does not complete the TLS handshake",
    ),
  );
});
