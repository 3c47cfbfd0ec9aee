import { type Backoff, backoffMs } from "../../shared/backoff.ts";
import { HttpClient } from "../../shared/http/http-client.ts";
import type { Clock, Random } from "../../shared/ports.ts";
import { type HubEndpoint, openTransport } from "./transport.ts";

/** Each probe costs a TLS handshake, and most proxies never change. */
const DELAYS: Backoff = { firstMs: 60_000, maxMs: 3_600_000, jitter: "half" };
const TIMEOUT_MS = 60_000;

type RouteTest = (endpoint: HubEndpoint, signal: AbortSignal) => Promise<boolean>;

/**
 * Finds out when a site can return to a route that has failed, such as a WebSocket or its proxy. A
 * probe never logs in, so the hub does not take it for a second machine, and the site stays
 * connected if it fails.
 */
export class RouteProbe {
  private readonly works: RouteTest;
  private readonly time: { clock: Clock; random: Random };
  private probes = 0;
  private cancel = (): void => {};

  constructor(works: RouteTest, time: { clock: Clock; random: Random }) {
    this.works = works;
    this.time = time;
  }

  /** Probes until the route works, or until `stop` is called. */
  start(endpoint: HubEndpoint, onWorks: () => void): void {
    const { clock, random } = this.time;
    this.stop();
    this.cancel = clock.after(backoffMs(DELAYS, this.probes, random()), () => void this.probe(endpoint, onWorks));
  }

  stop(): void {
    this.cancel();
  }

  /** The delays start anew only after a login on the route, which can fail where a probe works. */
  reset(): void {
    this.probes = 0;
  }

  private async probe(endpoint: HubEndpoint, onWorks: () => void): Promise<void> {
    const stopping = new AbortController();
    this.cancel = () => stopping.abort();
    this.probes += 1;
    const works = await this.works(endpoint, AbortSignal.any([stopping.signal, AbortSignal.timeout(TIMEOUT_MS)]));
    if (stopping.signal.aborted) return;
    if (works) onWorks();
    else this.start(endpoint, onWorks);
  }
}

/** Some proxies pass the handshake of a WebSocket, but nothing after it. */
export async function webSocketWorks(endpoint: HubEndpoint, signal: AbortSignal): Promise<boolean> {
  try {
    const { stream, ping } = await openTransport(endpoint, signal);
    await ping?.().finally(() => stream.destroy());
    return true;
  } catch {
    return false;
  }
}

/** A proxy that inspects TLS opens every tunnel, so only an answer of the hub is proof. */
export async function proxyWorks({ url, ca = "", connector }: HubEndpoint, signal: AbortSignal): Promise<boolean> {
  const livez = `https://${new URL(url).host}/livez`;
  let isProxied = false;
  const client = new HttpClient({
    url: livez,
    pins: ca,
    connector,
    idleTimeoutMs: TIMEOUT_MS,
    onConnection: ({ proxy }) => {
      isProxied = proxy !== undefined;
    },
  });
  signal.addEventListener("abort", () => client.close());
  try {
    const { status } = await client.request({ method: "HEAD", url: livez, maxBytes: 0 });
    return status === 200 && isProxied;
  } catch {
    return false;
  } finally {
    client.close();
  }
}
