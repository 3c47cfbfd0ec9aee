import { existsSync, readFileSync } from "node:fs";
import * as z from "zod/mini";
import { formatError } from "../../shared/errors.ts";
import { writeDurably } from "../../shared/files/write-durably.ts";
import type { Log } from "../../shared/ports.ts";
import { notice } from "./notice.ts";
import type { Postgres, PostgresQuery } from "./postgres-connection.ts";
import { readUsableLease } from "./postgres-lease.ts";
import { LAST_AUDIT } from "./queries.ts";
import { writeUpdate } from "./write-postgres.ts";

/** How far a database has advanced. `audit` and `hash` identify the newest row of the audit log. */
const position = z.object({ term: z.int(), epoch: z.int(), commits: z.int(), audit: z.int(), hash: z.string() });
export type Position = z.infer<typeof position>;

const START: Position = { term: 0, epoch: 0, commits: 0, audit: 0, hash: "" };
const POSITION = `SELECT term, epoch, last_commit AS "lastCommit", coalesce(head.number, 0) AS audit,
    coalesce(head.hash, '') AS hash, coalesce((SELECT hash FROM audit WHERE number = ?), '') AS "knownHash"
  FROM meta, lease LEFT JOIN (${LAST_AUDIT}) AS head ON true`;
const LOST = "the database has lost changes, for example in a failover to a replica that was behind";

/** The id of a commit begins with its number. Ids from 0.2.0 have no number. */
export function commitNumber(id: string): number {
  return Number(/^(\d+) /.exec(id)?.[1] ?? 0);
}

/**
 * Remembers outside PostgreSQL how far the database has advanced. A replica that takes over may
 * lack a pause or an abort, and no site can prove such a loss. Every hub is a witness, even while
 * it stands by.
 */
export class PostgresWitness {
  readonly #file: string;
  readonly #log: Log;
  #seen: Position = START;
  #saved = JSON.stringify(START);

  constructor(file: string, log: Log) {
    this.#file = file;
    this.#log = log;
    try {
      if (existsSync(file)) this.#seen = position.parse(JSON.parse(readFileSync(file, "utf8")));
    } catch (error) {
      log.warn({ file }, `cannot read how far the database had come: ${formatError(error)}`);
    }
  }

  /** Marks a database that has lost changes as restored, and ends the lease of its leader. */
  async check(postgres: Postgres): Promise<void> {
    try {
      const found =
        (await this.read(postgres.query)) ??
        (await postgres.transaction("store.restore", (query) => this.#markLost(query)));
      if (found !== null) this.remember(found);
    } finally {
      this.save();
    }
  }

  /** Returns null if the database lacks something that this hub has seen. */
  async read(query: PostgresQuery): Promise<Position | null> {
    const seen = this.#seen;
    const [row] = await query<Omit<Position, "commits"> & { lastCommit: string; knownHash: string }>(
      POSITION,
      seen.audit,
    );
    if (row === undefined) return null;
    const { lastCommit, knownHash, ...rest } = row;
    const found = { ...rest, commits: commitNumber(lastCommit) };
    // A higher term is accepted, because the runs were already paused when the term was raised.
    if (found.term > seen.term) return found;
    // The hash reveals a loss even if another hub has written more rows since.
    return compare(found, seen) < 0 || knownHash !== seen.hash ? null : found;
  }

  /**
   * Call this only for committed changes. A position that is older than the known position is
   * ignored.
   */
  remember(found: Partial<Position>): void {
    const next = { ...this.#seen, ...found };
    if (compare(next, this.#seen) >= 0) this.#seen = next;
  }

  /**
   * If the file cannot be written, the hub continues, because the fleet does not depend on this
   * disk.
   */
  save(): void {
    const text = JSON.stringify(this.#seen);
    if (text === this.#saved) return;
    try {
      writeDurably(this.#file, text);
      this.#saved = text;
    } catch (error) {
      this.#log.warn({ file: this.#file }, `cannot store how far the database has come: ${formatError(error)}`);
    }
  }

  async #markLost(query: PostgresQuery): Promise<Position | null> {
    const { epoch, now } = await readUsableLease(query, "FOR UPDATE");
    // Another hub may already have marked the loss.
    const found = await this.read(query);
    if (found !== null) return found;
    const term = this.#seen.term + 1;
    const message = `${LOST}; runs are paused, term ${term}`;
    await query("UPDATE meta SET term = ?, restored = ?", term, LOST);
    await query("UPDATE lease SET epoch = ?, until = 0", Math.max(epoch, this.#seen.epoch) + 1);
    await writeUpdate(query, { notices: [notice(now, "refused", message)] });
    this.#log.error({ term }, message);
    return this.read(query);
  }
}

function compare(a: Position, b: Position): number {
  return a.term - b.term || a.epoch - b.epoch || a.commits - b.commits;
}
