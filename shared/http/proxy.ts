/** Chooses the proxy for a request, and explains its refusals. */
import { BlockList, isIP } from "node:net";
import { AppError } from "../errors.ts";
import { hostOf, portOf } from "./tcp-connection.ts";

export type ProxyEnv = Readonly<Record<string, string | undefined>>;

/**
 * Returns the proxy for a URL according to `HTTPS_PROXY`, `HTTP_PROXY` and `NO_PROXY`, or null if
 * there is none. As in curl, the lower-case variables take precedence. `NO_PROXY` accepts hosts
 * (including their subdomains), `host:port`, IP addresses, ranges such as `10.0.0.0/8`, and `*`.
 * Only HTTP and HTTPS use a proxy. Throws `config` if the variable's value is not an address.
 */
export function proxyFor(url: URL, env: ProxyEnv): URL | null {
  if (!/^https?:$/.test(url.protocol)) return null;
  const read = (name: string) => env[name] || env[name.toUpperCase()] || "";
  const name = url.protocol === "https:" ? "https_proxy" : "http_proxy";
  const value = read(name);
  const exceptions = read("no_proxy").split(/[\s,]+/);
  if (value === "" || exceptions.some((entry) => bypassesProxy(entry, url))) return null;
  const proxy = parseProxy(value);
  if (proxy !== null) return proxy;
  // The value is not shown: it may contain a password.
  throw new AppError("config", "this variable is not the address of an HTTP proxy", {
    where: name.toUpperCase(),
    fix: "write it as http://host:port, or as http://user:password@host:port",
  });
}

/**
 * Returns null unless the text is the address of an HTTP proxy. Everything before the last `@` is
 * the login. A URL parser would end the host at the `\` of `SHOP\till`, and take `shop` for it.
 */
export function parseProxy(text: string): URL | null {
  const [, scheme = "http://", login = "", place = ""] = /^([a-z][a-z\d+.-]*:\/\/)?(.*@)?(.*)$/is.exec(text) ?? [];
  const proxy = URL.parse(scheme + login.replaceAll(/[\\/?#]/g, encodeURIComponent) + place);
  return proxy !== null && /^https?:$/.test(proxy.protocol) ? proxy : null;
}

function bypassesProxy(entry: string, url: URL): boolean {
  if (entry === "*") return true;
  const host = hostOf(url);
  const [, range, bits] = /^([\da-f.:]+)\/(\d{1,3})$/i.exec(entry) ?? [];
  if (range !== undefined) return inRange(host, range, Number(bits));
  const [, named = "", port] = /^\*?\.?(.*?)(?::(\d+))?$/.exec(isIP(entry) === 6 ? `[${entry}]` : entry) ?? [];
  if (named === "" || (port !== undefined && Number(port) !== portOf(url))) return false;
  const suffix = hostOf({ hostname: named }).toLowerCase();
  return host === suffix || (isIP(host) === 0 && host.endsWith(`.${suffix}`));
}

function inRange(host: string, range: string, bits: number): boolean {
  const family = isIP(range) === 6 ? "ipv6" : "ipv4";
  if (isIP(host) !== isIP(range) || isIP(host) === 0 || bits > (family === "ipv6" ? 128 : 32)) return false;
  const list = new BlockList();
  list.addSubnet(range, bits, family);
  return list.check(host, family);
}

/** As in curl, a `%` stands for itself unless two hexadecimal digits follow it. */
export function proxyAuthorization({ username, password }: URL): Readonly<Record<string, string>> {
  if (username === "") return {};
  const pair = `${username}:${password}`.replaceAll(/%([\da-f]{2})/gi, (_, hex: string) =>
    String.fromCharCode(Number.parseInt(hex, 16)),
  );
  return { "proxy-authorization": `Basic ${Buffer.from(pair, "latin1").toString("base64")}` };
}

/** A proxy has answered, but has not opened a tunnel. */
export class ProxyRefusal extends AppError {
  readonly status: number;

  /** `challenge` is the header `Proxy-Authenticate`. */
  constructor(proxy: URL, url: URL, status: number, challenge = "Basic") {
    const [meaning, fix] = status === 407 ? explainLogin(proxy, challenge) : explainStatus(url, status);
    super("unreachable", `the proxy ${proxy.host} answers ${status}: ${meaning}`, { fix });
    this.status = status;
  }
}

function explainLogin({ username }: URL, challenge: string): [meaning: string, fix: string] {
  if (!/\bbasic\b/i.test(challenge)) {
    const fix = "ask the network team to allow Basic authentication, or to let this machine pass without a login";
    return ["it asks for a kind of login that Skerry does not have, such as NTLM or Kerberos", fix];
  }
  return username === ""
    ? ["it needs a password", "ask the network team for a login, and write it as http://user:password@host:port"]
    : ["it refuses the user or the password", "ask the network team for a valid login; in an address, encode % as %25"];
}

function explainStatus(url: URL, status: number): [meaning: string, fix: string] {
  const target = `${url.hostname}:${portOf(url)}`;
  if (status >= 500)
    return [
      `it cannot reach ${target}`,
      "check that the server runs, and ask the network team to let the proxy reach it",
    ];
  return [`it does not allow ${target}`, askToAllow(url)];
}

/** Says what to do if a proxy forbids a server. */
export function askToAllow(url: URL): string {
  const otherPort =
    portOf(url) === 443 ? "" : ", or move the server to port 443, the only port that many proxies allow";
  return `ask the network team to allow HTTPS to ${url.hostname}:${portOf(url)}${otherPort}`;
}
