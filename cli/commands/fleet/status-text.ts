/** This file writes `skerry fleet status` for people. */

import type { FindingView } from "../../../shared/contract/api/finding.ts";
import type { BundleStages, Stage, Statement, StatusEntry, StatusView } from "../../../shared/contract/api/status.ts";
import type { TimelineEntry } from "../../../shared/contract/api/timeline.ts";
import { MAX_NAMES } from "../../../shared/findings/cards.ts";
import type { Severity } from "../../../shared/findings/cause.ts";
import { orderedEntries, splitOlder } from "../../../shared/findings/status/arrange.ts";
import { ageText } from "../../../shared/findings/status/entry.ts";
import { headline, lowerFirst, stateCountsText } from "../../../shared/findings/status/headline.ts";
import {
  leadingStage,
  nextText,
  progressText,
  splitUpToDate,
  stageLabel,
  stageName,
  waitingTexts,
} from "../../../shared/findings/status/stage-text.ts";
import { listFirst } from "../../../shared/list-first.ts";
import { needsPerson, usedDependencies } from "../../../shared/texts/dependency-text.ts";
import { knownText } from "../../../shared/texts/past-text.ts";
import { withSiteNames } from "../../../shared/texts/site-words.ts";
import { withLocalTimes } from "../../../shared/texts/time-text.ts";
import { type Cell, formatDetails, formatParagraph, type Terminal, type Tone } from "../../output/table.ts";
import { toned } from "../../output/tone.ts";
import { briefTimeline } from "./timeline.ts";

const SIGNS: Readonly<Record<Severity, { mark: string; tone: Tone }>> = {
  critical: { mark: "✗", tone: "bad" },
  error: { mark: "✗", tone: "bad" },
  warning: { mark: "!", tone: "warn" },
  notice: { mark: "·", tone: "quiet" },
  normal: { mark: "·", tone: "good" },
};

/** A list that is too long to be printed begins with this many names. */
const FIRST_NAMES = 2;
/** Further entries with old trouble share one paragraph. */
const MAX_OLDER_LINES = 8;

/** A paragraph is a prefix such as an indent, and a text that wraps behind it. */
type Paragraph = readonly [prefix: string, Cell];

/** `own` holds the findings that `skerry` has made itself. */
export function statusLines(
  status: StatusView,
  own: readonly FindingView[],
  terminal: Terminal | undefined,
  incidents: readonly TimelineEntry[] = [],
): string[] {
  const now = Date.parse(status.now);
  const names = new Map(Object.entries(status.names ?? {}));
  const forReader = (text: string): string => withSiteNames(withLocalTimes(text, now), names);
  const local = (cell: Cell): Cell =>
    typeof cell === "string" ? forReader(cell) : { ...cell, text: forReader(cell.text) };
  const named = <T extends Statement>(each: T): T => ({
    ...each,
    sites: { ...each.sites, first: each.sites.first.map((id) => names.get(id) ?? id) },
  });
  const lines = (paragraphs: readonly Paragraph[]): string[] =>
    paragraphs.flatMap(([prefix, text]) => formatParagraph(prefix, local(text), terminal));
  const entries = orderedEntries(status, own).map((entry) => ({
    ...named(entry),
    explains: entry.explains.map(named),
  }));
  const { cards, older } = splitOlder(entries, now);
  const { rows, upToDate, summary } = splitUpToDate(status.bundles);
  const head = headline(entries, status);
  const blocks = [
    lines([
      ["", { text: `${status.fleet}: ${head.text} ${head.age ?? ""}`.trimEnd(), tone: signOf(head.severity).tone }],
      ["", stateCountsText(status)],
    ]),
    lines(cards.flatMap((card) => paragraphsOf(card, now))),
    lines(olderParagraphs(older, now)),
    briefTimeline(incidents, now, terminal),
    [...formatDetails(bundleRows(rows, now), terminal), ...(upToDate.length === 0 ? [] : [`${summary}.`])],
    lines(rows.flatMap(waitingTexts).map((text) => ["", text])),
    lines([hubText(status), listAdvice(cards, older)].flatMap((text) => (text === null ? [] : [["", text] as const]))),
  ];
  return blocks.filter((block) => block.length > 0).flatMap((block, index) => (index === 0 ? block : ["", ...block]));
}

function paragraphsOf(card: StatusEntry, now: number): Paragraph[] {
  const { mark, tone } = signOf(card.severity);
  const indented = (indent: number, texts: readonly string[]): Paragraph[] =>
    texts.map((text) => [" ".repeat(indent), text]);
  const age = ageText(card, now);
  return [
    [`${mark} `, { text: titleOf(card, age && ` (${age})`), tone }],
    ...indented(4, card.lines),
    // A run that only waits for this card has nothing to add to its title.
    ...card.explains.flatMap((each) => [
      ...indented(4, [titleOf(each, "")]),
      ...indented(6, each.sites.count === 0 ? [] : each.lines),
    ]),
    ...indented(4, card.next === undefined ? [] : [card.next]),
  ];
}

function titleOf({ title, because, sites: { count, first }, linesNameSites }: Statement, age: string): string {
  const names =
    count === 0 || linesNameSites ? "" : `: ${listFirst(first, count > MAX_NAMES ? FIRST_NAMES : MAX_NAMES, count)}`;
  return `${title}${because === undefined ? "" : `, ${because}`}${age}${names}`;
}

function olderParagraphs(older: readonly StatusEntry[], now: number): Paragraph[] {
  if (older.length === 0) return [];
  const textOf = (entry: StatusEntry): string =>
    `${entry.title} (${[ageText(entry, now), entry.known && knownText(entry.known, now)].filter(Boolean).join("; ")})`;
  const rest = older.slice(MAX_OLDER_LINES).map(textOf).map(lowerFirst);
  return [
    ["", "Older:"],
    ...older
      .slice(0, MAX_OLDER_LINES)
      .map(
        (entry): Paragraph => [
          `  ${signOf(entry.severity).mark} `,
          `${textOf(entry)}${entry.sites.count === 1 ? `: ${entry.sites.first[0]}` : ""}`,
        ],
      ),
    ...(rest.length === 0 ? [] : [["  ", `Also, ${rest.join("; ")}.`] as const]),
  ];
}

function listAdvice(cards: readonly StatusEntry[], older: readonly StatusEntry[]): string | null {
  const long = cards.flatMap((card) => [card, ...card.explains]).filter(({ sites }) => sites.count > MAX_NAMES);
  const causes = new Set([...long, ...cards.filter((card) => card.older), ...older].map(({ cause }) => cause));
  return causes.size === 0 ? null : `For all names: \`skerry site ls --cause ${[...causes].join(",")}\``;
}

/** Returns null if the hub has a fault, which has a card, or is too old to say how it is. */
function hubText(status: StatusView): string | null {
  const used = usedDependencies(status);
  if (used.length === 0 || used.some(needsPerson)) return null;
  const untried = used.filter((each) => each.untried === true).map(({ name }) => name);
  return ["The hub works.", ...(untried.length === 0 ? [] : [`Not tried yet: ${untried.join(", ")}.`])].join(" ");
}

/** For example: `pos  4.13.0  staging done > north 120 of 1,500; next step at 04:00`. */
function bundleRows(rows: readonly BundleStages[], now: number): Cell[][] {
  const width = Math.max(...rows.map(({ bundle }) => bundle.length));
  return rows.map((row) => {
    const [{ bundle, stages }, leading] = [row, leadingStage(row)];
    const isOnly = stages.flat().length === 1 && leading.rollout === bundle;
    const textOf = (stage: Stage): string =>
      [
        !isOnly && stageName(stage, bundle),
        stage.version !== leading.version && `(${stage.version})`,
        progressText(stage),
      ]
        .filter(Boolean)
        .join(" ");
    const way = stages.map((level) => level.map(textOf).join(", ")).join(" > ");
    const next = nextText(stages.flat(), now);
    return [
      `${bundle.padEnd(width)}  ${leading.version}`,
      toned([way, next, leading.change].filter(Boolean).join("; "), stageLabel(leading).tone),
    ];
  });
}

/** A later hub may have a severity that this program does not know. */
function signOf(severity: Severity): (typeof SIGNS)[Severity] {
  return SIGNS[severity] ?? SIGNS.warning;
}
