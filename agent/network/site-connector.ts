/** Every connection from the agent to a server outside its cluster is opened here. */

import { DEFAULT_KEEPALIVE } from "../../shared/config/agent-config.ts";
import { type NetworkSettings, NONE } from "../../shared/contract/documents/network-settings.ts";
import { AppError, messageOf } from "../../shared/errors.ts";
import { followFiles } from "../../shared/files/follow-files.ts";
import { type ConnectOptions, type Connector, connectThrough, type OpenConnection } from "../../shared/http/connect.ts";
import { readCredentials } from "../../shared/http/credential-files.ts";
import { firstToConnect } from "../../shared/http/first-to-connect.ts";
import { type ProxyEnv, ProxyRefusal, parseProxy, proxyFor } from "../../shared/http/proxy.ts";
import type { AgentConfig } from "../config.ts";
import { overridden, variablesOf } from "./network-variables.ts";

type ConnectorConfig = Partial<Pick<AgentConfig, "hub" | "keepalive">>;

/** A working proxy needs three round trips, so it also wins on a satellite line. */
const PROXY_HEAD_START_MS = 10_000;

/**
 * Each new connection uses the network settings of that moment. Where a setting is left out, the
 * machine's environment and the agent's configuration apply.
 */
export class SiteConnector implements Connector {
  private readonly env: ProxyEnv;
  private readonly config: ConnectorConfig;
  private readonly hubCaFile: () => string | undefined;
  private current: NetworkSettings;

  /** Throws `config` if `hub.caFile` cannot be read. */
  constructor(env: ProxyEnv, config: ConnectorConfig = {}, settings: NetworkSettings = {}) {
    this.env = env;
    this.config = config;
    this.hubCaFile = followCaFile(config.hub?.caFile);
    this.current = settings;
  }

  get settings(): NetworkSettings {
    return this.current;
  }

  /** The keep-alive that people have chosen for the link to the hub, as a duration. */
  get keepalive(): string | undefined {
    const { keepalive } = this.config;
    return unlessNone(this.current.keepalive) ?? (keepalive === DEFAULT_KEEPALIVE ? undefined : keepalive);
  }

  /** Says whether a proxy is set for HTTPS, whatever its exceptions are. */
  get hasProxy(): boolean {
    const env = withSettings(this.env, this.current);
    return Boolean(env["https_proxy"] || env["HTTPS_PROXY"]);
  }

  /** Replaces the settings. Connections that are open stay open. */
  use(settings: NetworkSettings): void {
    this.current = settings;
  }

  /**
   * Returns a connector that uses these settings, and never leaves out their proxy. So a connection
   * proves that the settings work.
   */
  withoutFallback(settings: NetworkSettings = this.current): Connector {
    const env = withSettings(this.env, settings);
    return {
      proxyFor: (url) => proxyFor(url, env),
      connect: async (url, options) =>
        connectThrough(proxyFor(url, env), url, {
          ...options,
          companyCa: unlessNone(settings.ca),
          morePins: this.hubCaFile(),
        }),
    };
  }

  proxyFor(url: URL): URL | null {
    return this.withoutFallback().proxyFor(url);
  }

  /**
   * If the proxy fails, HTTPS is also tried without it, because a backup line such as LTE does not
   * reach the shop's proxy. A proxy that forbids the connection is obeyed.
   */
  async connect(url: URL, options: ConnectOptions): Promise<OpenConnection> {
    const configured = this.withoutFallback();
    const proxy = configured.proxyFor(url);
    if (url.protocol !== "https:" || proxy === null) return configured.connect(url, options);
    let proxyProblem = `the proxy ${proxy.host} gives no connection within ${PROXY_HEAD_START_MS / 1000} s`;
    const attempts = [
      (signal: AbortSignal) =>
        configured.connect(url, { ...options, signal }).catch((error: unknown) => {
          if (!signal.aborted) proxyProblem = messageOf(error);
          throw error;
        }),
      (signal: AbortSignal) =>
        this.withoutFallback({ ...this.current, proxy: NONE }).connect(url, { ...options, signal }),
    ];
    const connection = await firstToConnect(attempts, {
      headStartMs: PROXY_HEAD_START_MS,
      signal: options.signal,
      isFinal: (error) => error instanceof ProxyRefusal && error.status < 500,
      failure: failureOfBoth,
    });
    return connection.proxy === undefined ? { ...connection, failedProxy: proxy.host, proxyProblem } : connection;
  }
}

/** The code `signature` is kept, because it makes the site look for a root with a newer pin. */
function failureOfBoth([withProxy, direct]: readonly unknown[]): unknown {
  if (!(direct instanceof AppError) || direct.code !== "signature") return withProxy;
  return new AppError("signature", `${messageOf(withProxy)}; without the proxy, ${direct.message}`, direct);
}

function withSettings(env: ProxyEnv, settings: NetworkSettings): ProxyEnv {
  const merged = overridden(env, variablesOf(settings));
  // `ALL_PROXY` may name a SOCKS proxy that is meant for other programs.
  const forAll = parseProxy(merged["all_proxy"] || merged["ALL_PROXY"] || "");
  return { ...merged, HTTPS_PROXY: merged["HTTPS_PROXY"] || forAll?.href };
}

function unlessNone(setting: string | undefined): string | undefined {
  return setting === NONE ? undefined : setting;
}

/** Returns a function that reads the current content of the file. */
function followCaFile(caFile: string | undefined): () => string | undefined {
  const read = followFiles({ caFile }, () => readCredentials({ caFile }).ca);
  let ca = read();
  return () => {
    // The file is empty while it is being written.
    ca = read() || ca;
    return ca;
  };
}
