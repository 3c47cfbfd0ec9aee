import { type Verdict } from "../../../shared/contract/api/fleet.ts";
import { ROLLOUT_WARNINGS } from "../../../shared/contract/api/standing.ts";
import { SITE_OUTCOMES, type SiteOutcome } from "../../../shared/contract/documents/rollout.ts";
import { TRANSPORTS } from "../../../shared/contract/messages/site-network.ts";
import { metricsOf, type Sample } from "../../../shared/prometheus-text.ts";
import type { ProgressMap } from "../../rollout/model/progress-map.ts";
import { phaseSince } from "../../rollout/status/phase.ts";
import { judgeRun } from "../../rollout/status/reasons.ts";
import { versionNames } from "../../views/bundles/known-versions.ts";
import { standingView } from "../../views/runs/standing-view.ts";
import { allRuns, type RunSnapshot, type Snapshot } from "../../views/snapshot.ts";
import { crashMetrics } from "./crash-metrics.ts";
import { findingMetrics } from "./finding-metrics.ts";
import { increment } from "./increment.ts";
import { waitLabel } from "./wait-label.ts";

export const metric = metricsOf("skerry_hub");

/**
 * Returns the metrics of sites and rollouts. No label contains a site's name or a text that a site
 * can invent, because each new value would create a time series.
 */
export function fleetMetrics(snapshot: Snapshot): string {
  const last = [...new Map(snapshot.runs.map((each) => [each.run.rollout, each])).values()];
  return [
    ...findingMetrics(snapshot),
    metric("bundle_sites", "gauge", "Sites by the version that they run.", countVersions(snapshot)),
    ...crashMetrics(snapshot),
    ...networkMetrics(snapshot),
    ...rolloutMetrics(last),
    ...standingMetrics(snapshot),
  ].join("");
}

function networkMetrics({ members }: Snapshot): string[] {
  const counts = new Map<string, number>(TRANSPORTS.map((transport) => [transport, 0]));
  for (const { site, retired } of members) {
    if (retired) continue;
    const network = site.report?.body.network;
    if (network !== undefined) increment(counts, network.transport);
  }
  const transports = [...counts].map(([transport, count]): Sample => [{ transport }, count]);
  return [metric("sites_by_transport", "gauge", "Sites by the transport that they reported last.", transports)];
}

function standingMetrics(snapshot: Snapshot): string[] {
  const { standings = [] } = snapshot;
  const sites = new Set(standings.flatMap(({ behind }) => [...behind.keys()]));
  const reasons = standings.flatMap(({ rollout, behind }) => {
    const counts = new Map<string, number>();
    for (const { reason } of behind.values()) increment(counts, reason);
    return [...counts].map(([reason, count]): Sample => [{ rollout, reason }, count]);
  });
  const warnings = standings.flatMap((standing) => {
    const codes = new Set(standingView(standing, snapshot).warnings.map(({ code }) => code));
    return ROLLOUT_WARNINGS.map((code): Sample => [{ rollout: standing.rollout, code }, Number(codes.has(code))]);
  });
  return [
    metric("sites_behind", "gauge", "Sites that run neither the stable version nor the candidate.", [[{}, sites.size]]),
    metric("rollout_sites_behind", "gauge", "Sites that are behind in a rollout, by reason.", reasons),
    metric("rollout_warning", "gauge", "1 if a rollout has the warning with this code.", warnings),
  ];
}

/** `last` holds the last run of each rollout. */
function rolloutMetrics(last: readonly RunSnapshot[]): string[] {
  const phases = last.map(({ run: { rollout, target, phase } }): Sample => {
    const { bundle, version } = target;
    return [{ rollout, bundle, version, phase: phase.kind }, 1];
  });
  const waits = last.flatMap(({ run, heldBy }): Sample[] => {
    const reason = waitLabel(run.phase, heldBy);
    return reason === null ? [] : [[{ rollout: run.rollout, reason }, phaseSince(run) / 1000]];
  });
  const sites = last.flatMap(({ run }) => {
    const counts = countOutcomes(run.sites);
    return SITE_OUTCOMES.flatMap((outcome): Sample[] => {
      const count = counts.get(outcome);
      return count === undefined ? [] : [[{ rollout: run.rollout, outcome }, count]];
    });
  });
  const judged = (key: keyof Verdict): Sample[] =>
    last.map((seen) => [{ rollout: seen.run.rollout }, Number(judgeRun(seen)[key])]);
  const sinceHelp = "What the last run of a rollout waits for, and since when.";
  return [
    metric("rollout_phase", "gauge", "1 for the phase of the last run of each rollout.", phases),
    metric("rollout_waiting_since_timestamp_seconds", "gauge", sinceHelp, waits),
    metric("rollout_sites", "gauge", "Sites of the last run of a rollout by outcome.", sites),
    metric("rollout_failed", "gauge", "1 if the last run of a rollout has failed.", judged("hasFailed")),
    metric(
      "rollout_needs_person",
      "gauge",
      "1 if the last run of a rollout waits for a person.",
      judged("needsPerson"),
    ),
  ];
}

function countVersions(snapshot: Snapshot): Sample[] {
  const names = versionNames(snapshot);
  const known = new Set([...snapshot.bundles.keys(), ...allRuns(snapshot).map(({ target }) => target.bundle)]);
  const versions = new Map<string, Map<string, number>>();
  for (const { site } of snapshot.members) {
    for (const { bundle, digest } of site.report?.body.items ?? []) {
      if (!known.has(bundle)) continue;
      const counts = versions.get(bundle) ?? new Map<string, number>();
      increment(counts, names.get(digest) ?? "unknown");
      versions.set(bundle, counts);
    }
  }
  return [...versions].flatMap(([bundle, counts]) =>
    [...counts].map(([version, count]): Sample => [{ bundle, version }, count]),
  );
}

/** The progress of a run is immutable, so an unchanged run is counted only once. */
const counted = new WeakMap<ProgressMap, ReadonlyMap<SiteOutcome, number>>();

function countOutcomes(sites: ProgressMap): ReadonlyMap<SiteOutcome, number> {
  const known = counted.get(sites);
  if (known !== undefined) return known;
  const counts = new Map<SiteOutcome, number>();
  for (let index = 0; index < sites.size; index += 1) {
    increment(counts, sites.at(index).outcome);
  }
  counted.set(sites, counts);
  return counts;
}
