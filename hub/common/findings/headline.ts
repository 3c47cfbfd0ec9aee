import type { SiteState } from "../contract/finding.ts";
import type { SiteView } from "../contract/fleet.ts";
import { formatCount } from "../texts/labels.ts";
import { isOrAre } from "../texts/site-health.ts";
import type { Card } from "./cards.ts";
import { needsPerson, type Severity } from "./cause.ts";
import { countStates, STATE_LABELS } from "./site-state.ts";

/** These states are named in the headline, each with its words for one site and for several. */
const ALARMING: readonly (readonly [SiteState, one: string, many: string])[] = [
  ["unhealthy", "is unhealthy", "are unhealthy"],
  ["cannot-roll-back", "cannot roll back", "cannot roll back"],
  ["crashing", "is crashing", "are crashing"],
];
const MAX_TITLES = 2;

/** For example: `pos 1.1.0 is paused, and 4 sites are unhealthy.` The worst card is first. */
export function headline(cards: readonly Card[], sites: readonly SiteView[]): { text: string; severity: Severity } {
  const severity = cards[0]?.severity ?? "normal";
  const counts = new Map(countStates(sites));
  const faults = cards.filter((card) => card.sites.length === 0 && ["critical", "error"].includes(card.severity));
  const clauses = [
    ...faults.slice(0, MAX_TITLES).map(({ title }, index) => (index === 0 ? title : lowerFirst(title))),
    ...(faults.length > MAX_TITLES
      ? [`there ${isOrAre(faults.length - MAX_TITLES)} ${formatCount(faults.length - MAX_TITLES, "more fault")}`]
      : []),
    ...ALARMING.flatMap(([state, one, many]) => {
      const count = counts.get(state);
      return count === undefined ? [] : `${formatCount(count, "site")} ${count === 1 ? one : many}`;
    }),
  ];
  if (clauses.length > 0) return { text: `${joinClauses(clauses)}.`, severity };
  const open = cards.filter(needsPerson).length;
  const text =
    open === 0 ? "Nothing needs you." : `${formatCount(open, "thing")} ${open === 1 ? "needs" : "need"} you.`;
  return { text, severity };
}

/** Each title begins with an ordinary word, or with a name in lower case. */
function lowerFirst(title: string): string {
  return title.charAt(0).toLowerCase() + title.slice(1);
}

function joinClauses(clauses: readonly string[]): string {
  return clauses.length === 1 ? clauses.join() : `${clauses.slice(0, -1).join(", ")}, and ${clauses.at(-1)}`;
}

/** For example: `400 sites: 372 healthy, 18 offline, 6 rolled back, 4 unhealthy`. */
export function stateCountsText(sites: readonly SiteView[]): string {
  const counts = countStates(sites).map(
    ([state, count]) => `${count.toLocaleString("en")} ${STATE_LABELS[state].text}`,
  );
  return sites.length === 0
    ? "The fleet has no sites yet."
    : `${formatCount(sites.length, "site")}: ${counts.join(", ")}`;
}
