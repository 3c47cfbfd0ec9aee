import { createServer } from "node:http";
import { Hono } from "hono";
import type { Log } from "../../shared/ports.ts";
import { addOpenMetrics } from "./routes/metrics-route.ts";
import { closed, listenerOf, serve } from "./server.ts";

export interface MonitoringOptions {
  host: string;
  port: number;
  /** Whether this hub has a valid lease, and its main ports are open. */
  isLeading(): boolean;
  /** Whether this hub has finished its start, as the leader or as a standby. */
  hasStarted(): boolean;
  metrics(): Promise<string>;
  log: Log;
}

/**
 * Serves the probes and the metrics, whether the hub leads or stands by. Throws `busy` if the port
 * is in use.
 */
export async function monitoringServer(options: MonitoringOptions): Promise<{ url: string; stop(): Promise<void> }> {
  const { host, port, isLeading, hasStarted, log } = options;
  const app = new Hono();
  app.get("/livez", (context) => context.text("ok\n"));
  app.get("/healthz", (context) => (hasStarted() ? context.text("ok\n") : context.text("this hub is starting\n", 503)));
  app.get("/readyz", (context) =>
    isLeading() ? context.text("ok\n") : context.text("this hub is not the leader\n", 503),
  );
  addOpenMetrics(app, options);
  const server = createServer({ requireHostHeader: false }, listenerOf(app));
  return { url: `http://${await serve(server, { host, port, key: "monitoring" }, log)}`, stop: () => closed(server) };
}
