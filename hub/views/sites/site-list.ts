import type { BundleView, SiteView } from "../../../shared/contract/api/fleet.ts";
import type { SiteList, SiteRow } from "../../../shared/contract/api/site.ts";
import type { BehindView } from "../../../shared/contract/api/standing.ts";
import { matchesLabels } from "../../../shared/contract/documents/label-selector.ts";
import type { LabelSelector } from "../../../shared/contract/documents/schema-types.ts";
import type { Finding } from "../../../shared/findings/causes.ts";
import { hasName, matchesFilter, type SiteFilter } from "../../../shared/findings/site-filter.ts";
import { groupOf } from "../../../shared/findings/state-groups.ts";
import {
  MAX_LISTED_BUNDLES,
  type UsualVersions,
  usualVersions,
} from "../../../shared/findings/status/unusual-bundles.ts";
import { versionsWithImage } from "../../../shared/image-search.ts";
import type { BehindReason } from "../../../shared/texts/behind-reasons.ts";
import { reasonByAssignment } from "../../../shared/texts/site-reason.ts";
import type { SiteConnection } from "../../broker/bus.ts";
import type { FleetMember } from "../../fleet/site.ts";
import { bundleList } from "../bundles/bundle-details.ts";
import type { KnownVersions } from "../bundles/known-versions.ts";
import { digestsWith, getsOtherValuesOnResume, outdatedReason } from "../bundles/version-traits.ts";
import { fleetContext } from "../findings/detector.ts";
import { type SiteFindings, siteFindings } from "../findings/site-findings.ts";
import { untilSilence } from "../findings/state-detectors.ts";
import type { Snapshot } from "../snapshot.ts";
import { leftBehindReasons } from "./left-behind.ts";
import { runningImages } from "./running-images.ts";
import { revertedReasons, siteReasons } from "./site-reasons.ts";
import { bundleNames, siteContext, siteView } from "./site-view.ts";

export interface SiteQuery extends SiteFilter {
  selector: LabelSelector;
  /** Holds the ids of the sites that a search has found. */
  found?: ReadonlySet<string> | undefined;
  /** Selects the sites with this id or display name. */
  name?: string | undefined;
  /** Selects the sites that run this bundle or should. With `version`, they must be running it. */
  bundle?: string | undefined;
  version?: string | undefined;
  /** Selects the sites that run a version with this image. */
  image?: string | undefined;
  /** Selects the sites at which a bundle is not in the desired state. */
  waiting: boolean;
  /** The counts are grouped by this label. */
  by?: string | undefined;
  /** Leaves out the usual bundles of sites that have many. */
  brief?: boolean;
  limit: number;
  /** The page starts after the site with this id. */
  cursor?: string | undefined;
}

type Connections = ReadonlyMap<string, SiteConnection | null>;

interface Found extends SiteFindings {
  member: FleetMember;
}

/** All sites are filtered and counted, but views are built only for the sites on the page. */
export function siteList(snapshot: Snapshot, connections: Connections, query: SiteQuery): SiteList {
  const { selector, waiting, cursor = "", limit, by, name } = query;
  const context = fleetContext(snapshot);
  const rowOf = siteRows(snapshot, connections);
  const hasBundle = bundleFilter(context, query);
  const hasImage = imageFilter(snapshot, query);
  const found = snapshot.members
    .filter(({ id }) => query.found?.has(id) ?? true)
    .filter(({ id, description = {} }) => name === undefined || id === name || hasName(description, name))
    .filter((member) => matchesLabels(selector, member.labels) && hasBundle(member) && hasImage(member))
    .map((member): Found => ({ member, ...siteFindings(member, context) }))
    .filter((site) => matchesFilter(site, query, snapshot.now))
    .filter(
      ({ member, findings }) =>
        !waiting || untilSilence(findings).some(isBehind) || rowOf(member).bundles.some(({ why }) => why !== null),
    );
  const following = found.filter(({ member }) => member.id > cursor);
  const page = following.toSorted((a, b) => (a.member.id < b.member.id ? -1 : 1)).slice(0, limit);
  const isCrowded = query.brief && found.some(({ member }) => bundleNames(member, context).length > MAX_LISTED_BUNDLES);
  const usual = isCrowded ? usualVersions(bundleList(snapshot)) : undefined;
  const briefRowOf = usual ? siteRows(snapshot, connections, usual) : rowOf;
  return {
    // Whether most bundles of a site are unhealthy can only be told from all of them.
    sites: page.map(({ member, findings }) =>
      findings.some(({ cause }) => cause === "unhealthy") ? rowOf(member) : briefRowOf(member),
    ),
    next: following.length > limit ? (page.at(-1)?.member.id ?? null) : null,
    ...countByState(found),
    ...(by !== undefined && { groups: groupByLabel(found, by) }),
    ...(usual && { usual: Object.fromEntries(usual) }),
  };
}

/** The cause is checked too, because a missing bundle has no row that could have a `why`. */
function isBehind(finding: Finding): boolean {
  return groupOf(finding) === "moving" || finding.cause === "missing" || finding.cause === "held-empty";
}

/** Returns a function that builds the row of a site. */
export function siteRows(
  snapshot: Snapshot,
  connections: Connections,
  usual?: UsualVersions,
): (member: FleetMember) => SiteRow {
  const context = siteContext(snapshot, connections);
  const readsLabels = digestsWith("readsLabels", snapshot);
  const reasonOf = siteReasons(context);
  const reverted = revertedReasons(snapshot);
  const leftBehind = leftBehindReasons(snapshot);
  return (member) => {
    const view = siteView(member, context, usual);
    return {
      ...view,
      bundles: view.bundles.map((bundle) => {
        const getsOtherValues = context.runs.some(
          ({ run }) => run.target.bundle === bundle.bundle && getsOtherValuesOnResume(run, member),
        );
        const warning = getsOtherValues ? `then gets site record ${member.record}, which may have other values` : null;
        const behind = view.behind.find((each) => each.bundle === bundle.bundle);
        const inRun = reasonOf(bundle, view, member);
        const reason =
          view.findings[0]?.cause === "no-rollback"
            ? inRun
            : withBehind(inRun ?? reverted(member, bundle), behind, bundle, view);
        const reasons = [reason, warning, leftBehind(member, bundle)].filter((each) => each !== null);
        return { ...bundle, why: reasons.join("; ") || outdatedReason(member, bundle, readsLabels) };
      }),
    };
  };
}

/** The newest run does not know these reasons, so its own explanation would mislead. */
const OF_CATCHING_UP: ReadonlySet<string> = new Set<BehindReason>([
  "aborted",
  "restore",
  "upgrade",
  "failures",
  "stopped",
  "ahead",
]);

function withBehind(
  inRun: string | null,
  behind: BehindView | undefined,
  bundle: BundleView,
  site: SiteView,
): string | null {
  if (behind === undefined || (inRun !== null && !OF_CATCHING_UP.has(behind.reason))) return inRun;
  return [reasonByAssignment(bundle, site), behind.message].filter((each) => each !== null).join("; ");
}

function bundleFilter({ versions }: KnownVersions, { bundle, version }: SiteQuery): (member: FleetMember) => boolean {
  if (version === undefined) {
    if (bundle === undefined) return () => true;
    return ({ site, assigned }) =>
      Object.hasOwn(assigned, bundle) || site.report?.body.items.some((item) => item.bundle === bundle) === true;
  }
  return ({ site }) =>
    site.report?.body.items.some(
      (item) => (bundle === undefined || item.bundle === bundle) && versions.get(item.digest) === version,
    ) === true;
}

function imageFilter(snapshot: Snapshot, { image }: SiteQuery): (member: FleetMember) => boolean {
  if (image === undefined) return () => true;
  const digests = versionsWithImage(image, runningImages(snapshot));
  return ({ site }) => site.report?.body.items.some(({ digest }) => digests.has(digest)) === true;
}

function countByState(sites: readonly Found[]): Pick<SiteList, "total" | "states"> {
  const states: SiteList["states"] = {};
  for (const { state } of sites) states[state] = (states[state] ?? 0) + 1;
  return { total: sites.length, states };
}

/** The groups are sorted by value, and sites without the label come last. */
function groupByLabel(sites: readonly Found[], label: string): NonNullable<SiteList["groups"]> {
  const groups = Map.groupBy(sites, ({ member: { labels } }) =>
    Object.hasOwn(labels, label) ? (labels[label] ?? null) : null,
  );
  return [...groups]
    .map(([value, members]) => ({ value, ...countByState(members) }))
    .toSorted((a, b) => (a.value === null ? 1 : b.value === null || a.value < b.value ? -1 : 1));
}
