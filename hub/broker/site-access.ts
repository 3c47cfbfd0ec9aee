import { AppError, formatError } from "../../shared/errors.ts";
import type { BusEvents, ConnectionProofs, SiteAccess } from "./bus.ts";
import { publishViolation, subscribeViolation, UNKNOWN_SITE } from "./topic-rules.ts";

export interface SiteAccessOptions {
  fleet: string;
  isKnownSite(site: string): boolean;
  /** Whether the site has connected too often. By default, no site has to wait. */
  mustWait?(site: string): boolean;
  proofs: ConnectionProofs;
}

/**
 * Applies the embedded broker's rules on behalf of an external broker, and reports refusals in the
 * same way.
 */
export function siteAccess(
  { fleet, isKnownSite, mustWait, proofs }: SiteAccessOptions,
  events: Pick<BusEvents, "onViolation">,
): SiteAccess {
  const report = (site: string, problem: string) =>
    events.onViolation({
      client: site,
      message: formatError(new AppError("sender", `site ${JSON.stringify(site.slice(0, 80))} ${problem}`)),
    });

  function connectProblem({ id, user, password }: Parameters<SiteAccess["mayConnect"]>[0]): string | null {
    // A broker closes the older connection with the same client id, so a site must not use another
    // site's id.
    if (id !== user) return `connects with the client id ${JSON.stringify(id.slice(0, 80))}`;
    return isKnownSite(user) ? proofs.passwordProblem(user, password) : UNKNOWN_SITE;
  }

  return {
    mayConnect(client) {
      const problem = connectProblem(client);
      if (problem !== null) report(client.user, problem);
      return problem === null && mustWait?.(client.user) !== true;
    },
    mayUse(site, { action, name }) {
      const ofTopic =
        action === "publish" ? publishViolation(fleet, site, { topic: name }) : subscribeViolation(fleet, site, name);
      // A site can be retired while it is connected.
      const violation = isKnownSite(site) ? ofTopic : UNKNOWN_SITE;
      if (violation !== undefined) report(site, violation);
      return violation === undefined;
    },
  };
}
