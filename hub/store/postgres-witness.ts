import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import * as z from "zod/mini";
import { formatError } from "../../shared/errors.ts";
import { writeDurably } from "../../shared/files/write-durably.ts";
import type { Clock, Log } from "../../shared/ports.ts";
import { lostDecisions } from "../fleet/lost-decisions.ts";
import { notice } from "./notice.ts";
import type { Postgres, PostgresQuery } from "./postgres-connection.ts";
import { type PostgresLease, readUsableLease, SERVER_TIME } from "./postgres-lease.ts";
import { type OriginChange, readOriginChange, writeOrigin } from "./postgres-origin.ts";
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
const UNCONFIRMED = "the database was restarted or replaced, and the last leader has not confirmed its content";
/** A standby checks once a second. After a longer gap, it may have missed a decision. */
const MAX_GAP_MS = 3_000;
/** The last leader has this many lease durations to confirm a database. */
const LEASES_TO_CONFIRM = 2;

/** The id of a commit begins with its number. Ids from 0.2.0 have no number. */
export function commitNumber(id: string): number {
  return Number(/^(\d+) /.exec(id)?.[1] ?? 0);
}

/**
 * Remembers outside PostgreSQL how far the database has advanced. A replica that takes over may
 * lack a pause or an abort, and no site can prove such a loss. Every hub is a witness, even while
 * it stands by, but only the last leader knows every decision. See decision 0024.
 */
export class PostgresWitness {
  readonly #file: string;
  /** The epoch has its own file, because a standby in the same folder overwrites the position. */
  readonly #epochFile: string;
  readonly #log: Log;
  readonly #clock: Pick<Clock, "monotonic">;
  #seen: Position = START;
  /** This is the epoch of this hub's last lease, or null if it has stood by since. */
  #ledEpoch: number | null = null;
  #saved = JSON.stringify(START);
  /** These monotonic times say when the last good check began, and when the next one had failed. */
  #watch: { goodAt: number; endedAt?: number } = { goodAt: Number.NEGATIVE_INFINITY };
  /** This monotonic time says since when this hub waits for the last leader. */
  #waitingSince: number | null = null;

  constructor(file: string, log: Log, clock: Pick<Clock, "monotonic">) {
    this.#file = file;
    this.#epochFile = join(dirname(file), "postgres-led-epoch");
    this.#log = log;
    this.#clock = clock;
    try {
      if (existsSync(file)) this.#seen = position.parse(JSON.parse(readFileSync(file, "utf8")));
      if (existsSync(this.#epochFile)) this.#ledEpoch = Number(readFileSync(this.#epochFile, "utf8"));
    } catch (error) {
      log.warn({ file }, `cannot read how far the database had come: ${formatError(error)}`);
    }
  }

  /**
   * Marks a database that may have lost changes as restored, and fences its leader.
   * Returns false while this hub must not take the lease, because it waits for the last leader.
   */
  async check(postgres: Postgres): Promise<boolean> {
    const beganAt = this.#clock.monotonic();
    try {
      const change = await readOriginChange(postgres.query);
      const found =
        (change === null ? await this.read(postgres.query) : null) ??
        (await postgres.transaction("store.restore", (query) => this.#settle(query, change)));
      if (found === null) return false;
      this.remember(found);
      this.#watch = { goodAt: beganAt };
      this.#waitingSince = null;
      return true;
    } catch (error) {
      this.onFailure();
      throw error;
    } finally {
      this.save();
    }
  }

  /** Records that the database did not answer. The last leader probably cannot reach it either. */
  onFailure(): void {
    this.#watch.endedAt ??= this.#clock.monotonic();
    this.#waitingSince = null;
  }

  /** Records the result of a request for the lease, which is null if another hub has the lease. */
  setLedEpoch(epoch: number | null): void {
    this.#ledEpoch = epoch;
    if (epoch !== null) this.#write(this.#epochFile, String(epoch));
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

  save(): void {
    const text = JSON.stringify(this.#seen);
    if (text !== this.#saved && this.#write(this.#file, text)) this.#saved = text;
  }

  /**
   * If the file cannot be written, the hub continues, because the fleet does not depend on this
   * disk.
   */
  #write(file: string, text: string): boolean {
    try {
      writeDurably(file, text);
      return true;
    } catch (error) {
      this.#log.warn({ file }, `cannot store how far the database has come: ${formatError(error)}`);
      return false;
    }
  }

  /** Confirms the database or marks it as restored. Returns null if it is too early for that. */
  async #settle(query: PostgresQuery, change: OriginChange | null): Promise<Position | null> {
    const lease = await readUsableLease(query, "FOR UPDATE");
    // The position is read again, because another hub may already have marked the loss.
    if ((await this.read(query)) === null) {
      await this.#markRestored(query, lease, LOST);
      // The leader may have renewed its lease in the lost changes. It is ready until it finds that
      // it is fenced, so other hubs wait for a whole lease. The leader itself need not wait.
      await query(`UPDATE lease SET until = ${SERVER_TIME} + ms`);
    } else if (change !== null && !this.#canConfirm(change, lease)) {
      if (this.#waitsForLeader(lease)) return null;
      await this.#markRestored(query, lease, UNCONFIRMED);
    }
    if (change !== null) await writeOrigin(query, change);
    return this.read(query);
  }

  #canConfirm({ kind }: OriginChange, { epoch, until }: PostgresLease): boolean {
    if (kind === "first" || epoch === this.#ledEpoch) return true;
    const { goodAt, endedAt = this.#clock.monotonic() } = this.#watch;
    // A leader that has released its lease has decided nothing afterwards.
    return kind === "restarted" && (until === 0 || endedAt - goodAt <= MAX_GAP_MS);
  }

  #waitsForLeader({ ms }: PostgresLease): boolean {
    const now = this.#clock.monotonic();
    if (this.#waitingSince === null) {
      this.#log.info({}, "the database was restarted or replaced: waiting for the last leader to confirm its content");
      this.#waitingSince = now;
    }
    return now - this.#waitingSince < LEASES_TO_CONFIRM * ms;
  }

  async #markRestored(query: PostgresQuery, { epoch, until, ms, now }: PostgresLease, cause: string): Promise<void> {
    // The database has everything up to the last renewal. A released lease no longer has that time.
    const [event] = await query<{ at: number }>("SELECT at FROM events ORDER BY row DESC LIMIT 1");
    const restored = lostDecisions(cause, until > 0 ? until - ms : (event?.at ?? 0));
    // If no person has reviewed an earlier loss yet, its earlier time still applies.
    const sql = "UPDATE meta SET term = greatest(term, ?) + 1, restored = coalesce(restored, ?) RETURNING term";
    const [{ term }] = (await query(sql, this.#seen.term, restored)) as [{ term: number }];
    const message = `${restored}; runs are paused, term ${term}`;
    await query("UPDATE lease SET epoch = ?, until = 0", Math.max(epoch, this.#seen.epoch) + 1);
    await writeUpdate(query, { notices: [notice(now, "refused", message)] });
    this.#log.error({ term }, message);
  }
}

function compare(a: Position, b: Position): number {
  return a.term - b.term || a.epoch - b.epoch || a.commits - b.commits;
}
