import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { findLostServer } from "../../../agent/network/lost-server.ts";
import { SiteConnector } from "../../../agent/network/site-connector.ts";

async function serverAnswering(status: number): Promise<string> {
  const server = createServer((_request, response) => response.writeHead(status).end()).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

test.each([
  ["a source that asks for a login on both connectors is not lost", 401, 401, null],
  ["a source that is down anyway is not lost", 502, 503, null],
  ["a source that the proxy forbids is lost", 401, 403, expect.stringContaining("status 403")],
  ["a source behind the proxy's login page is lost", 200, 302, expect.stringContaining("status 302")],
])("%s", async (_title, ofSource, ofProxy, expected) => {
  const present = new SiteConnector({});
  const next = present.withoutFallback({ proxy: await serverAnswering(ofProxy) });
  const servers = [{ url: await serverAnswering(ofSource) }];
  expect(await findLostServer(servers, { present, next }, new AbortController().signal)).toEqual(expected);
});
