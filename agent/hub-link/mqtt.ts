import { AppError } from "../../shared/errors.ts";
import type { Link, LinkEvents } from "./link.ts";
import { MqttConnection } from "./mqtt-connection.ts";
import { keepConnected, type ReconnectOptions } from "./reconnect.ts";
import type { HubEndpoint } from "./transport.ts";

export interface MqttOptions extends ReconnectOptions, Omit<HubEndpoint, "url" | "onWebServer"> {
  /**
   * `mqtt://host:port`, or `mqtts://host:port`: then MQTT over WebSocket is tried, too. Several are
   * tried in turn.
   */
  url: string | readonly string[];
  /** Returns the certificates to trust at this one of the addresses. */
  beforeAttempt?(url: string): Pick<HubEndpoint, "ca" | "hubCa">;
  /** Proves who connects. The number rises with each connection. */
  password?(number: number): string;
  /** The last number that an earlier link has used. */
  lastNumber?: number;
  /** The server does not have the certificate of the hub. */
  onUntrusted?(problem: string): void;
  /** The broker publishes this frame on `presence` when the connection ends. */
  will: Uint8Array;
  /**
   * Sends a ping after this time without traffic. The connection is dead after half of it without
   * an answer.
   */
  keepaliveSeconds: number;
}

/** Proxies cut connections that are idle for a minute. */
const WEB_SOCKET_KEEPALIVE_SECONDS = 45;
/** An agent on trial has used higher numbers with the same boot nonce. */
const RAISE = 1_000_000;
/**
 * After a connection over a WebSocket, so many attempts at that hub try nothing else. A hub that
 * starts again would spend a handshake on each other one, and refuse it.
 */
const WEB_SOCKET_ATTEMPTS = 8;

/**
 * `close` sends no DISCONNECT, so that the broker publishes the will. Throws `config` for a bad
 * URL.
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
      // Programs of 0.2.0 take the number from the clock, and its hub compares those of all starts.
      number = Math.max(number + 1, options.clock.now());
      const { hub = "", url = "" } = urls[current] ?? {};
      const isKnownWebSocket = url === lastUp.url && url.startsWith("wss:");
      if (isKnownWebSocket) lastUp.attemptsSince += 1;
      let step = isKnownWebSocket && lastUp.attemptsSince < WEB_SOCKET_ATTEMPTS ? 2 : 1;
      const password = options.password?.(number);
      const keepaliveSeconds = url.startsWith("wss:")
        ? Math.min(options.keepaliveSeconds, WEB_SOCKET_KEEPALIVE_SECONDS)
        : options.keepaliveSeconds;
      // Skips MQTT without a WebSocket: a web server logs it, and its error hides the real one.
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

/** Firewalls of shops let through what looks like the web, so a WebSocket comes first. */
function addressesOf(address: string): string[] {
  const url = URL.parse(address);
  if (url === null || !/^mqtts?:$/.test(url.protocol) || url.hostname === "") {
    throw new AppError("config", `invalid address of the hub: ${address}`, {
      fix: "use mqtts://host:port or mqtt://host:port",
    });
  }
  return url.protocol === "mqtt:" ? [address] : [`wss://${url.host}/mqtt`, address];
}
