import type { Context } from "hono";
import { type LogList, logRequest } from "../../../shared/api/logs.ts";
import { validate } from "../../../shared/documents/validate.ts";
import { authorize, seenBy, signedInCaller } from "../auth/auth.ts";
import { originOf } from "../origin.ts";
import { problemResponse } from "../problem-response.ts";
import { parseJsonBody } from "../request-body.ts";

/** This route is a POST, so that a link on another page cannot request logs in a person's name. */
export async function handleSiteLogs(context: Context): Promise<Response> {
  const caller = signedInCaller(context);
  if (caller instanceof Response) return caller;
  const body = parseJsonBody(await context.req.text(), 'send {"workload": "NAME"}');
  const { who: statedName, ...query } = validate(logRequest, body, "request");
  const who = authorize(caller, "logs", statedName);
  if (who instanceof Response) return who;
  const { hub } = seenBy(context);
  const site = context.req.param("id") ?? "";
  if (!hub.read().members.some(({ id }) => id === site))
    return problemResponse("not-found", `there is no site ${site}`);
  const answer = await hub.logs({ site, query, who, origin: originOf(context) });
  const list: LogList = { site, logs: [], more: 0, missing: null, ...answer };
  return context.json(list, 200, { "cache-control": "no-store" });
}
