import { ALL_REASONS } from "../../shared/contract/messages/crashes.ts";
import { REPORTED_STATES } from "../../shared/contract/messages/report.ts";
import { metricsOf, type Sample } from "../../shared/prometheus-text.ts";
import type { Counters } from "./counters.ts";
import type { Status } from "./status.ts";

const metric = metricsOf("skerry_agent");

/**
 * Each label has a fixed set of values, so the names of bundles and objects are not used as labels.
 */
export function metricsText(status: Status, counters: Counters, bytes: { up: number; down: number }): string {
  const { bundles, agent, held, hub, outbox, problem } = status;
  const byState = REPORTED_STATES.map(
    (state): Sample => [{ state }, bundles.filter((bundle) => bundle.state === state).length],
  );
  const requests = [...counters.requests].toSorted().map(([verb, count]): Sample => [{ verb }, count]);
  const lastSuccess = [...counters.lastSuccess].toSorted().map(([of, ms]): Sample => [{ of }, ms / 1000]);
  const problems = ["storage", "cycle"].map((of): Sample => [{ of }, problem?.kind === of ? 1 : 0]);
  const crashes = ALL_REASONS.map((reason): Sample => [{ reason }, counters.crashes.get(reason) ?? 0]);
  const traffic: Sample[] = [
    [{ direction: "down" }, bytes.down],
    [{ direction: "up" }, bytes.up],
  ];
  return [
    metric("build_info", "gauge", "Version of the agent.", [[{ version: agent }, 1]]),
    metric("bundles", "gauge", "Bundles by state.", byState),
    metric("held", "gauge", "1 while updates are on hold.", [[{}, held === null ? 0 : 1]]),
    metric("problem", "gauge", "1 while the disk cannot be written, or cycles fail.", problems),
    metric("hub_connected", "gauge", "1 while connected to the hub.", [[{}, hub?.connected === true ? 1 : 0]]),
    metric("outbox_events", "gauge", "Events that the hub has not confirmed.", [[{}, outbox]]),
    metric("cycles_total", "counter", "Successful reconcile cycles.", [[{}, counters.cycles]]),
    metric("cycle_duration_seconds_total", "counter", "Time spent in reconcile cycles.", [[{}, counters.cycleSeconds]]),
    metric("drift_healed_total", "counter", "Objects that were healed.", [[{}, counters.driftHealed]]),
    metric("crashes_total", "counter", "Crashes of the bundles' containers by reason.", crashes),
    metric("kube_requests_total", "counter", "Requests to the API server by verb.", requests),
    metric("link_bytes_total", "counter", "Bytes sent to and received from the hub.", traffic),
    metric(
      "last_success_timestamp_seconds",
      "gauge",
      "Last successful cycle, source poll and answer of the hub, by the site's clock.",
      lastSuccess,
    ),
  ].join("");
}
