/** Opens a connection to a server, directly or through a proxy. */
import type { Socket } from "node:net";
import { AppError, messageOf } from "../errors.ts";
import type { StepOptions } from "./connection-step.ts";
import { type ProxyEnv, ProxyRefusal, proxyFor } from "./proxy.ts";
import { requestTunnel } from "./proxy-tunnel.ts";
import { connectTcp, hostOf, portOf } from "./tcp-connection.ts";
import { type AddedTrust, connectVerified, type ExpectedServer } from "./verified-connection.ts";

export type ConnectOptions = ExpectedServer & StepOptions;

export interface OpenConnection {
  socket: Socket;
  /** The `host:port` of the proxy that carries the connection. */
  proxy: string | undefined;
  /** The `host:port` of a proxy that is set, but was left out because it failed. */
  failedProxy?: string;
  /** Says why that proxy failed. */
  proxyProblem?: string;
  /** The issuer of the server's certificate, if a trusted proxy inspects TLS. */
  inspectedBy: string | undefined;
}

/** Decides how connections leave this machine. */
export interface Connector {
  /** Returns null if no proxy is set for this URL. Throws `config` for an invalid setting. */
  proxyFor(url: URL): URL | null;
  /** See `connectThrough`. */
  connect(url: URL, options: ConnectOptions): Promise<OpenConnection>;
}

/** Returns a connector that follows the proxy variables, and nothing else. */
export function connectorOf(env: ProxyEnv): Connector {
  return {
    proxyFor: (url) => proxyFor(url, env),
    connect: async (url, options) => connectThrough(proxyFor(url, env), url, options),
  };
}

/**
 * For `https:` and `mqtts:`, the server is verified as in `connectVerified`. For `http:` with a
 * proxy, the connection ends at the proxy, which forwards each request.
 */
export async function connectThrough(
  proxy: URL | null,
  url: URL,
  options: ConnectOptions & AddedTrust,
): Promise<OpenConnection> {
  const socket = await (proxy === null ? connectTcp(url, options) : connectToProxy(proxy, options));
  if (!url.protocol.endsWith("s:")) return { socket, proxy: proxy?.host, inspectedBy: undefined };
  if (proxy !== null) await openTunnel(socket, proxy, url, options);
  return { ...(await connectVerified(socket, hostOf(url), options)), proxy: proxy?.host };
}

async function connectToProxy(proxy: URL, options: StepOptions & AddedTrust): Promise<Socket> {
  const { silenceMs, signal, companyCa } = options;
  try {
    const socket = await connectTcp(proxy, options);
    if (proxy.protocol === "http:") return socket;
    return (await connectVerified(socket, hostOf(proxy), { silenceMs, signal, companyCa })).socket;
  } catch (error) {
    throw proxyFailure(proxy, error);
  }
}

async function openTunnel(socket: Socket, proxy: URL, url: URL, options: StepOptions): Promise<void> {
  const { status, challenge } = await requestTunnel(socket, proxy, url, options).catch((error: unknown) => {
    socket.destroy();
    throw proxyFailure(proxy, error);
  });
  if (status > 299) {
    socket.destroy();
    throw new ProxyRefusal(proxy, url, status, challenge);
  }
  options.onStep?.("proxy", `${proxy.host} opens a tunnel to ${url.hostname}:${portOf(url)}`);
}

/** The error has no cause, because `explainFailure` would blame the server for it. */
function proxyFailure(proxy: URL, error: unknown): AppError {
  const fix = "ask the network team for the address and port of the proxy, and to let this machine use it";
  return new AppError("unreachable", `no connection to the proxy ${proxy.host}: ${messageOf(error)}`, {
    fix: (error instanceof AppError && error.fix) || fix,
  });
}
