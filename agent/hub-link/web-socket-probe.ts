import { type Backoff, backoffMs } from "../../shared/backoff.ts";
import type { Clock, Random } from "../../shared/ports.ts";
import { type HubEndpoint, openTransport } from "./transport.ts";

/** Each probe costs a TLS handshake, and most proxies never change. */
const DELAYS: Backoff = { firstMs: 60_000, maxMs: 3_600_000, jitter: "half" };
const TIMEOUT_MS = 60_000;

/**
 * Finds out when a site that uses HTTPS requests can return to a WebSocket. A probe never logs in,
 * so the hub does not take it for a second machine, and the site stays connected if it fails.
 */
export class WebSocketProbe {
  private readonly time: { clock: Clock; random: Random };
  private probes = 0;
  private cancel = (): void => {};

  constructor(time: { clock: Clock; random: Random }) {
    this.time = time;
  }

  /** Probes until a WebSocket works, or until `stop` is called. */
  start(endpoint: HubEndpoint, onWorks: () => void): void {
    const { clock, random } = this.time;
    this.stop();
    this.cancel = clock.after(backoffMs(DELAYS, this.probes, random()), () => void this.probe(endpoint, onWorks));
  }

  stop(): void {
    this.cancel();
  }

  /**
   * The delays start anew only after a login over a WebSocket, which can fail where a probe works.
   */
  reset(): void {
    this.probes = 0;
  }

  private async probe(endpoint: HubEndpoint, onWorks: () => void): Promise<void> {
    const stopping = new AbortController();
    this.cancel = () => stopping.abort();
    this.probes += 1;
    const works = await carriesData(endpoint, AbortSignal.any([stopping.signal, AbortSignal.timeout(TIMEOUT_MS)]));
    if (stopping.signal.aborted) return;
    if (works) onWorks();
    else this.start(endpoint, onWorks);
  }
}

/** Some proxies pass the handshake of a WebSocket, but nothing after it. */
async function carriesData(endpoint: HubEndpoint, signal: AbortSignal): Promise<boolean> {
  try {
    const { stream, ping } = await openTransport(endpoint, signal);
    await ping?.().finally(() => stream.destroy());
    return true;
  } catch {
    return false;
  }
}
