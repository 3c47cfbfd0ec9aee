import type { Context } from "hono";
import { validate } from "../../../shared/documents/validate.ts";
import { MAX_NOTE_LENGTH, type RepairRequest, type RepairVerb } from "../../../shared/messages/site-repair.ts";
import {
  type RepairAnswer,
  type RepairBody,
  restartRequest,
  resumeRequest,
  suspendRequest,
} from "../../common/contract/repair.ts";
import { authorize, seenBy, signedInCaller } from "../auth/auth.ts";
import { originOf } from "../origin.ts";
import { problemResponse } from "../problem-response.ts";
import { parseJsonBody } from "../request-body.ts";

const BODIES = { restart: restartRequest, suspend: suspendRequest, resume: resumeRequest } as const;

export async function handleSiteRepair(context: Context, verb: RepairVerb): Promise<Response> {
  const caller = signedInCaller(context);
  if (caller instanceof Response) return caller;
  const json = parseJsonBody(await context.req.text(), 'send {"reason": "TEXT"}');
  const { who: statedName, reason, bundle } = validate<RepairBody>(BODIES[verb], json, "request");
  const who = authorize(caller, verb === "restart" ? "restart" : "suspend", statedName);
  if (who instanceof Response) return who;
  const { hub } = seenBy(context);
  const site = context.req.param("id") ?? "";
  if (!hub.read().members.some(({ id }) => id === site))
    return problemResponse("not-found", `there is no site ${site}`);
  const request = {
    ...requestOf(verb, json, `${reason} (${who})`),
    ...(bundle !== undefined && { bundles: [bundle] }),
  };
  const result = await hub.repair({ site, request, who, reason, origin: originOf(context) });
  if ("isUnanswered" in result) {
    const detail = `${site}: no answer in time, but it may have done it: look at \`skerry fleet events --site ${site}\``;
    return problemResponse("busy", detail);
  }
  if ("refused" in result) return problemResponse("conflict", `${site}: ${result.refused}`);
  const answer: RepairAnswer = { site, verb, ...result, words: `${site}: ${result.words}` };
  return context.json(answer);
}

function requestOf(verb: RepairVerb, json: unknown, note: string): RepairRequest {
  if (verb === "resume") return { do: verb };
  if (verb === "suspend")
    return { do: verb, for: suspendRequest.parse(json).for, note: note.slice(0, MAX_NOTE_LENGTH).toWellFormed() };
  const { workload, namespace } = restartRequest.parse(json);
  return { do: verb, workload, ...(namespace !== undefined && { namespace }) };
}
