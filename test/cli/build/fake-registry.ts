import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";

/** An image registry on 127.0.0.1 that requires a token, as public registries do. */
export interface FakeRegistry {
  host: string;
  /** Digests by `repository:tag`. A registry without tags has deleted all its images. */
  tags: Map<string, string>;
  /** Method and path of each request, including those for tokens. */
  asked: string[];
  /** Replaces the answer of the registry if it returns true. */
  instead: ((request: IncomingMessage, response: ServerResponse) => boolean) | undefined;
  stop(): Promise<void>;
}

const TOKEN = "for-everyone";

export async function startFakeRegistry(): Promise<FakeRegistry> {
  const asked: string[] = [];
  const tags = new Map<string, string>();
  const served = new Set<string>();
  const server = createServer((request, response) => {
    asked.push(`${request.method} ${request.url}`);
    if (registry.instead?.(request, response) === true) return;
    const url = new URL(request.url ?? "", "http://x");
    if (url.pathname === "/token") {
      const body = url.searchParams.get("service") === "fake" ? { token: TOKEN } : {};
      response.end(JSON.stringify(body));
      return;
    }
    if (request.headers.authorization !== `Bearer ${TOKEN}`) {
      const realm = `http://${registry.host}/token`;
      response.writeHead(401, {
        "www-authenticate": `Bearer realm="${realm}",service="fake",scope="repository:x:pull"`,
      });
      response.end();
      return;
    }
    for (const [name, each] of tags) served.add(`${name.split(":")[0]}:${each}`);
    const [, repository, tag] = /^\/v2\/(.+)\/manifests\/([^/]+)$/.exec(url.pathname) ?? [];
    // A registry also finds an image by its digest, even after its tag has moved. These digests are
    // invented, so this one can say that it has the image, but has no manifest to send.
    const hasDigest = request.method === "HEAD" && tags.size > 0 && served.has(`${repository}:${tag}`);
    const digest = tags.get(`${repository}:${tag}`) ?? (hasDigest ? tag : undefined);
    const index = String(request.headers.accept).startsWith("application/vnd.oci.image.index.v1+json");
    response.writeHead(
      digest === undefined || !index ? 404 : 200,
      digest === undefined ? {} : { "docker-content-digest": digest },
    );
    response.end();
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  // A test may end without stopping the server.
  server.unref();
  const registry: FakeRegistry = {
    host: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    tags,
    asked,
    instead: undefined,
    stop: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
  return registry;
}
