import { randomUUID } from "node:crypto";
import { AppError, messageOf } from "../../shared/errors.ts";
import { TurnQueue } from "../../shared/process/turn-queue.ts";
import type { Postgres, PostgresQuery } from "./postgres-connection.ts";
import { fencedError, readLease, SERVER_TIME } from "./postgres-lease.ts";
import { commitNumber, type Position, type PostgresWitness } from "./postgres-witness.ts";
import { isAway, retryWhileAway } from "./retry-while-away.ts";
import type { Batch, Writer } from "./store.ts";
import { writeUpdate } from "./write-postgres.ts";

/** A restart of the server takes some seconds. After this time, people should get an answer. */
const RETRY_MS = 10_000;

/** Rolls back what was sent again. */
const IS_STORED = new Error("this commit is stored");

/** The answer to a commit can get lost with the connection, so the hub does not know its result. */
function mayBeStored(cause: unknown): AppError {
  return new AppError("unreachable", messageOf(cause), {
    cause,
    fix: "the change may be stored: when the database is back, see `skerry fleet events` before you repeat it",
  });
}

/** A lease on a store in PostgreSQL. */
export class PostgresWriter implements Writer {
  readonly epoch: number;
  readonly #postgres: Postgres;
  readonly #witness: PostgresWitness | undefined;
  /** The database has no other commit after this one. */
  #lastCommit: string;
  readonly #commits = new TurnQueue();

  constructor(
    postgres: Postgres,
    { epoch, lastCommit }: { epoch: number; lastCommit: string },
    witness?: PostgresWitness,
  ) {
    this.#witness = witness;
    this.#postgres = postgres;
    this.epoch = epoch;
    this.#lastCommit = lastCommit;
  }

  commit(effect: string, batch: Batch): Promise<void> {
    return this.#commits.run(() => this.#commit(`store.${effect}`, batch));
  }

  async renew(ms: number): Promise<void> {
    await this.#witness?.check(this.#postgres);
    await this.#postgres.transaction("lease.renew", async (query) => {
      const sql = `UPDATE lease SET until = ${SERVER_TIME} + ?, ms = ? WHERE epoch = ? RETURNING 1`;
      if ((await query(sql, ms, ms, this.epoch)).length === 0) throw fencedError(await readLease(query));
    });
  }

  async release(): Promise<void> {
    await this.#postgres.transaction("lease.release", (query) =>
      query("UPDATE lease SET until = 0 WHERE epoch = ?", this.epoch),
    );
  }

  async #commit(effect: string, batch: Batch): Promise<void> {
    const commits = commitNumber(this.#lastCommit) + 1;
    const commit = `${commits} ${randomUUID()}`;
    const isByPerson = (batch.audit ?? []).length > 0;
    let reached: Partial<Position> = { epoch: this.epoch, commits };
    await retryWhileAway(RETRY_MS, () =>
      this.#postgres
        .transaction(effect, async (query) => {
          await Promise.all([this.#begin(query, commit), writeUpdate(query, batch)]);
          if (isByPerson) reached = (await this.#witness?.read(query)) ?? reached;
        })
        .catch((error: unknown) => {
          if (error !== IS_STORED) throw error;
        }),
    ).catch((error: unknown) => {
      throw isByPerson && isAway(error) ? mayBeStored(error) : error;
    });
    this.#lastCommit = commit;
    this.#witness?.remember(reached);
    // Before the person gets an answer. Other commits are too many, and wait for the next renewal.
    if (isByPerson) this.#witness?.save();
  }

  /** Throws `IS_STORED` where the connection was lost after this commit had been stored. */
  async #begin(query: PostgresQuery, commit: string): Promise<void> {
    const sql = "UPDATE lease SET last_commit = ? WHERE epoch = ? AND last_commit = ? RETURNING 1";
    if ((await query(sql, commit, this.epoch, this.#lastCommit)).length > 0) return;
    const found = await readLease(query);
    if (found.epoch !== this.epoch) throw fencedError(found);
    if (found.lastCommit === commit) throw IS_STORED;
    // A commit whose result never came is stored, or a standby server lacks the last ones.
    throw new AppError("fenced", "the database has another state than this hub, which has to read it again");
  }
}
