import { type Backoff, backoffMs } from "../../shared/backoff.ts";
import type { Clock, Log } from "../../shared/ports.ts";
import type { HubConfig } from "../config.ts";
import type { Broker } from "./embedded-broker.ts";
import type { ExternalBroker } from "./external-broker.ts";

interface ReturnOptions {
  embedded: Pick<Broker, "connections" | "sendAway">;
  cluster: Pick<ExternalBroker, "connections" | "isStable">;
  /** Whether the root tells sites to try the cluster before this hub. */
  isClusterFirst(): boolean;
  clock: Clock;
  log: Log;
}

interface Returns {
  /** Whether a site that was sent to the cluster has come back without having been there. */
  hasFailed(): boolean;
  stop(): void;
}

const CHECK_MS = 5_000;
/** The cluster asks the hub about each login, so a large fleet moves in parts. */
const SITES_PER_CHECK = 500;
/** A firewall may block the cluster, and each attempt takes the site offline for a moment. */
const RETRIES: Backoff = { firstMs: 300_000, maxMs: 86_400_000, jitter: "none" };

/**
 * Sends the sites that have fallen back to the embedded broker to the MQTT cluster, while the
 * cluster works.
 */
export function returnToCluster({ embedded, cluster, isClusterFirst, clock, log }: ReturnOptions): Returns {
  /** The sites that were sent away, and have not been seen at the cluster since. */
  const sent = new Map<string, { attempts: number; nextAt: number }>();
  let hasFailed = false;
  let cancel = clock.after(CHECK_MS, check);

  function check(): void {
    cancel = clock.after(CHECK_MS, check);
    if (!cluster.isStable() || !isClusterFirst()) return;
    const now = clock.monotonic();
    const here = embedded.connections();
    const gone = [...sent.keys()].filter((site) => !here.has(site));
    hasFailed = gone.length < sent.size;
    const there = gone.length === 0 ? null : cluster.connections();
    for (const site of gone) if (there?.has(site) === true) sent.delete(site);
    const due = [...here.keys()].filter((site) => (sent.get(site)?.nextAt ?? now) <= now).slice(0, SITES_PER_CHECK);
    if (due.length === 0) return;
    for (const site of due) {
      const attempts = sent.get(site)?.attempts ?? 0;
      sent.set(site, { attempts: attempts + 1, nextAt: now + backoffMs(RETRIES, attempts) });
    }
    log.info({ sites: due.length }, "sending sites from the built-in broker back to the MQTT cluster");
    embedded.sendAway(due);
  }

  return { hasFailed: () => hasFailed, stop: () => cancel() };
}

/**
 * Sites try the addresses with TLS first. They may know the cluster under another name than the hub
 * does, so each address that is not the hub's own counts as the cluster.
 */
export function namesClusterFirst(
  hubs: readonly { url: string }[],
  { broker, tls, mqtt, http }: Pick<HubConfig, "broker" | "tls" | "mqtt" | "http">,
): boolean {
  const first = hubs.find(({ url }) => url.startsWith("mqtts:")) ?? hubs[0];
  if (first === undefined || hubs.length === 1) return false;
  if (first.url === broker?.url) return true;
  const { hostname, port } = new URL(first.url);
  const isOwnName = [...(tls?.names ?? []), ...(http.names ?? []), mqtt?.host].includes(hostname);
  const isOwnPort = port === "" || [tls?.https.port, tls?.mqtts?.port, mqtt?.port].includes(Number(port));
  return !(isOwnName && isOwnPort);
}
