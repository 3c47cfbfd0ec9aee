import { fleetVerbAnswer, fleetVerbRequest } from "../../../shared/contract/api/verb.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../../shared/errors.ts";
import { FLEET_VERBS } from "../../../shared/run-verbs.ts";
import { withTimestamps } from "../../views/fleet/fleet-pause.ts";
import { pausesWithPlans } from "../../views/fleet/planned-freezes.ts";
import { commandRoute } from "../api-route.ts";
import { problemResponse } from "../problem-response.ts";

export const CHANGE_FLEET = commandRoute({
  name: "changeFleet",
  method: "post",
  path: "/api/v1/fleet/{verb}",
  summary: "Pause or resume all rollouts; with dates, a pause is a freeze",
  body: fleetVerbRequest,
  answer: fleetVerbAnswer,
  verbs: FLEET_VERBS,
  handle: async ({ seen: { hub }, options: { log }, verb, body, who, origin }) => {
    const { reason, who: _statedName, trustHubClock, id, pauses, ...times } = body;
    const wrong = Object.keys(times).find((key) => (key === "freeze") !== (verb === "resume"));
    if (wrong !== undefined)
      return problemResponse("bad-request", `${verb} does not take \`${wrong}\``, { fix: "remove it" });
    if (trustHubClock && (verb !== "resume" || times.freeze !== undefined))
      return problemResponse("bad-request", "only `resume` without `freeze` takes `trustHubClock`", {
        fix: "remove it",
      });
    try {
      const dates = Object.fromEntries(Object.entries(times).map(([key, time = ""]) => [key, Date.parse(time)]));
      const command = {
        verb,
        who,
        reason,
        id,
        pauses,
        ...dates,
        ...(trustHubClock && { trustsHubClock: trustHubClock }),
      };
      const { cancelled, ...result } = await hub.actOnFleet({ ...command, origin });
      log.info({ verb, who, reason, ...times }, `${verb} of the fleet by ${who}: ${reason}`);
      const after = hub.read();
      return {
        verb,
        ...result,
        ...(cancelled && { cancelled: cancelled.map(withTimestamps) }),
        now: formatTimestamp(after.now),
        ...pausesWithPlans(after),
      };
    } catch (error) {
      if (!(error instanceof AppError) || error.code !== "usage") throw error;
      return problemResponse("conflict", error.message, error.fix === undefined ? {} : { fix: error.fix });
    }
  },
});
