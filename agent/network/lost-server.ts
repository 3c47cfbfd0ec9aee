import { messageOf } from "../../shared/errors.ts";
import type { Connector } from "../../shared/http/connect.ts";
import { HttpClient, type HttpClientOptions } from "../../shared/http/http-client.ts";

export type Server = Pick<HttpClientOptions, "url" | "pins" | "ca">;

const SILENCE_MS = 30_000;
const ANSWERS = [301, 302, 303, 307, 308, 401, 403];

/**
 * Names a server that the site reaches now, but would not reach with the next settings. Returns
 * null if there is none. The requests have no login, so the server itself may refuse them. A
 * different refusal must then come from the proxy.
 */
export async function findLostServer(
  servers: readonly Server[],
  connectors: { present: Connector; next: Connector },
  signal: AbortSignal,
): Promise<string | null> {
  for (const server of servers) {
    const next = await statusOf(server, connectors.next, signal).catch(messageOf);
    if (next === 200) continue;
    const present = await statusOf(server, connectors.present, signal).catch(() => null);
    if (present === null || present === next || present >= 500) continue;
    const reason = typeof next === "string" ? next : `the answer has the status ${next}`;
    return `they do not reach ${new URL(server.url).host} (${reason})`;
  }
  return null;
}

async function statusOf(server: Server, connector: Connector, signal: AbortSignal): Promise<number> {
  signal.throwIfAborted();
  const client = new HttpClient({ ...server, connector, idleTimeoutMs: SILENCE_MS });
  const close = (): void => client.close();
  signal.addEventListener("abort", close);
  try {
    return (await client.request({ method: "HEAD", url: server.url, maxBytes: 0, expects: ANSWERS })).status;
  } finally {
    signal.removeEventListener("abort", close);
    close();
  }
}
