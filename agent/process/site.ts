import type { Clock, Journal, Log, Random } from "../../shared/ports.ts";
import type { Source } from "../../shared/source/source.ts";
import type { BackupStorage } from "../identity/site-backup.ts";
import type { BoxKey, ReportKey } from "../identity/site-keys.ts";
import type { Kube, Rights, Servers } from "../kube/kube.ts";
import type { SiteConnector } from "../network/site-connector.ts";
import type { LiveState } from "../observe/live-state.ts";
import type { Counters } from "../status/counters.ts";
import type { AgentStore } from "../store/store.ts";
import type { TrialState } from "../target/trial-state.ts";

/** An agent that can move between nodes pauses while it cannot renew the failover Lease. */
export interface Pause {
  /** Returns why the agent may not act at the moment, or null if it may. */
  pauseReason(): string | null;
  /** `listener` is called when a pause begins or ends. */
  onPauseChange(listener: () => void): void;
}

/** What the parts of an agent share. */
export interface Site {
  journal: Journal;
  log: Log;
  clock: Clock;
  random: Random;
  kernelSaysSynced(): Promise<boolean>;
  kube: Kube & Rights & Servers & { close(): void };
  counters: Counters;
  /** The backup of keys and version marks in the cluster. */
  storage: BackupStorage;
  /** Watches the Secret with the backup. */
  backupLive: LiveState;
  reportKey: ReportKey;
  boxKey: BoxKey;
  connector: SiteConnector;
  store: AgentStore;
  /** The sources are asked in this order. */
  sources: readonly Source[];
  trial: TrialState;
  /** This is set only if the agent can move between nodes. */
  failover?: Pause | null;
  /** This is set only for an agent in a Pod. */
  place?: { node: string; canMove: boolean };
  /** Opens a folder that is laid out as a mirror. */
  openSource(folder: string): Source;
}
