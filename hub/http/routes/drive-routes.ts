import type { Hono } from "hono";
import { type VisitAnswer, visitRequest } from "../../../shared/api/drives.ts";
import { parseStatement } from "../../../shared/crypto/join-secret.ts";
import { validate } from "../../../shared/documents/validate.ts";
import { formatError, isRefusal } from "../../../shared/errors.ts";
import { VISIT_MAX_BYTES, type Visit } from "../../../shared/messages/drive.ts";
import { json } from "../api-route.ts";
import { authorize, seenBy, signedInCaller } from "../auth/auth.ts";
import type { SeenFleet } from "../fleet-access.ts";
import { problemResponse } from "../problem-response.ts";
import { limitBody, parseJsonBody } from "../request-body.ts";

export function addDriveRoutes(app: Hono): void {
  app.get("/api/v1/sites/:id/drive", async (context) => {
    const caller = signedInCaller(context);
    if (caller instanceof Response) return caller;
    // The hub does not record who asks, so the shared token need not state a name.
    const who = authorize(caller, "drive", caller.kind === "shared" ? "anybody" : undefined);
    if (who instanceof Response) return who;
    return json(context, await seenBy(context).hub.driveContent(context.req.param("id")));
  });
  app.post("/api/v1/visits", limitBody(VISIT_MAX_BYTES), async (context) => {
    const caller = signedInCaller(context);
    if (caller instanceof Response) return caller;
    const body = parseJsonBody(await context.req.text(), "send what `skerry drive read` sends");
    const { visit, who: statedName } = validate(visitRequest, body, "request");
    const who = authorize(caller, "drive", statedName);
    if (who instanceof Response) return who;
    try {
      const answer = await importVisit(visit, who, seenBy(context));
      return answer instanceof Response ? answer : json(context, answer);
    } catch (error) {
      // The code `sender` refuses the caller's role, and not the file.
      if (!isRefusal(error) || error.code === "sender") throw error;
      return problemResponse("bad-request", `the hub refuses this file: ${formatError(error)}`);
    }
  });
}

async function importVisit(visit: Visit, who: string, { hub, joins }: SeenFleet): Promise<VisitAnswer | Response> {
  if (visit.kind === "Report/v1") {
    return (await hub.importReport({ visit, who }))
      ? { state: "stored", message: `${visit.site}: the hub has stored its report` }
      : { state: "outdated", message: `${visit.site}: the hub already has this report, or a newer one` };
  }
  // Anybody may send this request to `POST /join`, so it needs no role for the whole fleet.
  const { request, token = null } = visit;
  const result = await joins.ask({ request, token, address: "a USB drive" });
  const { hostname, batch, site = "SITE" } = parseStatement(request);
  const machine = `machine ${hostname}`;
  if (result.state === "refused")
    return problemResponse("bad-request", `${machine} may not join: ${result.detail}`, { fix: result.fix });
  if (result.state === "accepted") return { state: "accepted", message: `${machine} is a site already` };
  const accept = batch === undefined ? `${site} --words "..."` : `--batch ${batch}`;
  return { state: "waiting", message: `${machine} asks to join. Next: skerry site accept ${accept}` };
}
