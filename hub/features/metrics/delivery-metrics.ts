import type { Sample } from "../../../shared/prometheus-text.ts";
import { recentDelivery } from "../../views/bundles/bundle-details.ts";
import type { Delivery } from "../../views/bundles/delivery.ts";
import { allRuns, type Snapshot } from "../../views/snapshot.ts";
import { metric } from "./fleet-metrics.ts";

/** Returns the four DORA metrics of each bundle. */
export function deliveryMetrics(snapshot: Snapshot): string {
  const bundles = new Set(allRuns(snapshot).map(({ target }) => target.bundle));
  const figures = [...bundles].map((bundle): [string, Delivery] => [bundle, recentDelivery(bundle, snapshot)]);
  const samples = (value: (delivery: Delivery) => number | null) =>
    figures.flatMap(([bundle, delivery]): Sample[] => {
      const figure = value(delivery);
      return figure === null ? [] : [[{ bundle }, figure]];
    });
  const seconds = (ms: number | null) => (ms === null ? null : ms / 1000);
  return [
    metric(
      "bundle_deployments",
      "gauge",
      "Completed runs of the last 30 days.",
      samples(({ deployments }) => deployments),
    ),
    metric(
      "bundle_lead_time_seconds",
      "gauge",
      "Median time from commit to completed run, in the last 30 days.",
      samples(({ leadTimeMs }) => seconds(leadTimeMs)),
    ),
    metric(
      "bundle_change_failure_ratio",
      "gauge",
      "Share of the runs that failed, in the last 30 days.",
      samples(({ failureRatio }) => failureRatio),
    ),
    metric(
      "bundle_restore_time_seconds",
      "gauge",
      "Median time from a failure until it was over, in the last 30 days.",
      samples(({ restoreTimeMs }) => seconds(restoreTimeMs)),
    ),
  ].join("");
}
