import { once } from "node:events";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { readLayers, registryOf } from "../../../agent/images/registry-layers.ts";
import { SiteConnector } from "../../../agent/network/site-connector.ts";
import { createAuthority } from "../../lab/git/certificates.ts";
import { imageOf, noise } from "../../support/oci-image.ts";

const company = createAuthority("Company");
const IMAGE = imageOf([noise("base", 5000), noise("app", 700)], ["amd64", "arm64"]);

type Manner = "is open" | "gives out anonymous tokens" | "requires a login" | "sends other content";

async function layersFrom(manner: Manner) {
  const server = createServer(company.issue(["127.0.0.1"]), ({ url = "", headers }, response) => {
    if (url === "/token?service=lab&scope=repository%3Ashop%2Ftill%3Apull") return response.end('{"token":"guest"}');
    const challenge =
      manner === "requires a login"
        ? 'Basic realm="lab"'
        : `Bearer realm="https://${headers.host}/token",service="lab"`;
    if (manner !== "is open" && headers.authorization !== "Bearer guest")
      return response.writeHead(401, { "www-authenticate": challenge }).end("{}");
    const manifest = IMAGE.blobs.get(url.replace("/v2/shop/till/manifests/", ""));
    return response.end(manner === "sends other content" ? `${manifest} ` : manifest);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  const image = `127.0.0.1:${(server.address() as AddressInfo).port}/shop/till:1@${IMAGE.digest}`;
  return await readLayers(image, "linux/arm64", new SiteConnector({}, {}, { ca: company.ca }));
}

test.each<Manner>(["is open", "gives out anonymous tokens"])("a registry that %s tells the sizes", async (manner) => {
  expect((await layersFrom(manner))?.map(({ size }) => size)).toEqual(IMAGE.layers.map(({ size }) => size));
});

test.each<Manner>(["requires a login", "sends other content"])("a registry that %s tells nothing", async (manner) => {
  expect(await layersFrom(manner)).toBeNull();
});

test.each([
  ["nginx:1", "https://registry-1.docker.io", "library/nginx"],
  ["docker.io/shop/till:1", "https://registry-1.docker.io", "shop/till"],
  ["registry.example:5000/a/b:1@sha256:0", "https://registry.example:5000", "a/b"],
])("the image %s is at %s as %s", (image, origin, path) => expect(registryOf(image)).toEqual({ origin, path }));
