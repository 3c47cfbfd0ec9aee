import type { HubConfig } from "../config.ts";
import { standbyMetrics } from "../features/metrics/hub-metrics.ts";
import { monitoringServer } from "../http/monitoring-server.ts";
import type { HubEnvironment } from "./environment.ts";
import { openGroup } from "./open-group.ts";
import { type RunningHub, runHub } from "./run-hub.ts";

/** Runs a hub whenever this process holds the lease, until `signal` is aborted. */
export async function runWithFailover(
  config: HubConfig,
  environment: HubEnvironment,
  signal: AbortSignal,
): Promise<void> {
  const { log } = environment;
  const stopped = new Promise<void>((resolve) => signal.addEventListener("abort", () => resolve(), { once: true }));
  let leader: RunningHub | null = null;
  let hasLed = false;
  const group = await openGroup(config, environment);
  const monitoring =
    config.monitoring &&
    (await monitoringServer({
      ...config.monitoring,
      isLeading: () => leader?.isReady() === true,
      hasStarted: () => hasLed || group.isPrepared,
      metrics: () => leader?.metrics() ?? standbyMetrics(),
      log,
    }));
  if (monitoring !== undefined) log.info({ monitoring: monitoring.url }, "serving probes and metrics");
  try {
    while (!signal.aborted) {
      const hub = await runHub(config, environment, signal, group);
      if (hub === null) return;
      leader = hub;
      hasLed = true;
      const { url: http, httpsUrl: https, mqttUrl: mqtt } = hub;
      log.info(
        { ...(http !== https && { http }), ...(https && { https }), ...(mqtt && { mqtt }), pid: process.pid },
        "ready",
      );
      await Promise.race([stopped, hub.lost]);
      leader = null;
      if (!signal.aborted) log.warn({}, "this hub no longer leads: it closes its ports and stands by");
      await hub.stop();
    }
  } finally {
    await group.stop({ isOnPurpose: signal.aborted });
    await monitoring?.stop();
  }
}
