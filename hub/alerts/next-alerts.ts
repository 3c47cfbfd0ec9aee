import { SITE_ROWS } from "../../shared/findings/causes.ts";
import { ownValue } from "../../shared/own-value.ts";
import {
  ALERT_KINDS,
  type Alert,
  type AlertKind,
  type AlertPhase,
  type AlertState,
  type SharedKind,
} from "../store/alert-state.ts";
import { RECOVERY_MS } from "../views/findings/trouble-ages.ts";

export interface Problem {
  /** Says when the problem began. If it is null, the time counts from when the hub first saw it. */
  since: number | null;
  /** An alert is sent once the problem has lasted this long. */
  afterMs: number;
  words: string;
  /** This is the stored start of the problem's oldest cause, which may be before `since`. */
  causeSince?: number | undefined;
  /**
   * Such a problem keeps its alert open, but opens none. A `hidden` one does not show at the
   * moment, and has not ended either.
   */
  quiet?: "known" | "hidden" | undefined;
  /** Says when a person last marked a cause of this kind at the site as known. */
  markedAt?: number | undefined;
}

/** Holds all current problems, by kind and then by subject. */
export type Problems = Readonly<
  Record<SharedKind, ReadonlyMap<string, Problem>> & Partial<Record<AlertKind, ReadonlyMap<string, Problem>>>
>;

export const NO_ALERTS: AlertState = { alerts: [], pending: {} };

/**
 * An alert about sites waits this long for further sites. The hub notices the sites behind one
 * outage over several minutes, and they should share one alert.
 */
const SITES_GROUP_MS = 5 * 60_000;
const GROUP_MS: Partial<Record<AlertKind, number>> = {
  offline: SITES_GROUP_MS,
  stuck: SITES_GROUP_MS,
  node: SITES_GROUP_MS,
  disk: SITES_GROUP_MS,
  clock: SITES_GROUP_MS,
  kubeCertificate: SITES_GROUP_MS,
};
/**
 * An alert ends when at most this share of its subjects still has the problem, and none has
 * recovered for `REST_AFTER_MS`. The remaining subjects move to a new alert.
 */
const REST = 0.1;
const REST_AFTER_MS = 10 * 60_000;

/**
 * Returns the alerts for the current problems, or the same object if nothing has changed. The hub
 * cannot judge the `undecided` subjects yet, so their alerts stay open.
 */
export function nextAlerts(
  state: AlertState,
  problems: Problems,
  now: number,
  undecided: readonly string[] = [],
): AlertState {
  const alerts = state.alerts.flatMap((alert) =>
    alert.endedAt === null ? progressOf(alert, problems, now, undecided) : [alert],
  );
  const pending: Partial<Record<AlertKind, Record<string, number>>> = {};
  for (const kind of ALERT_KINDS) {
    const open = alerts.filter((alert) => isOpen(alert, kind)).toSorted((a, b) => openedAt(a) - openedAt(b));
    const told = new Map(open.flatMap((alert) => alert.subjects.map((subject) => [subject, openedAt(alert)])));
    const waiting = [...(problems[kind] ?? [])].flatMap(([subject, problem]) => {
      const { since, causeSince = now, afterMs, words, quiet, markedAt = 0 } = problem;
      const seenAt = Math.min(since ?? ownValue(state.pending[kind], subject) ?? now, now);
      const [from, toldAt] = [Math.min(seenAt, causeSince), told.get(subject)];
      // An alert that stays open for known trouble must not swallow the site's next trouble.
      if (quiet !== undefined || (toldAt !== undefined && toldAt >= Math.min(markedAt, from))) return [];
      return [{ subject, words, from, seenAt, dueAt: Math.max(from + afterMs, seenAt), isTimed: since === null }];
    });
    const group = dueGroup(waiting, GROUP_MS[kind] ?? (SITE_ROWS.has(kind) ? SITES_GROUP_MS : 0), now);
    if (group.length > 0) alerts.push(newAlert(kind, group, now));
    const grouped = new Set(group);
    const rest = waiting.filter((each) => each.isTimed && !grouped.has(each));
    const hidden = Object.entries(state.pending[kind] ?? {}).filter(
      ([site]) => kind === "stuck" && isHidden(site, problems, now),
    );
    const times = [...hidden, ...rest.map(({ subject, seenAt }) => [subject, seenAt] as const)];
    if (times.length > 0) pending[kind] = Object.fromEntries(times);
  }
  const next = { alerts, pending };
  return JSON.stringify(next) === JSON.stringify(state) ? state : next;
}

/**
 * Returns the alerts that still have to be sent to a receiver. If an alert has already ended, only
 * the message about its end is sent.
 */
export function unsentAlerts({ alerts }: AlertState, receiver: string): Alert[] {
  return alerts.filter((alert) => {
    const phase = phaseOf(alert);
    return alert.sent[receiver] !== phase && !(phase === "open" && alert.isRest === true);
  });
}

/**
 * Records that a receiver has accepted an alert. `sent` is the alert as it was when it was sent. An
 * alert is removed once all `receivers` know that it has ended.
 */
export function withSent(state: AlertState, sent: Alert, receiver: string, receivers: readonly string[]): AlertState {
  if (sent.sent[receiver] === phaseOf(sent)) return state;
  const { alerts, pending } = state;
  const marked = alerts.map((alert) =>
    alert.id === sent.id ? { ...alert, sent: { ...alert.sent, [receiver]: phaseOf(sent) } } : alert,
  );
  const isDone = (alert: Alert) => receivers.every((name) => alert.sent[name] === "ended");
  return { alerts: marked.filter((alert) => !isDone(alert)), pending };
}

export function phaseOf({ endedAt }: Alert): AlertPhase {
  return endedAt === null ? "open" : "ended";
}

function isOpen(alert: Alert, kind: AlertKind): boolean {
  return alert.kind === kind && alert.endedAt === null;
}

function openedAt(alert: Alert): number {
  return alert.openedAt ?? alert.since;
}

/**
 * A short drop of the link does not restart a wait. After a long one, the site gets a few minutes,
 * because a shop that is switched off at night may be unhealthy while it stops and while it starts.
 */
function isHidden(site: string, { stuck, offline }: Problems, now: number): boolean {
  const silence = offline.get(site);
  return stuck.get(site)?.quiet === "hidden" || (silence !== undefined && now - (silence.since ?? now) < RECOVERY_MS);
}

function progressOf(alert: Alert, problems: Problems, now: number, undecided: readonly string[]): Alert[] {
  // A site that goes offline has not shown that it is no longer stuck.
  const isUnknown = (subject: string): boolean =>
    undecided.includes(subject) || (alert.kind === "stuck" && problems.offline.has(subject));
  // An alert from after a mark was about other trouble, so the known trouble does not keep it open.
  const lasts = (problem?: Problem): boolean =>
    problem !== undefined && (problem.quiet !== "known" || openedAt(alert) <= (problem.markedAt ?? now));
  const subjects = alert.subjects.filter((subject) => lasts(problems[alert.kind]?.get(subject)) || isUnknown(subject));
  if (subjects.length === 0) return [{ ...alert, subjects, changedAt: now, endedAt: now }];
  const changedAt = subjects.length === alert.subjects.length ? alert.changedAt : now;
  const left = { ...alert, subjects, changedAt };
  const isRest = subjects.length <= alert.total * REST && now - changedAt >= REST_AFTER_MS;
  if (!isRest) return [left];
  const rest = {
    ...left,
    id: `${alert.id}-rest`,
    first: subjects[0] ?? "",
    total: subjects.length,
    isRest: true as const,
    sent: {},
  };
  return [{ ...left, endedAt: now }, rest];
}

interface Waiting {
  subject: string;
  words: string;
  from: number;
  dueAt: number;
}

/** Returns the problems that are due, but only after the first of them has waited `groupMs`. */
function dueGroup<T extends Waiting>(waiting: readonly T[], groupMs: number, now: number): T[] {
  const due = waiting.filter(({ dueAt }) => dueAt <= now);
  return due.some(({ dueAt }) => dueAt + groupMs <= now) ? due : [];
}

function newAlert(kind: AlertKind, group: readonly Waiting[], now: number): Alert {
  const ordered = group.toSorted((a, b) => a.from - b.from);
  const [first] = ordered;
  return {
    id: `${kind}-${now.toString(36)}`,
    kind,
    since: first?.from ?? now,
    subjects: ordered.map(({ subject }) => subject),
    first: first?.subject ?? "",
    total: ordered.length,
    words: first?.words ?? "",
    openedAt: now,
    changedAt: now,
    endedAt: null,
    sent: {},
  };
}
