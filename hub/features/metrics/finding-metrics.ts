import { SITE_STATES } from "../../../shared/contract/api/finding.ts";
import { type Cause, FLEET_ROWS, SITE_ROWS } from "../../../shared/findings/causes.ts";
import { CRASH_CAUSES } from "../../../shared/findings/site-filter.ts";
import { groupOfSite, STATE_GROUPS } from "../../../shared/findings/state-groups.ts";
import { metricsOf, type Sample } from "../../../shared/prometheus-text.ts";
import { fleetContext } from "../../views/findings/detector.ts";
import { hubFindings } from "../../views/findings/hub-findings.ts";
import { type SiteFindings, siteFindings } from "../../views/findings/site-findings.ts";
import { untilSilence } from "../../views/findings/state-detectors.ts";
import { rolloutViews } from "../../views/fleet/fleet-view.ts";
import type { Snapshot } from "../../views/snapshot.ts";
import { CAUSE_LABELS, labelsOf, WARNING_LABELS } from "./cause-labels.ts";
import { increment } from "./increment.ts";

const metric = metricsOf("skerry_hub");

/** Counts the sites by their findings. A known value of a label has a series even if it is 0. */
export function findingMetrics(snapshot: Snapshot): string[] {
  const context = fleetContext(snapshot);
  const sites = snapshot.members.map((member) => siteFindings(member, context));
  const troubled = sites.filter(({ findings }) => findings.length > 0);
  const by = (label: string, values: readonly string[], counts: ReadonlyMap<string, number>): Sample[] =>
    values.map((value) => [{ [label]: value }, counts.get(value) ?? 0]);
  const having = (...causes: Cause[]): Sample[] => [
    [{}, troubled.filter(({ findings }) => findings.some(({ cause }) => causes.includes(cause))).length],
  ];
  const states = tally(sites, ({ state }) => [state]);
  const groups = tally(sites, (site) => [groupOfSite(site)]);
  const codesOf = ({ findings }: SiteFindings): string[] => labelsOf(untilSilence(findings), CAUSE_LABELS);
  const firstCauses = tally(troubled, (site) => codesOf(site).slice(0, 1));
  const warnings = tally(troubled, ({ findings }) => labelsOf(findings, WARNING_LABELS));
  const counts = tally(troubled, ({ findings }) => findings.map(({ cause }) => cause));
  for (const { cause } of hubFindings(snapshot, rolloutViews(snapshot))) increment(counts, cause);
  const findings = [...SITE_ROWS, ...FLEET_ROWS].map(
    ([cause, { severity }]): Sample => [{ cause, severity }, counts.get(cause) ?? 0],
  );
  return [
    metric("findings", "gauge", "Sites, runs and other subjects that have a finding, by its cause.", findings),
    metric("sites_by_state", "gauge", "Sites by the state that people see.", by("state", SITE_STATES, states)),
    metric("sites", "gauge", "Sites by the group of their state.", by("state", STATE_GROUPS, groups)),
    metric(
      "sites_not_healthy",
      "gauge",
      "Sites that are not healthy, by their first cause.",
      by("cause", Object.keys(CAUSE_LABELS), firstCauses),
    ),
    metric(
      "sites_with_cause",
      "gauge",
      "Sites that are not healthy, by each of their causes.",
      by("cause", Object.keys(CAUSE_LABELS), tally(troubled, codesOf)),
    ),
    metric("sites_unhealthy", "gauge", "Sites that count as unhealthy, for any cause.", [
      [{}, states.get("unhealthy") ?? 0],
    ]),
    metric(
      "sites_with_warning",
      "gauge",
      "Sites with a warning about their machines.",
      by("of", Object.keys(WARNING_LABELS), warnings),
    ),
    metric("sites_held", "gauge", "Sites where people hold updates back.", having("held", "held-at-site", "cloned")),
    metric("sites_suspended", "gauge", "Sites with a suspended bundle.", having("suspended")),
    metric("sites_withheld", "gauge", "Sites whose sources may withhold updates.", having("withheld")),
    metric("sites_crashing", "gauge", "Sites with a crash in the last day.", having(...CRASH_CAUSES)),
    metric("sites_reconnecting", "gauge", "Sites that reconnect all the time.", having("reconnecting")),
  ];
}

/** A site counts once for each different value that it has. */
function tally(sites: readonly SiteFindings[], valuesOf: (site: SiteFindings) => string[]): Map<string, number> {
  const counts = new Map<string, number>();
  for (const site of sites) for (const value of new Set(valuesOf(site))) increment(counts, value);
  return counts;
}
