import type { TransportName } from "../../shared/contract/messages/site-network.ts";

/** Says how far an attempt came before it failed. */
export type Progress =
  | "nothing"
  /** A trusted server has completed the TLS handshake. */
  | "connected"
  /** A web server has said that the hub behind it is down. */
  | "gateway"
  /** A web server has answered the request for a WebSocket like an ordinary request. */
  | "no-upgrade"
  | "upgraded"
  /** The broker has answered, so nothing is wrong with the transport. */
  | "broker";

/** A hub, by its position in the list, and the transport to try there. */
export interface Route {
  hub: number;
  transport: TransportName;
}

export interface RouteSearch {
  route: Route;
  lastUp: Route | null;
  /** Says how often all hubs have been tried since the last connection. */
  rounds: number;
  /** Says how far the last attempt with a WebSocket came. */
  webSocket: Progress;
}

/**
 * After a successful WebSocket connection, this many attempts at that hub use only the WebSocket. A
 * hub that is restarting would waste a TLS handshake on each other attempt, and then refuse it.
 */
const WEB_SOCKET_ATTEMPTS = 8;
/**
 * A few proxies refuse a WebSocket as if the hub were down. HTTPS requests are tried only once in
 * this many rounds, because otherwise half of the fleet would use them after each outage.
 */
const GATEWAY_ROUNDS = 8;

/** `status` is that of the answer to the request for a WebSocket. */
export function progressOf(status: number): Progress {
  if (status === 101) return "upgraded";
  // A server that does not know the hub's path may still take MQTT at the same port.
  if (status === 404) return "connected";
  return status >= 502 && status <= 504 ? "gateway" : "no-upgrade";
}

/** `hubs` has addresses that begin with `mqtt:` or `mqtts:`. */
export function firstSearch(hubs: readonly string[]): RouteSearch {
  return { route: firstRoute(hubs, 0), lastUp: null, rounds: 0, webSocket: "nothing" };
}

/** When a connection ends, its route is tried first. */
export function afterSuccess(search: RouteSearch): RouteSearch {
  return { ...search, lastUp: search.route, rounds: 0 };
}

export function afterFailure(search: RouteSearch, progress: Progress, hubs: readonly string[]): RouteSearch {
  const { route, lastUp, rounds } = search;
  const webSocket = route.transport === "websocket" ? progress : search.webSocket;
  const transport = progress === "broker" ? null : otherTransport({ ...search, webSocket });
  if (transport !== null) return { ...search, webSocket, route: { hub: route.hub, transport } };
  const hub = (route.hub + 1) % hubs.length;
  return { route: firstRoute(hubs, hub), lastUp, rounds: rounds + (hub === (lastUp?.hub ?? 0) ? 1 : 0), webSocket };
}

/** A round over all routes begins at the hub that the site was last connected to. */
export function beginsRound({ route, lastUp }: RouteSearch, hubs: readonly string[]): boolean {
  const first = firstRoute(hubs, lastUp?.hub ?? 0);
  return route.hub === first.hub && route.transport === first.transport;
}

/** Firewalls in shops usually let web traffic through, so the WebSocket is tried first. */
function firstRoute(hubs: readonly string[], hub: number): Route {
  return { hub, transport: hubs[hub]?.startsWith("mqtts:") ? "websocket" : "mqtt" };
}

/**
 * Returns what else is worth trying at this hub. A web server gets no MQTT without a WebSocket. It
 * would log the attempt, and its error would hide the real error.
 */
function otherTransport({ route, lastUp, rounds, webSocket }: RouteSearch): TransportName | null {
  const known = lastUp?.hub === route.hub ? lastUp.transport : null;
  if (route.transport === "mqtts") return webSocket === "connected" ? "https" : null;
  if (route.transport !== "websocket") return null;
  if (webSocket === "no-upgrade") return "https";
  if (known === "websocket" && rounds + 1 < WEB_SOCKET_ATTEMPTS) return null;
  if (webSocket === "gateway") return known === "https" || rounds % GATEWAY_ROUNDS === 0 ? "https" : null;
  return webSocket === "upgraded" ? "https" : "mqtts";
}
