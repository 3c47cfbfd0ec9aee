import { actionAnswer, actionResultRequest, actionRunRequest } from "../../../shared/contract/api/actions.ts";
import {
  type RepairAnswer,
  repairAnswer,
  restartRequest,
  resumeRequest,
  suspendRequest,
} from "../../../shared/contract/api/repair.ts";
import { MAX_NOTE_LENGTH, type OperationRequest } from "../../../shared/contract/messages/site-operation.ts";
import { VERB_OF_OPERATION } from "../../people/commands.ts";
import { type ApiRoute, type CommandRequest, commandRoute } from "../api-route.ts";
import { problemResponse } from "../problem-response.ts";

const RESTART = commandRoute({
  name: "restartWorkload",
  method: "post",
  path: "/api/v1/sites/{id}/restart",
  summary: "Ask a site to restart the Pods of a workload",
  body: restartRequest,
  answer: repairAnswer,
  verbs: [VERB_OF_OPERATION.restart],
  handle: (command) => {
    const { bundle, workload, namespace, reason } = command.body;
    const target = namespace === undefined ? { workload } : { workload, namespace };
    return operate(command, { do: "restart", ...onlyBundle(bundle), ...target }, reason);
  },
});

const SUSPEND = commandRoute({
  name: "suspendSite",
  method: "post",
  path: "/api/v1/sites/{id}/suspend",
  summary: "Ask a site to let manual changes stay for a time",
  body: suspendRequest,
  answer: repairAnswer,
  verbs: [VERB_OF_OPERATION.suspend],
  handle: (command) => {
    const { body, who } = command;
    const note = `${body.reason} (${who})`.slice(0, MAX_NOTE_LENGTH).toWellFormed();
    return operate(command, { do: "suspend", ...onlyBundle(body.bundle), for: body.for, note }, body.reason);
  },
});

const RESUME = commandRoute({
  name: "resumeSite",
  method: "post",
  path: "/api/v1/sites/{id}/resume",
  summary: "Ask a site to end the hub's suspension",
  body: resumeRequest,
  answer: repairAnswer,
  verbs: [VERB_OF_OPERATION.resume],
  handle: (command) => operate(command, { do: "resume", ...onlyBundle(command.body.bundle) }, command.body.reason),
});

const RUN = commandRoute({
  name: "runAction",
  method: "post",
  path: "/api/v1/sites/{id}/run",
  summary: "Ask a site to run an action of a bundle; a request with a known id starts nothing",
  body: actionRunRequest,
  answer: actionAnswer,
  verbs: [VERB_OF_OPERATION.run],
  handle: (command) => {
    const { bundle, action, id, parameters, reason } = command.body;
    return operate(command, { do: "run", bundle, action, id, parameters }, reason);
  },
});

const RESULT = commandRoute({
  name: "readActionResult",
  method: "post",
  path: "/api/v1/sites/{id}/result",
  summary: "Ask a site for the state, exit code and output of an action",
  body: actionResultRequest,
  answer: actionAnswer,
  verbs: [VERB_OF_OPERATION.result],
  handle: (command) => {
    const { bundle, action, id } = command.body;
    return operate(command, { do: "result", bundle, action, ...(id !== undefined && { id }) }, null);
  },
});

export const SITE_OPERATION_ROUTES: readonly ApiRoute[] = [RESTART, SUSPEND, RESUME, RUN, RESULT];

async function operate(
  { seen: { hub }, parameters: { id: site }, who, origin }: CommandRequest<"{id}", unknown, unknown, unknown>,
  request: OperationRequest,
  reason: string | null,
): Promise<RepairAnswer | Response> {
  if (!hub.read().members.some(({ id }) => id === site))
    return problemResponse("not-found", `there is no site ${site}`);
  const verb = request.do;
  const result = await hub.operate({ site, request, who, reason, origin });
  if ("isUnanswered" in result) {
    const doubt = `, but it may have done it: look at \`skerry fleet events --site ${site}\``;
    return problemResponse("busy", `${site}: no answer in time${verb === "result" ? "" : doubt}`);
  }
  if ("refused" in result) return problemResponse("conflict", `${site}: ${result.refused}`);
  return { site, verb, ...result, words: `${site}: ${result.words}` };
}

function onlyBundle(bundle: string | undefined): { bundles?: string[] } {
  return bundle === undefined ? {} : { bundles: [bundle] };
}
