import { formatTimestamp } from "../../../shared/documents/schema-types.ts";
import { FLEET_ROWS, OWN_ALERTS, SITE_ROWS } from "../../../shared/findings/causes.ts";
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
  const name = kind.replaceAll(/(?:^|-)(.)/g, (_, letter: string) => letter.toUpperCase());
  return [
    {
      labels: { alertname: `Skerry${name}`, fleet, alert: id, severity: isWarning(kind) ? "warning" : "critical" },
      annotations: { summary: title, description: lines.join("\n") },
      startsAt: since,
      endsAt: endedAt ?? formatTimestamp(now + VALID_MS),
      ...(page !== null && { generatorURL: page }),
    },
  ];
}

/** An alert with a kind of its own has the severity of its cause. */
function isWarning(kind: string): boolean {
  return OWN_ALERTS.has(kind)
    ? (SITE_ROWS.get(kind) ?? FLEET_ROWS.get(kind))?.severity === "warning"
    : WARNINGS.has(kind);
}
