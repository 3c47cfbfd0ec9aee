import { AppError } from "../../shared/errors.ts";
import type { Link, LinkEvents } from "./link.ts";
import { MqttConnection } from "./mqtt-connection.ts";
import { keepConnected, type ReconnectOptions } from "./reconnect.ts";
import type { HubEndpoint } from "./transport.ts";

export interface MqttOptions extends ReconnectOptions, Omit<HubEndpoint, "url" | "onWebServer"> {
  /**
   * The address is `mqtt://host:port` or `mqtts://host:port`. With `mqtts`, MQTT over WebSocket is
   * tried too. Several addresses are tried one after the other.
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
  /**
   * The client sends a ping after this time without traffic. The connection counts as dead if no
   * answer arrives within half of this time.
   */
  keepaliveSeconds: number;
}

/** Proxies cut connections that are idle for a minute. */
const WEB_SOCKET_KEEPALIVE_SECONDS = 45;
/**
 * After a refused password, the number jumps by this much, because an agent on trial may have used
 * higher numbers with the same boot nonce.
 */
const RAISE = 1_000_000;
/**
 * After a successful WebSocket connection, this many attempts at that hub use only the WebSocket. A
 * hub that is restarting would waste a TLS handshake on each other attempt, and then refuse it.
 */
const WEB_SOCKET_ATTEMPTS = 8;

/**
 * `close` sends no DISCONNECT, so that the broker publishes the will. Throws `config` for an
 * invalid URL.
 */
export function mqttLink(options: MqttOptions, events: LinkEvents): Link {
  const urls = [options.url].flat().flatMap((hub) => addressesOf(hub).map((url) => ({ hub, url })));
  let current = 0;
  let lastUp = { url: "", attemptsSince: 0 };
  let number = options.lastNumber ?? 0;
  return keepConnected(
    options,
    (on) => {
      let wasUp = false;
      // The number is at least the current time. Agents of 0.2.0 take it from the clock, and a hub
      // of 0.2.0 compares it across all starts of an agent.
      number = Math.max(number + 1, options.clock.now());
      const { hub = "", url = "" } = urls[current] ?? {};
      const isKnownWebSocket = url === lastUp.url && url.startsWith("wss:");
      if (isKnownWebSocket) lastUp.attemptsSince += 1;
      let step = isKnownWebSocket && lastUp.attemptsSince < WEB_SOCKET_ATTEMPTS ? 2 : 1;
      const password = options.password?.(number);
      const keepaliveSeconds = url.startsWith("wss:")
        ? Math.min(options.keepaliveSeconds, WEB_SOCKET_KEEPALIVE_SECONDS)
        : options.keepaliveSeconds;
      // If a web server answers, MQTT without a WebSocket is skipped. The server would log the
      // attempt, and its error would hide the real error.
      const onWebServer = () => void (step = 2);
      const attempt = { ...options, ...options.beforeAttempt?.(hub), url, password, keepaliveSeconds, onWebServer };
      return new MqttConnection(attempt, {
        onUp: () => {
          wasUp = true;
          lastUp = { url, attemptsSince: 0 };
          on.onUp();
        },
        onMessage: on.onMessage,
        onEnd: (reason, mustWait = false) => {
          if (!wasUp && !mustWait) current = (current + step) % urls.length;
          on.onEnd(reason, mustWait);
        },
        onBadPassword: () => {
          number += RAISE;
        },
        onUntrusted: (problem) => options.onUntrusted?.(problem),
      });
    },
    events,
  );
}

/** Firewalls in shops usually let web traffic through, so the WebSocket is tried first. */
function addressesOf(address: string): string[] {
  const url = URL.parse(address);
  if (url === null || !/^mqtts?:$/.test(url.protocol) || url.hostname === "") {
    throw new AppError("config", `invalid address of the hub: ${address}`, {
      fix: "use mqtts://host:port or mqtt://host:port",
    });
  }
  return url.protocol === "mqtt:" ? [address] : [`wss://${url.host}/mqtt`, address];
}
