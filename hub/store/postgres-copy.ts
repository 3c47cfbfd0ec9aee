import { openReadOnly } from "../../shared/database/open-database.ts";
import { AppError } from "../../shared/errors.ts";
import { noJournal } from "../../shared/ports.ts";
import { processIdentity as machine } from "../../shared/process/process-identity.ts";
import { fillFile, fillPostgres } from "./fill-store.ts";
import { MIGRATIONS } from "./migrations/schema.ts";
import { connectPostgres, type Postgres, type PostgresAccess } from "./postgres-connection.ts";
import { readLease, refuseLeader } from "./postgres-lease.ts";
import { knownSchema, migratePostgres } from "./postgres-schema.ts";

/** Copies a PostgreSQL store to a new SQLite database, even while a hub uses the store. */
export async function copyPostgresToFile(access: PostgresAccess, file: string): Promise<void> {
  const postgres = await connectPostgres(access, noJournal);
  try {
    await writeFile(postgres, file);
  } finally {
    await postgres.close();
  }
}

/**
 * Replaces a PostgreSQL store with the content of `file`, and saves the old content in the file
 * `kept`. Returns false if the store was empty. Throws `busy` while a hub is the leader.
 */
export async function replacePostgres(
  access: PostgresAccess,
  { file, kept }: { file: string; kept: string },
): Promise<boolean> {
  const postgres = await connectPostgres(access, noJournal);
  try {
    const isUsed = await requireFreeLease(postgres);
    if (isUsed) await writeFile(postgres, kept);
    const source = openReadOnly({ file, migrations: MIGRATIONS });
    try {
      const epoch = source.get<{ epoch: number }>("SELECT epoch FROM lease")?.epoch ?? 0;
      await fillPostgres(postgres, { epoch, read: source.all });
    } finally {
      source.close();
    }
    return isUsed;
  } finally {
    await postgres.close();
  }
}

/** Throws `busy` while a hub is the leader for this store. */
export async function requireNoLeader(access: PostgresAccess): Promise<void> {
  const postgres = await connectPostgres(access, noJournal);
  try {
    await requireFreeLease(postgres);
  } finally {
    await postgres.close();
  }
}

/**
 * Throws `busy` while a hub is the leader. Otherwise returns whether any hub has ever used the
 * store.
 */
async function requireFreeLease(postgres: Postgres): Promise<boolean> {
  const request = { machine, holder: machine.self };
  await migratePostgres(postgres, request);
  const lease = await readLease(postgres.query);
  refuseLeader(lease, request);
  return lease.epoch > 0;
}

async function writeFile(postgres: Postgres, file: string): Promise<void> {
  await postgres.transaction("store.read", async (query) => {
    await query("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ, READ ONLY");
    await query("SET LOCAL idle_in_transaction_session_timeout = '5min'");
    const schema = await knownSchema(query, MIGRATIONS.length);
    if (schema !== MIGRATIONS.length) {
      throw new AppError("storage", schema === 0 ? "there is no fleet in this database" : "an older hub uses it", {
        fix: schema === 0 ? "start the hub first" : "use the program of that hub",
      });
    }
    const { epoch } = await readLease(query);
    await fillFile(file, { epoch, read: query }, noJournal);
  });
}
