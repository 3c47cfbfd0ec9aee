import { knownAnswer, knownRequest } from "../../../shared/contract/api/known.ts";
import { AppError } from "../../../shared/errors.ts";
import { selectMarks } from "../../views/findings/select-marks.ts";
import { commandRoute } from "../api-route.ts";
import { problemResponse } from "../problem-response.ts";

export const MARK_KNOWN = commandRoute({
  name: "markKnown",
  method: "post",
  path: "/api/v1/known",
  summary: "Mark the trouble of sites as known until a time, or remove such marks",
  body: knownRequest,
  answer: knownAnswer,
  verbs: ["mark-known"],
  handle: async ({ seen: { hub }, body, who, origin }) => {
    try {
      const { reason, until } = body;
      const marks = [...selectMarks(body, hub.read())];
      const end = until === null ? null : Date.parse(until);
      const words = await hub.markKnown({ marks, until: end, who, reason, origin });
      return { marks, until, words };
    } catch (error) {
      if (!(error instanceof AppError) || error.code !== "usage") throw error;
      return problemResponse("bad-request", error.message, error.fix === undefined ? {} : { fix: error.fix });
    }
  },
});
