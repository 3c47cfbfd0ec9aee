import { durationMs } from "../../shared/contract/documents/schema-types.ts";
import { countHealth } from "../../shared/texts/site-health.ts";
import { Alerts } from "../features/alerts/alerts.ts";
import type { AlertsConfig } from "../features/alerts/config.ts";
import { problemsOf } from "../features/alerts/problems.ts";
import { receiversOf } from "../features/alerts/receivers.ts";
import type { MetricsSources } from "../features/metrics/hub-metrics.ts";
import type { AlertState } from "../store/alert-state.ts";
import type { Writer } from "../store/store.ts";
import { fleetFacts } from "../views/runs/run-summary.ts";
import type { HubEnvironment } from "./environment.ts";

interface AlertParts {
  sources: MetricsSources;
  /** Until this resolves, the sources lack the runs, and the alerts about them would end. */
  started: Promise<void>;
  stored: AlertState;
  writer: Pick<Writer, "commit">;
  environment: HubEnvironment;
}

export async function startAlerts(
  config: AlertsConfig,
  { sources, started, stored, writer, environment }: AlertParts,
): Promise<Alerts> {
  const { read, counters, backupAt } = sources;
  const times = {
    offline: durationMs(config.offline),
    stuck: durationMs(config.stuck),
    backup: durationMs(config.backup),
  };
  const alerts = new Alerts({
    ...environment,
    fleet: read().fleet,
    page: config.page ?? null,
    stored,
    receivers: await receiversOf(config, { clock: environment.clock, proxy: process.env }),
    problems: async () => {
      await started;
      await backupAt();
      return problemsOf(read(), counters.lastRefusals, times);
    },
    current: () => {
      const { members, healthOf } = fleetFacts(read());
      return {
        health: countHealth(Array.from(members.keys(), healthOf)),
        nameOf: (subject) => members.get(subject)?.description?.displayName || subject,
      };
    },
    writer,
  });
  alerts.start();
  return alerts;
}
