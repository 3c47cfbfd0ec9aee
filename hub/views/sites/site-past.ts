/** This file says what a site ran during a period, who had approved that, and what was wrong. */

import { setImmediate } from "node:timers/promises";
import type { RanVersion, SitePast } from "../../../shared/contract/api/site-past.ts";
import { formatTimestamp, shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import { ownValue } from "../../../shared/own-value.ts";
import { commitsOf } from "../../fleet/commits.ts";
import type { FleetMember } from "../../fleet/site.ts";
import type { StoredEvent } from "../../store/store.ts";
import { authoredCommitOf } from "../bundles/authored-commits.ts";
import { versionsAndRemovals } from "../bundles/known-versions.ts";
import { distinctFaults } from "../findings/faults.ts";
import { overlaps, type Range } from "../fleet/timeline.ts";
import { allRuns, type HubPort, type Snapshot } from "../snapshot.ts";

const EVENTS_PER_READ = 1000;
const CHANGES: ReadonlySet<string> = new Set(["applying", "committed", "failed", "reverting", "reverted"]);

type Span = Pick<RanVersion, "bundle" | "digest" | "from" | "until" | "hasFailed" | "origin"> & {
  /** The hub had heard of the update at this time, which does not depend on the site's clock. */
  storedAt?: number | undefined;
};

export async function pastOfSite(hub: HubPort, member: FleetMember, range: Range): Promise<SitePast> {
  const { id: site } = member;
  const changes = Map.groupBy(await readChanges(hub, site), ({ event }) => event.bundle ?? "");
  const completeSince = await hub.eventsCompleteSince(site);
  const stored = await hub.faults({ ...range, site, withUsual: true });
  const snapshot = hub.read();
  const { versions, removals } = versionsAndRemovals(snapshot);
  const bundles = new Set([...changes.keys(), ...(member.site.report?.body.items.map(({ bundle }) => bundle) ?? [])]);
  // A version whose start is unknown is certain only for the time of which no event is missing.
  const isInRange = ({ from, until }: Span): boolean =>
    overlaps(
      { at: from === null ? (completeSince ?? 0) : Date.parse(from), until: until === null ? null : Date.parse(until) },
      range,
    );
  const faults = distinctFaults([
    ...(snapshot.trouble?.faults?.filter((each) => each.site === site) ?? []),
    ...stored.faults,
  ]);
  return {
    site,
    since: formatTimestamp(range.since),
    until: formatTimestamp(range.until),
    versions: [...bundles]
      .toSorted()
      .flatMap((bundle) => spansOf(bundle, changes.get(bundle) ?? [], member, completeSince !== null))
      .filter((span) => isInRange(span) && !removals.has(span.digest))
      .map((span) => withPeople(span, versions.get(span.digest) ?? null, member, snapshot)),
    faults: faults
      .filter(({ since, until }) => overlaps({ at: since, until }, range))
      .toSorted((a, b) => a.since - b.since)
      .map(({ cause, bundle, since, until }) => ({
        cause,
        bundle,
        from: formatTimestamp(since),
        until: until === null ? null : formatTimestamp(until),
      })),
    ...(completeSince !== null && completeSince > range.since && { completeSince: formatTimestamp(completeSince) }),
  };
}

/** Returns the events that change a version, oldest first. */
async function readChanges(hub: Pick<HubPort, "events">, site: string): Promise<StoredEvent[]> {
  const changes: StoredEvent[] = [];
  for (let before = Number.MAX_SAFE_INTEGER; ; await setImmediate()) {
    const rows = await hub.events({ site, before, limit: EVENTS_PER_READ });
    changes.push(...rows.filter(({ event }) => CHANGES.has(event.kind) && event.bundle && event.digest));
    if (rows.length < EVENTS_PER_READ) return changes.toReversed();
    before = rows.at(-1)?.row ?? 0;
  }
}

function spansOf(bundle: string, events: readonly StoredEvent[], { site }: FleetMember, lacksEvents: boolean): Span[] {
  const spans: Span[] = [];
  const begin = (digest: string, from: string | null, { origin = null, storedAt }: Partial<Span> = {}): void => {
    const last = spans.at(-1);
    if (last !== undefined) last.until = from;
    spans.push({ bundle, digest, from, until: null, hasFailed: false, origin, storedAt });
  };
  // The hub keeps a site's last commits even after it has deleted their events.
  const commits = commitsOf(site, bundle).map(({ digest }) => digest);
  const first = events.find(({ event }) => event.kind === "committed" || event.kind === "reverted")?.event;
  const earlier =
    first === undefined
      ? commits.at(-1)
      : first.kind === "reverted"
        ? first.digest
        : commits[commits.indexOf(first.digest ?? "") - 1];
  if (lacksEvents && events.length > 0 && earlier !== undefined) begin(earlier, null);
  for (const { at: storedAt, event } of events) {
    const [{ kind, digest = "", at, origin = null }, last] = [event, spans.at(-1)];
    if (kind === "applying") begin(digest, at, { origin, storedAt });
    else if (kind === "failed" || kind === "reverting") Object.assign(last ?? {}, { hasFailed: true });
    // After a rollback, the same people stand behind the version as before.
    else if (kind === "reverted" || last?.digest !== digest)
      begin(
        digest,
        at,
        spans.findLast((span) => span.digest === digest && !span.hasFailed),
      );
    else last.hasFailed = false;
  }
  const item = site.report?.body.items.find((each) => each.bundle === bundle);
  if (item !== undefined && item.digest !== spans.at(-1)?.digest && item.since >= (spans.at(-1)?.from ?? ""))
    begin(item.digest, item.since);
  return spans;
}

function withPeople(
  { storedAt, ...span }: Span,
  version: string | null,
  member: FleetMember,
  snapshot: Snapshot,
): RanVersion {
  const { bundle, digest } = span;
  const runs = allRuns(snapshot).filter(({ target }) => shortenDigest(target.digest) === digest);
  // Without the event, the site's assignment may still name the run.
  const id = span.origin === null && span.until === null ? ownValue(member.assigned, bundle)?.run : span.origin?.run;
  const run = runs.find((each) => each.id === id);
  const published = snapshot.bundles.get(bundle)?.get(version ?? "");
  const latest = storedAt ?? (span.from === null ? snapshot.now : Date.parse(span.from) + 1000);
  return {
    ...span,
    version,
    origin:
      span.origin ??
      (run === undefined
        ? null
        : { kind: run.reason === undefined ? "release" : "start", run: run.id, who: run.startedBy }),
    approvals:
      run?.approvals
        .filter(({ at }) => at <= latest)
        .map(({ who, reason, at }) => ({ who, reason, at: formatTimestamp(at) })) ?? null,
    signedBy: published?.kind === "accepted" ? [...published.publication.signedBy] : [],
    commit: authoredCommitOf(snapshot, bundle, version ?? "") ?? null,
  };
}
