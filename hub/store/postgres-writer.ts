import { randomUUID } from "node:crypto";
import { AppError, messageOf } from "../../shared/errors.ts";
import { SerialQueue } from "../../shared/process/serial-queue.ts";
import type { Postgres, PostgresQuery } from "./postgres-connection.ts";
import { fencedError, readLease, SERVER_TIME } from "./postgres-lease.ts";
import { commitNumber, type Position, type PostgresWitness } from "./postgres-witness.ts";
import { isAway, retryWhileAway } from "./retry-while-away.ts";
import type { Batch, Writer } from "./store.ts";
import { writeUpdate } from "./write-postgres.ts";

/**
 * Commits are retried for this long. That covers a restart of the server, and still gives people a
 * timely answer.
 */
const RETRY_MS = 10_000;
/** A commit with more rows than this may take a noticeable part of the lease. */
const MANY_ROWS = 1_000;

/** Thrown to roll back a repeated attempt when the first attempt turns out to be stored. */
const IS_STORED = new Error("this commit is stored");

/** The answer to a commit can get lost with the connection, so the hub does not know its result. */
function mayBeStored(cause: unknown): AppError {
  return new AppError("unreachable", messageOf(cause), {
    cause,
    fix: "the change may be stored: when the database is back, see `skerry fleet events` before you repeat it",
  });
}

/**
 * A commit locks the lease, which cannot be renewed until the commit ends. So a large commit writes
 * most of its rows before it takes that lock. Only a leader writes these tables, and the rows are
 * rolled back if it then finds that it has lost the lease.
 */
function splitAtLock(batch: Batch): [before: Batch | null, after: Batch] {
  const { assignments = [], sites = [], records = [], runs = [], ...rest } = batch;
  const lists = [assignments, sites, records, ...runs.map((run) => run.sites)];
  const rows = lists.reduce((sum, { length }) => sum + length, 0);
  return rows > MANY_ROWS ? [{ assignments, sites, records, runs }, rest] : [null, batch];
}

/** Writes to a PostgreSQL store under a lease. */
export class PostgresWriter implements Writer {
  readonly epoch: number;
  readonly #postgres: Postgres;
  readonly #witness: PostgresWitness | undefined;
  /** The id of the newest commit. The database must have no other commit after it. */
  #lastCommit: string;
  readonly #commits = new SerialQueue();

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
    // A released lease tells the next hub that the database has all decisions of this one.
    await this.#witness?.check(this.#postgres);
    await this.#postgres.transaction("lease.release", (query) =>
      query("UPDATE lease SET until = 0 WHERE epoch = ?", this.epoch),
    );
  }

  async #commit(effect: string, batch: Batch): Promise<void> {
    const commits = commitNumber(this.#lastCommit) + 1;
    const commit = `${commits} ${randomUUID()}`;
    const isByPerson = (batch.audit ?? []).length > 0;
    let reached: Partial<Position> = { epoch: this.epoch, commits };
    const [before, after] = splitAtLock(batch);
    await retryWhileAway(RETRY_MS, () =>
      this.#postgres
        .transaction(effect, async (query) => {
          if (before !== null) await writeUpdate(query, before);
          await Promise.all([this.#lockLease(query, commit), writeUpdate(query, after)]);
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
    // The witness saves a person's change before the person gets an answer. Other commits are too
    // frequent for that, and are saved at the next renewal.
    if (isByPerson) this.#witness?.save();
  }

  /** Throws `IS_STORED` if an earlier attempt stored this commit before the connection was lost. */
  async #lockLease(query: PostgresQuery, commit: string): Promise<void> {
    const sql = "UPDATE lease SET last_commit = ? WHERE epoch = ? AND last_commit = ? RETURNING 1";
    if ((await query(sql, commit, this.epoch, this.#lastCommit)).length > 0) return;
    const found = await readLease(query);
    if (found.epoch !== this.epoch) throw fencedError(found);
    if (found.lastCommit === commit) throw IS_STORED;
    // Either a commit whose result never arrived was stored, or a replica lacks the last commits.
    throw new AppError("fenced", "the database has another state than this hub, which has to read it again");
  }
}
