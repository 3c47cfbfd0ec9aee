/** Chooses the proxy for a request, and connects through it. */
import * as http from "node:http";
import * as https from "node:https";
import { BlockList, isIP } from "node:net";
import * as tls from "node:tls";
import { AppError } from "../errors.ts";
import { USER_AGENT } from "./user-agent.ts";
import { type Connected, connectVerified } from "./verified-connection.ts";

export type ProxyEnv = Readonly<Record<string, string | undefined>>;

/**
 * Returns the proxy for a URL according to `HTTPS_PROXY`, `HTTP_PROXY` and `NO_PROXY`, or null if
 * there is none. As in curl, the lower-case variables take precedence. `NO_PROXY` accepts hosts
 * (including their subdomains), `host:port`, IP addresses, ranges such as `10.0.0.0/8`, and `*`.
 * Throws `config` if the variable's value is not an address.
 */
export function proxyFor(url: URL, env: ProxyEnv): URL | null {
  const read = (name: string) => env[name] || env[name.toUpperCase()] || "";
  const name = url.protocol === "https:" ? "https_proxy" : "http_proxy";
  const value = read(name);
  const exceptions = read("no_proxy").split(/[\s,]+/);
  if (value === "" || exceptions.some((entry) => bypassesProxy(entry, url))) return null;
  const address = /^[a-z][a-z\d+.-]*:\/\//i.test(value) ? value : `http://${value}`;
  const proxy = URL.canParse(address) ? new URL(address) : null;
  if (proxy !== null && /^https?:$/.test(proxy.protocol) && proxy.hostname !== "") return proxy;
  // The value is not shown: it may contain a password.
  throw new AppError("config", "this variable is not the address of an HTTP proxy", {
    where: name.toUpperCase(),
    fix: "write it as http://host:port",
  });
}

function bypassesProxy(entry: string, url: URL): boolean {
  if (entry === "*") return true;
  const host = withoutBrackets(url.hostname);
  const [, range, bits] = /^([\da-f.:]+)\/(\d{1,3})$/i.exec(entry) ?? [];
  if (range !== undefined) return inRange(host, range, Number(bits));
  const [, named = "", port] = /^\*?\.?(.*?)(?::(\d+))?$/.exec(isIP(entry) === 6 ? `[${entry}]` : entry) ?? [];
  if (named === "" || (port !== undefined && port !== effectivePort(url))) return false;
  const suffix = withoutBrackets(named).toLowerCase();
  return host === suffix || (isIP(host) === 0 && host.endsWith(`.${suffix}`));
}

function inRange(host: string, range: string, bits: number): boolean {
  const family = isIP(range) === 6 ? "ipv6" : "ipv4";
  if (isIP(host) !== isIP(range) || isIP(host) === 0 || bits > (family === "ipv6" ? 128 : 32)) return false;
  const list = new BlockList();
  list.addSubnet(range, bits, family);
  return list.check(host, family);
}

/** Returns the options for sending a plain `http:` request through a proxy. */
export function proxyRequestOptions(
  url: URL,
  proxy: URL,
): { host: string; port: string; path: string; headers: Headers } {
  const headers = { host: url.host, ...proxyAuthorization(proxy) };
  return { host: withoutBrackets(proxy.hostname), port: effectivePort(proxy), path: url.href, headers };
}

type Headers = Readonly<Record<string, string>>;

/**
 * Connects to HTTPS servers through the CONNECT method of a proxy (RFC 9110, 9.3.6), which then
 * sees only the name of the host.
 */
export class TunnelAgent extends https.Agent {
  readonly #proxy: URL;
  readonly #silenceMs: number;
  readonly #pins: string | null | undefined;

  /** See `connectVerified` for the meaning of `pins`. */
  constructor(options: https.AgentOptions & { proxy: URL; silenceMs: number; pins?: string | null | undefined }) {
    const { proxy, silenceMs, pins, ...rest } = options;
    super(rest);
    this.#pins = pins;
    this.#proxy = proxy;
    this.#silenceMs = silenceMs;
  }

  override createConnection(options: https.RequestOptions & tls.ConnectionOptions, callback?: Connected): undefined {
    const { hostname, protocol } = this.#proxy;
    const host = String(options.host);
    const path = `${isIP(host) === 6 ? `[${host}]` : host}:${options.port}`;
    const failed = callback as ((error: Error) => void) | undefined;
    const connect = (protocol === "https:" ? https : http).request({
      host: withoutBrackets(hostname),
      port: effectivePort(this.#proxy),
      method: "CONNECT",
      path,
      headers: { host: path, ...USER_AGENT, ...proxyAuthorization(this.#proxy) },
      agent: false,
      timeout: this.#silenceMs,
    });
    const timeout = new Error(`the proxy sends nothing for ${this.#silenceMs / 1000} s`);
    connect.on("timeout", () => connect.destroy(timeout));
    connect.on("error", (cause) => failed?.(cause));
    connect.on("connect", ({ statusCode }, socket) => {
      if (statusCode === 200) {
        socket.setTimeout(0);
        if (this.#pins === undefined) callback?.(null, tls.connect({ ...options, socket }));
        else connectVerified({ ...options, socket }, this.#pins, callback);
        return;
      }
      socket.destroy();
      const fix =
        statusCode === 407 ? "put user and password into its address: http://user:password@host:port" : undefined;
      failed?.(new AppError("unreachable", `the proxy ${this.#proxy.host} answers ${statusCode}`, { fix }));
    });
    connect.end();
  }
}

function proxyAuthorization({ username, password }: URL): Headers {
  if (username === "") return {};
  const pair = `${decodeURIComponent(username)}:${decodeURIComponent(password)}`;
  return { "proxy-authorization": `Basic ${Buffer.from(pair).toString("base64")}` };
}

function effectivePort({ port, protocol }: URL): string {
  return port || (protocol === "https:" ? "443" : "80");
}

/** URLs contain `[::1]`, but Node's functions need `::1`. */
function withoutBrackets(hostname: string): string {
  return hostname.replace(/^\[|\]$/g, "");
}
