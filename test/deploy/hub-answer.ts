import { HubCounters } from "../../hub/features/metrics/counters.ts";
import { hubMetrics } from "../../hub/features/metrics/hub-metrics.ts";
import { systemClock } from "../../shared/process/system-clock.ts";
import { NOW, runOf, seen, siteOf, snapshotOf } from "../hub/views/sample.ts";

/** What a hub answers Prometheus once everything has happened there. */
export async function hubAnswer(): Promise<string> {
  const milestones = { failed: NOW - 3000, completed: NOW - 2000 };
  const run = runOf({ "s-1": [0, "succeeded"] }, { begunAt: NOW - 4000, milestones });
  const counters = new HubCounters(systemClock);
  counters.repositoryReadAt = NOW;
  return hubMetrics({
    read: () => snapshotOf({ members: [siteOf("s-1")], runs: [seen(run)] }),
    connections: () => new Map(),
    counters,
    databaseSize: async () => 4096,
    backupAt: async () => NOW,
    certificateEndsAt: () => NOW,
  });
}
