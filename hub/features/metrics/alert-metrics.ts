import { metricsOf, type Sample } from "../../../shared/prometheus-text.ts";
import type { Snapshot } from "../../views/snapshot.ts";
import { subjectsOf } from "../alerts/next-alerts.ts";
import { problemsOf } from "../alerts/problems.ts";

/** Counts the sites for which the hub would alert, so that rules of Prometheus agree with it. */
export function alertMetrics(snapshot: Snapshot): string {
  const { now, trouble } = snapshot;
  const problems =
    trouble && problemsOf(snapshot, new Map(), { offline: trouble.offlineMs, stuck: trouble.stuckMs, backup: 0 });
  const due = (problems?.list ?? []).flatMap(({ kind, severity, gatherMs, faults: all, describe }) => {
    const faults = all.filter(({ since, afterMs }) => gatherMs > 0 && (since ?? now) + afterMs <= now);
    if (faults.length === 0) return [];
    const { cause = "", bundle = "" } = describe(faults);
    return { labels: { kind, cause, bundle, severity }, faults };
  });
  const samples = Array.from(
    Map.groupBy(due, ({ labels }) => JSON.stringify(labels)).values(),
    (same): Sample => [same[0]?.labels ?? {}, subjectsOf({ faults: same.flatMap(({ faults }) => faults) }).length],
  );
  return metricsOf("skerry_hub")("sites_past_limit", "gauge", "Sites whose trouble deserves an alert.", samples);
}
