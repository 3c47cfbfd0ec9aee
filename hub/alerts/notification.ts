import type { DependencyName } from "../../shared/api/dependencies.ts";
import type { HealthCounts } from "../../shared/api/fleet.ts";
import { formatTimestamp } from "../../shared/documents/schema-types.ts";
import { OWN_ALERTS, SITE_ROWS } from "../../shared/findings/causes.ts";
import { listFirst } from "../../shared/list-first.ts";
import { DEPENDENCY_TEXT, type DependencyText } from "../../shared/texts/dependency-text.ts";
import { RESTORED_ADVICE, RESTORED_TITLE } from "../../shared/texts/freeze-text.ts";
import { describeHealth } from "../../shared/texts/site-health.ts";
import type { Alert, AlertKind, AlertPhase, SharedKind } from "../store/alert-state.ts";
import { phaseOf } from "./next-alerts.ts";

/**
 * Holds the message that people read about an alert. Parts of the text come from sites and from
 * people, so each receiver must treat it as plain text.
 */
export interface Notification {
  /** The messages about the start and the end of an alert have the same id. */
  id: string;
  kind: AlertKind | "test";
  state: AlertPhase;
  fleet: string;
  title: string;
  lines: readonly string[];
  /** Times are in RFC 3339 format. */
  since: string;
  endedAt: string | null;
  /**
   * Lists the first sites, runs or error codes that have the problem. `total` counts all that had
   * it when the alert began.
   */
  subjects: readonly string[];
  total: number;
  /** This is the address of the web UI. */
  page: string | null;
}

const SHOWN_SUBJECTS = 20;
const MAX_LINE = 500;

const TITLES: Readonly<Record<SharedKind, (first: string, total: number) => [open: string, ended: string]>> = {
  paused: (first, total) => about(first, total, "rollouts", "paused"),
  crashes: (first, total) => {
    const [what, verb] = total === 1 ? [first, "crashes"] : [`${total} versions`, "crash"];
    return [`${what} ${verb} more than before`, `The alert about the crashes of ${what} has ended`];
  },
  restored: () => [RESTORED_TITLE, "A person has resumed after the possible loss of decisions"],
  approval: (first, total) => {
    const [what, is] = total === 1 ? [first, "waits"] : [`${total} rollouts`, "wait"];
    return [`${what} ${is} for an approval`, `${what} no longer ${is} for an approval`];
  },
  refused: (first, total) => {
    const codes = total === 1 ? first : `${first} and ${total - 1} more codes`;
    return [`Content or messages are refused: ${codes}`, `No more refusals: ${codes}`];
  },
  offline: (first, total) => about(first, total, "sites", "offline"),
  stuck: (first, total) => about(first, total, "sites", "stuck"),
  backup: () => ["The hub has no recent backup", "The hub has a recent backup again"],
  ...forDependencies(({ title, recovered }) => (): [string, string] => [title, recovered]),
  node: (first, total) => sitesWith(first, total, "a node that is not ready or under pressure"),
  disk: (first, total) => sitesWith(first, total, "a nearly full disk"),
  clock: (first, total) => sitesWith(first, total, "a wrong clock"),
  kubeCertificate: (first, total) => sitesWith(first, total, "a certificate of Kubernetes that ends soon"),
};

function forDependencies<T>(pick: (text: DependencyText) => T): Record<DependencyName, T> {
  const entries = Object.entries(DEPENDENCY_TEXT).map(([name, text]) => [name, pick(text)]);
  return Object.fromEntries(entries) as Record<DependencyName, T>;
}

function sitesWith(first: string, total: number, problem: string): [string, string] {
  const [what, has] = total === 1 ? [first, "has"] : [`${total} sites`, "have"];
  return [`${what} ${has} ${problem}`, `${what} no longer ${has} ${problem}`];
}

function about(first: string, total: number, many: string, state: string): [string, string] {
  const [what, is] = total === 1 ? [first, "is"] : [`${total} ${many}`, "are"];
  return [`${what} ${is} ${state}`, `${what} ${is} no longer ${state}`];
}

/** Says what to do about each kind of alert. For runs and versions, the alert's text does. */
const NEXT_STEPS: Readonly<Record<SharedKind, string | null>> = {
  paused: null,
  crashes: null,
  restored: RESTORED_ADVICE,
  approval: null,
  refused: "To see what was refused, run `skerry fleet events`.",
  offline: "Offline sites keep running what they have. To see since when, run `skerry site ls -o wide`.",
  stuck: "To see what each site waits for, run `skerry site ls`.",
  backup: "Run `skerry-hub backup` at the hub.",
  ...forDependencies(({ next }) => next),
  node: "To see the nodes of a site, run `skerry site show SITE`.",
  disk: "To see the disks of a site, run `skerry site show SITE`.",
  clock: "Check the time synchronization at the site.",
  kubeCertificate: "Renew the certificates. With k3s, restart k3s on each node, servers first.",
};

function textsOf(kind: AlertKind, first: string, total: number): { open: string; ended: string; next: string | null } {
  const own = OWN_ALERTS.get(kind);
  if (own === undefined) {
    const [open, ended] = TITLES[kind as SharedKind](first, total);
    return { open, ended, next: NEXT_STEPS[kind as SharedKind] };
  }
  const isOfSites = SITE_ROWS.has(kind);
  const open = isOfSites ? `${own.title} at ${total === 1 ? first : `${total} sites`}` : own.title;
  return { open, ended: `Resolved: ${open}`, next: isOfSites ? "To see what to do, run `skerry fleet status`." : null };
}

interface NotificationContext {
  fleet: string;
  page: string | null;
  /** This is the health of the whole fleet at the time when the notification is sent. */
  health: HealthCounts;
}

export function notificationOf(alert: Alert, { fleet, page, health }: NotificationContext): Notification {
  const { id, kind, subjects, first, total, words, since, endedAt } = alert;
  const state = phaseOf(alert);
  const { open, ended, next } = textsOf(kind, first, total);
  const names = listFirst(subjects, SHOWN_SUBJECTS);
  const lines = [
    describeHealth(health),
    // Only the hub puts line breaks into the text about a run. Other texts can come from a site.
    ...(state === "open" && words !== "" ? (next === null ? words.split("\n") : [words]) : []),
    ...(subjects.length > 0 && total > 1 ? [state === "open" ? names : `Not yet: ${names}`] : []),
    ...(state === "open" && next !== null ? [next] : []),
    `Since ${formatTimestamp(since)}${endedAt === null ? "" : `, until ${formatTimestamp(endedAt)}`}`,
  ];
  return {
    id,
    kind,
    state,
    fleet,
    title: state === "open" ? open : ended,
    lines: lines.map(oneLine),
    since: formatTimestamp(since),
    endedAt: endedAt === null ? null : formatTimestamp(endedAt),
    subjects: subjects.slice(0, SHOWN_SUBJECTS),
    total,
    page,
  };
}

/**
 * Replaces line breaks and invisible characters, with which a site's message could fake further
 * lines, and shortens a long text.
 */
export function oneLine(text: string): string {
  const line = text.replaceAll(/[\s\p{C}]+/gu, " ").trim();
  return line.length > MAX_LINE ? `${line.slice(0, MAX_LINE - 1)}…` : line;
}
