import type { Context, Hono } from "hono";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { PROMETHEUS_TYPE } from "../../../shared/prometheus-text.ts";
import { seenBy } from "../auth/auth.ts";
import type { ApiOptions } from "../options.ts";
import { problemResponse } from "../problem-response.ts";

const PATH = "/metrics";

/**
 * Serves the metrics as openly as the probes, on a port that needs no login. Add this route before
 * those that identify the caller.
 */
export function addOpenMetrics(app: Hono, { metrics }: Pick<ApiOptions, "metrics">): void {
  if (metrics !== undefined) app.get(PATH, (context) => answer(context, metrics));
}

/**
 * Without its database the hub cannot look up a token, and that is just when Prometheus needs the
 * metrics. A token that was accepted last time therefore stays valid during the outage. Add this
 * route before those that identify the caller.
 */
export function addMetricsWithoutDatabase(app: Hono, { metrics, hub }: ApiOptions): void {
  if (metrics === undefined) return;
  const accepted = new Set<string>();
  app.get(PATH, async (context, next) => {
    const login = context.req.header("authorization");
    if (login === undefined) return next();
    const hash = sha256Hex(login);
    if (accepted.has(hash) && hub.read().dependencies?.find(({ name }) => name === "database")?.state === "failed")
      return answer(context, metrics);
    await next();
    if (context.res.ok) accepted.add(hash);
    else if (context.res.status < 500) accepted.delete(hash);
  });
}

/** Serves the metrics on a port that needs a login, to callers who may see the whole fleet. */
export function addProtectedMetrics(app: Hono, { metrics }: ApiOptions): void {
  if (metrics === undefined) return;
  app.get(PATH, (context) =>
    seenBy(context).mirror === null
      ? problemResponse("forbidden", "the metrics count all bundles and sites, and your role is limited to some")
      : answer(context, metrics),
  );
}

async function answer(context: Context, metrics: () => Promise<string>): Promise<Response> {
  return context.body(await metrics(), 200, { "content-type": PROMETHEUS_TYPE, "cache-control": "no-store" });
}
