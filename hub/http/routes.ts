import { type Context, Hono } from "hono";
import { compress } from "hono/compress";
import { etag } from "hono/etag";
import { stream } from "hono/streaming";
import type { RevertView } from "../../shared/api/fleet.ts";
import { formatError } from "../../shared/errors.ts";
import { jobsOfRollbackRun } from "../rollout/model/purpose.ts";
import { exportFleet } from "../views/fleet/fleet-export.ts";
import { currentFleet } from "../views/fleet/fleet-view.ts";
import { currentStatus } from "../views/fleet/status-view.ts";
import { pageEvents } from "../views/pages/page-view.ts";
import { otherRunsOfVersion } from "../views/runs/other-rollouts.ts";
import { listAgents } from "../views/sites/agent-list.ts";
import { json, largeJson } from "./api-route.ts";
import { meView, seenBy, signedInCaller } from "./auth/auth.ts";
import { addBrokerAuthRoutes } from "./auth/broker-auth-routes.ts";
import { GIT_HOOK_PATH, identify } from "./auth/identify.ts";
import { addSignInRoutes } from "./auth/sign-in-routes.ts";
import type { FleetAccess, SeenFleet } from "./fleet-access.ts";
import { openApiDocument } from "./openapi.ts";
import type { ApiOptions } from "./options.ts";
import { callerAddress } from "./origin.ts";
import { problemFromError, problemResponse } from "./problem-response.ts";
import { limitBody } from "./request-body.ts";
import { allowedHosts, isAllowedHost, SECURITY_HEADERS } from "./request-guard.ts";
import { API_ROUTES } from "./route-table.ts";
import { handleBundleRevert, handleRevertPreview } from "./routes/bundle-revert.ts";
import { addBundleRoutes } from "./routes/bundle-routes.ts";
import { addDoctorRoute } from "./routes/doctor-route.ts";
import { addDriveRoutes } from "./routes/drive-routes.ts";
import { addEventRoutes } from "./routes/event-routes.ts";
import { handleFleetVerb } from "./routes/fleet-verb.ts";
import { GitHook, HOOK_MAX_BYTES } from "./routes/git-hook.ts";
import { addHistoryRoutes } from "./routes/history-routes.ts";
import { addImageRoutes } from "./routes/image-routes.ts";
import { addJoinRoutes } from "./routes/join-routes.ts";
import { handleMarkKnown } from "./routes/mark-known.ts";
import { addMetricsWithoutDatabase, addOpenMetrics, addProtectedMetrics } from "./routes/metrics-route.ts";
import { MIRROR_PATH, mirrorFile } from "./routes/mirror-files.ts";
import { addPageRoutes } from "./routes/page-routes.ts";
import { addPeopleRoutes } from "./routes/people-routes.ts";
import { addRolloutRoutes, findRun } from "./routes/rollout-routes.ts";
import { handleRunVerb } from "./routes/run-verb.ts";
import { handleSiteLogs } from "./routes/site-logs.ts";
import { handleSiteOperation } from "./routes/site-operation.ts";
import { addSiteRoutes } from "./routes/site-routes.ts";
import { handleSiteVerb } from "./routes/site-verb.ts";
import { compareVersions } from "./skerry-version.ts";
import type { StaticFile } from "./static-files.ts";
import { compressEvents } from "./stream/compressed-events.ts";
import type { StreamListener } from "./stream/stream-listener.ts";

const VERB_MAX_BYTES = 16 * 1024;
/** Each stream needs a socket and a copy of the view. */
const MAX_STREAMS = 200;
const MAX_STREAMS_PER_SENDER = 50;
const RUNS_UNKNOWN = "the hub is not ready, because it could not evaluate its runs since its start";

/**
 * All routes except the two probes require a Host header with a name of this hub. With `siteLogin`,
 * as on the open internet, routes also require a token, except for the probes, the signed webhook
 * and the routes for joining machines. Sites access the mirror with their key.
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
      fix: `use one of: ${[...hosts].join(", ")}; or add it to \`${siteLogin ? "tls" : "http"}.names\` of the hub's configuration`,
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
  // An open page repeats these requests, and gets no body while the answer stays the same.
  for (const path of ["events", "audit", "timeline", "bundles/:name"]) app.use(`/api/v1/${path}`, etag());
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
  app.get("/api/v1/fleet", async (context) => {
    await options.refresh?.();
    return largeJson(context, currentFleet(seenBy(context)));
  });
  app.get("/api/v1/status", async (context) => {
    await options.refresh?.();
    return json(context, currentStatus(seenBy(context)).status);
  });
  app.get("/api/v1/agents", (context) =>
    json(context, listAgents(seenBy(context).hub.read(), context.req.query("bundle"))),
  );
  app.get("/api/v1/fleet/export", (context) =>
    largeJson(context, exportFleet(seenBy(context).hub.read(), context.req.query("bundle"))),
  );
  app.get("/api/v1/rollouts/:name/runs/:id/diffs/:hash", async (context) => {
    const { name, id, hash } = context.req.param();
    const seen = seenBy(context).hub;
    // PostgreSQL refuses a string that contains a NUL character.
    const mayExist = !hash.includes("\0") && (await findRun(seen, name, id)) !== undefined;
    const diff = mayExist ? await seen.diff(id, hash) : null;
    if (diff !== null) return json(context, diff);
    return problemResponse("not-found", `no diff ${hash.slice(0, 64)} of run ${id} is stored`, {
      fix: "take the hash from the run's `preview`; if it is there, try again when a site has sent the diff",
    });
  });
  app.get("/api/v1/rollouts/:name/runs/:id/return", async (context) => {
    const { name, id } = context.req.param();
    const found = await findRun(seenBy(context).hub, name, id);
    if (found === undefined) return problemResponse("not-found", `rollout ${name} has no run ${id}`);
    const { left, jobs, ...counts } = seenBy(context).hub.previewRollback(id) ?? {
      sites: 0,
      left: [],
      jobs: jobsOfRollbackRun(found.run),
    };
    const view: RevertView = { ...counts, left: left.map(({ site, why }) => ({ site, why })), jobs: [...jobs] };
    const others = otherRunsOfVersion(found.run, seenBy(context).hub);
    return json(context, { ...view, ...(others.length > 0 && { others }) });
  });
  addSiteRoutes(app);
  addRolloutRoutes(app, hub);
  addBundleRoutes(app, hub);
  app.get("/api/v1/bundles/:name/revert", handleRevertPreview);
  addEventRoutes(app);
  addHistoryRoutes(app);
  addDocumentRoute(app);
  app.get("/api/v1/stream", (context) => streamFleet(context, access, ({ fleet }) => fleet.listen("views")));
  app.get("/api/v1/changes", (context) => streamFleet(context, access, ({ fleet }) => fleet.listen("changes")));
  app.get("/api/v1/status/changes", async (context) => {
    await options.refresh?.();
    return streamFleet(context, access, ({ status }) => status.listen("changes"));
  });
  app.get("/api/ui/changes", async (context) => {
    await options.refresh?.();
    return streamFleet(context, access, ({ pages }) => pages.listen(pageEvents(context.req.query())));
  });
  addPageRoutes(app);
  const hook = new GitHook({ secret: options.hookSecret, now: options.clock.now, onPush: () => hub.pollRepository() });
  app.post(GIT_HOOK_PATH, limitBody(HOOK_MAX_BYTES), (context) => hook.handle(context));
  app.get("/api/v1/me", (context) => {
    const caller = signedInCaller(context);
    return caller instanceof Response ? caller : json(context, meView(caller));
  });
  addJoinRoutes(app, options);
  addDriveRoutes(app);
  addImageRoutes(app, options);
  addSignInRoutes(app, options);
  addPeopleRoutes(app, options);
  const verbLimit = limitBody(VERB_MAX_BYTES);
  app.post("/api/v1/rollouts/:name/runs/:id/:verb", verbLimit, (context) => handleRunVerb(context, options));
  app.post("/api/v1/bundles/:name/revert", verbLimit, (context) => handleBundleRevert(context, options));
  app.post("/api/v1/fleet/:verb", verbLimit, (context) => handleFleetVerb(context, options));
  app.post("/api/v1/known", verbLimit, handleMarkKnown);
  app.post("/api/v1/sites/:id/logs", verbLimit, handleSiteLogs);
  app.post("/api/v1/sites/:id/restart", verbLimit, (context) => handleSiteOperation(context, "restart"));
  app.post("/api/v1/sites/:id/suspend", verbLimit, (context) => handleSiteOperation(context, "suspend"));
  app.post("/api/v1/sites/:id/resume", verbLimit, (context) => handleSiteOperation(context, "resume"));
  app.post("/api/v1/sites/:id/run", verbLimit, (context) => handleSiteOperation(context, "run"));
  app.post("/api/v1/sites/:id/result", verbLimit, (context) => handleSiteOperation(context, "result"));
  app.post("/api/v1/sites/:id/:verb", verbLimit, (context) => handleSiteVerb(context, options));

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

function streamFleet<View>(
  context: Context,
  access: FleetAccess,
  listen: (streams: SeenFleet["streams"]) => StreamListener<View>,
): Response {
  const slot = { sender: senderOf(context) };
  const fix = "close pages that are not in use";
  if ([...access.streams].filter(({ sender }) => sender === slot.sender).length >= MAX_STREAMS_PER_SENDER) {
    return problemResponse("busy", `${slot.sender} has ${MAX_STREAMS_PER_SENDER} streams open`, { fix });
  }
  if (access.streams.size >= MAX_STREAMS) return problemResponse("busy", `${MAX_STREAMS} streams are open`, { fix });
  context.header("content-type", "text/event-stream");
  context.header("cache-control", "no-store");
  // A HEAD response has no body, so nothing would ever end the stream.
  if (context.req.method === "HEAD") return context.body(null);
  const listener = listen(seenBy(context).streams);
  access.streams.add(slot);
  const close = () => {
    if (access.streams.delete(slot)) listener.close();
  };
  const events = stream(context, async (writer) => {
    writer.onAbort(close);
    await writer.write("retry: 1000\n");
    try {
      for (let event = await listener.next(); event !== null; event = await listener.next()) {
        if (!(await context.get("maySeeStill")())) return;
        for (const piece of event) await writer.write(piece);
      }
    } finally {
      close();
    }
  });
  return compressEvents(context, events);
}

function senderOf(context: Context): string {
  const caller = context.get("caller");
  if (caller.kind === "person") return caller.name;
  return caller.kind === "shared" ? "the hub's shared token" : `the address ${callerAddress(context)}`;
}

/** The document is generated at the first request, because most hubs never need it. */
function addDocumentRoute(app: Hono): void {
  let document: object | null = null;
  app.get("/api/v1/openapi.json", (context) => {
    document ??= openApiDocument(API_ROUTES);
    return context.json(document, 200, { "cache-control": "no-cache" });
  });
}
