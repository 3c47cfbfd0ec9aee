import { randomBytes } from "node:crypto";
import { existsSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { Option } from "commander";
import { siteAuthorization } from "../shared/crypto/site-login.ts";
import { AppError, messageOf } from "../shared/errors.ts";
import { useClusterDns } from "../shared/http/cluster-dns.ts";
import { DEPLOYMENT_VARIABLE } from "../shared/kubernetes/agent-deployment.ts";
import { COPY_FOLDER, FAILOVER_VARIABLE } from "../shared/kubernetes/agent-failover.ts";
import { type Log, noJournal } from "../shared/ports.ts";
import { kernelSaysSynced } from "../shared/process/clock-sync.ts";
import { runDaemon } from "../shared/process/daemon.ts";
import { stdoutLog } from "../shared/process/stdout-log.ts";
import { systemClock } from "../shared/process/system-clock.ts";
import { directorySource } from "../shared/source/directory.ts";
import { parseRoot } from "../shared/verify/root.ts";
import { VERSION } from "../shared/version.ts";
import type { AgentConfig } from "./config.ts";
import type { Failover, FailoverDeps } from "./features/failover/open-failover.ts";
import { runAsLeader } from "./features/upgrade/run-as-leader.ts";
import { hubAddress, hubWebAddresses } from "./hub-link/open-connection.ts";
import { BACKUP_SELECTION, kubeBackup } from "./identity/kube-backup.ts";
import { BOX_KEY, openSiteKey, REPORT_KEY } from "./identity/site-keys.ts";
import { Joining } from "./join/joining.ts";
import { readMachine } from "./join/machine.ts";
import { isJoining, type JoiningConfig, readSiteConfig } from "./join/read-config.ts";
import { serveJoining } from "./join/serve-joining.ts";
import { withCircuitBreaker } from "./kube/circuit-breaker.ts";
import { connect } from "./kube/connect.ts";
import { openSiteConnector } from "./network/open-connector.ts";
import { newFingerprinter } from "./observe/fingerprint.ts";
import { LiveState } from "./observe/live-state.ts";
import { Agent } from "./process/agent.ts";
import type { Site } from "./process/site.ts";
import type { HubMirrorOptions } from "./sources/open-hub-mirror.ts";
import { openSources } from "./sources/open-sources.ts";
import { countRequests, newCounters } from "./status/counters.ts";
import { openStore } from "./store/open-store.ts";
import { newTrialState, type TrialState } from "./target/trial-state.ts";

/** `gitChild` is the path of the script for the Git child process. */
export type AgentDeps = Pick<Site, "journal" | "log" | "clock" | "random" | "kernelSaysSynced" | "place"> & {
  gitChild: string;
  /** This is set only if a bundle can upgrade the agent. */
  trial?: TrialState;
  /** This is set only if the agent can move between nodes. */
  failover?: Failover | null;
  /**
   * This is called when the database turns out to be damaged. The next start of the agent replaces
   * the database.
   */
  onDamage?(error: unknown): void;
};

/** Runs an agent until `stop` is called. Throws `AppError` if the agent cannot start. */
export async function runAgent(config: AgentConfig, deps: AgentDeps): Promise<Agent> {
  let agent: Agent | null = null;
  const site = await openSite(config, deps, {
    onBackupChange: () => agent?.syncBackup(),
    onUntrusted: (url) => agent?.hub.fetchRoots(url),
    askForFile: (url, request) => agent?.hub.askForFile(url, request),
  });
  agent = new Agent(config, site);
  await agent.start();
  return agent;
}

/**
 * Joins the fleet first if the machine is not a site yet. `ended` rejects when the agent must be
 * restarted.
 */
export async function startAgent(
  config: AgentConfig | JoiningConfig,
  deps: AgentDeps,
): Promise<{ stop(): Promise<void>; ended: Promise<void> }> {
  const { promise: damaged, resolve: onDamage } = Promise.withResolvers<unknown>();
  const all = { ...deps, onDamage };
  const running: { stop(): Promise<void>; ended?: Promise<void> } = await (isJoining(config)
    ? joinAndRun(config, all)
    : runAgent(config, all));
  const untilDamaged = async (): Promise<void> => {
    await running.ended;
    const cause = await damaged;
    throw new AppError("storage", messageOf(cause), {
      where: config.dataDir,
      fix: "check the disk; at its next start, the agent builds a new database",
    });
  };
  return { stop: () => running.stop(), ended: untilDamaged() };
}

/**
 * Asks the hub to become a site, and then runs as that site. Throws the same errors as `runAgent`.
 */
async function joinAndRun(
  config: JoiningConfig,
  deps: AgentDeps,
): Promise<{ stop(): Promise<void>; ended: Promise<void> }> {
  const { journal, log, clock } = deps;
  const { dataDir } = config;
  mkdirSync(dataDir, { recursive: true });
  const kube = await connect(config.kube);
  const openSiteStore = () => openStore(join(dataDir, "agent.db"), journal, log, clock);
  const joining = new Joining(config, {
    ...deps,
    kube,
    connector: await openSiteConnector(config, process.env),
    machine: readMachine,
    openStore: openSiteStore,
    openSource: directorySource,
  });
  const stopServing = serveJoining(config, joining, deps);
  let agent: Agent | null = null;
  const ended = joining.run().then(async (joined) => {
    stopServing();
    kube.close();
    if (joined !== null) agent = await runAgent(joined, deps);
  });
  const stop = async () => {
    joining.stop();
    await ended;
    await agent?.stop();
  };
  return { stop, ended };
}

interface SiteEvents extends Pick<HubMirrorOptions, "onUntrusted" | "askForFile"> {
  onBackupChange(): void;
}

/** Connects to the cluster and opens the keys, the database and the sources of the site. */
async function openSite(config: AgentConfig, deps: AgentDeps, events: SiteEvents): Promise<Site> {
  const { fleet, site, dataDir } = config;
  const { clock, journal, log } = deps;
  mkdirSync(dataDir, { recursive: true });
  const connector = await openSiteConnector(config, process.env);
  const counters = newCounters();
  const client = countRequests(await connect(config.kube), counters);
  const kube = withCircuitBreaker(deps.failover?.guard(client) ?? client, deps);
  const backupLive = new LiveState({
    ...deps,
    kube,
    onChange: events.onBackupChange,
    fingerprint: newFingerprinter(randomBytes(32)),
    selection: BACKUP_SELECTION,
  });
  const storage = kubeBackup({ fleet, site }, { kube, live: backupLive });
  const reportKey = await openSiteKey(REPORT_KEY, join(dataDir, "report.key"), storage, deps);
  const boxKey = await openSiteKey(BOX_KEY, join(dataDir, "box.key"), storage, deps);
  const store = openStore(join(dataDir, "agent.db"), journal, log, clock, deps.onDamage);
  const sources = openSources(config, deps.gitChild, {
    hubs: () => {
      const newest = store.roots().at(-1);
      return newest === undefined ? [] : hubWebAddresses(hubAddress(config, parseRoot(newest).document.hubs));
    },
    onUntrusted: events.onUntrusted,
    askForFile: (url, request) => events.askForFile?.(url, request),
    login: (nonce, host) => siteAuthorization({ fleet, site, host, nonce }, reportKey.key),
    connector,
  });
  const { trial = newTrialState(null) } = deps;
  const shared = { ...deps, counters, kube, backupLive, storage, reportKey, boxKey, store, sources, trial };
  return { ...shared, connector, openSource: directorySource };
}

function ownNode(): string {
  return process.env["SKERRY_NODE"] ?? "unknown";
}

/**
 * The folder of the copy also shows that failover is set up, because the Deployment of an older
 * version lacks the environment variable.
 */
async function failoverOf(
  config: AgentConfig | JoiningConfig,
  log: Log,
  onWait: FailoverDeps["onWait"],
): Promise<Failover | null> {
  if (process.env[FAILOVER_VARIABLE] === undefined && !existsSync(join(config.dataDir, COPY_FOLDER))) return null;
  const { openFailover } = await import("./features/failover/open-failover.ts");
  const onLost = (reason: string): void => {
    log.error({ words: reason }, "another node may act now; this agent ends");
    process.exit(1);
  };
  return await openFailover(config, { clock: systemClock, log, node: ownNode(), onWait, onLost });
}

export async function main(): Promise<void> {
  useClusterDns();
  const gitChild = fileURLToPath(new URL("skerry-git.js", import.meta.url));
  const deps = { journal: noJournal, clock: systemClock, random: Math.random, gitChild, kernelSaysSynced };
  const start = (config: AgentConfig, log: Log) => runAgent(config, { ...deps, log });
  await runDaemon({
    name: "skerry-agent",
    description: "installs signed bundles in one Kubernetes cluster, and keeps them as they are signed",
    version: VERSION,
    readConfig: readSiteConfig,
    setUp: {
      options: [
        new Option("--join <file>", "instead of --config: join with this file, and keep the agent's files next to it"),
        new Option("--context <name>", "with --join: the kubeconfig's context of a cluster that has no agent"),
        new Option("--kubeconfig <file>", "with --join: the file with that context (default: that of k3s or kubectl)"),
      ],
      write: async (options) => (await import("./cli/set-up-outside.ts")).setUpOutside(options),
    },
    // The other commands would stay in the memory of a running agent.
    commands: process.argv[2] === "run" ? [] : (await import("./cli/commands.ts")).commandsOf(start),
    start: async (config) => {
      const log = stdoutLog("skerry-agent", config.log);
      const own = process.env[DEPLOYMENT_VARIABLE];
      if (own === undefined) return startAgent(config, { ...deps, log });
      return runAsLeader(config, {
        own,
        clock: systemClock,
        log,
        kube: await connect(config.kube, { timeoutMs: 10_000, maxBodyBytes: 1024 * 1024 }),
        openSite: (copy) => openSite(copy, { ...deps, log }, { onBackupChange() {}, onUntrusted() {} }),
        openFailover: (onWait) => failoverOf(config, log, onWait),
        run: (trial, failover) =>
          startAgent(config, { ...deps, log, trial, failover, place: { node: ownNode(), canMove: failover !== null } }),
        exit: () => process.exit(0),
        onTerminate: (run) => {
          process.once("SIGTERM", run);
          return () => process.off("SIGTERM", run);
        },
      });
    },
  });
}
