import type { Context } from "hono";
import { type BundleRevertView, bundleRevertQuery, bundleRevertRequest } from "../../../shared/api/bundle-revert.ts";
import { validate } from "../../../shared/documents/validate.ts";
import { choicesProblem } from "../../../shared/texts/revert-text.ts";
import { gitCommandAfterRevert } from "../../views/bundles/revert-in-git.ts";
import type { HubPort } from "../../views/snapshot.ts";
import { json, parseQuery } from "../api-route.ts";
import { authorize, seenBy, signedInCaller } from "../auth/auth.ts";
import type { ApiOptions } from "../options.ts";
import { originOf } from "../origin.ts";
import { problemResponse } from "../problem-response.ts";
import { parseJsonBody, SEND_VERB } from "../request-body.ts";

/** Handles `GET /api/v1/bundles/{name}/revert`. */
export function handleRevertPreview(context: Context): Response {
  const { hub } = seenBy(context);
  const { to } = parseQuery(context.req.query(), bundleRevertQuery);
  return json(context, viewOf(hub.previewRevert({ bundle: context.req.param("name") ?? "", to }), hub));
}

/** Handles `POST /api/v1/bundles/{name}/revert`. */
export async function handleBundleRevert(context: Context, { log }: Pick<ApiOptions, "log">): Promise<Response> {
  const caller = signedInCaller(context);
  if (caller instanceof Response) return caller;
  const request = validate(bundleRevertRequest, parseJsonBody(await context.req.text(), SEND_VERB), "request");
  const who = authorize(caller, "revert", request.who);
  if (who instanceof Response) return who;
  const [{ hub }, { to, reason }, bundle = ""] = [seenBy(context), request, context.req.param("name")];
  const view = viewOf(await hub.revert({ bundle, to, who, reason, origin: originOf(context) }), hub);
  if (view.choices !== undefined) {
    const { message, fix } = choicesProblem(view);
    return problemResponse("conflict", message, { fix });
  }
  log.info({ bundle, verb: "revert", who, reason }, `revert of ${bundle} by ${who}: ${reason}`);
  return json(context, view);
}

function viewOf(preview: Omit<BundleRevertView, "git">, hub: HubPort): BundleRevertView {
  return { ...preview, git: gitCommandAfterRevert(preview, hub.read()) };
}
