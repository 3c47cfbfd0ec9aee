import { setImmediate } from "node:timers/promises";
import { shortenDigest } from "../../shared/contract/documents/schema-types.ts";
import { formatError } from "../../shared/errors.ts";
import { listFirst } from "../../shared/list-first.ts";
import type { Clock, Log } from "../../shared/ports.ts";
import type { Engine } from "../engine/engine.ts";
import type { EngineState } from "../engine/engine-state.ts";
import type { RepositoryMirror } from "../features/mirror/repository-mirror.ts";
import { digestsInUse, expiredRuns, needsOfSites } from "../rollout/retention/expired-runs.ts";
import type { ExpiredRows } from "../store/store.ts";

const INTERVAL_MS = 3_600_000;
/** The first passes may find the runs of years, and the next poll must not wait for all of them. */
const PASS_MS = 5_000;
const SITES_PER_TRANSACTION = 50;

interface RetentionOptions {
  retentionMs: number;
  state: EngineState;
  engine(): Pick<Engine, "deleteExpired">;
  mirror: Pick<RepositoryMirror, "retain">;
  clock: Clock;
  log: Log;
}

/** Deletes the runs, events and versions that have expired, and that no site needs. */
export class Retention {
  readonly #options: RetentionOptions;
  /** This is a time of the monotonic clock. */
  #dueAt = Number.NEGATIVE_INFINITY;
  /** Each entry is one transaction. */
  #backlog: ExpiredRows[] = [];

  constructor(options: RetentionOptions) {
    this.#options = options;
  }

  /** Call this between two polls of the fleet repository. It never throws. */
  async applyIfDue(): Promise<void> {
    const { retentionMs, state, mirror, clock, log } = this.#options;
    // A restored hub does not know yet what its sites have run since the backup.
    if (clock.monotonic() < this.#dueAt || state.meta.restored !== null) return;
    const warn = (error: unknown): void => log.warn({}, `expired data is not deleted yet: ${formatError(error)}`);
    const before = clock.now() - retentionMs;
    // Before the first poll, the mirror only learns which versions it need not write.
    if (state.rolloutFiles !== null) {
      if (this.#backlog.length === 0) this.#backlog = this.#expiredRows(before);
      await this.#deleteSome().catch((error: unknown) => {
        // The disk may be full, and then the mirror can still make room.
        this.#backlog = [];
        warn(error);
      });
      if (this.#backlog.length > 0) return;
      this.#dueAt = clock.monotonic() + Math.min(INTERVAL_MS, retentionMs);
    }
    const runs = [...state.runs.values(), ...state.archive.values()];
    // A database that is younger than the mirror does not know what offline sites run, and the hub
    // cannot restore an image.
    if (!runs.some(({ startedAt }) => startedAt < before)) return;
    const inUse = digestsInUse(needsOfSites(state.hubFacts(), clock.now()), runs);
    await mirror.retain({ before, isInUse: (digest) => inUse.has(shortenDigest(digest)) }).catch(warn);
  }

  #expiredRows(before: number): ExpiredRows[] {
    const { state, clock, log } = this.#options;
    const runs = expiredRuns(state, needsOfSites(state.hubFacts(), clock.now()), {
      before,
      // A bundle whose branch could not be read may still have any version.
      isPublished: ({ bundle, version }) => state.bundles.get(bundle)?.has(version) !== false,
    }).map(({ id }) => id);
    if (runs.length > 0) log.info({}, `deleting the runs that are older than the retention: ${listFirst(runs, 5)}`);
    // The hub's own events have an empty site.
    const groups = Map.groupBy(["", ...state.members.keys()], (_, index) => Math.floor(index / SITES_PER_TRANSACTION));
    return [
      ...runs.map((id) => ({ expiredRuns: [id] })),
      ...[...groups.values()].map((sites) => ({ expiredLogs: { sites, before } })),
    ];
  }

  async #deleteSome(): Promise<void> {
    const { engine, clock } = this.#options;
    const until = clock.monotonic() + PASS_MS;
    while (this.#backlog.length > 0 && clock.monotonic() < until) {
      await engine().deleteExpired(this.#backlog.shift() as ExpiredRows);
      // SQLite never yields to the event loop, and the messages of sites must get their turn.
      await setImmediate();
    }
  }
}
