import type { DependencyName, DependencyView } from "../../../shared/contract/api/dependencies.ts";
import type {
  EventView,
  FleetView,
  RolloutList,
  RolloutView,
  RunView,
  SiteView,
} from "../../../shared/contract/api/fleet.ts";
import { laneOf } from "../../../shared/contract/documents/rollout.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { healthOfState, shownState } from "../../../shared/findings/site-state.ts";
import { OUTAGE_AFTER_MS } from "../../../shared/findings/status/silence.ts";
import { dependencyText } from "../../../shared/texts/dependency-text.ts";
import type { SiteConnection } from "../../broker/bus.ts";
import type { FleetMember, Site } from "../../fleet/site.ts";
import { offlineSince } from "../../fleet/trouble-record.ts";
import type { JoinPort } from "../../joins/join-port.ts";
import { precedingOf } from "../../rollout/facts/blockers.ts";
import type { AnyRun } from "../../rollout/model/archived-run.ts";
import { hasEnded, isFinal } from "../../rollout/model/run.ts";
import type { StoredEvent } from "../../store/store.ts";
import type { KnownVersions } from "../bundles/known-versions.ts";
import { removedBundles } from "../bundles/version-traits.ts";
import { crashViews } from "../failures/crash-views.ts";
import { hubFindings } from "../findings/hub-findings.ts";
import { expectedSites, openIncidents } from "../findings/incidents.ts";
import { courseViews, waitingVersions, waitingView } from "../runs/promotion-view.ts";
import { fleetFacts } from "../runs/run-summary.ts";
import { archivedRunView, runView } from "../runs/run-view.ts";
import { endedStandingView, standingView, whyNoRunOfFile } from "../runs/standing-view.ts";
import { runningImages } from "../sites/running-images.ts";
import { type SiteContext, siteContext, siteView } from "../sites/site-view.ts";
import type { HubPort } from "../snapshot.ts";
import { allRuns, lastRuns, type RunSnapshot, type Snapshot } from "../snapshot.ts";
import { pausesWithPlans } from "./planned-freezes.ts";

export interface ViewSources {
  hub: HubPort;
  joins: JoinPort;
  /** Returns each site's connection. The value is null if the site has not proved its identity. */
  connections(): ReadonlyMap<string, SiteConnection | null>;
}

/** A caller that caches the views of sites passes its own `viewOf`. */
export function currentFleet({ hub, joins, connections }: ViewSources, viewOf = siteView): FleetView {
  return { ...fleetView(hub.read(), { connections: connections(), viewOf }), joining: joiningView(joins) };
}

export function joiningView(joins: Pick<JoinPort, "summary">): FleetView["joining"] {
  const joining = joins.summary();
  return joining && { ...joining, newest: formatTimestamp(joining.newest) };
}

export function fleetView(
  snapshot: Snapshot,
  {
    connections = new Map(),
    viewOf = siteView,
  }: Partial<Pick<SiteContext, "connections">> & { viewOf?: typeof siteView } = {},
): FleetView {
  const context = siteContext(snapshot, connections);
  const sites = snapshot.members.map((member) => viewOf(member, context));
  const images = runningImages(snapshot);
  return { ...viewAround(sites, snapshot, runView), ...(Object.keys(images).length > 0 && { images }) };
}

/**
 * The status needs less of each site and run than the fleet's view, and shares the rest with it.
 */
export function viewAround<
  Site extends Pick<SiteView, "id" | "state" | "findings"> & { bundles: readonly { state: string }[] },
>(sites: readonly Site[], snapshot: Snapshot, viewOfRun: typeof runView): Omit<FleetView, "sites"> & { sites: Site[] } {
  const { fleet, now, root, runs } = snapshot;
  const dependencies = dependencyViews(snapshot);
  const rollouts = rolloutViews(snapshot);
  const removed = new Set(rollouts.flatMap((rollout) => (rollout.removed ? rollout.name : [])));
  const crashes = crashViews(snapshot);
  const incidents = openIncidents(snapshot, sites);
  const facts = fleetFacts(
    snapshot,
    new Map(sites.map((site) => [site.id, healthOfState(shownState(site), site.bundles)])),
  );
  return {
    fleet,
    now: formatTimestamp(now),
    root: root?.number ?? 0,
    sites: sites.toSorted((a, b) => (a.id < b.id ? -1 : 1)),
    runs: currentRuns(runs).flatMap((seen) => (removed.has(seen.run.rollout) ? [] : viewOfRun(seen, facts))),
    rollouts: rollouts.filter(({ name }) => !removed.has(name)),
    findings: hubFindings(snapshot, rollouts),
    ...(crashes.length > 0 && { crashes }),
    dependencies,
    problems: dependencies.flatMap(({ name, state, message }) => (state === "failed" ? { code: name, message } : [])),
    ...pausesWithPlans(snapshot),
    ...(snapshot.restored !== undefined && { restored: snapshot.restored }),
    ...(incidents.length > 0 && { incidents }),
    ...justStarted(snapshot),
  };
}

/** Sites that were offline before the start are not awaited. */
function justStarted({ trouble, members, connected, now }: Snapshot): Pick<FleetView, "justStartedAt"> {
  const startedAt = trouble?.startedAt;
  if (startedAt === undefined || Math.abs(now - startedAt) >= OUTAGE_AFTER_MS) return {};
  const wasMissed = (site: Site): boolean => offlineSince(site) < (trouble?.stoppedAt ?? 0);
  const isAwaited = ({ id, site }: FleetMember): boolean =>
    connected?.has(id) === false && (site.missingSince ?? 0) > startedAt && !wasMissed(site);
  return [...expectedSites(members).values()].some(isAwaited) ? { justStartedAt: formatTimestamp(startedAt) } : {};
}

export function dependencyViews({ dependencies = [] }: Snapshot): DependencyView[] {
  return dependencies.map(({ name, state, message, untried }) => ({
    name,
    state,
    message,
    ...(untried && { untried }),
  }));
}

const READS_PUSH: ReadonlySet<DependencyName> = new Set(["database", "repository"]);

interface RunQuery {
  commit?: string | undefined;
  isWanted?: (run: AnyRun) => boolean;
  /** Only this many of the newest runs of each rollout are listed. */
  last?: number | undefined;
}

export function rolloutList(snapshot: Snapshot, { commit, isWanted = () => true, last }: RunQuery = {}): RolloutList {
  const wanted = allRuns(snapshot).filter(isWanted);
  const byRollout = [...Map.groupBy(wanted, ({ rollout }) => rollout).values()];
  const newest = new Set(last === undefined ? wanted : byRollout.flatMap((runs) => runs.slice(-last)));
  const unread = whyPushIsUnread(snapshot);
  const courses = courseViews(snapshot);
  return {
    // `rollout watch --version` and `--commit` fail if `refused` is set.
    rollouts: rolloutViews(snapshot).map((view) => ({
      ...view,
      refused: view.refused ?? whyNoRunOfFile(view, snapshot),
      course: courses.get(view.name),
      ignoredLane: ignoredLane(view.name, snapshot),
    })),
    runs: runViews(
      wanted.filter((run) => newest.has(run)),
      snapshot,
    ),
    ...(commit !== undefined && { commit: commitView(snapshot, commit) }),
    ...(unread !== undefined && { unread }),
  };
}

function ignoredLane(name: string, { rolloutFiles, runs }: Snapshot): string | undefined {
  const file = rolloutFiles?.get(name);
  if (file?.kind !== "read" || file.spec.lane === undefined) return undefined;
  const isInLane = runs.findLast(({ run }) => run.rollout === name)?.run.spec.lane === file.spec.lane;
  if (isInLane || (laneOf(file.spec) !== undefined && !file.isLaneEarly)) return undefined;
  const { version, lane, laneVersion = "the next version, because more than that file has changed" } = file.spec;
  return `The ${lane} lane in rollouts/${name}.yaml is for ${laneVersion}. To use it for ${version}, write \`laneVersion: ${version}\` there.`;
}

/** A refused site record is only a warning of the repository, and does not hold a push back. */
function whyPushIsUnread({ dependencies = [] }: Snapshot): string | undefined {
  const found = dependencies.find(({ name, state }) =>
    name === "root" ? state === "failed" || state === "warning" : state === "failed" && READS_PUSH.has(name),
  );
  return found && `${dependencyText(found.name).title}: ${found.message}`;
}

/** `commit` may be abbreviated. */
function commitView({ mainCommits, rolloutFiles }: Snapshot, commit: string): NonNullable<RolloutList["commit"]> {
  const index = mainCommits.findIndex(({ id }) => id.startsWith(commit));
  if (index === -1) return { read: false, changedSince: [], newest: mainCommits[0]?.id };
  const later = new Set(mainCommits.slice(0, index).map(({ id }) => id));
  const changed = [...(rolloutFiles ?? [])].filter(([, file]) => later.has(file.commit));
  return { read: true, changedSince: changed.map(([name]) => name) };
}

/** The runs must belong to this snapshot. */
export function runViews(runs: readonly AnyRun[], snapshot: Snapshot, fleet = fleetFacts(snapshot)): RunView[] {
  const whole = new Map(snapshot.runs.map((seen) => [seen.run, seen]));
  return runs.flatMap((run) => {
    if (!("sites" in run)) return archivedRunView(run, fleet);
    const seen = whole.get(run);
    return seen === undefined ? [] : runView(seen, fleet);
  });
}

export function eventView({ row, site, at, event }: StoredEvent, { versions, removals }: KnownVersions): EventView {
  const { number, kind, bundle = null, digest = null, code = null, object = null, words = null, who = null } = event;
  const version = digest === null ? null : (versions.get(digest) ?? null);
  return {
    row,
    site,
    number,
    at: event.at,
    storedAt: formatTimestamp(at),
    kind,
    bundle,
    digest,
    version,
    ...(removals.has(digest ?? "") && { removes: true }),
    code,
    object,
    words,
    who,
    ...(event.origin && { origin: event.origin }),
  };
}

/** Returns the runs that may still assign a version, and the last run of each rollout. */
function currentRuns(runs: readonly RunSnapshot[]): RunSnapshot[] {
  const last = lastRuns({ runs });
  return runs.filter(({ run }) => !isFinal(run) || last.get(run.rollout) === run);
}

export function rolloutViews(snapshot: Snapshot): RolloutView[] {
  const gone = removedBundles(snapshot);
  const newest = lastRuns(snapshot);
  return snapshot.rollouts
    .map(({ name, commit, sha256, version, refused, waitsFor }) => {
      const last = newest.get(name);
      const isOver = sha256 === null && (last === undefined || hasEnded(last));
      const isRemoved = isOver || (refused === null && gone.has(last?.target.bundle ?? ""));
      const standing = snapshot.standings?.find(({ rollout }) => rollout === name);
      const waiting = waitingVersions(snapshot).get(name);
      const file = snapshot.rolloutFiles?.get(name);
      const spec = file?.kind === "read" ? file.spec : last?.spec;
      // A person with a limited role may not see every rollout.
      const after =
        spec && precedingOf({ spec }).filter((other) => snapshot.rollouts.some((each) => each.name === other));
      return {
        name,
        commit,
        version,
        ...(spec && { bundle: spec.bundle, after }),
        deleted: sha256 === null,
        refused,
        ...(refused !== null && waitsFor !== undefined && { isWaiting: true as const }),
        ...(isRemoved && { removed: true }),
        waiting: waiting && waitingView(waiting),
        ...(standing ? standingView(standing, snapshot) : last && hasEnded(last) && endedStandingView(last)),
      };
    })
    .toSorted((a, b) => (a.name < b.name ? -1 : 1));
}
