import type { Context, Hono } from "hono";
import { runsUnfinishedAt } from "../../views/fleet/planned-freezes.ts";
import { eventCounts, eventPage } from "../../views/pages/event-page.ts";
import { FleetMoment } from "../../views/pages/fleet-moment.ts";
import { fleetVerbPreview, rolloutPage } from "../../views/pages/run-page.ts";
import { sitesCsv, siteTable } from "../../views/pages/site-table.ts";
import { sitesByVerb } from "../../views/pages/site-verbs.ts";
import { json } from "../api-route.ts";
import { seenBy } from "../auth/auth.ts";
import { problemResponse } from "../problem-response.ts";

/** The web UI asks these routes once, for example for a dialog. Its stream brings the rest. */
export function addPageRoutes(app: Hono): void {
  const momentOf = (context: Context): FleetMoment => new FleetMoment(seenBy(context));
  app.get("/api/ui/names", (context) => json(context, momentOf(context).namesIn(context.req.query("ids") ?? "")));
  app.get("/api/ui/fleet-verbs", (context) => json(context, fleetVerbPreview(momentOf(context))));
  app.get("/api/ui/unfinished", (context) =>
    json(context, runsUnfinishedAt(seenBy(context).hub.read(), Date.parse(context.req.query("at") ?? "") || 0)),
  );
  app.get("/api/ui/events", async (context) =>
    json(context, await eventPage(seenBy(context).hub, context.req.query())),
  );
  app.get("/api/ui/event-counts", async (context) =>
    json(context, await eventCounts(seenBy(context).hub, context.req.query())),
  );
  app.get("/api/ui/sites", (context) => json(context, siteTable(momentOf(context), context.req.query())));
  app.get("/api/ui/site-verbs", (context) =>
    json(context, sitesByVerb(seenBy(context).hub, context.req.query("ids")?.split(",") ?? [])),
  );
  app.get("/api/ui/sites.csv", (context) => {
    const moment = momentOf(context);
    return context.body(sitesCsv(moment, context.req.query()), 200, {
      "content-type": "text/csv; charset=utf-8",
      "content-disposition": `attachment; filename="${moment.snapshot.fleet}-sites-${moment.now.slice(0, 10)}.csv"`,
      "cache-control": "no-store",
    });
  });
  app.get("/api/ui/rollouts/:name/runs/:run", async (context) => {
    const [seen, { name, run }] = [seenBy(context), context.req.param()];
    const snapshot = await seen.hub.readWithArchived(({ id }) => id === run);
    const moment = new FleetMoment({ ...seen, hub: { read: () => snapshot } });
    const page = rolloutPage(moment, { ...context.req.query(), name, run }).run;
    return page === null ? problemResponse("not-found", `rollout ${name} has no run ${run}`) : json(context, page);
  });
}
