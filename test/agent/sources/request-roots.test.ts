import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { requestRoots } from "../../../agent/sources/request-roots.ts";
import { HttpClient } from "../../../shared/http/http-client.ts";
import { PATIENCE_MS } from "../../support/wait.ts";

test("a server that answers with a web page is no hub", async () => {
  const server = createServer((_, response) => response.end("<h1>Welcome</h1>"));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const client = new HttpClient({ url, idleTimeoutMs: PATIENCE_MS });
  onTestFinished(() => {
    client.close();
    server.close().closeAllConnections();
  });
  await expect(requestRoots(client, url)).rejects.toThrow("the server sends no JSON, so it is no hub");
});
