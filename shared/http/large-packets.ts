/**
 * Recognizes a line that silently drops large packets, as LTE and PPPoE lines often do. TCP then
 * connects, but the first large message never arrives. That is usually the TLS handshake.
 */
import { messageOf } from "../errors.ts";
import type { Connector } from "./connect.ts";
import type { ExplainedFailure } from "./explain-failure.ts";
import { HttpClient, type HttpClientOptions } from "./http-client.ts";

/**
 * No server has an Ed448 certificate, so the server refuses this handshake with a small message.
 * The request is small too, because it has no post-quantum key.
 */
const REFUSED_HANDSHAKE = { sigalgs: "ed448", ecdhCurve: "X25519" } as const;

/** Returns true if the server answers a small message on a new connection. */
export function answersSmallHandshake(url: URL, connector: Connector, silenceMs: number): Promise<boolean> {
  return connector.connect(url, { pins: null, handshake: REFUSED_HANDSHAKE, silenceMs }).then(
    ({ socket }) => {
      socket.destroy();
      return false;
    },
    (error: unknown) => /\balert\b/i.test(messageOf(error)),
  );
}

/** Returns true if the hub answers a request whose answer is small. */
export async function answersSmallRequest(options: HttpClientOptions): Promise<boolean> {
  const client = new HttpClient(options);
  try {
    return (await client.request({ method: "HEAD", url: `${options.url}/livez`, maxBytes: 0 })).status === 200;
  } catch {
    return false;
  } finally {
    client.close();
  }
}

/** A proxy has its own connection to the hub, which the MTU of this machine does not change. */
export function explainLargePackets(host: string, proxy: URL | null): ExplainedFailure {
  const clamp = "ask the network team to clamp the TCP MSS on the router";
  return {
    message: `${host} answers small packets, but large ones get lost, so the MTU of the line is too small`,
    fix:
      proxy === null
        ? `${clamp}, or set the MTU of this machine's network interface to 1350 and reboot`
        : `${clamp}, also for the proxy ${proxy.host}`,
  };
}
