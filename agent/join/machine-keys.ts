import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { readTextFile } from "../../shared/files/read-text-file.ts";
import { writeDurably } from "../../shared/files/write-durably.ts";
import type { Clock, Journal, Log } from "../../shared/ports.ts";
import type { BackupReading } from "../identity/site-backup.ts";
import { BOX_KEY, type BoxKey, openSiteKey, REPORT_KEY, type ReportKey } from "../identity/site-keys.ts";

interface Deps {
  clock: Clock;
  journal: Journal;
  log: Log;
}

export interface SiteKeys {
  reportKey: ReportKey;
  boxKey: BoxKey;
}

/** `backup` is the backup of the keys in the cluster. */
export async function openKeys(dataDir: string, backup: BackupReading, deps: Deps): Promise<SiteKeys> {
  const storage = { read: async () => backup };
  return {
    reportKey: await openSiteKey(REPORT_KEY, join(dataDir, "report.key"), storage, deps),
    boxKey: await openSiteKey(BOX_KEY, join(dataDir, "box.key"), storage, deps),
  };
}

/**
 * Opens the keys of a machine that is not a site yet. `machine` is the id of this machine. A disk
 * may be cloned to other machines after its first start, and each clone then creates new keys.
 */
export async function openMachineKeys(dataDir: string, machine: string, deps: Deps): Promise<SiteKeys> {
  const owner = join(dataDir, "machine");
  const isSame = existsSync(owner) && readTextFile(owner, "cannot read whose keys these are") === machine;
  if (!isSame) {
    // The keys are deleted first. Otherwise, after a kill in between, the keys of another machine
    // would pass for the keys of this machine.
    for (const name of ["report.key", "box.key"]) rmSync(join(dataDir, name), { force: true });
    writeDurably(owner, machine);
  }
  return openKeys(dataDir, { found: "nothing" }, deps);
}
