import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { waitFor } from "../support/wait.ts";
import { attackedSite, untilRunning, v } from "./site.ts";

/**
 * An attacker controls the first source. The site reports the failure and uses the next source.
 * `test/contract/source/mirror-http.story.test.ts` and `test/shared/source/` have more answers of such
 * servers, slow ones among them.
 */

async function serve(answer: RequestListener): Promise<string> {
  const server = createServer(answer);
  onTestFinished(() => server.close().closeAllConnections());
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

async function usesNextSource(badSource: string, code: string): Promise<void> {
  const site = await attackedSite({ sources: (git) => [badSource, `{ git: "${git}/fleet.git" }`] });
  site.owner.publish(v(1));
  await site.assign(v(1));
  await untilRunning(site, "v1");
  await waitFor(() => expect(site.events("source")[0]?.code).toBe(code));
}

it("a mirror that sends without end", async () => {
  const megabyte = Buffer.alloc(1024 * 1024);
  const url = await serve((_request, response) => {
    const send = (): void => {
      while (!response.destroyed && response.write(megabyte));
      response.once("drain", send);
    };
    send();
  });
  await usesNextSource(`{ mirror: "${url}" }`, "too-large");
});

it("a Git server that sends a login page", async () => {
  const url = await serve((_request, response) => {
    response.writeHead(200, { "content-type": "text/html" }).end("<html>log in</html>");
  });
  await usesNextSource(`{ git: "${url}/fleet.git" }`, "malformed");
});

it("a Git server that redirects to another server, which gets no request", async () => {
  let requests = 0;
  const other = await serve((_request, response) => {
    requests += 1;
    response.end();
  });
  const url = await serve((_request, response) => response.writeHead(302, { location: other }).end());
  await usesNextSource(`{ git: "${url}/fleet.git" }`, "unreachable");
  expect(requests).toBe(0);
});
