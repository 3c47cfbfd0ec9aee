import { formatTimestamp } from "../../../../shared/contract/documents/schema-types.ts";
import type { Notification } from "../notification.ts";

/**
 * Alertmanager forgets an alert that is not repeated. Its documentation asks for a repeat every 30
 * s to 3 min.
 */
export const REPEAT_MS = 60_000;
const VALID_MS = 5 * REPEAT_MS;

/**
 * Returns the body for `POST /api/v2/alerts`. The labels identify an alert, and must not change.
 */
export function alertmanagerAlerts(
  { id, kind, severity, cause, bundle, fleet, title, lines, since, endedAt, link }: Notification,
  now: number,
): object[] {
  const name = kind.replaceAll(/(?:^|-)(.)/g, (_, letter: string) => letter.toUpperCase());
  return [
    {
      labels: { alertname: `Skerry${name}`, fleet, alert: id, severity, cause, bundle },
      annotations: { summary: title, description: lines.join("\n") },
      startsAt: since,
      endsAt: endedAt ?? formatTimestamp(now + VALID_MS),
      ...(link !== null && { generatorURL: link }),
    },
  ];
}
