import { DEPENDENCIES } from "../../shared/api/dependencies.ts";
import { type Cause, OWN_ALERTS } from "../../shared/findings/causes.ts";

const SHARED_KINDS = [
  "paused",
  "crashes",
  "restored",
  "approval",
  "refused",
  "offline",
  "stuck",
  "backup",
  ...DEPENDENCIES,
  "node",
  "disk",
  "clock",
  "kubeCertificate",
] as const;
export type SharedKind = (typeof SHARED_KINDS)[number];

/** A cause with an alert of its own is a kind, too. */
export type AlertKind = SharedKind | Cause;
export const ALERT_KINDS = [...SHARED_KINDS, ...OWN_ALERTS.keys()] as readonly AlertKind[];

/** A problem that people are notified of once when it begins, and once when it ends. */
export interface Alert {
  id: string;
  kind: AlertKind;
  /** When the problem began, in ms since 1970. */
  since: number;
  /** The runs, sites or error codes that still have the problem, as long as the alert is open. */
  subjects: readonly string[];
  /** The first subject when the alert began, and how many subjects there were. */
  first: string;
  total: number;
  /** The explanation for the first subject. */
  words: string;
  /** When the hub opened the alert. Hubs before 0.10.0 did not store this. */
  openedAt?: number;
  /** When a subject last recovered. */
  changedAt: number;
  endedAt: number | null;
  /**
   * The alert covers the few subjects that were left when most had recovered. The message about
   * that recovery has already named them.
   */
  isRest?: true;
  /** For each receiver, the last message that it accepted. */
  sent: Readonly<Record<string, AlertPhase>>;
}

export type AlertPhase = "open" | "ended";

export interface AlertState {
  alerts: readonly Alert[];
  /** Problems that are too recent for an alert, with their start times by kind and subject. */
  pending: Readonly<Partial<Record<AlertKind, Readonly<Record<string, number>>>>>;
}
