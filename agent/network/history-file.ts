import { readFileSync } from "node:fs";
import { join } from "node:path";

/** This file in the data folder has the signed settings that the site has used and should use. */
export const HISTORY_FILE = "network.json";

/** Returns undefined if the file is missing or damaged, so that its backup takes its place. */
export function readHistoryText(dataDir: string): string | undefined {
  try {
    return JSON.stringify(JSON.parse(readFileSync(join(dataDir, HISTORY_FILE), "utf8")));
  } catch {
    return undefined;
  }
}
