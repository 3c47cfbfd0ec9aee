/** The commands of `skerry-hub` other than `run`, with the killing journal: `victim-admin STORE ARGS...`. */
import { Command } from "commander";
import { backupCommand } from "../../hub/admin/backup-command.ts";
import { restoreCommand } from "../../hub/admin/restore-command.ts";
import { tokenCommand } from "../../hub/admin/token-command.ts";
import { recordBackup, serverStore } from "../../hub/process/open-store.ts";
import { sqliteStore } from "../../hub/store/sqlite.ts";
import { killingJournal } from "./killing-journal.ts";

const [file = "", ...args] = process.argv.slice(2);
const program = new Command("skerry-hub").exitOverride();
const journal = killingJournal();
tokenCommand(program, () => sqliteStore({ file, journal }));
// What a hub stores when a request has a token.
program.command("use").action(async () => {
  const store = sqliteStore({ file, journal });
  for (const { hash } of await store.listPeople()) await store.markTokenUsed(hash, Date.now());
  await store.close();
});
backupCommand(program, { journal, server: serverStore, recordBackup });
restoreCommand(program, { open: (copy) => sqliteStore({ file: copy, journal }), journal, server: serverStore });
await program.parseAsync(args, { from: "user" });
