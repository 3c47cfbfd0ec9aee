import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import type { Clock, Log } from "../../shared/ports.ts";
import { VERSION } from "../../shared/version.ts";
import { adoptRequestDir, onRequestChange, readRequest } from "../features/adopt/request-files.ts";
import { holdFiles, releaseHold, writeHoldRequest } from "../features/hold/hold-files.ts";
import { socketPath } from "../status/client.ts";
import { newCounters } from "../status/counters.ts";
import { metricsText } from "../status/metrics.ts";
import { serveStatus } from "../status/server.ts";
import type { Status } from "../status/status.ts";
import type { Joining } from "./joining.ts";
import type { JoiningConfig } from "./read-config.ts";

/**
 * Serves the site page and the status of a machine that is not a site yet. Returns a function that
 * stops the server.
 */
export function serveJoining(config: JoiningConfig, joining: Joining, deps: { clock: Clock; log: Log }): () => void {
  const { page, dataDir } = config;
  const files = holdFiles(config);
  const since = formatTimestamp(deps.clock.now());
  const status = (): Status => joiningStatus(config, joining, since, deps.clock.now());
  const requestDir = adoptRequestDir(dataDir);
  const stopWatching = onRequestChange(requestDir, () => readRequest(requestDir) && joining.askNow());
  const stopServing = serveStatus(
    {
      ...deps,
      status,
      // The installer waits for readiness, and then tells the operator to accept the machine.
      isReady: () => joining.hasTried,
      metrics: () => metricsText(status(), newCounters(), { up: 0, down: 0 }),
      hold: (request) => writeHoldRequest(files, { by: "page", ...request }),
      release: () => releaseHold(files),
      pull: joining.askNow,
      visit: () =>
        joining.request === null
          ? { waitsFor: "the keys of the machine", atMostMs: 60_000 }
          : { visit: joining.request, status: status() },
    },
    { listen: page === "none" ? null : page.listen, socket: socketPath(dataDir) },
  );
  return () => {
    stopWatching();
    stopServing();
  };
}

function joiningStatus({ fleet, wanted }: JoiningConfig, joining: Joining, since: string, now: number): Status {
  const state = joining.status();
  return {
    fleet,
    site: wanted ?? state.hostname,
    agent: VERSION,
    at: formatTimestamp(now),
    running: { since, synced: true },
    joining: state,
    hub: null,
    root: null,
    record: null,
    head: null,
    retired: false,
    withheld: null,
    assignment: null,
    held: null,
    sources: [],
    sourcedAt: null,
    outbox: 0,
    bundles: [],
    refusals: [],
  };
}
