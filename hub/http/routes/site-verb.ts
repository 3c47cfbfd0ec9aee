import {
  changeSiteRequest,
  type SiteVerbAnswer,
  siteRevertRequest,
  siteVerbAnswer,
} from "../../../shared/contract/api/verb.ts";
import { AppError } from "../../../shared/errors.ts";
import { SITE_VERBS, type SiteVerb } from "../../../shared/run-verbs.ts";
import type { SiteCommand } from "../../people/commands.ts";
import { type ApiRoute, type CommandRequest, commandRoute } from "../api-route.ts";
import { problemResponse } from "../problem-response.ts";

const REVERT = commandRoute({
  name: "revertSite",
  method: "post",
  path: "/api/v1/sites/{id}/revert",
  summary: "Revert one site to its previous version of a bundle",
  body: siteRevertRequest,
  answer: siteVerbAnswer,
  verbs: ["revert"],
  handle: (command) => actOnSite(command, { bundles: [command.body.bundle], to: command.body.to }),
});

const CHANGE = commandRoute({
  name: "changeSite",
  method: "post",
  path: "/api/v1/sites/{id}/{verb}",
  summary: "Act on a single site",
  body: changeSiteRequest,
  answer: siteVerbAnswer,
  verbs: SITE_VERBS,
  handle: (command) => {
    const { seenAt } = command.body;
    return actOnSite(command, seenAt === undefined ? {} : { seenAt: Date.parse(seenAt) });
  },
});

export const SITE_VERB_ROUTES: readonly ApiRoute[] = [REVERT, CHANGE];

async function actOnSite(
  command: CommandRequest<"{id}", unknown, { reason: string }, SiteVerb | "revert">,
  only: Pick<SiteCommand, "bundles" | "to" | "seenAt">,
): Promise<SiteVerbAnswer | Response> {
  const { seen, options, verb, who, origin } = command;
  const site = command.parameters.id;
  const { reason } = command.body;
  try {
    // The hub polls too, because the person may want a commit that the hub has not seen yet either.
    if (verb === "sync") seen.hub.pollRepository();
    const words = await seen.hub.actOnSite({ site, verb, who, reason, origin, ...only });
    options.log.info({ site, verb, who, reason }, `${verb} of ${site} by ${who}: ${reason}`);
    return { site, verb, words };
  } catch (error) {
    if (!(error instanceof AppError) || (error.code !== "usage" && error.code !== "not-found")) throw error;
    const { code, message, fix } = error;
    return problemResponse(code === "usage" ? "conflict" : "not-found", message, fix === undefined ? {} : { fix });
  }
}
