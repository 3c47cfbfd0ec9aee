/** The page and `skerry` order the entries themselves, because both add entries of their own. */
import type { FindingView } from "../../contract/api/finding.ts";
import type { StatusEntry, StatusView } from "../../contract/api/status.ts";
import { cardsOf } from "../cards.ts";
import { SEVERITIES } from "../cause.ts";
import { entryOf, isOld, withoutFindings } from "./entry.ts";
import { isIncident } from "./silence.ts";

const MAX_CARDS = 5;
/** These causes have a deadline, so they get more urgent with age. */
const DEADLINES: ReadonlySet<string> = new Set(["kube-certificate"]);

/** Returns the worst entry first. Among entries of one severity, what is new comes first. */
export function orderedEntries(status: StatusView, more: readonly FindingView[] = []): StatusEntry[] {
  const [fleet, now] = [{ runs: [], rollouts: [] }, Date.parse(status.now)];
  const size = (entry: StatusEntry): number => Math.max(...[entry, ...entry.explains].map(({ sites }) => sites.count));
  const oldSince = (entry: StatusEntry): number => (isOld(entry, now) ? Date.parse(entry.began?.last ?? "") : now);
  return [
    ...status.entries,
    ...cardsOf(more, fleet, null).map((card) => withoutFindings(entryOf(card, { fleet }))),
  ].toSorted(
    (a, b) =>
      SEVERITIES.indexOf(a.severity) - SEVERITIES.indexOf(b.severity) || oldSince(b) - oldSince(a) || size(b) - size(a),
  );
}

/**
 * A large fleet is never free of trouble, so in a long list, old trouble at sites gets one line.
 * Known trouble always does.
 */
export function splitOlder(
  entries: readonly StatusEntry[],
  now: number,
): { cards: StatusEntry[]; older: StatusEntry[] } {
  const shrinks = (entry: StatusEntry): boolean =>
    entry.known !== undefined || (entries.length > MAX_CARDS && isOldAtSites(entry, now));
  return { cards: entries.filter((entry) => !shrinks(entry)), older: entries.filter(shrinks) };
}

export function isOldAtSites(entry: StatusEntry, now: number): boolean {
  return entry.sites.count > 0 && isOld(entry, now) && !isIncident(entry) && !DEADLINES.has(entry.cause);
}
