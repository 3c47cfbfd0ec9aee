import type { Context } from "hono";
import { type SiteVerbAnswer, siteRevertRequest, siteVerbRequest } from "../../../shared/api/verb.ts";
import { validate } from "../../../shared/documents/validate.ts";
import { AppError } from "../../../shared/errors.ts";
import { SITE_VERBS, type SiteVerb } from "../../../shared/run-verbs.ts";
import { authorize, seenBy, signedInCaller } from "../auth/auth.ts";
import type { ApiOptions } from "../options.ts";
import { originOf } from "../origin.ts";
import { problemResponse } from "../problem-response.ts";
import { parseJsonBody, SEND_VERB } from "../request-body.ts";

/** Handles `POST /api/v1/sites/{id}/{verb}`, and answers with a message about what was done. */
export async function handleSiteVerb(context: Context, { log }: Pick<ApiOptions, "log">): Promise<Response> {
  const { hub } = seenBy(context);
  const caller = signedInCaller(context);
  if (caller instanceof Response) return caller;
  const { id: site, verb } = context.req.param() as { id: string; verb: string };
  if (verb !== "revert" && !isSiteVerb(verb)) {
    const verbs = SITE_VERBS.join(", ");
    return problemResponse("not-found", `there is no verb ${verb} for a site`, { fix: `use ${verbs}` });
  }
  const body = parseJsonBody(await context.req.text(), SEND_VERB);
  const revert = verb === "revert" ? validate(siteRevertRequest, body, "request") : null;
  const { reason, who: statedName } = revert ?? validate(siteVerbRequest, body, "request");
  const who = authorize(caller, verb, statedName);
  if (who instanceof Response) return who;
  try {
    // The hub polls too, because the person may want a commit that the hub has not seen yet either.
    if (verb === "sync") hub.pollRepository();
    const message = await hub.actOnSite({
      site,
      verb,
      who,
      reason,
      origin: originOf(context),
      ...(revert && { bundles: [revert.bundle] }),
    });
    log.info({ site, verb, who, reason }, `${verb} of ${site} by ${who}: ${reason}`);
    return context.json({ site, verb, words: message } satisfies SiteVerbAnswer, 200, { "cache-control": "no-store" });
  } catch (error) {
    if (!(error instanceof AppError) || (error.code !== "usage" && error.code !== "not-found")) throw error;
    return problemResponse(error.code === "usage" ? "conflict" : "not-found", error.message);
  }
}

function isSiteVerb(word: string): word is SiteVerb {
  return SITE_VERBS.some((verb) => verb === word);
}
