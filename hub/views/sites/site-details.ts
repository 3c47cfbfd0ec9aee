import type { SiteDetails, SiteRow } from "../../../shared/contract/api/site.ts";
import { matchesLabels } from "../../../shared/contract/documents/label-selector.ts";
import { durationMs, formatTimestamp, shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import { actionRefusal } from "../../../shared/contract/messages/action-refusal.ts";
import { SITE_VERBS } from "../../../shared/run-verbs.ts";
import { isMoving } from "../../../shared/texts/site-health.ts";
import { isPermitted, USER_ROLES } from "../../../shared/user-roles.ts";
import { commitsOf } from "../../fleet/commits.ts";
import type { FleetMember } from "../../fleet/site.ts";
import type { ConnectionChange, StoredEvent } from "../../store/store.ts";
import { digestsWith, forbidsLogs } from "../bundles/version-traits.ts";
import type { RunSnapshot, SitePreview, Snapshot } from "../snapshot.ts";
import { connectionSpans } from "./connection-spans.ts";
import { siteChanges } from "./site-changes.ts";
import { lastFailure, pastVersions } from "./site-history.ts";

interface SiteFacts {
  member: FleetMember;
  /** Holds the site's most recent events, newest first. */
  events: readonly StoredEvent[];
  /** Maps short digests to version names. */
  versions: ReadonlyMap<string, string>;
  bundles: Snapshot["bundles"];
  /** Holds the runs that may still assign a version, oldest first. */
  runs: readonly RunSnapshot[];
  /** Holds the most recent changes of the site's connection, oldest first. */
  changes: readonly ConnectionChange[];
  preview: SitePreview;
  now: number;
}

export function siteDetails(row: SiteRow, facts: SiteFacts): SiteDetails {
  const { member, events, versions, runs, changes, now } = facts;
  const known = { versions, removals: digestsWith("removes", facts) };
  const { record, bundles, sets = {} } = member;
  const { displayName: _name, address: _address, ...machine } = member.description ?? {};
  const variables = Object.entries(sets).map(([bundle, names]): [string, string[]] => [bundle, [...names]]);
  return {
    ...row,
    now: formatTimestamp(now),
    record: { number: record, bundles: [...bundles], variables: Object.fromEntries(variables), ...machine },
    bundles: row.bundles.map((bundle) => ({
      ...bundle,
      lastFailure: lastFailure(events, bundle.bundle, known, member),
      ...withoutLogs(bundle, facts),
      ...withoutRepairs(bundle, facts),
      ...actionsOf(bundle, facts),
      ...(bundle.state === "committed" &&
        commitsOf(member.site, bundle.bundle).length === 1 && { isFirstVersion: true }),
      revertsTo: facts.preview.revertsTo.get(bundle.bundle),
      history: pastVersions(events, bundle.bundle, known),
      diff: preparedDiff(bundle.bundle, member, runs),
    })),
    changes: siteChanges(events, known),
    connections: connectionSpans(changes, { connection: row.connection, heardAt: member.site.heardAt, now }),
    verbs: facts.preview.verbs,
    actions: SITE_VERBS.map((verb) => ({
      verb,
      roles: USER_ROLES.filter((role) => isPermitted([role], verb)),
    })),
  };
}

/**
 * Lists the running and the failed version if they do not allow logs at this site. A version that
 * the hub does not know is not listed, because the site makes the final decision.
 */
function withoutLogs({ bundle, digest, failed }: SiteRow["bundles"][number], { bundles, member }: SiteFacts) {
  const digests = [...(bundles.get(bundle)?.values() ?? [])].flatMap((version) => {
    if (version.kind !== "accepted" || !forbidsLogs(version, member)) return [];
    const short = shortenDigest(version.digest);
    return short === digest || short === failed?.digest ? [short] : [];
  });
  return digests.length === 0 ? {} : { withoutLogs: digests };
}

function withoutRepairs({ bundle, digest }: SiteRow["bundles"][number], { bundles, member }: SiteFacts) {
  const versions = [...(bundles.get(bundle)?.values() ?? [])];
  const version = versions.find((each) => each.kind === "accepted" && shortenDigest(each.digest) === digest);
  if (version?.kind !== "accepted" || version.repair === undefined) return {};
  const allowed = version.repair !== null && matchesLabels(version.repair.sites, member.labels) ? version.repair : null;
  const forbidden: ("restart" | "suspend")[] = [];
  if (allowed?.restart !== true) forbidden.push("restart");
  if (durationMs(allowed?.suspendAtMost ?? "0") === 0) forbidden.push("suspend");
  return forbidden.length === 0 ? {} : { withoutRepairs: forbidden };
}

function actionsOf(running: SiteRow["bundles"][number], { bundles, member }: SiteFacts) {
  const { bundle, digest } = running;
  const actions = [...(bundles.get(bundle)?.values() ?? [])]
    .flatMap((version) =>
      version.kind === "accepted" && shortenDigest(version.digest) === digest
        ? Object.entries(version.actions ?? {})
        : [],
    )
    .filter(([, { sites }]) => matchesLabels(sites, member.labels))
    .map(([name, { description, timeout, parameters = {} }]) => ({ name, description, timeout, parameters }));
  if (actions.length === 0) return {};
  const refusal = whyNoAction(running, member);
  return refusal === null ? { actions } : { actions, actionsRefused: refusal };
}

function whyNoAction({ bundle, version, digest, state }: SiteRow["bundles"][number], { site }: FleetMember) {
  if (site.presence === "offline") return "the site is offline, and the hub does not queue actions";
  return actionRefusal({
    bundle,
    version: version ?? "",
    isMoving: isMoving({ state }),
    isCommitted: commitsOf(site, bundle).at(-1)?.digest === digest,
  });
}

function preparedDiff(
  bundle: string,
  { id, site }: FleetMember,
  runs: readonly RunSnapshot[],
): SiteDetails["bundles"][number]["diff"] {
  const prepared = site.report?.body.prepared?.find((revision) => revision.bundle === bundle);
  const found = runs.findLast(
    ({ run: { target, sites } }) =>
      target.bundle === bundle && shortenDigest(target.digest) === prepared?.digest && sites.has(id),
  );
  if (found === undefined || prepared?.diff === undefined) return null;
  return { rollout: found.run.rollout, run: found.run.id, hash: prepared.diff };
}
