import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { dirname } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { findTool } from "../../../cli/build/content/run-tool.ts";
import { RateLimit } from "../../../cli/build/images/rate-limit.ts";
import { RegistryClient } from "../../../cli/build/images/registry-client.ts";
import { pullChart } from "../../../cli/lock/pull-chart.ts";
import { resolveAll } from "../../../cli/lock/update-lock.ts";
import { pathWithBuiltTools } from "../../k8s/build-tools.ts";
import { temporaryFile } from "../../support/temporary-file.ts";

const DIGEST = `sha256:${"c1".repeat(32)}`;
const LIMITED = {
  code: "unreachable",
  message: expect.stringContaining("limits the rate of requests (HTTP 429)"),
  fix: "wait at least 600 s, and run the command again",
};

/** `limit` returns the value of `Retry-After` for a request that is refused. */
async function registry(limit: (path: string) => string | null): Promise<string> {
  const answer: RequestListener = ({ url = "", headers }, response) => {
    const challenge = { "www-authenticate": `Bearer realm="http://${headers.host}/token"` };
    if (url.startsWith("/v2/private") && !headers.authorization) return void response.writeHead(401, challenge).end();
    const wait = limit(url);
    if (wait !== null) response.writeHead(429, { "retry-after": wait }).end();
    else response.writeHead(200, { "docker-content-digest": DIGEST }).end('{"token":"t"}');
  };
  const server = createServer(answer);
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  onTestFinished(() => server.close().closeAllConnections());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

test.each([
  [429, { "retry-after": "7" }, [7, 7, 7]],
  [503, { "retry-after": "Thu, 01 Jan 2026 00:00:50 GMT", date: "Thu, 01 Jan 2026 00:00:00 GMT" }, [50, 50]],
  [429, {}, [1, 2, 4]],
  [429, { "retry-after": "600" }, []],
])("after %i with %j, the client waits %j seconds and then sends nothing more", async (status, headers, expected) => {
  const waits: number[] = [];
  const limit = new RateLimit("r.test", async (ms) => waits.push(Math.ceil(ms / 1000)));
  const request = vi.fn(async () => ({ status, headers }));
  await expect(limit.send(request)).rejects.toThrow(`(HTTP ${status})`);
  await expect(limit.send(request)).rejects.toThrow(`(HTTP ${status})`);
  expect(waits).toEqual(expected);
  expect(request).toHaveBeenCalledTimes(expected.length + 1);
});

test("locks more images than it has retries at a registry that allows one request a second", async () => {
  let last = Number.NEGATIVE_INFINITY;
  const host = await registry((path) => {
    if (path.startsWith("/token")) return null;
    if (performance.now() - last < 900) return "1";
    last = performance.now();
    return null;
  });
  const images = ["a", "b", "c", "d", "e"].map((name) => `${host}/private/${name}:1`);
  const digests = await resolveAll(new Map(images.map((image) => [image, "pod.yaml"])), {});
  expect(Object.values(digests)).toEqual(images.map(() => DIGEST));
});

test.each<[string, (client: RegistryClient, image: string) => Promise<unknown>]>([
  ["/token", (client, image) => client.resolveDigest(image)],
  ["/manifests", (client, image) => client.resolveDigest(image)],
  ["/tags", (client, image) => client.listTags(image)],
  ["/blobs", (client, image) => client.openPart(image, "blobs", { digest: DIGEST, size: 1 })],
])("a lasting 429 for %s is reported as a limit", async (part, ask) => {
  const host = await registry((path) => (path.includes(part) ? "600" : null));
  const client = new RegistryClient({});
  onTestFinished(() => client.close());
  await expect(ask(client, `${host}/private/till:1`)).rejects.toMatchObject(LIMITED);
});

test.for(["http", "oci"])("a 429 that Helm gets over %s is reported as a limit", async (scheme, { skip }) => {
  vi.stubEnv("PATH", pathWithBuiltTools());
  onTestFinished(() => void vi.unstubAllEnvs());
  skip((await findTool(["helm"])) === null, "helm is not installed");
  const chart = { repository: `${scheme}://${await registry(() => "600")}/charts`, name: "till", version: "1.0.0" };
  await expect(pullChart(chart, { HOME: dirname(temporaryFile("home")) }, "bundle.yaml")).rejects.toMatchObject(
    LIMITED,
  );
});
