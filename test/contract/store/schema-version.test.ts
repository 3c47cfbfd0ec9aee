import { existsSync } from "node:fs";
import { expect, test } from "vitest";
import { sqliteStore } from "../../../hub/store/sqlite.ts";
import { noJournal } from "../../../shared/ports.ts";
import { VERSION } from "../../../shared/version.ts";
import { storedDatabase } from "../../lab/released/stored-database.ts";
import { PREVIOUS_RELEASE } from "../../lab/released/stored-fleet.ts";

// Without a migration there is no copy to go back to, and the older hub runs on the newer data.
test("each minor release migrates the database of the previous one, and keeps a copy", async () => {
  const file = storedDatabase(PREVIOUS_RELEASE);
  await sqliteStore({ file, journal: noJournal }).close();
  expect(existsSync(`${file}.before-${VERSION}`), "add an entry to MIGRATIONS in hub/store/migrations/schema.ts").toBe(
    true,
  );
});
