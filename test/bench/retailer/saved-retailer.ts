import { rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { cacheFolder } from "../../k8s/build.ts";
import { retailer } from "../../lab/demo/retailer.ts";
import { Undo } from "../../lab/demo/undo.ts";
import { releasedPrograms } from "../../support/released-programs.ts";

/** The benches compare with this release. Its hub plays the past, so that it can open the result. */
export const PEER = "0.12.0";
/** An older fleet would begin its day with the trouble of a hub that has been away for long. */
const KEEP_MS = 12 * 3_600_000;

export const say = (text: string): void => void process.stderr.write(`${text}\n`);

/** Returns a folder for `savedFleet`. It plays the fleet's past unless that was done lately. */
export async function savedRetailer(sites: number): Promise<string> {
  const folder = join(cacheFolder(process.env), `retailer-${sites}`);
  const savedAt = statSync(join(folder, "sites.json"), { throwIfNoEntry: false })?.mtimeMs ?? 0;
  if (Date.now() - savedAt < KEEP_MS) return folder;
  rmSync(folder, { recursive: true, force: true });
  const undo = new Undo();
  try {
    const programs = releasedPrograms(PEER, undo);
    await (await retailer({ sites, countsCrashes: true, programs, say }, undo)).save(folder);
    return folder;
  } finally {
    await undo.all();
  }
}
