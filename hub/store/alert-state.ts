export const ALERT_KINDS = [
  "paused",
  "approval",
  "refused",
  "offline",
  "stuck",
  "backup",
  "certificate",
  "database",
  "repository",
  "node",
  "disk",
  "clock",
  "kubeCertificate",
] as const;
export type AlertKind = (typeof ALERT_KINDS)[number];

/** A problem that people are told of once when it begins, and once when it is over. */
export interface Alert {
  id: string;
  kind: AlertKind;
  /** When it began, ms. */
  since: number;
  /** Runs, sites or error codes that still have the problem, as far as it is not over. */
  subjects: readonly string[];
  /** The first of them at the beginning, and how many they were. */
  first: string;
  total: number;
  /** The explanation for the first of them. */
  words: string;
  /** When the last of them recovered. */
  changedAt: number;
  endedAt: number | null;
  /** The few that were left over when most had recovered: that message named them. */
  isRest?: true;
  /** By receiver: the last message that it accepted. */
  sent: Readonly<Record<string, AlertPhase>>;
}

export type AlertPhase = "open" | "ended";

export interface AlertState {
  alerts: readonly Alert[];
  /** Problems that are too young for an alert: since when, by kind and subject. */
  pending: Readonly<Partial<Record<AlertKind, Readonly<Record<string, number>>>>>;
}
