/** Every connection from the agent to a server outside its cluster is opened here. */
import { AppError, messageOf } from "../../shared/errors.ts";
import { followFiles } from "../../shared/files/follow-files.ts";
import { type ConnectOptions, type Connector, connectThrough, type OpenConnection } from "../../shared/http/connect.ts";
import { readCredentials } from "../../shared/http/credential-files.ts";
import { firstToConnect } from "../../shared/http/first-to-connect.ts";
import { type ProxyEnv, ProxyRefusal, parseProxy, proxyFor } from "../../shared/http/proxy.ts";
import { type AgentConfig, DEFAULT_KEEPALIVE } from "../config.ts";

/** For each missing key, the machine's own environment and configuration apply. */
export interface WaySettings {
  /** The proxy as `http://user:password@host:port`, or null for no proxy. */
  proxy?: string | null | undefined;
  /** The hosts that are reached without the proxy, in the format of `NO_PROXY`. */
  noProxy?: string | undefined;
  /** The company's certificate authorities in PEM. They are trusted in addition. */
  ca?: string | undefined;
  /** A duration such as `60s`. */
  keepalive?: string | undefined;
}

type WayConfig = Partial<Pick<AgentConfig, "hub" | "keepalive">>;

/** A working proxy needs three round trips, so it also wins on a satellite line. */
const PROXY_HEAD_START_MS = 10_000;

/** The way out of the site's network. Each new connection uses the settings of that moment. */
export class Way implements Connector {
  private readonly env: ProxyEnv;
  private readonly config: WayConfig;
  private readonly hubCaFile: () => string | undefined;
  private current: WaySettings;

  /** Throws `config` if `hub.caFile` cannot be read. */
  constructor(env: ProxyEnv, config: WayConfig = {}, settings: WaySettings = {}) {
    this.env = env;
    this.config = config;
    this.hubCaFile = followCaFile(config.hub?.caFile);
    this.current = settings;
  }

  get settings(): WaySettings {
    return this.current;
  }

  /** The keep-alive that people have chosen for the link to the hub, as a duration. */
  get keepalive(): string | undefined {
    const { keepalive } = this.config;
    return this.current.keepalive ?? (keepalive === DEFAULT_KEEPALIVE ? undefined : keepalive);
  }

  /** Replaces the settings. Connections that are open stay open. */
  use(settings: WaySettings): void {
    this.current = settings;
  }

  /**
   * Returns a connector that uses these settings, and never leaves out their proxy. So a connection
   * proves that the settings work.
   */
  exactly(settings: WaySettings): Connector {
    const env = withSettings(this.env, settings);
    return {
      proxyFor: (url) => proxyFor(url, env),
      connect: async (url, options) =>
        connectThrough(proxyFor(url, env), url, { ...options, companyCa: settings.ca, morePins: this.hubCaFile() }),
    };
  }

  proxyFor(url: URL): URL | null {
    return this.exactly(this.current).proxyFor(url);
  }

  /**
   * If the proxy fails, HTTPS is also tried without it, because a backup line such as LTE does not
   * reach the shop's proxy. A proxy that forbids the connection is obeyed.
   */
  async connect(url: URL, options: ConnectOptions): Promise<OpenConnection> {
    const configured = this.exactly(this.current);
    const proxy = configured.proxyFor(url);
    if (url.protocol !== "https:" || proxy === null) return configured.connect(url, options);
    const attempts = [configured, this.exactly({ ...this.current, proxy: null })].map(
      (connector) => (signal: AbortSignal) => connector.connect(url, { ...options, signal }),
    );
    const connection = await firstToConnect(attempts, {
      headStartMs: PROXY_HEAD_START_MS,
      signal: options.signal,
      isFinal: (error) => error instanceof ProxyRefusal && error.status < 500,
      failure: failureOfBoth,
    });
    return connection.proxy === undefined ? { ...connection, failedProxy: proxy.host } : connection;
  }
}

/** The code `signature` is kept, because it makes the site look for a root with a newer pin. */
function failureOfBoth([withProxy, direct]: readonly unknown[]): unknown {
  if (!(direct instanceof AppError) || direct.code !== "signature") return withProxy;
  return new AppError("signature", `${messageOf(withProxy)}; without the proxy, ${direct.message}`, direct);
}

function withSettings(env: ProxyEnv, { proxy, noProxy }: WaySettings): ProxyEnv {
  if (proxy === null) return {};
  // `ALL_PROXY` may name a SOCKS proxy that is meant for other programs.
  const forAll = parseProxy(env["all_proxy"] || env["ALL_PROXY"] || "");
  return {
    ...env,
    HTTPS_PROXY: env["HTTPS_PROXY"] || forAll?.href,
    ...(proxy !== undefined && { https_proxy: proxy, http_proxy: proxy }),
    ...(noProxy !== undefined && { no_proxy: noProxy, NO_PROXY: noProxy }),
  };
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
