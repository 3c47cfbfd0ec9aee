import { createServer, type RequestListener, type Server } from "node:http";
import { getRequestListener } from "@hono/node-server";
import type { Hono } from "hono";
import type { Log } from "../../shared/ports.ts";
import { type ListenAddress, listen } from "../tls/listen.ts";
import { fleetChange } from "../views/fleet/fleet-change.ts";
import { currentFleet } from "../views/fleet/fleet-view.ts";
import { currentStatus, statusChange } from "../views/fleet/status-view.ts";
import { FleetMoment } from "../views/pages/fleet-moment.ts";
import { SiteViews } from "../views/sites/site-views.ts";
import { FleetAccess } from "./fleet-access.ts";
import { keepProxyConnections } from "./keep-alive.ts";
import type { ApiOptions } from "./options.ts";
import { apiRoutes } from "./routes.ts";
import { secureServer } from "./secure-server.ts";
import { staticFiles } from "./static-files.ts";
import { FleetStream } from "./stream/fleet-stream.ts";

export interface Api {
  /** Without `port`, this is the same as `httpsUrl`. */
  url: string;
  /** This is null without `https`. */
  httpsUrl: string | null;
  /** Stops the servers and ends all open streams. */
  stop(): Promise<void>;
}

/** Throws `config` if the built web UI is missing, and `busy` if the port is in use. */
export async function apiServer(options: ApiOptions): Promise<Api> {
  const { host, port, https, clock, log } = options;
  const pages = staticFiles(options.assets);
  const access = new FleetAccess(options, (seen) => {
    const shared = { subscribe: (onChange: () => void) => seen.hub.subscribe(onChange), clock, log };
    return {
      fleet: new FleetStream({
        ...shared,
        openView: () => {
          const sites = new SiteViews();
          return () => currentFleet(seen, (member, context) => sites.viewOf(member, context));
        },
        changeOf: fleetChange,
      }),
      status: new FleetStream({ ...shared, openView: () => () => currentStatus(seen), changeOf: statusChange }),
      // Each page finds out for itself whether a new moment changes what it shows.
      pages: new FleetStream({
        ...shared,
        openView: () => () => new FleetMoment(seen),
        changeOf: () => ({}),
        hasPulse: true,
      }),
    };
  });
  const plain = createServer({ requireHostHeader: false }, listenerOf(apiRoutes(options, pages, access)));
  const secure = https && secureServer(https, listenerOf(apiRoutes({ ...options, ...https }, pages, access)));
  const stop = async () => {
    access.stop();
    // This is not awaited, because the server's WebSockets belong to the broker, which ends them
    // later.
    if (secure) void closed(secure);
    await closed(plain);
  };
  try {
    const url = port === undefined ? null : `http://${await serve(plain, { host, port, key: "http" }, log)}`;
    const httpsUrl = https && secure ? `https://${await serve(secure, { ...https, key: "tls.https" }, log)}` : null;
    return { url: url ?? httpsUrl ?? "", httpsUrl, stop };
  } catch (error) {
    await stop();
    throw error;
  }
}

/**
 * The health checks of load balancers often have no Host header. The name here only completes the
 * URL of such a request, so the routes that require the header still refuse it.
 */
export function listenerOf(app: Hono): RequestListener {
  return getRequestListener(app.fetch, { hostname: "localhost" });
}

export function closed(server: Server): Promise<void> {
  return new Promise((resolve) => {
    server.close(() => resolve());
    server.closeAllConnections();
  });
}

/** Starts listening, and returns the address as `host:port`. */
export async function serve(server: Server, address: ListenAddress, log: Log): Promise<string> {
  const { host } = address;
  keepProxyConnections(server);
  return `${host.includes(":") ? `[${host}]` : host}:${await listen(server, address, log, "busy")}`;
}
