import { formatTimestamp } from "../../../shared/documents/schema-types.ts";
import type { Notification } from "../notification.ts";

/**
 * Alertmanager forgets an alert that is not repeated. Its documentation asks for a repeat every 30
 * s to 3 min.
 */
export const REPEAT_MS = 60_000;
const VALID_MS = 5 * REPEAT_MS;
/** Alerts of these kinds can wait for working hours. All other kinds are critical. */
const WARNINGS: ReadonlySet<string> = new Set([
  "approval",
  "refused",
  "offline",
  "stuck",
  "backup",
  "standby",
  "receivers",
  "disk",
  "clock",
  "kubeCertificate",
]);

/**
 * Returns the body for `POST /api/v2/alerts`. The labels identify an alert, and must not change.
 */
export function alertmanagerAlerts(
  { id, kind, fleet, title, lines, since, endedAt, page }: Notification,
  now: number,
): object[] {
  const name = `${kind[0]?.toUpperCase()}${kind.slice(1)}`;
  return [
    {
      labels: { alertname: `Skerry${name}`, fleet, alert: id, severity: WARNINGS.has(kind) ? "warning" : "critical" },
      annotations: { summary: title, description: lines.join("\n") },
      startsAt: since,
      endsAt: endedAt ?? formatTimestamp(now + VALID_MS),
      ...(page !== null && { generatorURL: page }),
    },
  ];
}
