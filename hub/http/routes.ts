import { Hono } from "hono";
import { compress } from "hono/compress";
import { etag } from "hono/etag";
import { formatError } from "../../shared/errors.ts";
import { VersionLog } from "../views/bundles/version-log.ts";
import { seenBy } from "./auth/auth.ts";
import { addBrokerAuthRoutes } from "./auth/broker-auth-routes.ts";
import { GIT_HOOK_PATH, identify } from "./auth/identify.ts";
import { addSignInRoutes } from "./auth/sign-in-routes.ts";
import type { FleetAccess } from "./fleet-access.ts";
import { openApiDocument } from "./openapi.ts";
import type { ApiOptions } from "./options.ts";
import { problemFromError, problemResponse } from "./problem-response.ts";
import { limitBody } from "./request-body.ts";
import { allowedHosts, isAllowedHost, SECURITY_HEADERS } from "./request-guard.ts";
import { API_ROUTES } from "./route-table.ts";
import { addAuditDownload } from "./routes/audit-routes.ts";
import { addDoctorRoute } from "./routes/doctor-route.ts";
import { GitHook, HOOK_MAX_BYTES } from "./routes/git-hook.ts";
import { addMachineRoutes } from "./routes/join-routes.ts";
import { addMetricsWithoutDatabase, addOpenMetrics, addProtectedMetrics } from "./routes/metrics-route.ts";
import { MIRROR_PATH, mirrorFile } from "./routes/mirror-files.ts";
import { addPageRoutes } from "./routes/page-routes.ts";
import { addPageStream } from "./routes/stream-routes.ts";
import { compareVersions } from "./skerry-version.ts";
import type { StaticFile } from "./static-files.ts";

const RUNS_UNKNOWN = "the hub is not ready, because it could not evaluate its runs since its start";

/**
 * All routes except the two probes require a Host header with a name of this hub. With `siteLogin`,
 * routes also require a token, except for the probes, the signed webhook and the routes for joining
 * machines. Sites access the mirror with their key.
 */
export function apiRoutes(options: ApiOptions, pages: readonly StaticFile[], access: FleetAccess): Hono {
  const { hub, log, names = [], siteLogin } = options;
  const hosts = allowedHosts([options.host, ...names]);
  const app = new Hono();

  app.use(async (context, next) => {
    await next();
    for (const [name, value] of Object.entries(SECURITY_HEADERS)) context.res.headers.set(name, value);
  });
  app.get("/livez", (context) => context.text("ok\n"));
  app.get("/readyz", async (context) => {
    if ((await options.knowsRuns?.()) === false) return context.text(`${RUNS_UNKNOWN}\n`, 503);
    if (options.isLeading?.() === false)
      return context.text("the lease of this hub has ended, because it cannot write to its database\n", 503);
    return context.text("ok\n");
  });
  if (siteLogin === undefined) addOpenMetrics(app, options);
  app.use(async (context, next) => {
    const host = context.req.header("host");
    if (host === undefined) return problemResponse("bad-request", "the request has no Host header");
    if (isAllowedHost(host, hosts)) return next();
    return problemResponse("misdirected", `${host} is not a name of this hub`, {
      fix: `use one of: ${[...hosts].join(", ")}; or add it to \`${context.req.url.startsWith("https:") ? "tls" : "http"}.names\` of the hub's configuration`,
    });
  });

  app.use("/api/*", async (_, next) => {
    if ((await options.knowsRuns?.()) !== false) return next();
    return problemResponse("unavailable", RUNS_UNKNOWN, {
      fix: "try again; if that fails too, run `skerry-hub doctor`",
    });
  });

  addDoctorRoute(app, options);
  addBrokerAuthRoutes(app, options);
  if (siteLogin !== undefined) addMetricsWithoutDatabase(app, options);
  app.use(identify(options, access));
  if (siteLogin !== undefined) addProtectedMetrics(app, options);

  app.use("/api/*", compareVersions);
  // Only the API is compressed, because the mirror's files already are.
  app.use("/api/*", compress());
  for (const { path, type, body } of pages) {
    app.get(
      path,
      compress(),
      etag(),
      () => new Response(body, { headers: { "content-type": type, "cache-control": "no-cache" } }),
    );
  }
  app.get(`${MIRROR_PATH}*`, (context) => {
    const { mirror } = seenBy(context);
    return mirror === null
      ? problemResponse("forbidden", "the mirror has all bundles and sites, and your role is limited to some")
      : mirrorFile(context, options);
  });
  const parts = { options, access, versionLog: new VersionLog(hub) };
  for (const route of API_ROUTES) route.addTo(app, parts);
  addDocumentRoute(app);
  addPageStream(app, parts);
  addPageRoutes(app);
  const hook = new GitHook({ secret: options.hookSecret, now: options.clock.now, onPush: () => hub.pollRepository() });
  app.post(GIT_HOOK_PATH, limitBody(HOOK_MAX_BYTES), (context) => hook.handle(context));
  addMachineRoutes(app, options);
  addSignInRoutes(app, options);
  addAuditDownload(app, options);

  app.notFound((context) =>
    problemResponse("not-found", `there is nothing at ${context.req.method} ${context.req.path}`),
  );
  app.onError((error, context) => {
    // Node throws this error if the sender disconnects, for example during an upload on a bad link.
    if (error.message === "aborted" && "code" in error && error.code === "ECONNRESET")
      return problemResponse("bad-request", "the connection ended before the body was complete");
    const problem = problemFromError(error);
    // Only server errors are logged, because a stranger could fill the log with invalid requests.
    if (problem.status >= 500) log.error({ path: context.req.path, error: error.stack }, formatError(error));
    return problem;
  });
  return app;
}

/** The document is generated at the first request, because most hubs never need it. */
function addDocumentRoute(app: Hono): void {
  let document: object | null = null;
  app.get("/api/v1/openapi.json", (context) => {
    document ??= openApiDocument(API_ROUTES);
    return context.json(document, 200, { "cache-control": "no-cache" });
  });
}
