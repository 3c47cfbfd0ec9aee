import type { JoinBatchView } from "../../hub/common/contract/joins.ts";
import { formatTimestamp } from "../../shared/documents/schema-types.ts";

const DAY_MS = 86_400_000;
/** This is long enough to publish a root with a new certificate, and for most sites to fetch it. */
export const SOON_MS = 21 * DAY_MS;
const BACKUP_MS = 2 * DAY_MS;
export const RENEW = "renew it; a pinned one needs a new root first";
const BACK_UP = "run `skerry-hub backup` every day";

export interface EndingSoon {
  what: string;
  /** Says when the item expires, or when it expired. */
  until: string;
  fix: string;
}

/**
 * Lists what an operator has to renew soon. `metrics` is the hub's Prometheus output, or empty if
 * it has none. `shown` is the expiry of the certificate that is served at the hub's address.
 */
export function endingSoon(
  now: number,
  batches: readonly JoinBatchView[],
  metrics: string,
  shown: number | null = null,
): EndingSoon[] {
  const certificate = valueOf(metrics, "skerry_hub_certificate_expiry_timestamp_seconds");
  const certificates = Object.entries({
    "the hub": certificate,
    "the hub's proxy": shown === certificate ? null : shown,
  });
  const backup = valueOf(metrics, 'skerry_hub_last_success_timestamp_seconds{of="backup"}');
  const open = batches.filter(
    ({ until, revoked, asked, limit, sites = limit }) => revoked === null && Date.parse(until) > now && asked < sites,
  );
  return [
    ...certificates.flatMap(([owner, until]) =>
      until !== null && until - now < SOON_MS ? [{ what: `certificate of ${owner}`, until, fix: RENEW }] : [],
    ),
    ...(metrics.includes("\nskerry_hub_backup_missing 1")
      ? [{ what: "the hub has no backup", until: now, fix: BACK_UP }]
      : []),
    ...(backup !== null && now - backup > BACKUP_MS
      ? [{ what: "newest backup of the hub", until: backup, fix: BACK_UP }]
      : []),
    ...open
      .filter(({ until }) => Date.parse(until) - now < SOON_MS)
      .map(({ name, until }) => ({
        what: `join files of ${name}`,
        until: Date.parse(until),
        fix: "create new ones if machines still have to join",
      })),
  ].map(({ until, ...rest }) => ({ ...rest, until: formatTimestamp(until) }));
}

/** Converts a metric from seconds to milliseconds. Returns null if the metric is missing. */
function valueOf(metrics: string, name: string): number | null {
  const line = metrics.split("\n").find((each) => each.startsWith(`${name} `));
  const seconds = Number(line?.slice(name.length + 1).split(" ")[0]);
  return line === undefined || Number.isNaN(seconds) ? null : seconds * 1000;
}
