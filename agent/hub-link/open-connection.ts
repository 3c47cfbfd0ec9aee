import { type RootDocument, webAddressOf } from "../../shared/contract/documents/root.ts";
import { durationMs } from "../../shared/contract/documents/schema-types.ts";
import { connectPassword } from "../../shared/crypto/connect-password.ts";
import type { PrivateKey } from "../../shared/crypto/ssh-public-key.ts";
import type { Clock, Log, Random } from "../../shared/ports.ts";
import type { AgentConfig } from "../config.ts";
import type { SiteConnector } from "../network/site-connector.ts";
import type { HubWebAddress } from "../sources/open-hub-mirror.ts";
import type { HubSession } from "./hub-session.ts";
import { readIdleLimit, saveIdleLimit } from "./idle-limit-file.ts";
import type { Link } from "./link.ts";
import { mqttLink } from "./mqtt.ts";

/**
 * `ca` contains the certificates that the root pins, in PEM. If it is empty, Node's default
 * authorities are trusted.
 */
type Hub = RootDocument["hubs"][number];

export interface HubAddress {
  /** The hubs are tried in this order. */
  hubs: readonly [Hub, ...Hub[]];
  /**
   * The URL of the root's first hub, preferring hubs with TLS. Every hub of the root accepts a
   * password that was made for this name.
   */
  name: string;
}

/** Returns undefined if the site uses no hub. */
export function hubAddress(
  { adopt, hub }: Pick<AgentConfig, "adopt" | "hub">,
  hubs: RootDocument["hubs"],
): HubAddress | undefined {
  // Such a site chooses its versions without a hub.
  if (adopt === "always") return undefined;
  const secure = hubs.filter(({ url }) => url.startsWith("mqtts:"));
  const listed = [...secure, ...hubs.filter((each) => !secure.includes(each))];
  const [first, ...others] = hub?.url === undefined ? listed : [{ url: hub.url, ca: secure[0]?.ca ?? "" }];
  return first && { hubs: [first, ...others], name: listed[0]?.url ?? "-" };
}

/** Returns the HTTPS addresses of the hubs that use TLS. */
export function hubWebAddresses(address: HubAddress | undefined): HubWebAddress[] {
  return (address?.hubs ?? []).flatMap((hub) => {
    const url = webAddressOf(hub);
    return url === null ? [] : [{ url, pins: hub.ca }];
  });
}

/**
 * The hub requires rising numbers in all passwords with the same boot nonce, so all links share
 * this counter.
 */
export interface PasswordCounter {
  readonly boot: string;
  number: number;
}

interface HubConnectionDeps {
  clock: Clock;
  random: Random;
  log: Log;
  reportKey: { key: PrivateKey };
  connector: SiteConnector;
}

export interface HubConnectionEvents {
  onUp(url: string): void;
  /** This is also called after each failed attempt. */
  onDown(reason: string): void;
  /**
   * This is called if the server at this `https://host:port` does not present the hub's
   * certificate.
   */
  onUntrusted(webAddress: string): void;
}

export function openHubConnection(
  config: AgentConfig,
  { clock, random, log, reportKey, connector }: HubConnectionDeps,
  { hubs, name }: HubAddress,
  session: HubSession,
  counter: PasswordCounter,
  events: HubConnectionEvents,
): Link {
  const { fleet, site, dataDir } = config;
  const { keepalive } = connector;
  let { url } = hubs[0];
  let lastProblem = "";
  const link: Link = mqttLink(
    {
      url: hubs.map((hub) => hub.url),
      beforeAttempt: (next) => {
        url = next;
        return { ca: hubs.find((hub) => hub.url === next)?.ca ?? "" };
      },
      connector,
      lastNumber: counter.number,
      password: (number) => {
        counter.number = number;
        return connectPassword({ fleet, site, hub: name, ...counter }, reportKey.key);
      },
      onUntrusted: (problem) => {
        if (problem !== lastProblem) log.warn({ url }, problem);
        lastProblem = problem;
        events.onUntrusted(webAddressOf({ url }) ?? url);
      },
      fleet,
      site,
      clock,
      random,
      will: session.presenceFrame(false),
      keepaliveSeconds: keepalive === undefined ? undefined : Math.max(1, Math.round(durationMs(keepalive) / 1000)),
      idleLimit: readIdleLimit(dataDir),
      onIdleLimit: (limit) => {
        log.info({ seconds: limit.seconds }, "adjusted the keep-alive to how long this network keeps idle connections");
        saveIdleLimit(dataDir, limit, log);
        session.onNetworkChange();
      },
      backoff: {
        firstSpreadMs: durationMs(config.reconnect.within),
        baseMs: 1_000,
        maxMs: durationMs(config.reconnect.atMost),
      },
    },
    {
      onConnect: () => {
        log.info({ url, transport: link.network?.transport }, "connected to the hub");
        void session.onConnect();
        events.onUp(url);
      },
      onDisconnect: (reason) => {
        log.debug({ url, because: reason }, "not connected to the hub");
        events.onDown(reason);
      },
      onMessage: (kind, frame) => session.onMessage(kind, frame),
    },
  );
  return link;
}
