import type { Context } from "hono";
import type { RunView } from "../../../shared/api/fleet.ts";
import { type VerbAnswer, verbRequest } from "../../../shared/api/verb.ts";
import { validate } from "../../../shared/documents/validate.ts";
import { AppError } from "../../../shared/errors.ts";
import { isVerbAllowed, VERBS, type Verb } from "../../../shared/run-verbs.ts";
import { runViews } from "../../views/fleet/fleet-view.ts";
import type { HubPort } from "../../views/snapshot.ts";
import { authorize, seenBy, signedInCaller } from "../auth/auth.ts";
import type { ApiOptions } from "../options.ts";
import { originOf } from "../origin.ts";
import { problemResponse } from "../problem-response.ts";
import { parseJsonBody, SEND_VERB } from "../request-body.ts";
import { findRun } from "./rollout-routes.ts";

/**
 * Handles `POST /api/v1/rollouts/{name}/runs/{id}/{verb}`, and answers with the run as it is
 * afterwards. The engine decides whether the run allows the verb.
 */
export async function handleRunVerb(context: Context, { log }: Pick<ApiOptions, "log">): Promise<Response> {
  const { hub } = seenBy(context);
  const caller = signedInCaller(context);
  if (caller instanceof Response) return caller;
  const { name, id, verb } = context.req.param() as { name: string; id: string; verb: string };
  if (!isVerb(verb)) {
    return problemResponse("not-found", `there is no verb ${verb}`, { fix: `use ${Object.keys(VERBS).join(", ")}` });
  }
  const request = validate(verbRequest, parseJsonBody(await context.req.text(), SEND_VERB), "request");
  const who = authorize(caller, verb, request.who);
  if (who instanceof Response) return who;
  const found = await findRun(hub, name, id);
  if (found === undefined) return problemResponse("not-found", `rollout ${name} has no run ${id}`);
  if (verb === "skip" && request.site === undefined && isVerbAllowed(verb, found.run.phase.kind)) {
    return problemResponse("bad-request", "skip is for one site", { fix: 'name it: {"site": "s-1", ...}' });
  }
  if (verb !== "start" && request.recordsOnly) {
    return problemResponse("bad-request", `recordsOnly is for start, not for ${verb}`, { fix: "leave it out" });
  }
  try {
    const approver = verb === "approve" && caller.kind === "person" && { aliases: caller.aliases };
    const run = await hub.act({ run: id, verb, ...request, who, ...approver, origin: originOf(context) });
    log.info({ run: id, verb, who, reason: request.reason }, `${verb} of ${id} by ${who}: ${request.reason}`);
    const answer: VerbAnswer = { ...(await viewOf(hub, name, run.id)), ...(run.isRepeated && { isRepeated: true }) };
    return context.json(answer, 200, { "cache-control": "no-store" });
  } catch (error) {
    if (error instanceof AppError && error.code === "usage")
      return conflict(error.message, await viewOf(hub, name, id));
    throw error;
  }
}

async function viewOf(hub: HubPort, rollout: string, id: string): Promise<RunView> {
  const found = await findRun(hub, rollout, id);
  const [view] = found === undefined ? [] : runViews([found.run], found.snapshot);
  if (view === undefined) throw new AppError("internal", `run ${id} is not in the snapshot`);
  return view;
}

function conflict(refusal: string, run: RunView): Response {
  const detail = `${refusal}. The run has been ${run.phase} since ${run.since}. ${run.words.replace(/\.$/, "")}`;
  const fix = run.verbs.length === 0 ? "this run has ended" : `now possible: ${run.verbs.join(", ")}`;
  return problemResponse("conflict", detail, { fix, run });
}

function isVerb(word: string): word is Verb {
  return Object.hasOwn(VERBS, word);
}
