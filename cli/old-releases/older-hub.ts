/** Hubs before 0.8.0 send no findings. This file makes them from what these hubs do send. */
import type { FleetView, SiteView } from "../../shared/api/fleet.ts";
import type { AnyFinding, Cause } from "../../shared/findings/causes.ts";
import { fleetFindings, upkeepFindings } from "../../shared/findings/fleet-findings.ts";
import { stateOf } from "../../shared/findings/site-state.ts";
import { ownValue } from "../../shared/own-value.ts";
import { hasWantedFailed } from "../../shared/texts/labels.ts";

/** `metrics` is the hub's Prometheus output, or empty if it has none. */
export function fleetWithFindings(fleet: FleetView, metrics: string): FleetView {
  const backupAt = timeOf(metrics, 'skerry_hub_last_success_timestamp_seconds{of="backup"}');
  const upkeep = {
    backupAt: metrics.includes("\nskerry_hub_backup_missing 1") ? null : (backupAt ?? undefined),
    certificateEndsAt: timeOf(metrics, "skerry_hub_certificate_expiry_timestamp_seconds"),
  };
  const findings = [...fleetFindings(fleet), ...upkeepFindings(upkeep, Date.parse(fleet.now))];
  return { ...fleet, findings, sites: fleet.sites.map(withFindings) };
}

/** Converts a metric from seconds to milliseconds. Returns null if the metric is missing. */
function timeOf(metrics: string, name: string): number | null {
  const line = metrics.split("\n").find((each) => each.startsWith(`${name} `));
  const seconds = Number(line?.slice(name.length + 1).split(" ")[0]);
  return line === undefined || Number.isNaN(seconds) ? null : seconds * 1000;
}

export function withFindings<Site extends SiteView>(site: Site): Site {
  if (site.findings !== undefined) return site;
  const found = site.condition === "retired" ? [{ cause: "retired" }] : [...problemsOf(site), ...remarksOf(site)];
  const findings = found.map((finding) => ({ ...finding, site: site.id }));
  return { ...site, findings, state: stateOf(findings, site.condition !== "empty") };
}

/** Hubs before 0.6.0 send only the first cause, and hubs before 0.3.0 only the condition. */
function problemsOf(site: SiteView): AnyFinding[] {
  const { condition, cause, causes, connection, bundles, offlineSince, lastHeard } = site;
  const message = bundles.find(({ waitingOn }) => waitingOn !== null)?.waitingOn ?? `is ${condition}`;
  const problems = (causes ?? [cause ?? { code: condition, message }]).flatMap(({ code, message: text }) => {
    const known = causeOf(code, site);
    return known === undefined ? [] : { cause: known, message: text };
  });
  const since = offlineSince ?? lastHeard ?? undefined;
  return connection === "offline" ? [...problems, { cause: "offline", since }] : problems;
}

function causeOf(code: string, { bundles }: SiteView): Cause | undefined {
  const isIn = (...states: string[]): boolean => bundles.some(({ state }) => states.includes(state));
  const failure = isIn("failed", "stuck", "reverting")
    ? "failed"
    : bundles.some(hasWantedFailed)
      ? "rolled-back"
      : "refused";
  const update = isIn("applying", "verifying") ? "updating" : "waiting";
  const causes: Readonly<Record<string, Cause>> = {
    cloned: "cloned",
    storage: "storage",
    cycle: "cycle",
    "not-reverted": "no-rollback",
    failed: failure,
    "no-report": "no-report",
    unknown: "no-report",
    missing: "missing",
    updating: update,
    moving: update,
    delayed: "delayed",
    objects: "unhealthy",
    unhealthy: "unhealthy",
    node: "node",
  };
  return ownValue(causes, code);
}

function remarksOf({ facts, held, heldSince, barred, suspended = [], behind = [], bundles }: SiteView): AnyFinding[] {
  const warnings = (facts?.warnings ?? []).filter(({ code }) => code !== "node");
  return [
    ...warnings.map(({ code, message }) => ({
      cause: code === "kubeCertificate" ? "kube-certificate" : code,
      message,
    })),
    ...(held === null ? [] : [{ cause: heldSince == null ? "held-at-site" : "held", words: held }]),
    ...(barred === null ? [] : [{ cause: "barred", words: barred }]),
    ...suspended.map((each) => ({ cause: "suspended", bundle: each.bundle, facts: each })),
    ...behind.map(({ reason, rollout, bundle, message, next }) => ({
      cause: `behind-${reason}`,
      rollout,
      bundle,
      message: next === null ? message : `${message}. ${next}`,
    })),
    ...bundles.flatMap(({ bundle, crashes }) =>
      crashes?.lastDay ? { cause: "crashed", bundle, facts: { count: crashes.lastDay } } : [],
    ),
  ];
}
