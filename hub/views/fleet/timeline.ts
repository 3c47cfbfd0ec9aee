/** This file puts the fleet's incidents and releases, and its coming waves, on one timeline. */

import type { TimelineEntry, TimelineKind, TimelineView } from "../../../shared/contract/api/timeline.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { causeName } from "../../../shared/findings/compare-sites.ts";
import { waitText } from "../../../shared/texts/forecast-text.ts";
import { formatCount, releaseName } from "../../../shared/texts/labels.ts";
import { afterFreezes } from "../../../shared/waves/start-times.ts";
import type { Fault } from "../../fleet/trouble-times.ts";
import type { AnyRun } from "../../rollout/model/archived-run.ts";
import { isRollbackRun, keepsVersions } from "../../rollout/model/purpose.ts";
import { phaseSince } from "../../rollout/status/phase.ts";
import { authoredCommitOf } from "../bundles/authored-commits.ts";
import { runsInAccounts } from "../bundles/version-accounts.ts";
import { causeKey, distinctFaults } from "../findings/faults.ts";
import { expectedSites, INCIDENT_MS, type Incident, incidentsBeganAt, incidentsOf } from "../findings/incidents.ts";
import { runSchedules } from "../runs/run-schedules.ts";
import { nextOpening } from "../runs/window-openings.ts";
import { type HubPort, type Snapshot } from "../snapshot.ts";

const HOUR_MS = 3_600_000;
const FIRST_SITES = 4;

/** Both times are in ms. */
export interface Range {
  since: number;
  until: number;
}

type Entry = Omit<TimelineEntry, "kind" | "at" | "until"> & { kind: TimelineKind; at: number; until?: number | null };

/** Incidents alone cost much less than the whole timeline. */
export async function timeline(
  hub: Pick<HubPort, "faults">,
  snapshot: Snapshot,
  { only, ...range }: Range & { only?: "incident" | undefined },
): Promise<TimelineView> {
  const { now, members, freezes = [] } = snapshot;
  const { faults, completeSince } = await readFaults(hub, snapshot, range);
  const entries: Entry[] = [
    ...(range.since > now ? [] : troubleEntries(faults, snapshot, range)),
    ...(range.since > now || only ? [] : releaseEntries(snapshot, range)),
    ...(range.until > now && !only ? comingEntries(snapshot) : []),
    ...freezes.map(
      ({ from, until, who, reason }): Entry => ({
        kind: "freeze",
        at: from,
        until,
        severity: "notice",
        title: "Freeze",
        detail: `${who}: ${reason}`,
      }),
    ),
  ];
  const shown = entries.filter((entry) => overlaps(entry, range) && (only ?? entry.kind) === entry.kind);
  const mentioned = new Set(shown.flatMap(({ sites }) => sites?.first ?? []));
  return {
    now: formatTimestamp(now),
    since: formatTimestamp(range.since),
    until: formatTimestamp(range.until),
    entries: shown
      .toSorted((a, b) => a.at - b.at)
      .map(({ kind, at, until, ...entry }) => ({
        kind,
        at: formatTimestamp(at),
        ...(until !== undefined && { until: until === null ? null : formatTimestamp(until) }),
        ...entry,
      })),
    names: Object.fromEntries(
      members.flatMap(({ id, description }) =>
        mentioned.has(id) && description?.displayName ? [[id, description.displayName]] : [],
      ),
    ),
    ...(completeSince > range.since && { completeSince: formatTimestamp(completeSince) }),
  };
}

export function overlaps({ at, until = at }: Pick<Entry, "at" | "until">, range: Range): boolean {
  return at <= range.until && (until === null || until >= range.since);
}

/** An incident at the edge of the range also has faults outside of it. */
async function readFaults(hub: Pick<HubPort, "faults">, { trouble, members }: Snapshot, range: Range) {
  const read = async (since: number) => {
    const { faults, completeSince } = await hub.faults({ since, until: range.until + HOUR_MS });
    return { faults: distinctFaults([...(trouble?.faults ?? []), ...faults]), completeSince };
  };
  const since = range.since - 12 * HOUR_MS;
  const near = await read(since);
  const began = incidentsBeganAt(near.faults, since, members.length);
  return began < since ? read(began) : near;
}

function troubleEntries(faults: readonly Fault[], { members, now }: Snapshot, range: Range): Entry[] {
  const sites = expectedSites(members);
  const incidents = incidentsOf(
    faults.filter(({ since }) => range.since - since < INCIDENT_MS),
    sites,
  );
  const told = new Set(incidents.flatMap((incident) => incident.faults));
  // Old trouble that merely goes on is not something that has happened.
  const others = faults
    .filter((fault) => !told.has(fault) && !fault.isUsual && sites.has(fault.site))
    .filter(({ since, until }) => (until ?? now) - since >= HOUR_MS && overlaps({ at: since }, range));
  // In a long range, each day gets its own entries.
  const dayOf = ({ since }: Fault): number => Math.floor((since - range.since) / (24 * HOUR_MS));
  const groups = Map.groupBy(
    others,
    (fault) => `${causeKey(fault)} ${fault.isLate} ${fault.until === null} ${dayOf(fault)}`,
  );
  return [...incidents.map(incidentEntry), ...Array.from(groups.values(), faultsEntry)];
}

function incidentEntry({ since, until, faults, label }: Incident): Entry {
  const left = faults.filter((fault) => fault.until === null).length;
  const details = [
    ...(label === undefined ? [] : [`at ${label}`]),
    ...(left === 0 || left === faults.length ? [] : [`${formatCount(left, "site")} not recovered`]),
  ];
  const about = aboutFaults(faults);
  return {
    kind: "incident",
    at: since,
    until,
    severity: until === null ? "error" : "warning",
    ...about,
    title: areLate(faults) ? about.title : `${about.title}${about.cause === "offline" ? " together" : " at once"}`,
    detail: details.join("; ") || undefined,
    label,
  };
}

/** Several faults that have nothing to do with each other have no common length. */
function faultsEntry(faults: readonly Fault[]): Entry {
  const { since, until } = faults.reduce((first, fault) => (fault.since < first.since ? fault : first));
  const detail = `each for an hour or more, and ${until === null ? "not recovered" : "recovered since"}`;
  return {
    kind: "faults",
    at: since,
    severity: "notice",
    ...aboutFaults(faults),
    ...(faults.length === 1 ? { until } : { detail }),
  };
}

function aboutFaults(faults: readonly Fault[]): Pick<Entry, "title" | "cause" | "bundle" | "sites"> {
  const { cause, bundle } = faults[0] as Fault;
  const ids = [...new Set(faults.map(({ site }) => site))].toSorted();
  const sites = formatCount(ids.length, "site");
  const titles: Readonly<Record<string, string>> = {
    offline: `${sites} ${areLate(faults) ? "did not come back at the usual time" : "went offline"}`,
    unhealthy: `${bundle} became unhealthy at ${sites}`,
  };
  const title = titles[cause] ?? `${sites} reported "${causeName({ cause, bundle })}"`;
  return { title, cause, bundle, sites: { count: ids.length, first: ids.slice(0, FIRST_SITES) } };
}

function areLate(faults: readonly Fault[]): boolean {
  return 2 * faults.filter(({ isLate }) => isLate).length > faults.length;
}

/** A revert may come long after a run has completed, so it has an entry of its own. */
function releaseEntries(snapshot: Snapshot, range: Range): Entry[] {
  return runsInAccounts(snapshot).flatMap((run): Entry[] => {
    const { begunAt, stage, revert, abort, superseded, target, phase } = run;
    const end = stage.kind === "completed" ? stage : (revert ?? abort ?? superseded);
    const [span, entries] = [{ at: begunAt ?? run.startedAt, until: end?.at ?? null }, [] as Entry[]];
    const isPaused = end === undefined && phase.kind === "paused";
    if (stage.kind !== "planned" && overlaps(span, range)) {
      const result = stage.kind === "completed" ? "completed" : revert ? "stopped" : phase.kind;
      const severity = result === "paused" || result === "aborted" ? "warning" : "normal";
      const detail =
        keepsVersions(run) || isRollbackRun(run)
          ? undefined
          : authoredCommitOf(snapshot, target.bundle, target.version)?.subject;
      // A pause is much younger than its run, so each has its own entry.
      if (isPaused)
        entries.push({ kind: "release", at: span.at, severity: "normal", ...aboutRun(run, "started"), detail });
      const at = isPaused ? phaseSince(run) : span.at;
      entries.push({ kind: "release", ...span, at, severity, ...aboutRun(run, result), detail });
    }
    if (revert !== undefined) {
      const { at, because } = revert;
      const detail = because.kind === "person" ? `${because.who}: ${because.reason}` : undefined;
      entries.push({ kind: "release", at, severity: "warning", ...aboutRun(run, "reverted"), detail });
    }
    return entries;
  });
}

function comingEntries(snapshot: Snapshot): Entry[] {
  const { now, runs } = snapshot;
  const [scheduleOf, members] = [
    runSchedules(snapshot),
    new Map(snapshot.members.map((member) => [member.id, member])),
  ];
  return runs.flatMap((seen): Entry[] => {
    const { run, blockers = [] } = seen;
    const { waves = [], end = null, waitsFor } = scheduleOf(seen) ?? {};
    const coming = (kind: TimelineKind, at: number, what: string, detail?: string): Entry[] =>
      at > now ? [{ kind, at, severity: "normal", ...aboutRun(run, what), detail }] : [];
    const starts = waves.flatMap(({ name, sites, at }) => {
      const then = waitsFor?.wave === name ? `; then the run ${waitText(waitsFor)}` : "";
      return coming("wave", at, `wave "${name}" starts`, `${formatCount(sites, "site")}${then}`);
    });
    // Sites of a wave that has begun, or that has passed, may still wait for their window.
    const opensAt = Date.parse((blockers.length === 0 && nextOpening(run, members, now)) || "");
    const isTold = starts.some(({ at }) => at === opensAt) || afterFreezes(snapshot.freezes ?? [], opensAt) !== opensAt;
    return [
      ...starts,
      ...(isTold ? [] : coming("wave", opensAt, "a window opens for waiting sites")),
      ...(end === null ? [] : coming("end", Date.parse(end), "can complete")),
    ];
  });
}

function aboutRun(run: AnyRun, what: string): Pick<Entry, "title" | "bundle" | "rollout" | "run"> {
  const { id, rollout, target } = run;
  const { bundle } = target;
  const name = keepsVersions(run) ? `new site records for ${bundle}` : releaseName(target);
  const place =
    rollout === bundle ? "" : ` in ${rollout.startsWith(`${bundle}-`) ? rollout.slice(bundle.length + 1) : rollout}`;
  return { title: `${name}${place}: ${what}`, bundle, rollout, run: id };
}
