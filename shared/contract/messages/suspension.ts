import * as z from "zod/mini";
import { formatDuration } from "../../format-duration.ts";
import { openEnum } from "../../open-enum.ts";
import { count, dnsLabel, timestamp } from "../documents/schema-types.ts";

export const MAX_SUSPENSIONS = 128;
export const SUSPENSION_NOTE_MAX_LENGTH = 200;

/**
 * While a bundle is suspended, the site changes none of its objects and starts no other version of
 * it.
 */
export const reportedSuspension = z.object({
  /** If this is absent, all bundles are suspended. */
  bundle: z.optional(dnsLabel),
  /** With `trial`, `note` names the person who runs `skerry try`, and renews the suspension. */
  by: openEnum(["hub", "site", "trial"]),
  note: z.string().check(z.maxLength(SUSPENSION_NOTE_MAX_LENGTH)),
  /** The total length of the suspension, not the remaining time. */
  seconds: count,
  /** Absent if the site's clock was not synchronised when the suspension began. */
  until: z.optional(timestamp),
  /** Is set while the site goes back from a trial to its signed version. */
  isEnding: z.optional(z.literal(true)),
});
export type ReportedSuspension = z.infer<typeof reportedSuspension>;

/** Returns the suspensions that cover a bundle. `site` is a report, or the hub's view of a site. */
export function suspensionsOf(
  site: { suspended?: readonly ReportedSuspension[] | undefined } | undefined,
  bundle: string,
): ReportedSuspension[] {
  return site?.suspended?.filter((each) => (each.bundle ?? bundle) === bundle) ?? [];
}

/**
 * Returns a text such as
 * `pos is suspended until 2026-11-02T10:00:00Z by the hub: the printer hangs (ada)`.
 */
export function describeSuspension({ bundle, by, note, seconds, until, isEnding }: ReportedSuspension): string {
  if (by === "trial" && isEnding) return `the site is undoing the trial of ${bundle} by ${note}`;
  if (by === "trial") return `${note} is trying a change of ${bundle}`;
  const end = until === undefined ? `for ${formatDuration(seconds)}` : `until ${until}`;
  const side = by === "hub" ? "by the hub" : "by people at the site";
  return `${bundle ?? "every bundle"} is suspended ${end} ${side}${note === "" ? "" : `: ${note}`}`;
}

/** Returns null if there are no suspensions. */
export function describeSuspensions(all: readonly ReportedSuspension[] = []): string | null {
  return all.map(describeSuspension).join("; ") || null;
}
