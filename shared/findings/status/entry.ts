/** This file turns cards into the entries of the status, and says how old an entry is. */

import type { FindingView } from "../../contract/api/finding.ts";
import type { FleetView } from "../../contract/api/fleet.ts";
import type { Period, Statement, StatusEntry } from "../../contract/api/status.ts";
import { formatDuration } from "../../format-duration.ts";
import { decisiveReason, excludedApprover } from "../../texts/verdict.ts";
import { type Card, cardOf, type TitleWording } from "../cards.ts";
import type { Overview, Step } from "../cause.ts";
import { staysText } from "../site-causes.ts";

const NEW_MS = 86_400_000;
const FIRST_SITES = 4;

/** `now` is the time on the hub's clock, in ms. */
export interface EntryContext extends TitleWording {
  fleet: Overview & Pick<FleetView, "incidents">;
  now: number;
}

/** Alerts follow the entries, and need more of them than the API sends. */
export interface Entry extends StatusEntry {
  /** Has all findings of the entry, including the older ones and those that it explains. */
  findings: readonly FindingView[];
  /** Returns the entry that some of these findings would have alone. */
  about?(findings: readonly FindingView[]): StatusEntry;
}

export function withoutFindings(whole: Entry): StatusEntry {
  const { findings: _, about: __, ...entry } = whole;
  return entry;
}

export function entryOf(card: Card, { fleet }: Pick<EntryContext, "fleet">): Entry {
  const below = ({ explains }: Card): Card[] => explains.flatMap((each) => [each, ...below(each)]);
  const stays = below(card).find(({ cause, findings }) => cause === "failed" && findings[0]?.facts?.["runs"] != null);
  return {
    ...statementOf(card),
    began: periodOf(card.findings),
    explains: below(card).map(statementOf),
    next: stays === undefined ? card.next : [card.next ?? [], staysText(stays.bundle)].flat().join(" "),
    steps: card.steps.flatMap((step) => stepOf(step, fleet)),
    findings: [card, ...below(card)].flatMap(({ findings }) => findings),
  };
}

/**
 * If the trouble is new at some of the sites, the entry is about those, and only counts the others.
 * `rewrite` replaces what the table of causes says about the sites.
 */
export function siteEntry(
  findings: readonly FindingView[],
  context: EntryContext,
  rewrite: (card: Card) => Partial<StatusEntry> = () => ({}),
): Entry {
  const about = (some: readonly FindingView[]): Entry => {
    const card = cardOf(some, { ...context, explains: [], now: null });
    return { ...entryOf(card, context), ...rewrite(card) };
  };
  // The hub dates a finding within a minute, so a finding without a time is new.
  const recent = findings.filter(({ since }) => since === undefined || isRecent(since, context.now));
  const entry = about(recent.length === 0 ? findings : recent);
  const shown = new Set(entry.findings.map(({ site }) => site));
  const others = findings.filter(({ site }) => !shown.has(site));
  const period = periodOf(others);
  const older = period && { ...period, count: new Set(others.map(({ site }) => site)).size };
  return { ...entry, older, findings, about };
}

function statementOf(card: Card): Statement {
  const { key, cause, severity, bundle, rollout, run, title, shortTitle, because, lines, linesNameSites } = card;
  const sites = { count: card.sites.length, first: card.sites.slice(0, FIRST_SITES) };
  return { key, cause, severity, bundle, rollout, run, title, shortTitle, because, lines, linesNameSites, sites };
}

function stepOf(step: Step, { runs }: Overview): StatusEntry["steps"] {
  if (step.kind === "resume-fleet") return [{ verb: "resume" }];
  if (step.kind === "site") return [{ verb: step.verb, site: step.site }];
  return runs
    .filter(({ id }) => id === step.run)
    .map((run) => ({
      verb: step.verb,
      run: { id: run.id, rollout: run.rollout },
      notBy: step.verb === "approve" ? excludedApprover(run) : undefined,
      approvedBy: step.verb === "approve" ? decisiveReason(run, "approval")?.approvedBy : undefined,
    }));
}

function periodOf(findings: readonly FindingView[]): Period | undefined {
  const times = findings.flatMap(({ since }) => since ?? []).toSorted();
  const [first, last] = [times[0], times.at(-1)];
  return first === undefined || last === undefined ? undefined : { first, last };
}

function isRecent(since: string, now: number): boolean {
  return now - Date.parse(since) < NEW_MS;
}

/** Whether the trouble is known to have begun more than a day ago. */
export function isOld({ began }: StatusEntry, now: number): boolean {
  return began !== undefined && !isRecent(began.last, now);
}

/** For example: `for 4 min; 2 more for 2 to 40 d`. It is empty if no time is known. */
export function ageText({ began, older }: StatusEntry, now: number): string {
  return [
    began && `for ${periodText(began, now)}`,
    older && `${older.count.toLocaleString("en")} more for ${periodText(older, now)}`,
  ]
    .filter(Boolean)
    .join("; ");
}

export function periodText({ first, last }: Period, now: number): string {
  const age = (since: string): string => formatDuration(Math.max(0, now - Date.parse(since)) / 1000);
  const [least, most] = [age(last), age(first)];
  const [number, unit] = least.split(" ");
  if (least === most || most.endsWith(" s")) return most;
  return `${most.endsWith(` ${unit}`) ? number : least} to ${most}`;
}
