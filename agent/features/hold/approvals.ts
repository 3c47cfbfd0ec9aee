import { readFileSync } from "node:fs";
import { join } from "node:path";
import * as z from "zod/mini";
import { dnsLabel, sha256, timestamp, version, versionOrder } from "../../../shared/contract/documents/schema-types.ts";
import { writeDurably } from "../../../shared/files/write-durably.ts";

export const APPROVALS_FILE = "approvals.json";

const approval = z.object({
  version,
  pair: versionOrder,
  /** This is the oldest version that a site may upgrade from. */
  from: z.nullable(versionOrder),
  /** The approval is only for the objects with this hash. */
  objects: sha256,
  who: z.string(),
  at: timestamp,
});
export type Approval = z.infer<typeof approval>;

/** Keeps the owner's last approval of each bundle. */
export class Approvals {
  private readonly file: string;
  private byBundle: ReadonlyMap<string, Approval>;

  constructor(dataDir: string) {
    this.file = join(dataDir, APPROVALS_FILE);
    this.byBundle = readApprovals(this.file);
  }

  all(): ReadonlyMap<string, Approval> {
    return this.byBundle;
  }

  /** Throws if the file cannot be written. */
  add(bundle: string, added: Approval): void {
    const next = new Map(this.byBundle).set(bundle, added);
    writeDurably(this.file, JSON.stringify(Object.fromEntries(next)));
    this.byBundle = next;
  }
}

/** A missing or damaged file approves nothing, so the owner is asked again. */
function readApprovals(file: string): Map<string, Approval> {
  try {
    return new Map(Object.entries(z.record(dnsLabel, approval).parse(JSON.parse(readFileSync(file, "utf8")))));
  } catch {
    return new Map();
  }
}
