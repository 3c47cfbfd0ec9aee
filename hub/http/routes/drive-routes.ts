import { driveContent, type VisitAnswer, visitAnswer, visitRequest } from "../../../shared/contract/api/drives.ts";
import { VISIT_MAX_BYTES, type Visit } from "../../../shared/contract/messages/drive.ts";
import { parseStatement } from "../../../shared/crypto/join-secret.ts";
import { formatError, isRefusal } from "../../../shared/errors.ts";
import { joinCommand } from "../../../shared/texts/waiting-machines.ts";
import { type ApiRoute, commandRoute } from "../api-route.ts";
import type { SeenFleet } from "../fleet-access.ts";
import { problemResponse } from "../problem-response.ts";

const CONTENT = commandRoute({
  name: "getSiteDrive",
  path: "/api/v1/sites/{id}/drive",
  summary: "What a USB drive should bring to a site, with the hub's signed assignment",
  answer: driveContent,
  verbs: ["drive"],
  sharedName: "the hub's token",
  handle: ({ seen, parameters }) => seen.hub.driveContent(parameters.id),
});

const IMPORT = commandRoute({
  name: "importVisit",
  method: "post",
  path: "/api/v1/visits",
  summary: "Import a site's report, or a machine's request to join, from a USB drive",
  body: visitRequest,
  maxBodyBytes: VISIT_MAX_BYTES,
  answer: visitAnswer,
  verbs: ["drive"],
  handle: async ({ seen, body, who }) => {
    try {
      return await importVisit(body.visit, who, seen);
    } catch (error) {
      // The code `sender` refuses the caller's role, and not the file.
      if (!isRefusal(error) || error.code === "sender") throw error;
      return problemResponse("bad-request", `the hub refuses this file: ${formatError(error)}`);
    }
  },
});

export const DRIVE_ROUTES: readonly ApiRoute[] = [CONTENT, IMPORT];

async function importVisit(visit: Visit, who: string, { hub, joins }: SeenFleet): Promise<VisitAnswer | Response> {
  if (visit.kind === "Report/v1") {
    return (await hub.importReport({ visit, who }))
      ? { state: "stored", message: `${visit.site}: the hub has stored its report` }
      : { state: "outdated", message: `${visit.site}: the hub already has this report, or a newer one` };
  }
  // Anybody may send this request to `POST /join`, so it needs no role for the whole fleet.
  const { request, token = null } = visit;
  const result = await joins.ask({ request, token, address: "a USB drive" });
  const { hostname, batch = null, site } = parseStatement(request);
  const machine = `machine ${hostname}`;
  if (result.state === "refused")
    return problemResponse("bad-request", `${machine} may not join: ${result.detail}`, { fix: result.fix });
  if (result.state === "accepted") return { state: "accepted", message: `${machine} is a site already` };
  const isSite = hub.read().members.some(({ id }) => id === site);
  const next = joinCommand(isSite ? "replace" : "accept", site, batch);
  return { state: "waiting", message: `${machine} asks to join. Next: ${next}` };
}
