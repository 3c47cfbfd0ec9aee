/** This file writes `skerry fleet status` for people. */

import type { FleetView, RolloutView, RunView } from "../../../hub/common/contract/fleet.ts";
import { type Card, MAX_NAMES } from "../../../hub/common/findings/cards.ts";
import type { Severity } from "../../../hub/common/findings/cause.ts";
import { headline, stateCountsText } from "../../../hub/common/findings/headline.ts";
import { needsPerson, usedDependencies } from "../../../hub/common/texts/dependency-text.ts";
import { forecastClause } from "../../../hub/common/texts/forecast-text.ts";
import { failedFirst, phaseLabel, runVersion } from "../../../hub/common/texts/labels.ts";
import { runCounts } from "../../../hub/common/texts/run-headline.ts";
import { formatTime } from "../../../hub/common/texts/time-text.ts";
import { listFirst } from "../../../shared/list-first.ts";
import { type Cell, formatParagraph, formatTable, type Terminal, type Tone } from "../../output/table.ts";
import { toned } from "../../output/tone.ts";

const SIGNS: Readonly<Record<Severity, { mark: string; tone: Tone }>> = {
  critical: { mark: "✗", tone: "bad" },
  error: { mark: "✗", tone: "bad" },
  warning: { mark: "!", tone: "warn" },
  notice: { mark: "·", tone: "quiet" },
  normal: { mark: "·", tone: "good" },
};

/** A list that is too long to be printed begins with this many names. */
const FIRST_NAMES = 2;

/** A paragraph is a prefix such as an indent, and a text that wraps behind it. */
type Paragraph = readonly [prefix: string, Cell];

export function statusLines(fleet: FleetView, cards: readonly Card[], terminal: Terminal | undefined): string[] {
  const now = Date.parse(fleet.now);
  const lines = (paragraphs: readonly Paragraph[]): string[] =>
    paragraphs.flatMap(([prefix, text]) => formatParagraph(prefix, text, terminal));
  const head = headline(cards, fleet.sites);
  const blocks = [
    lines([
      [
        "",
        {
          text: `${fleet.fleet}: ${head.text}`,
          tone: SIGNS[head.severity === "notice" ? "normal" : head.severity].tone,
        },
      ],
      ["", stateCountsText(fleet.sites)],
    ]),
    lines(cards.flatMap((card) => paragraphsOf(card, now))),
    fleet.rollouts.length === 0 ? [] : formatTable(rolloutRows(fleet), terminal),
    lines([hubText(fleet), listAdvice(cards)].flatMap((text) => (text === null ? [] : [["", text] as const]))),
  ];
  return blocks.filter((block) => block.length > 0).flatMap((block, index) => (index === 0 ? block : ["", ...block]));
}

function paragraphsOf(card: Card, now: number): Paragraph[] {
  const { mark, tone } = SIGNS[card.severity];
  const indented = (indent: number, texts: readonly string[]): Paragraph[] =>
    texts.map((text) => [" ".repeat(indent), text]);
  const since = card.since === undefined ? "" : ` (since ${formatTime(card.since, now)})`;
  return [
    [`${mark} `, { text: titleOf(card, since), tone }],
    ...indented(4, card.lines),
    // A run that only waits for this card has nothing to add to its title.
    ...card.explains.flatMap((each) => [
      ...indented(4, [titleOf(each, "")]),
      ...indented(6, each.sites.length === 0 ? [] : each.lines),
    ]),
    ...indented(4, card.next === undefined ? [] : [card.next]),
  ];
}

function titleOf({ title, because, sites, linesNameSites }: Card, since: string): string {
  const names =
    sites.length === 0 || linesNameSites
      ? ""
      : `: ${listFirst(sites, sites.length > MAX_NAMES ? FIRST_NAMES : MAX_NAMES)}`;
  return `${title}${because === undefined ? "" : `, ${because}`}${since}${names}`;
}

function listAdvice(cards: readonly Card[]): string | null {
  const causes = cards
    .flatMap((card) => [card, ...card.explains])
    .flatMap(({ cause, sites }) => (sites.length > MAX_NAMES ? cause : []));
  return causes.length === 0 ? null : `For all names: \`skerry site ls --cause ${[...new Set(causes)].join(",")}\``;
}

/** Returns null if the hub has a fault, which has a card, or is too old to say how it is. */
function hubText(fleet: FleetView): string | null {
  const used = usedDependencies(fleet);
  if (used.length === 0 || used.some(needsPerson)) return null;
  const untried = used.filter((each) => each.untried === true).map(({ name }) => name);
  return ["The hub works.", ...(untried.length === 0 ? [] : [`Not tried yet: ${untried.join(", ")}.`])].join(" ");
}

function rolloutRows(fleet: FleetView): Cell[][] {
  const runOf = ({ name }: RolloutView): RunView | undefined => fleet.runs.findLast(({ rollout }) => rollout === name);
  const rows = failedFirst(fleet.rollouts, runOf).map((rollout): Cell[] => {
    const run = runOf(rollout);
    if (run === undefined) return [rollout.name, rollout.version ?? "-", "-", "no run yet"];
    const { done, all } = runCounts(run);
    return [
      rollout.name,
      runVersion(run),
      `${done} of ${all}`,
      toned(stateText(run, rollout, Date.parse(fleet.now)), phaseLabel(run).tone),
    ];
  });
  return [["ROLLOUT", "VERSION", "UPDATED", "STATE"], ...rows];
}

function stateText(run: RunView, { stable }: RolloutView, now: number): string {
  const { phase, because, waves, wave } = run;
  const place =
    wave === null ? null : `wave ${wave} (${waves.findIndex(({ name }) => name === wave) + 1} of ${waves.length})`;
  if (because.kind === "after" || because.kind === "queued") return `waits for rollout ${because.rollout}`;
  if (because.kind === "approval") return `needs an approval${place === null ? "" : ` in ${place}`}`;
  if (phase === "paused") return `paused${place === null ? "" : ` in ${place}`}`;
  const forecast = forecastClause(run, now);
  if (phase === "rolling" || phase === "preparing")
    return `${place ?? phase}${forecast === null ? "" : `; ${forecast}`}`;
  const isTakenBack = phase === "reverting" || phase === "reverted" || phase === "aborted";
  return isTakenBack && stable ? `${phase}; the stable version is ${stable.version}` : phase;
}
