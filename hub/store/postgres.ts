import type { Journal } from "../../shared/ports.ts";
import { type ProcessIdentity, processIdentity as thisMachine } from "../../shared/process/process-identity.ts";
import { MIGRATIONS } from "./migrations/schema.ts";
import { newestPostgresBackup } from "./postgres-backups.ts";
import { connectPostgres, type PostgresAccess } from "./postgres-connection.ts";
import { readUsableLease, takePostgresLease } from "./postgres-lease.ts";
import { knownSchema, migratePostgres } from "./postgres-schema.ts";
import { type PostgresWitness } from "./postgres-witness.ts";
import { PostgresWriter } from "./postgres-writer.ts";
import { readsOver } from "./queries.ts";
import { retryWhileAway } from "./retry-while-away.ts";
import { type Store, tokenExists } from "./store.ts";
import { writeUpdate } from "./write-postgres.ts";

/** A hub that takes over must not exit just because the server restarts at that moment. */
const LOAD_RETRY_MS = 60_000;

/**
 * Opens the store in a PostgreSQL database, for hubs on several machines. Throws `unreachable`
 * while the server cannot be reached, and `busy` while an older hub uses the database.
 */
export async function postgresStore(
  access: PostgresAccess,
  {
    journal,
    machine = thisMachine,
    witness,
  }: { journal: Journal; machine?: ProcessIdentity; witness?: PostgresWitness | undefined },
): Promise<Store> {
  const postgres = await connectPostgres(access, journal);
  try {
    await migratePostgres(postgres, { machine, holder: machine.self });
  } catch (error) {
    await postgres.close();
    throw error;
  }
  const reads = readsOver(postgres.query);
  return {
    ...reads,
    load: () => retryWhileAway(LOAD_RETRY_MS, reads.load),
    acquireLease: async (holder, ms) => {
      // A newer hub may have upgraded the database while this one stood by.
      await knownSchema(postgres.query, MIGRATIONS.length).catch((error: unknown) => {
        witness?.onFailure();
        throw error;
      });
      if ((await witness?.check(postgres)) === false) return null;
      const taken = await takePostgresLease(postgres, { machine, holder, ms });
      witness?.setLedEpoch(taken?.epoch ?? null);
      return taken === null ? null : new PostgresWriter(postgres, taken, witness);
    },
    createToken: (person, notice, audit) =>
      postgres.transaction("store.admit", async (query) => {
        await readUsableLease(query, "FOR UPDATE");
        const found = await query("SELECT 1 FROM people WHERE name = ?", person.name);
        if (found.length > 0) throw tokenExists(person.name);
        await writeUpdate(query, { people: [person], notices: [notice], audit });
      }),
    revokeToken: (name, notice, audit) =>
      postgres.transaction("store.dismiss", async (query) => {
        await readUsableLease(query, "FOR UPDATE");
        if ((await query("SELECT 1 FROM people WHERE name = ?", name)).length === 0) return false;
        await writeUpdate(query, { revokedPeople: [name], notices: [notice], audit });
        return true;
      }),
    markTokenUsed: (hash, at) =>
      postgres.transaction("store.token-used", async (query) => {
        await readUsableLease(query, "FOR UPDATE");
        const used = JSON.stringify({ usedAt: at });
        await query("UPDATE people SET body = (body::jsonb || ?::jsonb)::text WHERE hash = ?", used, hash);
      }),
    newestBackupAt: () => newestPostgresBackup(postgres.query),
    close: () => {
      witness?.save();
      return postgres.close();
    },
  };
}
