/** This file notes when the hub first saw each cause at a site, and gives findings these times. */

import type { FindingView } from "../../../shared/contract/api/finding.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { needsPerson } from "../../../shared/findings/cause.ts";
import { type Finding, siteRowOf } from "../../../shared/findings/causes.ts";
import type { Silence } from "../../../shared/findings/site-causes.ts";
import { ownValue } from "../../../shared/own-value.ts";
import { isMoving } from "../../../shared/texts/site-health.ts";
import { isUnhealthy } from "../../fleet/bundle-health.ts";
import { countedFrom } from "../../fleet/gaps.ts";
import type { FleetMember, Site } from "../../fleet/site.ts";
import { offlineSince, unhealthySince } from "../../fleet/trouble-record.ts";
import type { CauseTimes, TroubleTimes } from "../../fleet/trouble-times.ts";
import type { SiteFacts } from "./detector.ts";
import { markOf } from "./known-trouble.ts";
import { isSilence } from "./state-detectors.ts";
import { isSameTrouble, subjectsOf } from "./trouble-subjects.ts";
import { usualSilence } from "./usual-silence.ts";

/** Trouble that returns within this time, and with the same subjects, is the same trouble. */
const RECOVERY_MS = 3_600_000;

/** These are the steps of one update, so they share one time. */
const UPDATES: ReadonlySet<string> = new Set(["first-version", "waiting", "updating"]);
const HOLDS: ReadonlySet<string> = new Set(["held", "held-at-site", "owner", "suspended"]);

/** A hold explains why an update has not started, but only a suspension stops one that has. */
function isDueUpdate({ cause, bundle }: Finding, all: readonly Finding[]): boolean {
  const excuses = (hold: Finding): boolean =>
    (cause === "updating" ? hold.cause === "suspended" : HOLDS.has(hold.cause)) && (hold.bundle ?? bundle) === bundle;
  return UPDATES.has(cause) && !all.some(excuses);
}

/** Marks an update that has lasted for `alerts.stuck`. `site` must have all its findings. */
export function withUpdateLimit(finding: Finding, site: SiteFacts): Finding {
  const { now, trouble } = site.context;
  const since = isDueUpdate(finding, site.found) ? firstSeen(finding, site) : undefined;
  if (since === undefined || now - since < (trouble?.stuckMs ?? 0)) return finding;
  return { ...finding, since: formatTimestamp(since), facts: { ...finding.facts, isOverdue: true } } as Finding;
}

/** Returns the finding with the times that the hub has noted for it. */
export function withAge(finding: Finding, site: SiteFacts): Finding {
  if (finding.cause === "offline") return { ...finding, facts: silenceOf(site) };
  const since = isTimedByHub(finding) ? firstSeen(finding, site) : undefined;
  return since === undefined ? finding : { ...finding, since: formatTimestamp(since) };
}

/** A fault shows in a site's reports and needs a person. Being behind or held is no fault. */
export function isFault({ cause }: { cause: string }): boolean {
  const row = siteRowOf({ cause });
  return needsPerson(row) && (row.alert ?? row.state) !== undefined && row.state !== "unknown";
}

/** A report has its own time for a fault, but each update or short recovery resets that time. */
function isTimedByHub(finding: Finding): boolean {
  return isFault(finding) || (finding.since === undefined && siteRowOf(finding).severity !== "normal");
}

/** The refusal of another version is new trouble, so the version is part of the key. */
export function troubleKey({ cause, bundle = "", facts }: Pick<FindingView, "cause" | "bundle" | "facts">): string {
  if (UPDATES.has(cause)) return `updating ${bundle}`;
  return `${cause} ${bundle}${facts && "version" in facts ? ` ${facts["version"]}` : ""}`;
}

export function causeOfKey(key: string): { cause: string; bundle: string | undefined } {
  const [cause = "", bundle] = key.split(" ");
  return { cause, bundle: bundle || undefined };
}

function firstSeen(finding: Finding, { member, context }: SiteFacts): number | undefined {
  const [since] = notedTimes(finding, member.site, context.trouble) ?? [];
  return since === undefined ? undefined : Math.min(since, context.now);
}

/** Returns undefined if the noted trouble has ended, and the finding is about something else. */
function notedTimes(finding: Finding, site: Site, noted: TroubleTimes | undefined): CauseTimes | undefined {
  const key = troubleKey(finding);
  const times = ownValue(noted?.causes, site.id)?.[key];
  if (times?.[1] == null) return times;
  return isSameTrouble(subjectsOf(finding, site), ownValue(noted?.subjects, site.id)?.[key]) ? times : undefined;
}

function silenceOf(facts: SiteFacts): Silence {
  const {
    member: { site },
    notable,
    context: { trouble, now },
  } = facts;
  // Known trouble must not become news each time that the site's link drops.
  const unhealthy = notable
    .filter(isUnhealthy)
    .map(({ bundle }) => bundle)
    .filter((bundle) => markOf({ cause: "unhealthy", bundle }, site, now) === undefined);
  const times = unhealthy.map(
    (bundle) => firstSeen({ cause: "unhealthy", bundle }, facts) ?? unhealthySince(site, bundle) ?? site.heardAt,
  );
  const health = unhealthy.length === 0 ? {} : { unhealthy, unhealthySince: formatTimestamp(Math.max(...times)) };
  if (trouble === undefined) return health;
  const since = offlineSince(site);
  const usual = ownValue(trouble.silences, site.id) === since ? usualSilence(trouble, site.id, now) : undefined;
  const from = Math.max(countedFrom(Math.max(since, usual?.end ?? 0), trouble, now), usual?.end ?? 0);
  const silence = {
    ...health,
    countedFrom: formatTimestamp(from),
    ...(usual && { usualEnd: formatTimestamp(usual.end) }),
  };
  if (usual?.isLate === false) return { ...silence, isUsual: true };
  return now - from >= trouble.offlineMs ? { ...silence, isOverdue: true } : silence;
}

/** `findingsOf` must return the findings without the times of `last`. */
export function nextTimes(
  last: TroubleTimes,
  members: readonly FleetMember[],
  findingsOf: (member: FleetMember) => readonly Finding[],
  now: number,
): TroubleTimes {
  const causes: Record<string, Record<string, CauseTimes>> = {};
  const subjects: Record<string, Record<string, readonly string[]>> = {};
  const silences: Record<string, number> = {};
  for (const member of members) {
    const [{ id, site }, findings] = [member, findingsOf(member)];
    if (findings.some(({ cause }) => cause === "offline")) silences[id] = offlineSince(site);
    const times = nextCauses(last, findings, site, now);
    if (Object.keys(times).length > 0) causes[id] = times;
    const about = nextSubjects(Object.keys(times), last, findings, site);
    if (Object.keys(about).length > 0) subjects[id] = about;
  }
  const goesOn = ([id]: [string, number]): boolean => ownValue(silences, id) === ownValue(last.silences, id);
  const usualEnds = Object.fromEntries(Object.entries(last.usualEnds ?? {}).filter(goesOn));
  return { at: now, causes, subjects, silences, usualEnds };
}

/** Trouble keeps its subjects while it is hidden, and for as long as it may return. */
function nextSubjects(
  keys: readonly string[],
  noted: TroubleTimes,
  findings: readonly Finding[],
  site: Site,
): Record<string, readonly string[]> {
  const next: Record<string, readonly string[]> = {};
  for (const key of keys) {
    const present = findings.flatMap((finding) => (troubleKey(finding) === key ? subjectsOf(finding, site) : []));
    const subjects = present.length > 0 ? present : ownValue(noted.subjects, site.id)?.[key];
    if (subjects !== undefined) next[key] = subjects;
  }
  return next;
}

function nextCauses(
  noted: TroubleTimes,
  findings: readonly Finding[],
  site: Site,
  now: number,
): Record<string, CauseTimes> {
  const { id, report, heardAt } = site;
  const last = ownValue(noted.causes, id) ?? {};
  const isSilent = findings.some(isSilence);
  const next: Record<string, CauseTimes> = {};
  for (const [key, times] of Object.entries(last)) {
    const [since, endedAt, hasReturned] = times;
    // Neither silence nor an update proves that the trouble has ended.
    const isHidden = isSilent || report?.body.items.some((item) => item.bundle === key.split(" ")[1] && isMoving(item));
    // An update cannot go on while its shop is switched off.
    if (key.startsWith("updating ")) {
      if (isSilent && now - heardAt < RECOVERY_MS) next[key] = times;
    } else if (endedAt == null) next[key] = isHidden ? times : hasReturned ? [since, now, true] : [since, now];
    else if (Math.abs(now - endedAt) < RECOVERY_MS) next[key] = times;
  }
  for (const key of findings.filter((finding) => isDueUpdate(finding, findings)).map(troubleKey))
    next[key] = [Math.min(last[key]?.[0] ?? now, now)];
  for (const finding of findings.filter(isTimedByHub)) {
    // A site that is away for long falls behind in every bundle, and its silence has a time
    // already.
    if (finding.cause === "behind-offline" || UPDATES.has(finding.cause)) continue;
    const key = troubleKey(finding);
    const earlier = next[key] && notedTimes(finding, site, noted);
    const [since = startOf(finding, report, now), endedAt, hasReturned] = earlier ?? [];
    next[key] = endedAt != null || hasReturned ? [Math.min(since, now), null, true] : [Math.min(since, now)];
  }
  return next;
}

/** The time of a failed update comes from the site's clock, which may be wrong. */
function startOf({ cause, bundle, since }: Finding, report: Site["report"], now: number): number {
  if (since === undefined) return now;
  const isOfSite = report !== null && !report.imported && bundle !== undefined && cause !== "unhealthy";
  return Date.parse(since) + (isOfSite ? report.at - Date.parse(report.body.at) : 0);
}
