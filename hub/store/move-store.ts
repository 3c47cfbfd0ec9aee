import { existsSync, linkSync, rmSync } from "node:fs";
import { openDatabase } from "../../shared/database/open-database.ts";
import { AppError } from "../../shared/errors.ts";
import { syncFolderOf } from "../../shared/files/sync-folder.ts";
import type { Journal } from "../../shared/ports.ts";
import { processIdentity as machine } from "../../shared/process/process-identity.ts";
import { fillFile, fillPostgres, type RowCounts, type StoreContent } from "./fill-store.ts";
import { readLease as readFileLease, refuseFenced, releaseLease, renewLease, takeLease } from "./lease.ts";
import { MIGRATIONS } from "./migrations/schema.ts";
import { movedTo } from "./moved.ts";
import { connectPostgres, type PostgresAccess } from "./postgres-connection.ts";
import { readLease, takePostgresLease } from "./postgres-lease.ts";
import { migratePostgres } from "./postgres-schema.ts";
import { PostgresWriter } from "./postgres-writer.ts";

/** A store in an SQLite file or in PostgreSQL. `name` is for messages, and contains no password. */
export type StorePlace = { name: string } & ({ file: string } | { postgres: PostgresAccess });

/**
 * The store whose content is moved. Its hub stands by during the move, and continues if the move
 * fails.
 */
interface Source extends StoreContent {
  /** After this, no hub can use the store. */
  markMoved(): Promise<void>;
  close(): Promise<void>;
}

const LEASE_MS = 60_000;

/**
 * Moves a fleet to an empty store. At every moment, the target is either complete or empty. The
 * source is marked as moved just before the target is complete, so there are never two leaders on
 * two stores.
 */
export async function moveStore(from: StorePlace, to: StorePlace, journal: Journal): Promise<RowCounts> {
  if ("file" in to) return moveToFile(from, to, journal);
  const target = await connectPostgres(to.postgres, journal);
  try {
    await migratePostgres(target, { machine, holder: machine.self });
    const [row] = await target.query<{ used: number }>(
      "SELECT epoch + (SELECT count(*) FROM people) AS used FROM lease",
    );
    if (row?.used !== 0) throw notEmpty(to, "use an empty database");
    return await withSource(from, to, journal, (source) => fillPostgres(target, source, () => source.markMoved()));
  } finally {
    await target.close();
  }
}

async function moveToFile(from: StorePlace, to: StorePlace & { file: string }, journal: Journal): Promise<RowCounts> {
  if (existsSync(to.file)) throw notEmpty(to, "move the file away first");
  const draft = `${to.file}.new`;
  return withSource(from, to, journal, async (source) => {
    const counts = await fillFile(draft, source, journal);
    await source.markMoved();
    linkSync(draft, to.file);
    rmSync(draft);
    syncFolderOf(to.file);
    return counts;
  });
}

function notEmpty({ name }: StorePlace, fix: string): AppError {
  return new AppError("busy", "there is a fleet already", { where: name, fix });
}

async function withSource<T>(
  from: StorePlace,
  to: StorePlace,
  journal: Journal,
  work: (source: Source) => Promise<T>,
): Promise<T> {
  const mark = movedTo(to.name);
  const source = "file" in from ? openFile(from.file, mark, journal) : await openPostgres(from.postgres, mark, journal);
  try {
    return await work(source);
  } finally {
    await source.close();
  }
}

function openFile(file: string, mark: string, journal: Journal): Source {
  if (!existsSync(file)) throw new AppError("not-found", "there is no database yet", { where: file });
  const database = openDatabase({ file, migrations: MIGRATIONS, journal, keepCopy: true });
  const setHolder = (holder: string) =>
    database.transaction("lease.move", () => database.run("UPDATE lease SET holder = ?, until = 0", holder));
  try {
    // An earlier run of this command was killed before the target was complete.
    if (readFileLease(database).holder === mark) setHolder("");
    const epoch = takeLease(database, { machine, holder: machine.self, ms: LEASE_MS, isForced: true }) ?? 0;
    const renewal = setInterval(() => {
      try {
        renewLease(database, { machine, epoch, ms: LEASE_MS });
      } catch {
        // If a hub has taken the lease in the meantime, `markMoved` fails later.
      }
    }, LEASE_MS / 3);
    return {
      epoch,
      read: database.all,
      markMoved: async () =>
        database.transaction("lease.move", () => {
          refuseFenced(database, epoch);
          setHolder(mark);
        }),
      close: async () => {
        clearInterval(renewal);
        releaseLease(database, epoch);
        database.close();
      },
    };
  } catch (error) {
    database.close();
    throw error;
  }
}

async function openPostgres(access: PostgresAccess, mark: string, journal: Journal): Promise<Source> {
  const postgres = await connectPostgres(access, journal);
  try {
    await migratePostgres(postgres, { machine, holder: machine.self });
    if ((await readLease(postgres.query)).holder === mark) await postgres.query("UPDATE lease SET holder = ''");
    const request = { machine, holder: machine.self, ms: LEASE_MS, isForced: true };
    const taken = await takePostgresLease(postgres, request);
    if (taken === null) throw new AppError("internal", "a forced lease is refused");
    const writer = new PostgresWriter(postgres, taken);
    const renewal = setInterval(() => void writer.renew(LEASE_MS).catch(() => {}), LEASE_MS / 3);
    return {
      epoch: taken.epoch,
      read: postgres.query,
      markMoved: async () => {
        const sql = "UPDATE lease SET holder = ?, until = 0 WHERE epoch = ? RETURNING 1";
        if ((await postgres.query(sql, mark, taken.epoch)).length > 0) return;
        throw new AppError("fenced", "another hub took over the store", { fix: "run the command again" });
      },
      close: async () => {
        clearInterval(renewal);
        await writer.release().catch(() => {});
        await postgres.close();
      },
    };
  } catch (error) {
    await postgres.close();
    throw error;
  }
}
