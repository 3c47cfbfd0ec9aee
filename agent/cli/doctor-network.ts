import { messageOf } from "../../shared/errors.ts";
import { bad, type Finding, ok } from "../../shared/finding.ts";
import { checkHub } from "../../shared/http/check-server.ts";
import type { Connector } from "../../shared/http/connect.ts";
import { openTransport } from "../hub-link/transport.ts";
import type { SiteConnector } from "../network/site-connector.ts";
import type { HubWebAddress } from "../sources/open-hub-mirror.ts";
import type { Status } from "../status/status.ts";

const OPEN_TIMEOUT_MS = 60_000;

/**
 * It is enough that one hub answers, because standbys accept no sites. `link` is the connection of
 * the running agent.
 */
export async function checkHubConnections(
  hubs: readonly HubWebAddress[],
  connector: SiteConnector,
  link: Status["hub"],
): Promise<Finding[]> {
  const results = await Promise.all(
    hubs.map(async (hub) => {
      // A direct connection would hide a proxy that fails.
      const steps = await checkConnection(hub, connector.withoutFallback(), link);
      return steps.map((step) => blameNoProxy(step, new URL(hub.url), connector));
    }),
  );
  return (
    results.find((steps) => steps.every(({ isOk }) => isOk)) ??
    results.find((steps) => steps.some(isAnswer)) ??
    results.flat()
  );
}

/** curl ignores some entries of `NO_PROXY` that Skerry follows, so its test can hide this cause. */
function blameNoProxy(step: Finding, hub: URL, connector: SiteConnector): Finding {
  if (step.isOk || !["DNS", "TCP"].includes(step.check) || connector.proxyFor(hub) !== null) return step;
  if (!connector.hasProxy) return step;
  const message = `${step.message}; the proxy is not used, because NO_PROXY or --noproxy covers ${hub.hostname}`;
  return bad(step.check, message, `if only the proxy reaches the hub, remove that entry; otherwise ${step.fix}`);
}

function isAnswer({ check, isOk }: Finding): boolean {
  return check === "hub" && isOk;
}

/** The WebSocket is tried only if the hub answers, so that a dead hub is named as the cause. */
async function checkConnection(hub: HubWebAddress, connector: Connector, link: Status["hub"]): Promise<Finding[]> {
  const steps = await checkHub({ ...hub, path: "/roots", answer: '{"roots":' }, connector);
  const answer = steps.findIndex(isAnswer);
  if (answer === -1 || !hub.url.startsWith("https:")) return steps;
  const webSocket = link?.transport?.startsWith("mqtt")
    ? ok("WebSocket", "not needed, because the site is connected with MQTT alone")
    : await checkWebSocket(hub, connector);
  return steps.toSpliced(answer, 0, webSocket);
}

async function checkWebSocket({ url, pins }: HubWebAddress, connector: Connector): Promise<Finding> {
  const problemAt = (address: string): Promise<string | null> =>
    openTransport({ url: address, ca: pins, connector }, AbortSignal.timeout(OPEN_TIMEOUT_MS)).then(({ stream }) => {
      stream.destroy();
      return null;
    }, messageOf);
  const { host } = new URL(url);
  const webSocket = `wss://${host}/mqtt`;
  const problem = await problemAt(webSocket);
  if (problem === null) return ok("WebSocket", `${webSocket} opens`);
  const message =
    (await problemAt(`https://${host}/mqtt`)) === null
      ? "does not pass; the site uses HTTPS requests instead, which need more traffic"
      : `does not pass (${problem}), and HTTPS requests cannot replace it with this hub`;
  return bad("WebSocket", message, `ask the network team to allow WebSockets to ${webSocket}`);
}
