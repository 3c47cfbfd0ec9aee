import * as z from "zod/mini";
import { count, dnsLabel, timestamp } from "../documents/schema-types.ts";
import { formatDuration } from "../format-duration.ts";

export const MAX_SUSPENSIONS = 128;
export const SUSPENSION_NOTE_MAX_LENGTH = 200;

/** For a time, the site changes no object of a bundle, and starts no other version of it. */
export const reportedSuspension = z.strictObject({
  /** Absent: all bundles. */
  bundle: z.optional(dnsLabel),
  by: z.enum(["hub", "site"]),
  note: z.string().check(z.maxLength(SUSPENSION_NOTE_MAX_LENGTH)),
  /** Its whole length. */
  seconds: count,
  /** Absent where the clock of the site was not synced at its start. */
  until: z.optional(timestamp),
});
export type ReportedSuspension = z.infer<typeof reportedSuspension>;

/** Those of a report, or of a view of the site, that cover this bundle. */
export function suspensionsOf(
  site: { suspended?: readonly ReportedSuspension[] | undefined } | undefined,
  bundle: string,
): ReportedSuspension[] {
  return site?.suspended?.filter((each) => (each.bundle ?? bundle) === bundle) ?? [];
}

/** `pos is suspended until 2026-11-02T10:00:00Z by the hub: the printer hangs (ada)`. */
export function describeSuspension({ bundle, by, note, seconds, until }: ReportedSuspension): string {
  const end = until === undefined ? `for ${formatDuration(seconds)}` : `until ${until}`;
  const side = by === "hub" ? "by the hub" : "by people at the site";
  return `${bundle ?? "every bundle"} is suspended ${end} ${side}${note === "" ? "" : `: ${note}`}`;
}

/** Null for none. */
export function describeSuspensions(all: readonly ReportedSuspension[] = []): string | null {
  return all.map(describeSuspension).join("; ") || null;
}
