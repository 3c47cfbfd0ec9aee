/** This file turns the entries of the status into problems, each with the limits of its faults. */

import type { DependencyName } from "../../../shared/contract/api/dependencies.ts";
import type { FindingView } from "../../../shared/contract/api/finding.ts";
import type { ErrorCode } from "../../../shared/errors.ts";
import { needsPerson } from "../../../shared/findings/cause.ts";
import { detailOf, groupKey, rowOf, siteRowOf } from "../../../shared/findings/causes.ts";
import { lacksReason, REASON_WAIT_MS } from "../../../shared/findings/late-reason.ts";
import { entriesOf, isSlowUpdate } from "../../../shared/findings/status/entries.ts";
import { type Entry, siteEntry } from "../../../shared/findings/status/entry.ts";
import {
  isIncident,
  isUsuallySilent,
  LAST_SEEN_UNHEALTHY,
  MIN_SITES,
} from "../../../shared/findings/status/silence.ts";
import { ownValue } from "../../../shared/own-value.ts";
import { severityOf } from "../../store/alert-state.ts";
import { TOGETHER_MS } from "../../views/findings/incidents.ts";
import { markOf } from "../../views/findings/known-trouble.ts";
import { isSilence } from "../../views/findings/state-detectors.ts";
import { causeOfKey, isFault, troubleKey } from "../../views/findings/trouble-ages.ts";
import { statusSource } from "../../views/fleet/status-view.ts";
import type { Snapshot } from "../../views/snapshot.ts";
import { textsOf } from "./entry-texts.ts";
import type { Fault, Problem, Problems } from "./next-alerts.ts";
import { oneLine } from "./notification.ts";

/** Says how long each problem must last before an alert is sent. */
export type AlertTimes = Readonly<Record<"offline" | "stuck" | "backup", number>>;

/** Holds the time and the message of the last message that the hub has refused, by error code. */
export type Refusals = ReadonlyMap<ErrorCode, { at: number; message: string }>;

interface Context {
  snapshot: Snapshot;
  fleet: ReturnType<typeof statusSource>;
  times: AlertTimes;
  names: ReadonlyMap<string, string>;
  /** A report from a drive is history, and no alert about it could end before the next visit. */
  sites: ReadonlyMap<string, readonly FindingView[]>;
}

const MINUTE_MS = 60_000;
/** A refusal stops being a problem when it has not been repeated for this long. */
const REFUSAL_MS = 60 * MINUTE_MS;
/** These delays avoid an alert for a failover, a restart, or a short outage of the Git server. */
const DEPENDENCY_WAIT_MS: Readonly<Record<DependencyName, number>> = {
  database: 60_000,
  repository: 300_000,
  broker: 60_000,
  mirror: 60_000,
  certificate: 300_000,
  standby: 300_000,
  root: 300_000,
  key: 60_000,
  receivers: 300_000,
  statuses: 300_000,
};
/** This delay avoids an alert for a node that only restarts. */
const MACHINE_WAIT_MS = 10 * MINUTE_MS;
/** The wait for further sites also lets a shop that was switched off finish its start. */
const GATHER_MS = 5 * MINUTE_MS;
/** An incident is news after five minutes, and its alert must be out within ten. */
const INCIDENT_GATHER_MS = 2 * MINUTE_MS;

/** Returns every current problem, including those that are too recent for an alert. */
export function problemsOf(snapshot: Snapshot, refusals: Refusals, times: AlertTimes): Problems {
  const { members, runs, trouble, now } = snapshot;
  const fleet = statusSource(snapshot, new Map());
  const byId = new Map(members.map((member) => [member.id, member.site]));
  const names = new Map(fleet.sites.flatMap(({ id, displayName }) => (displayName ? [[id, displayName]] : [])));
  const sites = new Map(
    fleet.sites.flatMap(({ id, findings }) => (byId.get(id)?.report?.imported ? [] : [[id, findings]])),
  );
  const context: Context = { snapshot, fleet, times, names, sites };
  const refused = refusalsOf(refusals, context);
  const entries = entriesOf(fleet.findings ?? [], fleet.sites, { fleet, now, namesSingleSite: true });
  const ofFleet = new Set([
    ...(fleet.findings ?? []).map((finding) => `${kindOf(finding)} ${subjectOf(finding, context)}`),
    ...refused.map(({ code }) => `refused ${code}`),
  ]);
  // While a hub waits for its sites after a start, a run does not say what else it waits for.
  const undecided = new Set(runs.flatMap(({ run, heldBy }) => (heldBy[0]?.kind === "reconnecting" ? run.id : [])));

  const lasting: Problems["lasting"] = (kind, subject) => {
    if (ofFleet.has(`${kind} ${subject}`)) return [{ key: ANY_CAUSE }];
    const [site, findings] = [byId.get(subject), sites.get(subject)];
    if (site === undefined || findings === undefined) return undecided.has(subject) ? null : [];
    if (findings.some(({ cause }) => cause === "retired")) return [];
    const present = findings.filter((finding) => kindOf(finding) === kind);
    // A silent site has not shown that it has recovered.
    if (kind !== "offline" && findings.some(isSilence)) return null;
    // An update can hide a fault, and one that has come back before is likely to do so again.
    const noted = Object.entries(ownValue(trouble?.causes, subject) ?? {}).flatMap(([key, [, endedAt, hasReturned]]) =>
      endedAt == null || hasReturned ? { key, site: subject, ...causeOfKey(key) } : [],
    );
    return [
      ...present.map((finding) => ({ ...finding, key: troubleKey(finding) })),
      ...noted.filter((each) => isFault(each) && kindOf(each) === kind),
    ].map((each) => ({ key: each.key, isKnown: markOf(each, site, now) !== undefined }));
  };
  return {
    list: [
      ...entries.filter(needsPerson).flatMap((entry) => problemsOfEntry(entry, context)),
      ...refusalProblem(refused),
    ],
    lasting,
    nameOf: (subject) => names.get(subject) ?? subject,
  };
}

/** A run that is paused for one reason after another is still the same paused run. */
const ANY_CAUSE = "";

function kindOf(finding: FindingView): string | undefined {
  const { alert } = rowOf(finding);
  return typeof alert === "object" ? finding.cause : alert === "part" ? finding.part : alert;
}

function subjectOf(finding: FindingView, { fleet }: Context): string {
  const { run, rollout, bundle, facts, part = "hub" } = finding;
  if (kindOf(finding) === "crashes") return `${bundle} ${facts?.["version"]}`;
  // The subject of a rollout is its stable run, which gives its version to the late sites.
  const stable = fleet.rollouts.find(({ name }) => name === rollout)?.stable?.run;
  return run ?? stable ?? (rowOf(finding).alert === "part" ? "hub" : part);
}

function problemsOfEntry(entry: Entry, context: Context): Problem[] {
  // A shop may be unhealthy while it shuts down, so such a fault alerts when the shop is back.
  if (entry.key === LAST_SEEN_UNHEALTHY) return [];
  const { ofFleet = [], ofSites = [] } = Object.groupBy(
    entry.findings.filter((finding) => kindOf(finding) !== undefined),
    ({ site }) => (site === undefined ? "ofFleet" : "ofSites"),
  );
  if (entry.sites.count > 0) return siteProblems(entry, ofSites, context);
  // The alert about a failed version has the sites that it explains. A doubt must not delay them.
  const isCovered = ofFleet.some((finding) => rowOf(finding).severity === "error" && kindOf(finding) !== "suspect");
  const explained = ofSites.filter((finding) =>
    isCovered ? siteRowOf(finding).state === "unhealthy" : needsPerson(siteRowOf(finding)) || isSlowUpdate(finding),
  );
  return [
    ...fleetProblem(entry, ofFleet, context),
    ...[...Map.groupBy(explained, groupKey).values()]
      .flatMap((same) =>
        siteProblems(siteEntry(same, { fleet: context.fleet, now: context.snapshot.now }), same, context),
      )
      .map((problem) => ({ ...problem, isCovered })),
  ];
}

function siteProblems(entry: Entry, all: readonly FindingView[], context: Context): Problem[] {
  const { fleet, snapshot, sites, names } = context;
  const findings = all.filter(({ site = "", cause }) => {
    const ofSite = sites.get(site);
    // A shop that is switched off as usual rolls back in the morning.
    return ofSite !== undefined && !(cause === "offline-reverted" && isUsuallySilent({ findings: [...ofSite] }));
  });
  const isOutage = entry.cause === "offline" && isIncident(entry) && findings.length >= MIN_SITES;
  const isOfIncident = ({ cause, bundle, since = "" }: FindingView): boolean =>
    cause === "offline"
      ? isOutage
      : (fleet.incidents ?? []).some(
          (each) =>
            each.cause === cause &&
            each.bundle === bundle &&
            Math.abs(Date.parse(since) - Date.parse(each.since)) <= TOGETHER_MS,
        );
  return Array.from(Map.groupBy(findings, isOfIncident), ([isTogether, same]): Problem => {
    const first = same[0] as FindingView;
    const kind = kindOf(first) ?? "";
    const faults = same.map((finding) => ({
      ...siteFault(finding, context),
      ...(isTogether && { afterMs: 0 }),
      finding,
    }));
    const isFresh = isTogether && faults.some(({ since }) => snapshot.now - (since ?? 0) < 2 * TOGETHER_MS);
    return {
      kind,
      severity: isTogether && siteRowOf(first).state === "unhealthy" ? "critical" : severityOf(kind),
      ...(isTogether && { isIncident: true }),
      faults,
      gatherMs: isFresh ? INCIDENT_GATHER_MS : GATHER_MS,
      describe: (some) => {
        const wanted = new Set(some.map(({ subject, key }) => `${subject} ${key}`));
        const chosen = faults.flatMap(({ subject, key, finding }) => (wanted.has(`${subject} ${key}`) ? finding : []));
        return textsOf(entry.about?.(chosen) ?? entry, chosen, snapshot.runs, names);
      },
    };
  });
}

function siteFault(finding: FindingView, { times }: Context): Fault {
  const { site: subject = "", facts } = finding;
  const { alert } = siteRowOf(finding);
  const from = alert === "offline" ? facts?.["countedFrom"] : finding.since;
  const afterMs =
    typeof alert === "object"
      ? alert.afterMinutes * MINUTE_MS
      : alert === "offline" || alert === "stuck"
        ? times[alert]
        : MACHINE_WAIT_MS;
  return { subject, key: troubleKey(finding), since: typeof from === "string" ? Date.parse(from) : null, afterMs };
}

/** The first finding that has an alert gives its kind to the entry. */
function fleetProblem(entry: Entry, findings: readonly FindingView[], context: Context): Problem[] {
  const [first] = findings;
  const kind = first && kindOf(first);
  if (kind === undefined) return [];
  const faults = findings
    .filter((finding) => kindOf(finding) === kind)
    .map((finding) => ({ subject: subjectOf(finding, context), key: ANY_CAUSE, ...fleetLimit(finding, context) }));
  const severity = first?.cause === "run-silent" ? "warning" : severityOf(kind);
  const describe = () => textsOf(entry, entry.findings, context.snapshot.runs, context.names);
  return [{ kind, severity, faults, gatherMs: 0, describe }];
}

function fleetLimit(finding: FindingView, { snapshot, fleet, times }: Context): Pick<Fault, "since" | "afterMs"> {
  const { alert } = rowOf(finding);
  const since = finding.since === undefined ? null : Date.parse(finding.since);
  if (typeof alert === "object") return { since, afterMs: alert.afterMinutes * MINUTE_MS };
  if (alert === "backup") return { since, afterMs: times.backup };
  if (alert === "part") {
    const { alertAt } = snapshot.dependencies?.find(({ name }) => name === finding.part) ?? {};
    if (alertAt === undefined) return { since, afterMs: DEPENDENCY_WAIT_MS[finding.part as DependencyName] };
    return { since: Math.min(alertAt, snapshot.now), afterMs: Math.max(0, alertAt - snapshot.now) };
  }
  // Most doubts end by themselves, and must not call somebody sooner than a silent site does.
  if (finding.cause === "run-silent" || alert === "suspect") return { since, afterMs: times.offline };
  const run = fleet.runs.find(({ id }) => id === finding.run);
  const awaitsReason = run === undefined ? finding.cause === "catch-up-paused" : lacksReason(run);
  return { since, afterMs: awaitsReason ? REASON_WAIT_MS : 0 };
}

interface Refusal {
  code: string;
  words: string;
  isKnown: boolean;
}

/** A refusal may be an attack, so each code is sent at once, even if it harms no site. */
function refusalsOf(ofHub: Refusals, { sites, names, snapshot: { now } }: Context): Refusal[] {
  return [
    ...[...sites].flatMap(([site, findings]) =>
      findings.flatMap((finding) => {
        const code = finding.facts?.["code"];
        if (typeof code !== "string") return [];
        return {
          code,
          words: `${names.get(site) ?? site}: ${detailOf(finding, null)}`,
          isKnown: Boolean(finding.known),
        };
      }),
    ),
    ...[...ofHub].flatMap(([code, { at, message }]) =>
      now - at < REFUSAL_MS ? { code, words: message, isKnown: false } : [],
    ),
  ];
}

function refusalProblem(refusals: readonly Refusal[]): Problem[] {
  const byCode = new Map(refusals.flatMap(({ code, words, isKnown }) => (isKnown ? [] : [[code, words]])));
  const describe: Problem["describe"] = (faults) => ({
    cause: "refused",
    title: `Content or messages are refused: ${faults.map(({ subject }) => subject).join(", ")}`,
    lines: [
      ...faults.map(({ subject }) => oneLine(byCode.get(subject) ?? "")),
      "To see what was refused, run `skerry fleet events`.",
    ],
    path: "/events",
  });
  const faults = Array.from(byCode.keys(), (subject) => ({ subject, key: ANY_CAUSE, since: null, afterMs: 0 }));
  return byCode.size === 0 ? [] : [{ kind: "refused", severity: severityOf("refused"), faults, gatherMs: 0, describe }];
}
