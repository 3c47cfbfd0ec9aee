import { beforeEach, expect, test } from "vitest";
import { RegistryClient } from "../../../cli/build/images/registry-client.ts";
import { type FakeRegistry, startFakeRegistry } from "./fake-registry.ts";

const DIGEST = `sha256:${"c1".repeat(32)}`;

let registry: FakeRegistry;
let client: RegistryClient;
beforeEach(async () => {
  [registry, client] = [await startFakeRegistry(), new RegistryClient({})];
  return async () => {
    client.close();
    await registry.stop();
  };
});

function answer(path: string, status: number, body: string, headers: Record<string, string> = {}): void {
  registry.instead = ({ url = "" }, response) => {
    if (!url.startsWith(path)) return false;
    response.writeHead(status, headers).end(body);
    return true;
  };
}

test("an invalid name of an image is refused without a request", async () => {
  const [image, refusal] = [`${registry.host}/Till`, "is not the name of an image"];
  await expect(client.requireDigest(image, DIGEST)).rejects.toThrow(refusal);
  await expect(client.listTags(image)).rejects.toThrow(refusal);
  await expect(client.openPart(image, "blobs", { digest: DIGEST, size: 1 })).rejects.toThrow(refusal);
  expect(registry.asked).toEqual([]);
});

test.each<[string, Parameters<typeof answer>, string, string]>([
  ["a token service that is down", ["/token", 500, ""], "unreachable", "the token service of"],
  ["a web page in place of a token", ["/token", 200, "<html>"], "not-found", "till"],
  [
    "a challenge without a token service",
    ["/v2", 401, "", { "www-authenticate": 'Bearer realm="shop"' }],
    "not-found",
    "till",
  ],
  ["a web page in place of the tags", ["/v2", 200, "<html>"], "malformed", "is not a list of tags"],
  [
    "an endless list of tags",
    ["/v2", 200, '{"tags":[]}', { link: '<?last=1>; rel="next"' }],
    "too-large",
    "more than 1000 pages",
  ],
])("%s ends with an error", async (_, response, code, message) => {
  answer(...response);
  await expect(client.listTags(`${registry.host}/till`)).rejects.toMatchObject({
    code,
    message: expect.stringContaining(message),
  });
});

test("a server that closes the connection gives no headers", async () => {
  registry.instead = ({ socket }) => socket.destroy().destroyed;
  expect(await client.headersAt(`http://${registry.host}/v2/`)).toEqual({});
});
