import type { SiteDetails, SiteRow } from "../../../shared/contract/api/site.ts";
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { matchesLabels } from "../../../shared/contract/documents/label-selector.ts";
import { formatTimestamp, shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import { forbiddenRepairs, type Repair } from "../../../shared/contract/messages/repair-refusal.ts";
import type { Grant } from "../../../shared/grants/grant.ts";
import { SITE_VERBS } from "../../../shared/run-verbs.ts";
import { isPermitted, USER_ROLES } from "../../../shared/user-roles.ts";
import { commitsOf } from "../../fleet/commits.ts";
import type { FleetMember } from "../../fleet/site.ts";
import { queuedOrder } from "../../rollout/facts/evidence.ts";
import type { ConnectionChange, StoredEvent } from "../../store/store.ts";
import { digestsWith, forbidsLogs } from "../bundles/version-traits.ts";
import type { RunSnapshot, SitePreview, Snapshot } from "../snapshot.ts";
import { connectionSpans } from "./connection-spans.ts";
import { siteChanges } from "./site-changes.ts";
import { lastFailure, pastVersions } from "./site-history.ts";
import { operationRefusal, possibleOperations } from "./site-operations.ts";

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
  /** These are the roles of the person who asks, if the hub knows the person. */
  grants?: readonly Grant[] | undefined;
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
      ...operationsOf(bundle, row, facts),
      queued: queuedView(member, bundle.bundle),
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

function operationsOf(running: SiteRow["bundles"][number], { connection }: SiteRow, facts: SiteFacts) {
  const { bundles, member, grants } = facts;
  const version = [...(bundles.get(running.bundle)?.values() ?? [])]
    .filter((each) => each.kind === "accepted")
    .find(({ digest }) => shortenDigest(digest) === running.digest);
  const forbidden = forbiddenAt(member, version?.repair);
  const bundle = { member, connection, running, forbidden };
  const actions = Object.entries(version?.actions ?? {})
    .filter(([, { sites }]) => matchesLabels(sites, member.labels))
    .map(([name, { description, timeout, parameters = {} }]) => ({ name, description, timeout, parameters }));
  const actionsRefused = actions.length === 0 ? null : operationRefusal("run", bundle);
  return {
    operations: possibleOperations(bundle, grants),
    ...(forbidden.length > 0 && { withoutRepairs: forbidden }),
    ...(actions.length > 0 && { actions }),
    ...(actionsRefused !== null && { actionsRefused }),
  };
}

/** `repair` is undefined if the hub does not know the version. The site then decides alone. */
function forbiddenAt({ labels }: FleetMember, repair: BundleManifest["repair"] | null): Repair[] {
  if (repair === undefined) return [];
  return forbiddenRepairs(repair !== null && matchesLabels(repair.sites, labels) ? repair : undefined);
}

function queuedView(member: FleetMember, bundle: string): SiteDetails["bundles"][number]["queued"] {
  const order = queuedOrder(member, bundle);
  return order && { verb: order.verb, who: order.who, reason: order.reason };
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
