import type { RunView } from "../../../shared/contract/api/fleet.ts";
import { verbAnswer, verbRequest } from "../../../shared/contract/api/verb.ts";
import { AppError } from "../../../shared/errors.ts";
import { isVerbAllowed, VERBS, type Verb } from "../../../shared/run-verbs.ts";
import { runViews } from "../../views/fleet/fleet-view.ts";
import type { HubPort } from "../../views/snapshot.ts";
import { commandRoute } from "../api-route.ts";
import { problemResponse } from "../problem-response.ts";
import { findRun } from "./rollout-routes.ts";

/** Answers with the run as it is afterwards. The engine decides whether the run allows the verb. */
export const CHANGE_RUN = commandRoute({
  name: "changeRun",
  method: "post",
  path: "/api/v1/rollouts/{name}/runs/{id}/{verb}",
  summary: "Pause, resume, approve or otherwise change a run",
  body: verbRequest,
  answer: verbAnswer,
  verbs: Object.keys(VERBS) as Verb[],
  handle: async ({ seen: { hub }, options: { log }, parameters: { name, id }, caller, verb, body, who, origin }) => {
    const found = await findRun(hub, name, id);
    if (found === undefined) return problemResponse("not-found", `rollout ${name} has no run ${id}`);
    if (verb === "skip" && body.site === undefined && isVerbAllowed(verb, found.run.phase.kind)) {
      return problemResponse("bad-request", "skip is for one site", { fix: 'name it: {"site": "s-1", ...}' });
    }
    if (verb !== "start" && body.recordsOnly) {
      return problemResponse("bad-request", `recordsOnly is for start, not for ${verb}`, { fix: "leave it out" });
    }
    try {
      const approver = verb === "approve" && caller.kind === "person" && { aliases: caller.aliases };
      const run = await hub.act({ run: id, verb, ...body, who, ...approver, origin });
      log.info({ run: id, verb, who, reason: body.reason }, `${verb} of ${id} by ${who}: ${body.reason}`);
      const view = await viewOf(hub, name, run.id);
      const { isRepeated, ended } = run;
      return { ...view, ...(isRepeated && { isRepeated }), ...(ended && { ended }) };
    } catch (error) {
      if (error instanceof AppError && error.code === "usage") return conflict(error, await viewOf(hub, name, id));
      throw error;
    }
  },
});

async function viewOf(hub: HubPort, rollout: string, id: string): Promise<RunView> {
  const found = await findRun(hub, rollout, id);
  const [view] = found === undefined ? [] : runViews([found.run], found.snapshot);
  if (view === undefined) throw new AppError("internal", `run ${id} is not in the snapshot`);
  return view;
}

function conflict({ message: refusal, fix: advice }: AppError, run: RunView): Response {
  const detail = `${refusal}. The run has been ${run.phase} since ${run.since}. ${run.words.replace(/\.$/, "")}`;
  const fix = run.verbs.length === 0 ? "this run has ended" : `now possible: ${run.verbs.join(", ")}`;
  return problemResponse("conflict", detail, { fix: advice ?? fix, run });
}
