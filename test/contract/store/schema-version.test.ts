import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import { sqliteStore } from "../../../hub/store/sqlite.ts";
import { noJournal } from "../../../shared/ports.ts";
import { VERSION } from "../../../shared/version.ts";
import { PREVIOUS_RELEASE } from "../../lab/released/stored-fleet.ts";
import { temporaryFile } from "../../support/temporary-file.ts";

// Without a migration there is no copy to go back to, and the older hub runs on the newer data.
test("each minor release migrates the database of the previous one, and keeps a copy", async () => {
  const archive = join(import.meta.dirname, `../../golden/released/${PREVIOUS_RELEASE}.tar.gz`);
  const file = temporaryFile("hub.db");
  const members = ["./hub/hub.db", "./hub/hub.db-wal"];
  execFileSync("tar", ["-xzf", archive, "-C", dirname(file), "--strip-components=2", ...members]);
  await sqliteStore({ file, journal: noJournal }).close();
  expect(existsSync(`${file}.before-${VERSION}`), "add an entry to MIGRATIONS in hub/store/schema.ts").toBe(true);
});
