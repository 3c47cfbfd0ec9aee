/**
 * This file says what a person can ask a site to do with one bundle now. It has no rules of its
 * own, but calls those with which the hub and the site refuse a request.
 */

import { SITE_OPERATIONS, type SiteOperation, type SiteRow } from "../../../shared/contract/api/site.ts";
import { actionRefusal } from "../../../shared/contract/messages/action-refusal.ts";
import { mayHubEnd, type Repair, repairRefusal } from "../../../shared/contract/messages/repair-refusal.ts";
import { suspensionsOf } from "../../../shared/contract/messages/suspension.ts";
import { type Grant, permits } from "../../../shared/grants/grant.ts";
import { isMoving } from "../../../shared/texts/site-health.ts";
import { commitsOf } from "../../fleet/commits.ts";
import { whyNotAsked } from "../../fleet/reachability.ts";
import type { FleetMember } from "../../fleet/site.ts";
import { VERB_OF_OPERATION } from "../../people/commands.ts";
import { siteAsShown } from "./connection.ts";

export interface OperatedBundle {
  member: FleetMember;
  connection: SiteRow["connection"];
  running: SiteRow["bundles"][number];
  forbidden: readonly Repair[];
}

const REFUSAL_AT_SITE: Readonly<Record<SiteOperation, (bundle: OperatedBundle) => string | null>> = {
  // Each version decides about its own logs, so `withoutLogs` lists the versions that forbid them.
  logs: () => null,
  restart: (bundle) => repairRefusal("restart", runningVersion(bundle)),
  suspend: (bundle) => repairRefusal("suspend", runningVersion(bundle)),
  resume: ({ member, running }) =>
    suspensionsOf(member.site.report?.body, running.bundle).some(mayHubEnd) ? null : "the hub has not suspended it",
  run: (bundle) => runningVersion(bundle).ownerRefusal ?? actionRefusal(runningVersion(bundle)),
  result: () => null,
};

/** Returns why the hub or the site would refuse the request, whoever sends it. */
export function operationRefusal(operation: SiteOperation, bundle: OperatedBundle): string | null {
  return whyNotAsked(siteAsShown(bundle.member, bundle.connection)) ?? REFUSAL_AT_SITE[operation](bundle);
}

/** `grants` is undefined for a caller who is not a known person. */
export function possibleOperations(bundle: OperatedBundle, grants: readonly Grant[] | undefined): SiteOperation[] {
  const place = { bundle: bundle.running.bundle, labels: bundle.member.labels };
  const isPermitted = (operation: SiteOperation): boolean =>
    grants === undefined || permits(grants, operation === "logs" ? operation : VERB_OF_OPERATION[operation], place);
  return SITE_OPERATIONS.filter((operation) => isPermitted(operation) && operationRefusal(operation, bundle) === null);
}

function runningVersion({ member: { site }, running, forbidden }: OperatedBundle) {
  const { bundle, version, digest } = running;
  const { owner, held } = site.report?.body ?? {};
  return {
    bundle,
    version: version ?? "",
    forbidden,
    isMoving: isMoving(running),
    isCommitted: commitsOf(site, bundle).at(-1)?.digest === digest,
    ownerRefusal: owner !== undefined && held !== undefined ? `the site's owner holds the site: ${held}` : null,
  };
}
