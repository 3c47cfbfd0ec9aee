import { execFileSync } from "node:child_process";
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { createServer } from "node:tls";
import { expect, onTestFinished, test } from "vitest";
import { openTransport } from "../../../agent/hub-link/transport.ts";
import { paceHandshakes } from "../../../hub/http/pace-handshakes.ts";
import { SITE_ALPN } from "../../../shared/contract/messages/protocol.ts";
import { HttpClient } from "../../../shared/http/http-client.ts";
import { selfSigned } from "../../../shared/tls/certificate.ts";
import { waitUntil } from "../../support/wait.ts";

test("a site waits before its handshake, and people pass it", async () => {
  const own = selfSigned(["127.0.0.1"], Date.now());
  const requests: string[] = [];
  const server = createServer(own, (socket) => {
    socket.on("error", () => {});
    socket.once("data", (request) => {
      requests.push(String(request).split(" ")[1] ?? "");
      socket.end("HTTP/1.1 204 No Content\r\n\r\n");
    });
  });
  const waiting: (() => void)[] = [];
  paceHandshakes(server, (_socket, begin) => waiting.push(begin));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const person = new HttpClient({ url: `https://${host}`, pins: own.cert, idleTimeoutMs: 120_000 });
  onTestFinished(() => {
    person.close();
    server.close();
  });

  const site = openTransport({ url: `wss://${host}/mqtt`, ca: own.cert }, new AbortController().signal);
  const begin = await waitUntil(() => waiting[0]);
  await person.request({ url: `https://${host}/api`, maxBytes: 0 });
  expect(requests).toEqual(["/api"]);
  begin();
  await expect(site).rejects.toThrow("status 204");
  expect(requests).toEqual(["/api", "/mqtt"]);
});

test("a site that gave up before the hub took its connection is known to be gone", async () => {
  const server = createServer();
  const areGone: boolean[] = [];
  paceHandshakes(server, (socket) => areGone.push(socket.destroyed));
  onTestFinished(() => void server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  // This process takes no connection until the other one has ended.
  execFileSync(process.execPath, ["-e", `net.connect(${port}, "127.0.0.1").end("${SITE_ALPN}", () => process.exit())`]);
  await waitUntil(() => areGone.length > 0);
  expect(areGone).toEqual([true]);
});
