import { mkdir, readFile, rename, rm, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { listFolder, nullIfMissing } from "../../shared/files/list-folder.ts";
import { isUnfinished, unfinishedPath } from "../../shared/files/unfinished-path.ts";
import type { Roster, RosterRow } from "./roster.ts";

/**
 * The roster of an SQLite store is a folder, because a standby that is suspended during a write to
 * the database would lock the leader out. These hubs share one mirror, so they need no inventories.
 */
export function folderRoster(folder: string): Roster {
  const read = async (id: string): Promise<RosterRow> => ({
    id,
    body: await readFile(join(folder, id), "utf8"),
    silentMs: Math.abs(Date.now() - (await stat(join(folder, id))).mtimeMs),
    inventoryHash: null,
  });
  return {
    list: async () => {
      const ids = (await listFolder(folder)).filter((name) => !isUnfinished(name));
      return (await Promise.all(ids.map((id) => read(id).catch(nullIfMissing)))).filter((row) => row !== null);
    },
    write: async (id, body) => {
      const file = join(folder, id);
      await mkdir(folder, { recursive: true });
      await writeFile(unfinishedPath(file), body);
      await rename(unfinishedPath(file), file);
    },
    inventory: async () => null,
    remove: (id) => rm(join(folder, id), { force: true }),
    close: async () => {},
  };
}
