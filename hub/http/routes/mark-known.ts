import type { Context } from "hono";
import { type KnownAnswer, knownRequest } from "../../../shared/api/known.ts";
import { validate } from "../../../shared/documents/validate.ts";
import { AppError } from "../../../shared/errors.ts";
import { selectMarks } from "../../views/findings/select-marks.ts";
import { json } from "../api-route.ts";
import { authorize, seenBy, signedInCaller } from "../auth/auth.ts";
import { originOf } from "../origin.ts";
import { problemResponse } from "../problem-response.ts";
import { parseJsonBody } from "../request-body.ts";

/** Handles `POST /api/v1/known`, which marks trouble at sites as known, or removes such marks. */
export async function handleMarkKnown(context: Context): Promise<Response> {
  const caller = signedInCaller(context);
  if (caller instanceof Response) return caller;
  const body = parseJsonBody(await context.req.text(), 'send {"sites": ["ID"], "until": "TIME", "reason": "why"}');
  const request = validate(knownRequest, body, "request");
  const who = authorize(caller, "mark-known", request.who);
  if (who instanceof Response) return who;
  try {
    const [{ hub }, { reason, until }] = [seenBy(context), request];
    const marks = [...selectMarks(request, hub.read())];
    const end = until === null ? null : Date.parse(until);
    const words = await hub.markKnown({ marks, until: end, who, reason, origin: originOf(context) });
    return json(context, { marks, until, words } satisfies KnownAnswer);
  } catch (error) {
    if (!(error instanceof AppError) || error.code !== "usage") throw error;
    return problemResponse("bad-request", error.message, error.fix === undefined ? {} : { fix: error.fix });
  }
}
