import type { HealthCounts } from "../../../shared/contract/api/fleet.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { listFirst } from "../../../shared/list-first.ts";
import { describeHealth } from "../../../shared/texts/site-health.ts";
import type { Alert, AlertPhase } from "../../store/alert-state.ts";
import { phaseOf, subjectsOf } from "./next-alerts.ts";

/**
 * Holds the message that people read about an alert. Parts of the text come from sites and from
 * people, so each receiver must treat it as plain text.
 */
export interface Notification extends Pick<Alert, "kind" | "severity" | "cause" | "bundle"> {
  /** The messages about the start and the end of an alert have the same id. */
  id: string;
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
  /** These are the addresses of the web UI, and of its page about the alert. */
  page: string | null;
  link: string | null;
}

const SHOWN_SUBJECTS = 20;
const MAX_LINE = 500;
/**
 * With this many lines of `MAX_LINE` characters, a message fits the 28 KB of Teams in any script,
 * and the 50 blocks of Slack.
 */
const MAX_LINES = 12;
/** The last lines of an alert say what to do. */
const LAST_LINES = 3;

export interface NotificationContext {
  fleet: string;
  page: string | null;
  /** This is the health of the whole fleet at the time when the notification is sent. */
  health: HealthCounts;
  nameOf(subject: string): string;
}

export function notificationOf(alert: Alert, { fleet, page, health, nameOf }: NotificationContext): Notification {
  const { id, kind, severity, cause, bundle, title, total, since, endedAt, path } = alert;
  const [state, subjects] = [phaseOf(alert), subjectsOf(alert)];
  const names =
    subjects.length > 0 && Math.max(total, subjects.length) > 1 && listFirst(subjects.map(nameOf), SHOWN_SUBJECTS);
  const lines = [
    describeHealth(health),
    ...(names ? [state === "open" ? names : `Not yet: ${names}`] : []),
    ...(state === "open" ? shortened(alert.lines) : []),
    `Since ${formatTimestamp(since)}${endedAt === null ? "" : `, until ${formatTimestamp(endedAt)}`}`,
  ];
  return {
    id,
    kind,
    severity,
    cause,
    bundle,
    state,
    fleet,
    title: oneLine(state === "open" ? title : `Resolved: ${title}`),
    // Slack refuses a block without text.
    lines: lines.map(oneLine).filter((line) => line !== ""),
    since: formatTimestamp(since),
    endedAt: endedAt === null ? null : formatTimestamp(endedAt),
    subjects: subjects.slice(0, SHOWN_SUBJECTS),
    total,
    page,
    link: page && path ? `${page.replace(/\/+$/, "")}${path}` : page,
  };
}

function shortened(lines: readonly string[]): readonly string[] {
  if (lines.length <= MAX_LINES) return lines;
  const first = lines.slice(0, MAX_LINES - LAST_LINES - 1);
  const leftOut = `${lines.length - first.length - LAST_LINES} more lines are left out. \`skerry fleet status\` shows them.`;
  return [...first, leftOut, ...lines.slice(-LAST_LINES)];
}

/**
 * Replaces line breaks and invisible characters, with which a site's message could fake further
 * lines, and shortens a long text.
 */
export function oneLine(text: string): string {
  const line = text.replaceAll(/[\s\p{C}]+/gu, " ").trim();
  return line.length > MAX_LINE ? `${line.slice(0, MAX_LINE - 1).toWellFormed()}…` : line;
}
