import type { Server, ServerResponse } from "node:http";

/**
 * This is longer than proxies keep an idle connection: 60 s at AWS and nginx, and 600 s at Google
 * Cloud.
 */
const PROXY_IDLE_MS = 620_000;
const PROXY_HEADERS = ["x-forwarded-for", "forwarded", "via"];

/**
 * A proxy answers 502 if the hub closes an idle connection just when the proxy reuses it, so the
 * proxy must close first. Other connections end after Node's default of 5 s, because every site
 * opens one.
 */
export function keepProxyConnections(server: Server): void {
  server.prependListener("request", ({ headers }, response) => {
    if (PROXY_HEADERS.some((name) => name in headers)) keepConnection(response, PROXY_IDLE_MS);
  });
}

/** Keeps the connection open for at least this long after the response. */
export function keepConnection(response: ServerResponse, idleMs: number): void {
  const { socket } = response.req;
  // Node sets its own timeout in an earlier listener, and clears it with the next request.
  response.once("finish", () => {
    if (socket.timeout) socket.setTimeout(Math.max(socket.timeout, idleMs));
  });
}
