import { existsSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Command } from "commander";
import { parseCanonicalJson } from "../../shared/contract/documents/canonical-json.ts";
import { ROOT_MAX_BYTES, type RootDocument, rootDocument } from "../../shared/contract/documents/root.ts";
import { SITE_MAX_BYTES, siteRecord } from "../../shared/contract/documents/site-record.ts";
import { validate } from "../../shared/contract/documents/validate.ts";
import { type Finding, findingLines } from "../../shared/finding.ts";
import { type OutputOption, outputOption, printAnswer } from "../../shared/output/option.ts";
import { checkClock, checkDisk } from "../../shared/process/check-machine.ts";
import type { AgentConfig } from "../config.ts";
import { hubAddress, hubWebAddresses } from "../hub-link/open-connection.ts";
import { joinAccess } from "../join/join-access.ts";
import { isJoining, type JoiningConfig, readSiteConfig } from "../join/read-config.ts";
import { openSiteConnector } from "../network/open-connector.ts";
import { fetchStatus, requestPull } from "../status/client.ts";
import type { Status } from "../status/status.ts";
import { readOnlySqliteStore } from "../store/sqlite.ts";
import { checkApiServer, checkCredentials, checkRights, checkStatus, hasPolled } from "./doctor-checks.ts";
import { checkFailover } from "./doctor-failover.ts";
import { checkImages } from "./doctor-images.ts";
import { checkHubConnections } from "./doctor-network.ts";
import { configOption } from "./options.ts";

const POLL_WAIT_MS = 30_000;

/** The exit code is 0 if all checks pass, and 1 if a person must act. */
export function doctorCommand(program: Command): Command {
  return program
    .command("doctor")
    .description("check what the agent needs, and say what to do about it")
    .addOption(configOption())
    .addOption(outputOption())
    .action(async (options: OutputOption & { config: string }) => {
      const findings = await examine(readSiteConfig(options.config));
      await printAnswer(options, findings, () => findingLines(findings));
      process.exitCode = findings.every(({ isOk }) => isOk) ? 0 : 1;
    });
}

async function examine(config: AgentConfig | JoiningConfig): Promise<Finding[]> {
  const known = isJoining(config) ? null : readKnown(config);
  const address = known === null ? undefined : hubAddress(config, known.root.hubs);
  const hubs = isJoining(config) ? [joinAccess(config)] : hubWebAddresses(address);
  const since = Date.now();
  const status = await statusAfterPoll(config.dataDir, since);
  const fix = "start it with `skerry-agent run`; in a cluster, see `kubectl -n skerry-system get pods`";
  return [
    await checkClock(config.clock.syncedFile),
    checkDisk(config.dataDir, "start the agent, which makes the folder, or correct `dataDir`"),
    checkCredentials(config),
    await checkApiServer(config),
    ...(known === null ? [] : [await checkRights(config, known.root, known.bundles)]),
    ...(isJoining(config) ? [] : await checkImages(config, status)),
    ...(await checkFailover(config.kube, process.env)),
    ...(await checkHubConnections(hubs, await openSiteConnector(config, process.env), status?.hub ?? null)),
    ...(status === null ? [{ check: "agent", isOk: false, message: "does not run", fix }] : checkStatus(status, since)),
  ];
}

/** The agent's last poll may be hours old, so the agent is asked to poll again. */
async function statusAfterPoll(dataDir: string, since: number): Promise<Status | null> {
  await requestPull(dataDir);
  const end = performance.now() + POLL_WAIT_MS;
  for (;;) {
    const status = await fetchStatus(dataDir);
    if (status === null || hasPolled(status, since) || performance.now() > end) return status;
    await sleep(200);
  }
}

/**
 * Reads the newest root and the site's bundles from disk. Returns null if the agent has none yet.
 */
function readKnown({ dataDir }: AgentConfig): { root: RootDocument; bundles: string[] } | null {
  const file = join(dataDir, "agent.db");
  if (!existsSync(file)) return null;
  const store = readOnlySqliteStore(file);
  try {
    const newest = store.roots().at(-1);
    const record = store.latestRecord();
    if (newest === undefined || record === null) return null;
    const root = validate(rootDocument, parseCanonicalJson(newest.body, "root", ROOT_MAX_BYTES), "root");
    const { body } = record.document;
    const { bundles } = validate(siteRecord, parseCanonicalJson(body, "site record", SITE_MAX_BYTES), "site record");
    return { root, bundles };
  } finally {
    store.close();
  }
}
