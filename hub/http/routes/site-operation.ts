import type { Context } from "hono";
import { actionResultRequest, actionRunRequest } from "../../../shared/api/actions.ts";
import { type RepairAnswer, restartRequest, resumeRequest, suspendRequest } from "../../../shared/api/repair.ts";
import { validate } from "../../../shared/documents/validate.ts";
import { MAX_NOTE_LENGTH, type OperationRequest } from "../../../shared/messages/site-operation.ts";
import { VERB_OF_OPERATION } from "../../people/commands.ts";
import { authorize, seenBy, signedInCaller } from "../auth/auth.ts";
import { originOf } from "../origin.ts";
import { problemResponse } from "../problem-response.ts";
import { parseJsonBody } from "../request-body.ts";

const BODIES = {
  restart: restartRequest,
  suspend: suspendRequest,
  resume: resumeRequest,
  run: actionRunRequest,
  result: actionResultRequest,
} as const;

type Verb = OperationRequest["do"];
type Person = { who?: string | undefined; reason?: string };

export async function handleSiteOperation(context: Context, verb: Verb): Promise<Response> {
  const caller = signedInCaller(context);
  if (caller instanceof Response) return caller;
  const json = parseJsonBody(await context.req.text(), 'send {"reason": "TEXT"}');
  const { who: statedName, reason = null } = validate<Person>(BODIES[verb], json, "request");
  const who = authorize(caller, VERB_OF_OPERATION[verb], statedName);
  if (who instanceof Response) return who;
  const { hub } = seenBy(context);
  const site = context.req.param("id") ?? "";
  if (!hub.read().members.some(({ id }) => id === site))
    return problemResponse("not-found", `there is no site ${site}`);
  const request = requestOf(verb, json, `${reason} (${who})`);
  const result = await hub.operate({ site, request, who, reason, origin: originOf(context) });
  if ("isUnanswered" in result) {
    const doubt = `, but it may have done it: look at \`skerry fleet events --site ${site}\``;
    return problemResponse("busy", `${site}: no answer in time${verb === "result" ? "" : doubt}`);
  }
  if ("refused" in result) return problemResponse("conflict", `${site}: ${result.refused}`);
  const answer: RepairAnswer = { site, verb, ...result, words: `${site}: ${result.words}` };
  return context.json(answer, 200, { "cache-control": "no-store" });
}

function requestOf(verb: Verb, json: unknown, note: string): OperationRequest {
  if (verb === "run") {
    const { bundle, action, id, parameters } = actionRunRequest.parse(json);
    return { do: verb, bundle, action, id, parameters };
  }
  if (verb === "result") {
    const { bundle, action, id } = actionResultRequest.parse(json);
    return { do: verb, bundle, action, ...(id !== undefined && { id }) };
  }
  const { bundle } = BODIES[verb].parse(json);
  const only = bundle === undefined ? {} : { bundles: [bundle] };
  if (verb === "resume") return { do: verb, ...only };
  if (verb === "suspend")
    return {
      do: verb,
      ...only,
      for: suspendRequest.parse(json).for,
      note: note.slice(0, MAX_NOTE_LENGTH).toWellFormed(),
    };
  const { workload, namespace } = restartRequest.parse(json);
  return { do: verb, ...only, workload, ...(namespace !== undefined && { namespace }) };
}
