import {
  DEPENDENCIES,
  DEPENDENCY_STATES,
  type DependencyName,
  type DependencyState,
} from "../../../shared/contract/api/dependencies.ts";
import { histogramText, type Sample } from "../../../shared/prometheus-text.ts";
import { VERSION } from "../../../shared/version.ts";
import type { Snapshot } from "../../views/snapshot.ts";
import { alertMetrics } from "./alert-metrics.ts";
import type { HubCounters } from "./counters.ts";
import { deliveryMetrics } from "./delivery-metrics.ts";
import { fleetMetrics, metric } from "./fleet-metrics.ts";
import { processMetrics } from "./process-metrics.ts";

export interface MetricsSources {
  read(): Snapshot;
  /** Returns the sites that are connected to this hub. */
  connections(): ReadonlyMap<string, unknown>;
  counters: HubCounters;
  /**
   * Returns the size in bytes, including data that is not in the main file yet. The result is null
   * for a database on a server.
   */
  databaseSize(): Promise<number | null>;
  /**
   * Returns the wall-clock time of the last backup in ms. The result is null before the first
   * backup, and undefined if backups are made externally.
   */
  backupAt(): Promise<number | null | undefined>;
  /** Returns a wall-clock time in ms, or null without TLS. */
  certificateEndsAt(): number | null;
}

/** Returns the answer to a scrape, in the Prometheus text format. */
export async function hubMetrics(sources: MetricsSources): Promise<string> {
  const { read, connections, counters, databaseSize, backupAt, certificateEndsAt } = sources;
  const endsAt = certificateEndsAt();
  const size = await databaseSize();
  const backup = await backupAt();
  const snapshot = read();
  return [
    roleMetrics("leader"),
    dependencyMetrics(snapshot),
    fleetMetrics(snapshot),
    alertMetrics(snapshot),
    deliveryMetrics(snapshot),
    metric("restored", "gauge", "1 while the hub may have lost decisions, and waits for a person.", [
      [{}, snapshot.restored === undefined ? 0 : 1],
    ]),
    metric("connected_sites", "gauge", "Sites that are connected to this hub.", [[{}, connections().size]]),
    counterMetrics(counters),
    lastSuccess({ repository: counters.repositoryReadAt, backup: backup ?? null }),
    metric("backup_missing", "gauge", "1 until the first backup of the hub.", [[{}, backup === null ? 1 : 0]]),
    metric("database_size_bytes", "gauge", "Size of the hub's database.", size === null ? [] : [[{}, size]]),
    endsAt === null
      ? ""
      : metric("certificate_expiry_timestamp_seconds", "gauge", "When the hub's certificate ends.", [
          [{}, endsAt / 1000],
        ]),
    await processMetrics(),
  ].join("");
}

/** A standby reports nothing about the fleet, so that sums over all hubs count each site once. */
export async function standbyMetrics(): Promise<string> {
  return roleMetrics("standby") + (await processMetrics());
}

function roleMetrics(role: "leader" | "standby"): string {
  return [
    metric("build_info", "gauge", "Version of the hub.", [[{ version: VERSION }, 1]]),
    metric("leader", "gauge", "1 for the leader, and 0 for a standby.", [[{}, role === "leader" ? 1 : 0]]),
  ].join("");
}

function dependencyMetrics({ dependencies = [] }: Snapshot): string {
  const is = (of: DependencyName, state: DependencyState): number =>
    dependencies.some((each) => each.name === of && each.state === state) ? 1 : 0;
  const states = DEPENDENCIES.flatMap((of) => DEPENDENCY_STATES.map((state): Sample => [{ of, state }, is(of, state)]));
  const failed = DEPENDENCIES.map((of): Sample => [{ of }, is(of, "failed")]);
  return [
    metric("dependency_state", "gauge", "1 for the state of each dependency of the hub.", states),
    metric("problem", "gauge", "1 while a dependency of the hub has failed.", failed),
  ].join("");
}

function counterMetrics({ messages, unstored, ingest, commits, failedCommits, refusals }: HubCounters) {
  const kinds = [...messages].toSorted().map(([kind, count]): Sample => [{ kind: kind.replace("up/", "") }, count]);
  const refused = Object.entries(refusals).flatMap(([by, codes]) =>
    [...codes].toSorted().map(([code, count]): Sample => [{ by, code }, count]),
  );
  return [
    metric("messages_total", "counter", "Messages of sites that the hub has stored.", kinds),
    metric("messages_unstored_total", "counter", "Messages that sites must send again.", [[{}, unstored]]),
    histogramText("skerry_hub_ingest_duration_seconds", "From the arrival of a message until it is stored.", ingest),
    histogramText("skerry_hub_commit_duration_seconds", "Duration of a transaction of the database.", commits),
    metric("commits_failed_total", "counter", "Transactions that failed.", [[{}, failedCommits]]),
    metric("refusals_total", "counter", "Refused content and messages by code, repeated ones once a minute.", refused),
  ].join("");
}

function lastSuccess(times: Readonly<Record<string, number | null>>): string {
  const samples = Object.entries(times).flatMap(([of, at]): Sample[] => (at === null ? [] : [[{ of }, at / 1000]]));
  const help = "Last successful look at the fleet repository, and last backup.";
  return metric("last_success_timestamp_seconds", "gauge", help, samples);
}
