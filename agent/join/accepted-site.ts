import { accessSync, constants, existsSync } from "node:fs";
import { join } from "node:path";
import * as z from "zod/mini";
import { dnsLabel, sha256, siteId } from "../../shared/contract/documents/schema-types.ts";
import { validate } from "../../shared/contract/documents/validate.ts";
import { readTextFile } from "../../shared/files/read-text-file.ts";
import { writeDurably } from "../../shared/files/write-durably.ts";

const acceptedSite = z.strictObject({
  fleet: dnsLabel,
  site: siteId,
  /** The digest of the root that the site began with. A newer join file may name another root. */
  root: sha256,
});
export type AcceptedSite = z.infer<typeof acceptedSite>;

/**
 * Returns which site this machine became when the operator accepted it. Returns null before that,
 * and if the file is damaged. In that case the agent learns its site from the backup in the
 * cluster.
 */
export function readAcceptedSite(dataDir: string): AcceptedSite | null {
  const file = fileIn(dataDir);
  if (!existsSync(file)) return null;
  try {
    return validate(acceptedSite, JSON.parse(readTextFile(file, "cannot read which site this is")), file);
  } catch (error) {
    if (isReadable(file)) return null;
    throw error;
  }
}

export function saveAcceptedSite(dataDir: string, accepted: AcceptedSite): void {
  writeDurably(fileIn(dataDir), JSON.stringify(accepted));
}

/** A user who may not read the file must not be told that the machine is not a site. */
function isReadable(file: string): boolean {
  try {
    accessSync(file, constants.R_OK);
    return true;
  } catch {
    return false;
  }
}

function fileIn(dataDir: string): string {
  return join(dataDir, "site.json");
}
