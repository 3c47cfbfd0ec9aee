import { isIP } from "node:net";
import { formatTimestamp } from "../contract/documents/schema-types.ts";
import { subcodeOf } from "../errors.ts";
import { bad, type Finding, ok } from "../finding.ts";
import type { Connector } from "./connect.ts";
import type { ConnectionStep } from "./connection-step.ts";
import { explainFailure } from "./explain-failure.ts";
import { HttpClient, readBody } from "./http-client.ts";
import { answersSmallHandshake, answersSmallRequest, explainLargePackets } from "./large-packets.ts";
import { askToAllow } from "./proxy.ts";
import { hostOf, portOf } from "./tcp-connection.ts";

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
/** Login pages and web filters answer with these statuses. */
const OF_OTHER_SERVERS = [301, 302, 303, 307, 308, 401, 403];
const SILENCE_MS = 30_000;
const ANSWER_MAX_BYTES = 32 * 1024 * 1024;

/** Checks DNS, TCP, the proxy, TLS, and the hub's answer and clock. Stops at the first failure. */
export async function checkHub(hub: CheckedHub, connector: Connector): Promise<Finding[]> {
  const url = new URL(hub.url);
  const results = new Map<ConnectionStep, string>();
  const onStep = (step: ConnectionStep, result: string): void => void results.set(step, result);
  const client = new HttpClient({
    url: url.origin,
    pins: hub.pins,
    idleTimeoutMs: SILENCE_MS,
    connector: {
      proxyFor: (to) => connector.proxyFor(to),
      connect: (to, options) => connector.connect(to, { ...options, onStep }),
    },
  });
  const passed = (steps: readonly ConnectionStep[]): Finding[] =>
    steps.map((step) => ok(step, results.get(step) ?? ""));
  // An invalid proxy setting fails before the other steps are known.
  let steps: ConnectionStep[] = ["proxy"];
  try {
    const proxy = connector.proxyFor(url);
    steps = stepsTo(url, proxy);
    if (proxy === null || url.protocol === "http:") results.set("proxy", proxy?.host ?? "none");
    const answer = await checkAnswer(client, hub);
    return [...passed(steps), ...answer];
  } catch (error) {
    const failed = steps.find((step) => !results.has(step));
    const host = failed === "TCP" ? `${url.hostname}:${portOf(url)}` : url.hostname;
    const { message, fix } =
      subcodeOf(error) === "stalled" && (await answersSmallPackets(hub, connector, failed))
        ? explainLargePackets(host, connector.proxyFor(url))
        : explainFailure(error, host, formatTimestamp(Date.now()));
    return [
      ...passed(failed === undefined ? steps : steps.slice(0, steps.indexOf(failed))),
      bad(failed ?? "hub", message, fix),
    ];
  } finally {
    client.close();
  }
}

/** Repeats the step at which the hub was silent, with small messages. */
function answersSmallPackets(hub: CheckedHub, connector: Connector, failed?: ConnectionStep): Promise<boolean> {
  const url = new URL(hub.url);
  return failed === "TLS"
    ? answersSmallHandshake(url, connector, SILENCE_MS)
    : answersSmallRequest({ url: url.origin, pins: hub.pins, connector, idleTimeoutMs: SILENCE_MS });
}

/** With a proxy, DNS and TCP lead to the proxy, which looks up the hub by itself. */
function stepsTo(url: URL, proxy: URL | null): ConnectionStep[] {
  const steps: ConnectionStep[] = url.protocol === "https:" ? ["TCP", "proxy", "TLS"] : ["TCP", "proxy"];
  return isIP(hostOf(proxy ?? url)) === 0 ? ["DNS", ...steps] : steps;
}

async function checkAnswer(client: HttpClient, hub: CheckedHub): Promise<Finding[]> {
  const { origin } = new URL(hub.url);
  const request = { url: `${origin}${hub.path}`, maxBytes: ANSWER_MAX_BYTES, expects: OF_OTHER_SERVERS };
  const response = await client.request({ ...request, bodyIsOptional: true });
  const answer = Buffer.from(await readBody(response)).toString();
  if (response.status !== 200 || !answer.startsWith(hub.answer))
    return [
      bad("hub", `${origin} answers ${response.status}, and not as a hub`, fixFor(response.status, new URL(origin))),
    ];
  const answers = ok("hub", `${origin} answers`);
  const hubTime = Date.parse(response.headers.date ?? "");
  if (Math.abs(hubTime - Date.now()) <= MAX_CLOCK_ERROR_MS || Number.isNaN(hubTime)) return [answers];
  const message = `the hub says ${formatTimestamp(hubTime)}, this machine ${formatTimestamp(Date.now())}`;
  return [answers, bad("clock", message, "set the clock of the one that is wrong")];
}

/** A proxy that inspects TLS opens every tunnel, and then refuses in the name of the hub. */
function fixFor(status: number, url: URL): string {
  if (status === 403) return askToAllow(url);
  if (status >= 500)
    return "check that the hub runs; if a proxy inspects TLS, ask the network team to let it trust the hub's certificate";
  return "if this network has a login page, log in there; else correct the address of the hub";
}
