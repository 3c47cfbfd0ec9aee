/** This file decides when alerts open and end. `problems.ts` says what they are about. */

import { ownValue } from "../../../shared/own-value.ts";
import {
  type Alert,
  type AlertedFault,
  type AlertPhase,
  type AlertState,
  severityOf,
} from "../../store/alert-state.ts";

/** A problem is an entry of the status that needs a person, now or when it has lasted. */
export interface Problem extends Pick<Alert, "kind" | "isIncident" | "severity"> {
  faults: readonly Fault[];
  /** An alert about sites waits this long for further ones. For other subjects, this is 0. */
  gatherMs: number;
  /** Is true if the alert of a paused run names these sites, so that only metrics count them. */
  isCovered?: boolean;
  /** Returns the labels and the texts of an alert about some of the faults. */
  describe(faults: readonly Fault[]): Pick<Alert, "cause" | "bundle" | "title" | "lines" | "path">;
}

export interface Fault {
  subject: string;
  key: string;
  /** If this is null, the time counts from when the hub first saw the fault. */
  since: number | null;
  /** An alert is sent once the fault has lasted this long. */
  afterMs: number;
}

export interface Problems {
  list: readonly Problem[];
  /**
   * Returns the faults of a subject that have not ended, including those without an entry of their
   * own. Returns null while the hub cannot tell, for example because the site is offline.
   */
  lasting(kind: string, subject: string): readonly { key: string; isKnown?: boolean }[] | null;
  nameOf(subject: string): string;
}

export const NO_ALERTS: AlertState = { alerts: [], pending: {} };

const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;
/**
 * An alert hands its subjects to a new one when at most this share of them is left, and none has
 * recovered for `REST_AFTER_MS`.
 */
const REST = 0.1;
const REST_AFTER_MS = 10 * MINUTE_MS;
/** After this many alerts in a day, further sites with a cause are announced only now and then. */
const ALERTS_PER_DAY = 3;
/** For this long, further sites of an incident are no news. */
const INCIDENT_SPREADS_MS = 15 * MINUTE_MS;

/** Returns the alerts for the current problems, or the same object if nothing has changed. */
export function nextAlerts(state: AlertState, problems: Problems, now: number): AlertState {
  let alerts = state.alerts.flatMap((alert) => (alert.endedAt === null ? progressOf(alert, problems, now) : alert));
  const opened = new Map(
    Object.entries(state.opened ?? {}).map(([topic, times]) => [topic, times.filter((at) => now - at < DAY_MS)]),
  );
  const pending = new Map(Object.entries(state.pending).map(([kind, times]) => [kind, hidden(kind, times, problems)]));
  const alerted = alertedFaults(alerts);
  for (const problem of problems.list.filter(({ isCovered }) => !isCovered)) {
    const { kind, severity } = problem;
    const times = pending.get(kind) ?? new Map<string, number>();
    pending.set(kind, times);
    const covers = (fault: Fault): AlertedFault[] =>
      alerted.get(`${kind} ${fault.subject}`)?.flatMap(({ alert, told }) => {
        const isMilder = alert.severity === "warning" && severity === "critical" && alert.cause !== undefined;
        return (told.key ?? fault.key) === fault.key && !isMilder ? told : [];
      }) ?? [];
    const fresh = problem.faults.filter((fault) => covers(fault).length === 0);
    const due = dueFaults({ ...problem, faults: fresh }, ownValue(state.pending, kind), times, now);
    const untold = problem.faults.filter((fault) => covers(fault).every((told) => told.isUntold) && covers(fault)[0]);
    if (due.length + untold.length === 0) continue;
    const alert = newAlert(problem, [...untold, ...due], alerts, now);
    const [topic, isSame] = [topicOf(alert), (other: Alert) => topicOf(other) === topicOf(alert)];
    const [last, recent] = [alerts.findLast((each) => each.endedAt === null && isSame(each)), opened.get(topic) ?? []];
    const isSpreading = last?.isIncident && problem.isIncident && Math.abs(now - last.openedAt) < INCIDENT_SPREADS_MS;
    // Each run and each part of the hub is news, and so is an incident.
    const isTooSoon =
      problem.gatherMs > 0 &&
      !problem.isIncident &&
      recent.length >= ALERTS_PER_DAY &&
      Math.abs(now - (recent.at(-1) ?? 0)) < DAY_MS / ALERTS_PER_DAY;
    if (last !== undefined && (isSpreading || isTooSoon)) {
      alerts = alerts.with(alerts.indexOf(last), joined(last, due, isTooSoon));
    } else {
      alerts = [...alerts.map((each) => withoutUntold(each, alert, now)), alert];
      opened.set(topic, [...recent, now].slice(-ALERTS_PER_DAY));
    }
  }
  const next = {
    alerts,
    pending: Object.fromEntries(
      [...pending].flatMap(([kind, times]) => (times.size === 0 ? [] : [[kind, Object.fromEntries(times)]])),
    ),
    opened: Object.fromEntries([...opened].filter(([, times]) => times.length > 0)),
  };
  return JSON.stringify(next) === JSON.stringify({ ...state, opened: state.opened ?? {} }) ? state : next;
}

/**
 * Returns the alerts that still have to be sent to a receiver. If an alert has already ended, only
 * the message about its end is sent. Open ones come first, so that no fault is left without one.
 */
export function unsentAlerts({ alerts }: AlertState, receiver: string): Alert[] {
  return alerts
    .filter((alert) => alert.sent[receiver] !== phaseOf(alert))
    .toSorted((a, b) => Number(a.endedAt !== null) - Number(b.endedAt !== null));
}

/**
 * Records that a receiver has accepted an alert. `sent` is the alert as it was when it was sent. An
 * alert is removed once all `receivers` know that it has ended.
 */
export function withSent(state: AlertState, sent: Alert, receiver: string, receivers: readonly string[]): AlertState {
  if (sent.sent[receiver] === phaseOf(sent)) return state;
  const marked = state.alerts.map((alert) =>
    alert.id === sent.id ? { ...alert, sent: { ...alert.sent, [receiver]: phaseOf(sent) } } : alert,
  );
  const isDone = (alert: Alert) => receivers.every((name) => alert.sent[name] === "ended");
  return { ...state, alerts: marked.filter((alert) => !isDone(alert)) };
}

export function phaseOf({ endedAt }: Alert): AlertPhase {
  return endedAt === null ? "open" : "ended";
}

export function subjectsOf({ faults }: { faults: readonly AlertedFault[] }): string[] {
  return [...new Set(faults.map(({ subject }) => subject))];
}

function topicOf({ kind, cause, bundle, severity }: Alert): string {
  return [kind, cause, bundle, severity].join(" ");
}

function alertedFaults(alerts: readonly Alert[]): Map<string, { alert: Alert; told: AlertedFault }[]> {
  const open = alerts.filter(({ endedAt }) => endedAt === null);
  return Map.groupBy(
    open.flatMap((alert) => alert.faults.map((told) => ({ alert, told }))),
    ({ alert, told }) => `${alert.kind} ${told.subject}`,
  );
}

/** The wait for further faults does not begin again if a link drops, or a fault comes and goes. */
function hidden(kind: string, times: Readonly<Record<string, number>>, { lasting }: Problems): Map<string, number> {
  return new Map(
    Object.entries(times).filter(([id]) => {
      const [subject = "", key] = id.split("\n");
      return key !== undefined && (lasting(kind, subject)?.some((each) => each.key === key) ?? true);
    }),
  );
}

/**
 * Returns the faults that have reached their limit, once the first of them has waited for others.
 * A subject comes with all its faults. `times` gets the faults that go on waiting.
 */
function dueFaults(
  { faults, gatherMs }: Problem,
  seenBefore: Readonly<Record<string, number>> | undefined,
  times: Map<string, number>,
  now: number,
): Fault[] {
  const idOf = ({ subject, key }: Fault): string => (gatherMs === 0 ? subject : `${subject}\n${key}`);
  const waiting = faults.flatMap((fault) => {
    const { since, afterMs } = fault;
    times.delete(idOf(fault));
    if (since !== null && Math.min(since, now) + afterMs > now) return [];
    const seenAt = Math.min(ownValue(seenBefore, idOf(fault)) ?? now, now);
    return { fault: { ...fault, since: since ?? seenAt }, seenAt, dueAt: since === null ? seenAt + afterMs : seenAt };
  });
  const isTime = waiting.some(({ dueAt }) => dueAt + gatherMs <= now);
  const due = new Set(waiting.flatMap(({ fault, dueAt }) => (isTime && dueAt <= now ? fault.subject : [])));
  for (const { fault, seenAt } of waiting) if (!due.has(fault.subject)) times.set(idOf(fault), seenAt);
  const dated = new Map(waiting.map(({ fault }) => [idOf(fault), fault]));
  return faults.flatMap((fault) => (due.has(fault.subject) ? (dated.get(idOf(fault)) ?? fault) : []));
}

function progressOf(alert: Alert, { lasting, list, nameOf }: Problems, now: number): Alert[] {
  const faults = alert.faults.flatMap((fault) => {
    const found = lasting(alert.kind, fault.subject);
    if (found === null) return fault;
    if (fault.key === undefined) return found.map(({ key }) => ({ ...fault, key }));
    return found.some(({ key }) => key === fault.key) ? fault : [];
  });
  const { length } = subjectsOf({ faults });
  if (length === 0) return [{ ...alert, faults, changedAt: now, endedAt: now }];
  const left = { ...alert, faults, changedAt: length === subjectsOf(alert).length ? alert.changedAt : now };
  if (length > alert.total * REST || now - left.changedAt < REST_AFTER_MS) return [left];
  const isIn = (fault: AlertedFault, others: readonly Fault[]): boolean =>
    others.some(({ subject, key }) => subject === fault.subject && key === fault.key);
  if (list.some((problem) => problem.isIncident && faults.some((fault) => isIn(fault, problem.faults)))) return [left];
  const rest = faults.filter(
    ({ subject, key }) => !lasting(alert.kind, subject)?.some((each) => each.key === key && each.isKnown),
  );
  return [{ ...left, endedAt: now }, ...(rest.length === 0 ? [] : [restOf(left, rest, nameOf, now)])];
}

function restOf(ended: Alert, faults: readonly AlertedFault[], nameOf: Problems["nameOf"], now: number): Alert {
  const { isIncident: _, ...alert } = ended;
  const { length: total, 0: first = "" } = subjectsOf({ faults });
  const state = alert.kind === "offline" ? "still offline" : `not recovered${alert.bundle ? ` (${alert.bundle})` : ""}`;
  const [one, many] = alert.kind === "offline" ? ["is", "are"] : ["has", "have"];
  return {
    ...alert,
    id: `${alert.id}-rest`,
    severity: severityOf(alert.kind),
    title: total === 1 ? `${nameOf(first)} ${one} ${state}` : `${total} sites ${many} ${state}`,
    lines: [`The other sites of the alert "${alert.title}" have recovered.`],
    faults: faults.map(({ subject, key }) => ({ subject, ...(key !== undefined && { key }) })),
    total,
    openedAt: now,
    sent: {},
  };
}

function joined(alert: Alert, due: readonly Fault[], isUntold: boolean): Alert {
  const more = due.map(({ subject, key }) => ({ subject, key, ...(isUntold && { isUntold }) }));
  const faults = [...alert.faults, ...more];
  return { ...alert, faults, total: isUntold ? alert.total : Math.max(alert.total, subjectsOf({ faults }).length) };
}

/** Takes the faults that `next` announces out of the alert that they had joined. */
function withoutUntold(alert: Alert, next: Alert, now: number): Alert {
  if (alert.endedAt !== null || alert.kind !== next.kind) return alert;
  const moved = new Set(next.faults.map(({ subject, key }) => `${subject} ${key}`));
  const faults = alert.faults.filter(({ subject, key, isUntold }) => !(isUntold && moved.has(`${subject} ${key}`)));
  return { ...alert, faults, endedAt: faults.length === 0 ? now : null };
}

function newAlert(problem: Problem, faults: readonly Fault[], others: readonly Alert[], now: number): Alert {
  const { kind, severity, isIncident } = problem;
  const ordered = faults.toSorted((a, b) => (a.since ?? now) - (b.since ?? now));
  const first = `${kind}-${now.toString(36)}`;
  const { length } = others.filter(({ id }) => id.startsWith(first));
  return {
    id: length === 0 ? first : `${first}-${length + 1}`,
    kind,
    severity,
    ...(isIncident && { isIncident }),
    ...problem.describe(ordered),
    since: Math.min(ordered[0]?.since ?? now, now),
    faults: ordered.map(({ subject, key }) => ({ subject, key })),
    total: subjectsOf({ faults }).length,
    openedAt: now,
    changedAt: now,
    endedAt: null,
    sent: {},
  };
}
