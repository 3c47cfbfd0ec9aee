import { formatError } from "../../../shared/errors.ts";
import { STATE_SECRET } from "../../../shared/kubernetes/agent-failover.ts";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import type { Clock, Log } from "../../../shared/ports.ts";
import { type Kube, KubeError } from "../../kube/kube.ts";
import type { FailoverLease } from "./failover-lease.ts";
import { nodeOf } from "./lease-rules.ts";
import type { LocalState } from "./local-state.ts";
import { type SiteState, stateOf, stateSecret, writerOf } from "./state-secret.ts";

/** The interval of the comparisons while something is left to store or to copy. */
const TICK_MS = 2_000;
/** At rest, the comparisons only have to find a change that nobody has reported. */
const REST_MS = 60_000;
/**
 * Records are stored at most this often, because they change with each object of an update, and
 * small disks wear out.
 */
const RECORDS_EVERY_MS = 6_000;
/** The Secret is read again at this interval, because somebody may have deleted it. */
const CHECK_EVERY_MS = 300_000;
const APPLY = { manager: "skerry-failover", force: true, dryRun: false };

interface StateKeeperDeps {
  kube: Pick<Kube, "get" | "apply">;
  clock: Clock;
  log: Log;
  own: string;
  lease: Pick<FailoverLease, "isHeld" | "lose">;
  local: LocalState;
}

/**
 * Stores the state of the site in a Secret before the agent changes anything else in the cluster.
 */
export class StateKeeper {
  private readonly deps: StateKeeperDeps;
  /** The resource version of the Secret, or null if the Secret does not exist. */
  private version: string | null = null;
  private stored = { decisions: "", records: "" };
  private comparedAt = 0;
  private checkedAt = 0;
  private leftOut = "";
  private readonly failedCopies = new Set<string>();
  private writing: Promise<void> | null = null;
  /** This is true until all that has changed in the data folder is known to be in the Secret. */
  private hasChanged = true;
  private isAtRest = false;
  private cancelTick = (): void => {};
  private isStopped = false;

  constructor(deps: StateKeeperDeps) {
    this.deps = deps;
  }

  /**
   * Replaces the local state with the state in the cluster. If this data folder wrote that state,
   * the local state is at least as new and stays. The Secret is then written, so that a late write
   * of the previous agent fails.
   *
   * `beforeReplace` gets the name of the previous agent. Throws `KubeError`, and can then be called
   * again.
   */
  async takeOver(beforeReplace: (writer: string) => Promise<void>): Promise<void> {
    const { kube, own, local, clock } = this.deps;
    do {
      const secret = await kube.get(STATE_SECRET);
      this.version = versionOf(secret);
      const state = secret !== null && (writerOf(secret) !== own || local.isEmpty()) ? this.parse(secret) : null;
      if (secret !== null && state !== null) {
        await beforeReplace(writerOf(secret));
        local.replace(state, writerOf(secret) === own ? null : nodeOf(writerOf(secret)));
      }
    } while (!(await this.write()));
    local.findMissing();
    this.cancelTick = clock.after(TICK_MS, () => void this.tick());
  }

  /** Wraps `kube`, so that each change waits until the state is stored, and requires the Lease. */
  guard<K extends Kube>(kube: K): K {
    const guarded = async <T>(send: () => Promise<T>): Promise<T> => {
      await this.storeDecisions().catch((cause: unknown) => {
        throw retryableError(
          `cannot store the state in the Secret ${STATE_SECRET.name} first: ${formatError(cause)}`,
          cause,
        );
      });
      this.requireLease();
      return await send();
    };
    const methods: Pick<Kube, "apply" | "remove" | "setManagedFields"> = {
      apply: (object, options) =>
        options.dryRun ? kube.apply(object, options) : guarded(() => kube.apply(object, options)),
      remove: (ref, options) => guarded(() => kube.remove(ref, options)),
      setManagedFields: (of, ownership) => guarded(() => kube.setManagedFields(of, ownership)),
    };
    return Object.assign(Object.create(kube) as K, methods);
  }

  /**
   * Calls `LocalState.takeCopies`. A file that cannot be taken is tried again, but logged only
   * once.
   */
  takeCopies(): number {
    return this.deps.local.takeCopies((file, error) => {
      if (!this.failedCopies.has(file))
        this.deps.log.warn({ file, words: formatError(error) }, "cannot take a file from the copy on this node");
      this.failedCopies.add(file);
    });
  }

  /** Call this when the data folder has changed. */
  onChange(): void {
    this.hasChanged = true;
    if (this.isAtRest && !this.isStopped) void this.tick();
  }

  /** Writes the state one last time. */
  async stop(): Promise<void> {
    this.isStopped = true;
    this.cancelTick();
    await this.writing?.catch(() => {});
    await this.store().catch((error: unknown) => this.warn(error));
  }

  /**
   * A write in flight may contain an older state, so the hash is compared again after each write.
   */
  private async storeDecisions(): Promise<void> {
    while (this.stored.decisions !== this.deps.local.decisionsHash()) await this.store();
  }

  private async tick(): Promise<void> {
    const { clock, lease, local } = this.deps;
    this.cancelTick();
    this.isAtRest = false;
    try {
      this.takeCopies();
      if (lease.isHeld()) await this.storeWhatIsDue();
    } catch (error) {
      this.hasChanged = true;
      if (!this.isStopped) this.warn(error);
    }
    this.isAtRest = !this.hasChanged && local.isComplete();
    if (!this.isStopped) this.cancelTick = clock.after(this.isAtRest ? REST_MS : TICK_MS, () => void this.tick());
  }

  private async storeWhatIsDue(): Promise<void> {
    const { kube, clock, local } = this.deps;
    await this.storeDecisions();
    const now = clock.monotonic();
    if (now - this.comparedAt >= RECORDS_EVERY_MS) {
      this.comparedAt = now;
      this.hasChanged = false;
      if (this.stored.records !== local.recordsHash()) await this.store();
    }
    if (now - this.checkedAt >= CHECK_EVERY_MS) {
      if (versionOf(await kube.get(STATE_SECRET)) !== this.version) await this.store();
      this.checkedAt = now;
    }
  }

  private store(): Promise<void> {
    this.writing ??= this.writeOverOwn().finally(() => {
      this.writing = null;
    });
    return this.writing;
  }

  private async writeOverOwn(): Promise<void> {
    const { kube, own, lease } = this.deps;
    while (!(await this.write())) {
      const secret = await kube.get(STATE_SECRET);
      if (secret !== null && ![own, ""].includes(writerOf(secret)))
        lease.lose(`another agent has written the Secret ${STATE_SECRET.name}`);
      this.version = versionOf(secret);
    }
  }

  /** Returns false if the Secret has changed since it was read. */
  private async write(): Promise<boolean> {
    const { kube, log, own, local } = this.deps;
    const hashes = { decisions: local.decisionsHash(), records: local.recordsHash() };
    const { secret, leftOut } = stateSecret(local.read(), own, this.version);
    if (leftOut.length > 0 && leftOut.join() !== this.leftOut)
      log.warn({ leftOut }, "the state is too large for a Secret; an agent on another node would lack a part");
    this.leftOut = leftOut.join();
    this.requireLease();
    try {
      this.version = versionOf((await kube.apply(secret, APPLY)).object);
    } catch (error) {
      if (error instanceof KubeError && error.errorClass === "conflict") return false;
      // The write may have succeeded despite the error, so the stored state is unknown.
      this.stored.decisions = "";
      throw error;
    }
    this.stored = hashes;
    return true;
  }

  private parse(secret: KubeObject): SiteState | null {
    try {
      return stateOf(secret);
    } catch (error) {
      const message = formatError(error);
      this.deps.log.error(
        { words: message },
        `the Secret ${STATE_SECRET.name} is damaged; using the data of this node`,
      );
      return null;
    }
  }

  private requireLease(): void {
    if (!this.deps.lease.isHeld()) throw retryableError("another node may act now");
  }

  private warn(error: unknown): void {
    this.deps.log.warn({ words: formatError(error) }, "cannot store the state of the site in the cluster");
  }
}

function versionOf(secret: KubeObject | null): string | null {
  return secret === null ? null : String(secret.metadata["resourceVersion"]);
}

/**
 * The class `unreachable` makes the caller retry, instead of blaming the object that it wanted to
 * send.
 */
function retryableError(message: string, cause?: unknown): KubeError {
  return new KubeError("unreachable", message, { status: 0, reason: "", cause });
}
