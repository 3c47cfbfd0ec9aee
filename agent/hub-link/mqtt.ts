import type { TransportName } from "../../shared/contract/messages/site-network.ts";
import { AppError } from "../../shared/errors.ts";
import { systemClock } from "../../shared/process/system-clock.ts";
import { Keepalive, type KeepaliveOptions } from "./keepalive.ts";
import type { Link, LinkEvents } from "./link.ts";
import { MqttConnection } from "./mqtt-connection.ts";
import { afterFailure, afterSuccess, beginsRound, firstSearch } from "./next-route.ts";
import { type ConnectionEvents, keepConnected, type ReconnectOptions } from "./reconnect.ts";
import { proxyWorks, RouteProbe, webSocketWorks } from "./route-probe.ts";
import type { HubEndpoint } from "./transport.ts";

export interface MqttOptions extends ReconnectOptions, KeepaliveOptions, Pick<HubEndpoint, "ca" | "connector"> {
  /**
   * The address is `mqtt://host:port` or `mqtts://host:port`. With `mqtts`, a WebSocket and plain
   * HTTPS requests are tried too. Several addresses are tried one after the other.
   */
  url: string | readonly string[];
  /** Returns the certificates to trust for this address. */
  beforeAttempt?(url: string): Pick<HubEndpoint, "ca">;
  /** Returns the password that proves the site's identity. `number` rises with each connection. */
  password?(number: number): string;
  /** The last number that an earlier link has used. */
  lastNumber?: number;
  /** This is called if the server does not present the hub's certificate. */
  onUntrusted?(problem: string): void;
  /** The broker publishes this frame on `presence` when the connection ends. */
  will: Uint8Array;
}

/**
 * After a refused password, the number jumps by this much, because an agent on trial may have used
 * higher numbers with the same boot nonce.
 */
const RAISE = 1_000_000;

/**
 * `close` sends no DISCONNECT, so that the broker publishes the will. Throws `config` for an
 * invalid URL.
 */
export function mqttLink(options: MqttOptions, events: LinkEvents): Link {
  const hubs = [options.url].flat().map(validAddress);
  // NATs and brokers count real time, whatever clock the rest of the agent is given.
  const keepalive = new Keepalive(options, systemClock);
  const webSocketProbe = new RouteProbe(webSocketWorks, options);
  const proxyProbe = new RouteProbe(proxyWorks, options);
  let search = firstSearch(hubs);
  let current: MqttConnection | undefined;
  let number = options.lastNumber ?? 0;

  function open(on: ConnectionEvents): MqttConnection {
    let wasUp = false;
    // The number is at least the current time, because a newer agent on trial borrows the boot
    // nonce, and uses numbers that this process does not know.
    number = Math.max(number + 1, options.clock.now());
    const { transport } = search.route;
    const hub = hubs[search.route.hub] ?? "";
    const password = options.password?.(number);
    const url = urlOf(hub, transport);
    const attempt = { ...options, ...options.beforeAttempt?.(hub), url, password, transport, keepalive };
    const returnToWebSocket = (): void => {
      search = { ...search, route: { ...search.route, transport: "websocket" } };
      connection.leave("a WebSocket gets through again, so the agent switches to it");
    };
    keepalive.onAttempt(transport);
    const connection: MqttConnection = new MqttConnection(attempt, {
      onUp: () => {
        wasUp = true;
        search = afterSuccess(search);
        keepalive.onUp();
        if (transport === "https")
          webSocketProbe.start({ ...attempt, url: urlOf(hub, "websocket") }, returnToWebSocket);
        else webSocketProbe.reset();
        if (connection.network.failedProxy === undefined) proxyProbe.reset();
        else proxyProbe.start(attempt, () => connection.leave("the proxy works again, so the agent switches to it"));
        on.onUp();
      },
      onMessage: on.onMessage,
      onEnd: (reason, mustWait = false) => {
        webSocketProbe.stop();
        proxyProbe.stop();
        keepalive.onEnd();
        if (!wasUp && !mustWait) search = afterFailure(search, connection.progress, hubs);
        on.onEnd(reason, mustWait);
      },
      onBadPassword: () => {
        number += RAISE;
      },
      onUntrusted: (problem) => options.onUntrusted?.(problem),
    });
    current = connection;
    return connection;
  }

  const link = keepConnected({ ...options, beginsRound: () => beginsRound(search, hubs) }, open, events);
  link.moveOn = () => {
    if (hubs.length === 1 || !link.connected) return;
    search = afterFailure(search, "broker", hubs);
    current?.leave("no hub answers through this broker, so the agent tries the next address");
  };
  return link;
}

function urlOf(hub: string, transport: TransportName): string {
  if (transport === "mqtt" || transport === "mqtts") return hub;
  return `${transport === "https" ? "https" : "wss"}://${new URL(hub).host}/mqtt`;
}

function validAddress(address: string): string {
  const url = URL.parse(address);
  if (url === null || !/^mqtts?:$/.test(url.protocol) || url.hostname === "") {
    throw new AppError("config", `invalid address of the hub: ${address}`, {
      fix: "use mqtts://host:port or mqtt://host:port",
    });
  }
  return address;
}
