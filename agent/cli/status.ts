import { accessSync, constants, existsSync } from "node:fs";
import { join } from "node:path";
import type { Command } from "commander";
import { maxHoldMs } from "../../shared/contract/documents/bundle-manifest.ts";
import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../shared/errors.ts";
import { type OutputOption, outputOption, printAnswer } from "../../shared/output/option.ts";
import type { AgentConfig } from "../config.ts";
import { crashFile } from "../features/crashes/crash-file.ts";
import { holdFiles, readHoldRequests } from "../features/hold/hold-files.ts";
import { holdStatus } from "../features/hold/hold-tracker.ts";
import { updateHold } from "../features/hold/maintenance-hold.ts";
import { isJoining, type JoiningConfig, readSiteConfig } from "../join/read-config.ts";
import { buildStatus } from "../status/build-status.ts";
import { fetchPageStatus, fetchStatus } from "../status/client.ts";
import type { Status } from "../status/status.ts";
import { causeText, statusText } from "../status/text.ts";
import { readOnlySqliteStore } from "../store/sqlite.ts";
import type { FailureCause } from "../store/store.ts";
import { configOption } from "./options.ts";

/**
 * `skerry-agent status` asks the running agent, or reads its database. The exit code is 3 if no
 * agent runs.
 */
export function statusCommand(program: Command): Command {
  return program
    .command("status")
    .description("show what runs at this site, what should run, and why it does not")
    .addOption(configOption())
    .addOption(outputOption())
    .action(async (options: OutputOption & { config: string }) => {
      const config = readSiteConfig(options.config);
      const status =
        (await fetchStatus(config.dataDir)) ?? (await statusOfPage(config)) ?? statusOnDisk(config, Date.now());
      const causes = status.bundles.some(({ failed }) => failed.length > 0) ? causesOnDisk(config.dataDir) : [];
      const crashLogs = crashLogsOnDisk(config.dataDir);
      const text = () =>
        [
          statusText(status),
          ...causes.map((cause) => causeText(cause, "failure")),
          ...crashLogs.map((log) => causeText(log, "crash")),
        ].join("");
      const data = { ...status, causes, ...(crashLogs.length > 0 && { crashLogs }) };
      await printAnswer(options, data, () => [text().trimEnd()]);
      process.exitCode = status.running === null ? 3 : 0;
    });
}

/** On a read-only disk the agent runs without its socket, so only the status page answers. */
async function statusOfPage(config: AgentConfig | JoiningConfig): Promise<Status | null> {
  if (config.page === "none" || isJoining(config) || !isReadOnly(config.dataDir)) return null;
  const status = await fetchPageStatus(config.page.listen);
  return status?.fleet === config.fleet && status.site === config.site ? status : null;
}

function isReadOnly(folder: string): boolean {
  try {
    accessSync(folder, constants.W_OK);
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EROFS";
  }
}

/**
 * Failure causes can contain secrets, so they are not part of the status that the site page serves.
 */
function causesOnDisk(dataDir: string): (FailureCause & { bundle: string })[] {
  const store = readOnlySqliteStore(join(dataDir, "agent.db"));
  try {
    return store.bundleStates().flatMap(({ bundle, failed }) => {
      const cause = failed.at(-1)?.cause;
      return cause === undefined ? [] : [{ bundle, ...cause }];
    });
  } finally {
    store.close();
  }
}

/** The agent itself reports a file that it cannot read. */
function crashLogsOnDisk(dataDir: string): (FailureCause & { bundle: string; version: string })[] {
  const { bundles = {} } = crashFile(dataDir, { error: () => {} }).load() ?? {};
  return Object.entries(bundles).flatMap(([bundle, { log }]) =>
    log === undefined ? [] : [{ bundle, version: log.version, ...log.cause }],
  );
}

function statusOnDisk(config: AgentConfig | JoiningConfig, now: number): Status {
  const file = join(config.dataDir, "agent.db");
  if (isJoining(config) || !existsSync(file)) {
    throw new AppError("config", "no agent has run on this data folder", {
      where: config.dataDir,
      fix: "start one with `skerry-agent run`, or correct `dataDir` in the configuration",
    });
  }
  const store = readOnlySqliteStore(file);
  try {
    const held = updateHold(store.maintenanceHold(), readHoldRequests(holdFiles(config)), 0);
    const at = store.lastAckAt();
    const url = config.hub?.url ?? "address unknown";
    const hub = at === null ? null : { url, connected: false, heardAt: formatTimestamp(at) };
    return {
      ...buildStatus(config, store, null, now),
      hub,
      held: holdStatus(held, config.owner === undefined ? maxHoldMs({}) : Number.POSITIVE_INFINITY),
    };
  } finally {
    store.close();
  }
}
