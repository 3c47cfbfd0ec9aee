import { logList, logRequest } from "../../../shared/contract/api/logs.ts";
import { commandRoute } from "../api-route.ts";
import { problemResponse } from "../problem-response.ts";

/** This route is a POST, so that a link on another page cannot request logs in a person's name. */
export const READ_SITE_LOGS = commandRoute({
  name: "readSiteLogs",
  method: "post",
  path: "/api/v1/sites/{id}/logs",
  summary: "Ask a site for the last log lines of a workload, or of a version that failed",
  body: logRequest,
  answer: logList,
  verbs: ["logs"],
  handle: async ({ seen: { hub }, parameters: { id: site }, body, who, origin }) => {
    if (!hub.read().members.some(({ id }) => id === site))
      return problemResponse("not-found", `there is no site ${site}`);
    const { who: _statedName, ...query } = body;
    const answer = await hub.logs({ site, query, who, origin });
    return { site, logs: [], more: 0, missing: null, ...answer };
  },
});
