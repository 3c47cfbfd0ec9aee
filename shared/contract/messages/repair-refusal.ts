/** The site enforces these rules, and the hub uses them to offer only the repairs that can work. */

import type { BundleManifest } from "../documents/bundle-manifest.ts";
import { durationMs } from "../documents/schema-types.ts";

export type Repair = "restart" | "suspend";

interface RunningVersion {
  bundle: string;
  version: string;
  forbidden: readonly Repair[];
  /** An update or a rollback is under way. */
  isMoving: boolean;
  /** Says why the owner of the site lets no restart run now. */
  ownerRefusal?: string | null | undefined;
}

const PERMISSIONS: Readonly<Record<Repair, { what: string; key: string }>> = {
  restart: { what: "restarts", key: "restart" },
  suspend: { what: "a suspension", key: "suspendAtMost" },
};

/** `allowed` is what the owners of a version have signed for this site. */
export function forbiddenRepairs(allowed: BundleManifest["repair"]): Repair[] {
  const forbidden: Repair[] = [];
  if (allowed?.restart !== true) forbidden.push("restart");
  if (durationMs(allowed?.suspendAtMost ?? "0") === 0) forbidden.push("suspend");
  return forbidden;
}

/** Returns why a site refuses this repair of a bundle, or null if the bundle can take it now. */
export function repairRefusal(repair: Repair, running: RunningVersion): string | null {
  const { bundle, version, forbidden, isMoving, ownerRefusal } = running;
  const { what, key } = PERMISSIONS[repair];
  if (forbidden.includes(repair))
    return `${bundle} ${version} does not allow ${what} at this site: its owners must sign a version with \`repair.${key}\``;
  if (repair === "restart" && ownerRefusal != null) return ownerRefusal;
  // A hub must not make an update fail, or stop it halfway.
  return isMoving ? `an update or rollback of ${bundle} is under way: try again when it has ended` : null;
}

/** The end of a suspension undoes emergency edits, so the hub can end only its own suspensions. */
export function mayHubEnd({ by }: { by: string }): boolean {
  return by === "hub";
}
