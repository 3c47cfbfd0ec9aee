import dns from "node:dns";
import { isIP } from "node:net";
import { formatTimestamp } from "../documents/schema-types.ts";
import { AppError } from "../errors.ts";
import { bad, type Finding, ok } from "../finding.ts";
import { explainFailure } from "./explain-failure.ts";
import { HttpClient, readBody } from "./http-client.ts";
import { type ProxyEnv, proxyFor } from "./proxy.ts";

export interface CheckedHub {
  /** Any URL on the hub. Only its origin is used for the request. */
  url: string;
  /** The pinned certificates, in the same form as for `HttpClient`. */
  pins: string;
  /** A path that the hub answers without a login, and the expected start of the answer. */
  path: string;
  answer: string;
}

const MAX_CLOCK_ERROR_MS = 300_000;
const SILENCE_MS = 20_000;
const ANSWER_MAX_BYTES = 32 * 1024 * 1024;

/**
 * Checks the proxy, DNS name, certificate, answer and clock of a hub. Stops at the first failure.
 */
export async function checkHub(hub: CheckedHub, env: ProxyEnv): Promise<Finding[]> {
  const { hostname: host, origin, protocol } = new URL(hub.url);
  const isSecure = protocol === "https:";
  const findings: Finding[] = [];
  const fail = (check: string, error: unknown) => {
    const { message, fix } = explainFailure(error, host, formatTimestamp(Date.now()));
    return [...findings, bad(check, message, fix)];
  };
  let client: HttpClient | undefined;
  try {
    const proxy = proxyFor(new URL(hub.url), env);
    findings.push(ok("proxy", proxy === null ? "none" : proxy.host));
    if (proxy === null && isIP(host.replace(/^\[|\]$/g, "")) === 0) {
      // Connections use this function, and `useClusterDns` replaces it.
      const address = await new Promise<string>((resolve, reject) =>
        dns.lookup(host, {}, (error, found) => (error === null ? resolve(String(found)) : reject(error))),
      );
      findings.push(ok("DNS", `${host} is ${address}`));
    }
  } catch (error) {
    return fail(findings.length === 0 ? "proxy" : "DNS", error);
  }
  try {
    const options = { url: origin, proxy: env, idleTimeoutMs: SILENCE_MS, ...(isSecure && { pins: hub.pins }) };
    client = new HttpClient(options);
    const response = await client.request({ url: `${origin}${hub.path}`, maxBytes: ANSWER_MAX_BYTES });
    if (isSecure) findings.push(ok("TLS", "the hub has the expected certificate"));
    const answer = Buffer.from(await readBody(response)).toString();
    if (response.status !== 200 || !answer.startsWith(hub.answer)) {
      const fix = "if this network has a login page, log in there; else correct the address of the hub";
      return [...findings, bad("hub", `${origin} answers ${response.status}, and not as a hub`, fix)];
    }
    findings.push(ok("hub", `${origin} answers`));
    const hubTime = Date.parse(response.headers.date ?? "");
    if (Math.abs(hubTime - Date.now()) <= MAX_CLOCK_ERROR_MS || Number.isNaN(hubTime)) return findings;
    const message = `the hub says ${formatTimestamp(hubTime)}, this machine ${formatTimestamp(Date.now())}`;
    return [...findings, bad("clock", message, "set the clock of the one that is wrong")];
  } catch (error) {
    return fail(error instanceof AppError && error.code === "signature" ? "TLS" : "hub", error);
  } finally {
    client?.close();
  }
}
