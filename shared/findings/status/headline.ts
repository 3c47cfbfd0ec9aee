import type { Statement, StatusEntry, StatusView } from "../../contract/api/status.ts";
import { formatCount } from "../../texts/labels.ts";
import { isOrAre, sitesOf } from "../../texts/site-health.ts";
import { needsPerson, type Severity } from "../cause.ts";
import { STATE_LABELS, shownState } from "../site-state.ts";
import { isOld, periodText } from "./entry.ts";
import { isIncident } from "./silence.ts";

const MAX_TITLES = 2;
const MIN_AGE_MS = 60_000;

interface Headline {
  text: string;
  /** This sentence follows the text, as in `This began 4 min ago.` */
  age?: string | undefined;
  severity: Severity;
}

/**
 * Names what is new, or else what is old, as in `pos 1.1.0 is paused, and cameras is unhealthy at 4
 * sites.` The entries must be in order. The severity is `normal` only if nothing is wrong.
 */
export function headline(entries: readonly StatusEntry[], status: StatusView): Headline {
  const open = entries.filter(needsPerson);
  const [worst] = open;
  const silence = silenceText(status);
  if (worst === undefined) {
    return silence === null
      ? { text: "Nothing needs you.", severity: "normal" }
      : { text: `${silence}, and no other trouble is known.`, severity: "notice" };
  }
  const now = Date.parse(status.now);
  // A fault of the hub or of a run does not fade, while a standing warning such as a missing backup
  // must not push the trouble of sites aside.
  const isNews = (entry: StatusEntry): boolean =>
    entry.sites.count === 0
      ? isFault(entry) || (entry.began !== undefined && !isOld(entry, now))
      : isIncident(entry) || !isOld(entry, now);
  const news = open.filter(isNews);
  const all = news.length > 0 ? news : open;
  const named = [
    ...all.filter(isOutage),
    ...all.filter((entry) => !isOutage(entry) && (isFault(entry) || !all.some(isFault))),
  ].toSorted((a, b) => Number(b.severity === "critical") - Number(a.severity === "critical"));
  const effects = named.flatMap(({ explains }) => explains.filter((each) => each.sites.count > 0 && isFault(each)));
  const more = titlesOf(named).length - MAX_TITLES;
  const isUntold = silence !== null && (status.justStartedAt !== undefined || !named.some(isOutage));
  const [first = "", ...rest] = [
    ...(isUntold ? [silence] : []),
    ...titlesOf([...named, ...effects]).slice(0, MAX_TITLES),
    ...(more > 0
      ? [`there ${isOrAre(more)} ${formatCount(more, all.some(isFault) ? "more fault" : "more warning")}`]
      : []),
  ];
  const isAllOld = !isUntold && news.length === 0 && open.every((entry) => isOld(entry, now));
  const clauses = [isAllOld ? `Nothing is new, but ${lowerFirst(first)}` : first, ...rest.map(lowerFirst)];
  // The colour is that of what the headline names, but losing sites must never make it milder.
  const { severity } = named.some(({ cause }) => cause === "offline") ? worst : (all[0] ?? worst);
  // A large fleet always has old trouble, and people stop reading a headline that is always red.
  const isQuiet = news.length === 0 && silence === null;
  return {
    text: `${joinClauses(clauses)}.`,
    age: isUntold ? undefined : ageOf(named, now),
    severity: isQuiet ? "warning" : severity,
  };
}

function isOutage(entry: StatusEntry): boolean {
  return entry.cause === "offline" && isIncident(entry);
}

function ageOf(entries: readonly StatusEntry[], now: number): string | undefined {
  const periods = entries.flatMap(({ began }) => began ?? []);
  const [latest] = periods.toSorted((a, b) => b.last.localeCompare(a.last));
  if (latest === undefined || periods.length < entries.length || now - Date.parse(latest.last) < MIN_AGE_MS)
    return undefined;
  return `${titlesOf(entries).length === 1 ? "This" : "The latest"} began ${periodText(latest, now)} ago.`;
}

/** A version that is paused in several rollouts is named once. Its cards name the rollouts. */
function titlesOf(entries: readonly Statement[]): string[] {
  return [...new Set(entries.map(({ title, shortTitle }) => shortTitle ?? title))];
}

/**
 * In the first minutes of an outage, and after a start of the hub, nobody knows that all is well.
 */
function silenceText({ offline: { count, of }, justStartedAt }: StatusView): string | null {
  if (justStartedAt !== undefined) return "The hub has just started and waits for its sites";
  return 2 * count > of ? `${sitesOf(count, of)} ${isOrAre(count)} offline` : null;
}

function isFault({ severity }: Statement): boolean {
  return severity === "critical" || severity === "error";
}

/** Each title begins with an ordinary word, or with a name in lower case. */
export function lowerFirst(title: string): string {
  return title.charAt(0).toLowerCase() + title.slice(1);
}

function joinClauses(clauses: readonly string[]): string {
  return clauses.length === 1 ? clauses.join() : `${clauses.slice(0, -1).join(", ")}, and ${clauses.at(-1)}`;
}

/** For example: `400 sites: 372 healthy, 18 offline, 6 rolled back, 4 unhealthy`. */
export function stateCountsText({ states }: StatusView): string {
  const counts = states.map((each) => `${each.count.toLocaleString("en")} ${STATE_LABELS[shownState(each)].text}`);
  return states.length === 0
    ? "The fleet has no sites yet."
    : `${formatCount(
        states.reduce((sum, { count }) => sum + count, 0),
        "site",
      )}: ${counts.join(", ")}`;
}
