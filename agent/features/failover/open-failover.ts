import { randomBytes } from "node:crypto";
import { existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { formatError } from "../../../shared/errors.ts";
import { watchFolder } from "../../../shared/files/watch-folder.ts";
import { writeDurably } from "../../../shared/files/write-durably.ts";
import { FAILOVER_LEASE } from "../../../shared/kubernetes/agent-failover.ts";
import { objectAt } from "../../../shared/kubernetes/kube-object.ts";
import { type Clock, type Log, noJournal } from "../../../shared/ports.ts";
import { sleep } from "../../../shared/process/sleep.ts";
import { SECRET } from "../../identity/backup-secret.ts";
import { connect, type KubeSettings } from "../../kube/connect.ts";
import { type Kube, KubeError } from "../../kube/kube.ts";
import type { Pause } from "../../process/site.ts";
import { openStore } from "../../store/open-store.ts";
import { openSnapshots } from "../../store/snapshot.ts";
import { FailoverLease } from "./failover-lease.ts";
import { holderName, nodeOf, VALID_MS } from "./lease-rules.ts";
import { LocalState } from "./local-state.ts";
import { StateKeeper } from "./state-keeper.ts";

/**
 * The timeout is short, so that several attempts fit in before the Lease expires, even if one of
 * the API servers is dead.
 */
const LEASE_LIMITS = { timeoutMs: 5_000, maxBodyBytes: 1024 * 1024 };
const STATE_LIMITS = { timeoutMs: 20_000, maxBodyBytes: 4 * 1024 * 1024 };
/**
 * On a new node, the agent waits this many seconds for the files of versions. Files that arrive
 * later are still taken.
 */
const COPY_SECONDS = 15;
const PAUSE_REASON = `the API server has not renewed the Lease ${FAILOVER_LEASE.name} for ${VALID_MS / 1000} s, so the agent changes nothing until it answers again`;

export interface FailoverDeps {
  clock: Clock;
  log: Log;
  node: string;
  /** This is called repeatedly while the agent waits. It may throw to give up. */
  onWait(message: string): Promise<void>;
  /** This callback must end the process at once. */
  onLost(reason: string): void;
}

export interface Failover extends Pause {
  /** Fences a client. Every client that changes the cluster must be wrapped with this method. */
  guard<K extends Kube>(kube: K): K;
  /** Call this after the agent has stopped. */
  release(): Promise<void>;
}

/**
 * Resolves when no agent acts on another node, and the data folder has the state of the site. The
 * caller must hold the lock of that folder. Throws `storage`.
 */
export async function openFailover(
  { dataDir, kube: settings }: { dataDir: string; kube: KubeSettings },
  deps: FailoverDeps,
): Promise<Failover> {
  const { clock, log, node, onWait } = deps;
  const own = holderName(node, folderId(dataDir));
  const [leaseKube, kube] = [await connect(settings, LEASE_LIMITS), await connect(settings, STATE_LIMITS)];
  let listener = (): void => {};
  const onChange = (): void => {
    if (lease.isHeld()) log.info({}, "the API server answers again, and no other agent has acted; this agent goes on");
    else log.error({ words: PAUSE_REASON }, "another node may act now; this agent pauses");
    listener();
  };
  const lease: FailoverLease = new FailoverLease({ ...deps, kube: leaseKube, own, onChange });
  await lease.acquire(onWait);

  const file = join(dataDir, "agent.db");
  // The store is opened first, because `openStore` replaces a damaged database.
  const store = openStore(file, noJournal, log, clock);
  const database = openSnapshots(file);
  const local = new LocalState(dataDir, database);
  const keeper = new StateKeeper({ kube, clock, log, own, lease, local });
  let predecessor: string | null = null;
  const beforeReplace = async (writer: string): Promise<void> => {
    predecessor = writer;
    await removeOldKeys(kube, dataDir);
  };
  for (let isDone = false; !isDone;) {
    try {
      await keeper.takeOver(beforeReplace);
      isDone = true;
    } catch (error) {
      if (!(error instanceof KubeError)) throw error;
      await onWait(`cannot use the state of the site in the cluster: ${formatError(error)}`);
      await sleep(clock, 1_000);
    }
  }
  // Each commit to the database changes a file of this folder, too.
  const stopWatching = watchFolder(
    dataDir,
    () => true,
    clock,
    () => keeper.onChange(),
  );
  for (let seconds = 0; keeper.takeCopies() > 0 && seconds < COPY_SECONDS; seconds += 1) await sleep(clock, 1_000);
  if (predecessor !== null && predecessor !== own) {
    const message = `the agent moved from node ${nodeOf(predecessor)} to node ${node}`;
    log.info({}, message);
    store.addEvents([{ at: formatTimestamp(clock.now()), kind: "started", words: message }]);
  }
  store.close();
  return {
    guard: (client) => keeper.guard(client),
    pauseReason: () => (lease.isHeld() ? null : PAUSE_REASON),
    onPauseChange: (next) => {
      listener = next;
    },
    release: async () => {
      stopWatching();
      await keeper.stop();
      await lease.release();
      for (const part of [leaseKube, kube, database]) part.close();
    },
  };
}

/**
 * Returns a random id of the data folder, so that a node with the same name and a new disk counts
 * as another holder.
 */
function folderId(dataDir: string): string {
  const file = join(dataDir, "folder-id");
  if (!existsSync(file)) writeDurably(file, randomBytes(8).toString("hex"));
  return readFileSync(file, "utf8");
}

/** This folder may have keys from before the site was accepted. The backup has the right keys. */
async function removeOldKeys(kube: Kube, dataDir: string): Promise<void> {
  const backup = objectAt((await kube.get(SECRET)) ?? {}, "data");
  for (const name of ["report.key", "box.key"]) if (name in backup) rmSync(join(dataDir, name), { force: true });
}
