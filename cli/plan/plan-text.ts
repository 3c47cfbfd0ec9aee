/** This file writes a plan for a terminal, and as a comment for a pull request. */

import { plainText } from "../../shared/plain-text.ts";
import { formatCount } from "../../shared/texts/labels.ts";
import { PLAN_MARKER } from "../init/pipeline-steps.ts";
import { type ChangeLine, foldLongValues } from "../inspect/field-changes.ts";
import type { Notice, Plan, Step } from "./plan.ts";
import { splitSharedChanges } from "./shared-changes.ts";

/** GitHub refuses a comment of more than 65,536 characters. */
const MARKDOWN_MAX = 59_000;
const LINE_MAX = 1_000;
const AT_TOP: readonly Notice["kind"][] = ["error", "review", "no rollback", "waiting", "later", "warning"];
/** Nearly every plan has these, so they must not draw the eye from the others. */
const AT_END: readonly Notice["kind"][] = ["reminder", "not locked", "not checked"];

/**
 * Says how much a text shows. `field` counts the lines below each object, `notices` those of each
 * kind, and the other weights those of each step.
 */
type Limits = Record<ChangeLine["weight"] | "notices" | "parts", number>;

const ALL = Number.POSITIVE_INFINITY;
const WHOLE: Limits = { log: ALL, field: ALL, notices: ALL, object: ALL, vital: ALL, parts: ALL };
const OF_COMMENT: Limits = { log: 0, field: 64, notices: 64, object: 2048, vital: 2048, parts: 128 };
/** Until a comment fits, these limits are halved one after the other, each down to its number. */
const CUTS = [
  ["field", 0],
  ["notices", 8],
  ["object", 0],
  ["notices", 1],
  ["vital", 1],
  ["parts", 0],
] as const;

export function stepLines({ title, changes: all = [], effects }: Step, limits: Limits = WHOLE): string[] {
  const changes = limits === WHOLE ? all : foldLongValues(all, "the log of the job");
  const left = { ...limits };
  const shown = changes
    .filter(({ text, weight }) => {
      if (weight !== "field" && !text.startsWith(" ")) left.field = left[weight] > 0 ? limits.field : 0;
      return left[weight]-- > 0;
    })
    .map(({ text }) => text);
  return [title, ...[...shown, ...leftOut(changes.length - shown.length), ...effects].map((line) => `  ${line}`)];
}

/** `elsewhere` has what the pull request has not caused. */
export function planLines(own: Plan, elsewhere: Plan): string[] {
  const lines = (plan: Plan): string[] =>
    [...partsOf(plan, WHOLE), ...endOf(plan, WHOLE)].flatMap((part) => ["", ...part]);
  const rest = lines(elsewhere);
  return [headline(own), ...lines(own), ...(rest.length === 0 ? [] : ["", "Not from this pull request:", ...rest])];
}

/**
 * All text from files is inside code blocks, where a Git host shows no links, images or HTML,
 * notifies nobody, and runs no quick actions.
 */
export function planMarkdown(own: Plan, elsewhere: Plan): string {
  const write = (limits: Limits, ofRest: Limits): string => {
    const hasRest = elsewhere.steps.length + elsewhere.notices.length > 0 && ofRest.parts > 0;
    const shorter = (): string => (hasRest ? write(limits, tighter(ofRest)) : write(tighter(limits), ofRest));
    // Formatting thousands of lines only to cut them would take many seconds.
    if (leastLength(own, limits) + leastLength(elsewhere, ofRest) > MARKDOWN_MAX) return shorter();
    const text = `${[
      `${PLAN_MARKER}\n### ${headline(own)}`,
      ...blocksOf(own, limits),
      ...folded("Reminders, and what is not locked or not checked", endBlocks(own, limits)),
      ...folded("Not from this pull request", [...blocksOf(elsewhere, ofRest), ...endBlocks(elsewhere, ofRest)]),
    ].join("\n\n")}\n`;
    return Buffer.byteLength(text) <= MARKDOWN_MAX ? text : shorter();
  };
  return write(OF_COMMENT, OF_COMMENT);
}

function endBlocks(plan: Plan, limits: Limits): string[] {
  return endOf(plan, limits).slice(0, limits.parts).map(codeBlock);
}

function folded(summary: string, blocks: readonly string[]): string[] {
  return blocks.length === 0 ? [] : [`<details><summary>${summary}</summary>`, ...blocks, "</details>"];
}

/** The first line tells a pipeline the commits in whose pull requests it posts the comment. */
export function forwardRevertMarkdown(commits: readonly string[], notices: readonly Notice[]): string {
  const blocks = blocksOf({ steps: [], notices }, OF_COMMENT);
  return `<!-- skerry apply ${commits.join(" ")} -->\n### The merge has started no rollback.\n\n${blocks.join("\n\n")}\n`;
}

function blocksOf(plan: Plan, limits: Limits): string[] {
  const all = partsOf(plan, limits);
  return [...all.slice(0, limits.parts).map(codeBlock), ...leftOut(all.length - limits.parts)];
}

function leastLength(plan: Plan, limits: Limits): number {
  const lines = partsOf(plan, limits).slice(0, limits.parts).flat();
  return lines.reduce((sum, { length }) => sum + Math.min(length, LINE_MAX), 0);
}

function tighter(limits: Limits): Limits {
  const [name] = CUTS.find(([each, least]) => limits[each] > least) ?? (["parts"] as const);
  return { ...limits, [name]: Math.floor(limits[name] / 2) };
}

/** The line has no text from files, except the names of bundles, which are DNS labels. */
function headline({ steps, notices }: Plan): string {
  const count = (kind: Notice["kind"]): number => notices.filter((each) => each.kind === kind).length;
  const counts = [
    steps.length === 0 ? "nothing to apply" : formatCount(steps.length, "change"),
    ...(count("error") > 0 ? [formatCount(count("error"), "error")] : []),
    ...(count("waiting") > 0 ? [`${count("waiting")} waiting for a person`] : []),
    ...(count("later") > 0 ? [`${count("later")} starting later`] : []),
  ];
  return [
    `Plan: ${counts.join(", ")}.`,
    ...new Set(steps.flatMap(({ stops }) => stops ?? [])),
    ...(steps.some(({ rollsBack }) => rollsBack === "partly")
      ? ["This is a rollback, but some sites run another version first."]
      : steps.some(({ rollsBack }) => rollsBack)
        ? ["This is a rollback, which skips waves, soaks, windows and freezes."]
        : []),
    ...(count("no rollback") > 0
      ? ["A change is undone without a rollback, so it stays until a new version arrives."]
      : []),
  ].join(" ");
}

function partsOf({ steps, notices }: Plan, limits: Limits): string[][] {
  const max = limits.notices;
  const needs = steps.flatMap(({ title, keys = [] }) =>
    keys.filter(({ isUsual }) => !isUsual).map(({ name }) => `needs ${name}: ${title}`),
  );
  const top = AT_TOP.flatMap((kind) => [
    ...noticeLines(notices, kind, max),
    ...(kind === "waiting" ? firstLines(needs, max) : []),
  ]);
  const { shared, own } = splitSharedChanges(steps.toSorted((a, b) => Number(!a.rollsBack) - Number(!b.rollsBack)));
  const isBare = ({ bundle, changes }: Step): boolean => shared.length > 0 && bundle !== undefined && !changes?.length;
  return [
    top,
    ...[...shared, ...own.filter((step) => !isBare(step))].map((step) => stepLines(step, limits)),
    own.filter(isBare).flatMap((step) => stepLines(step, limits)),
  ].filter((part) => part.length > 0);
}

function endOf({ notices }: Plan, limits: Limits): string[][] {
  const lines = AT_END.flatMap((kind) => noticeLines(notices, kind, limits.notices));
  return lines.length === 0 ? [] : [lines];
}

function noticeLines(notices: readonly Notice[], kind: Notice["kind"], max: number): readonly string[] {
  return firstLines(
    [...new Set(notices.filter((each) => each.kind === kind).map(({ text }) => `${kind}: ${text}`))],
    max,
  );
}

function firstLines(lines: readonly string[], max: number): readonly string[] {
  return [...lines.slice(0, max), ...leftOut(lines.length - max)];
}

function leftOut(count: number): string[] {
  return count > 0 ? [`... and ${count} more, which the log of the job shows`] : [];
}

/** Hosts do not wrap the lines of a code block. */
function codeBlock(lines: readonly string[]): string {
  const wrapped = lines.map((line) => {
    const text = plainText(
      line.length > LINE_MAX ? `${line.slice(0, LINE_MAX)}... (the log of the job shows the rest)` : line,
    );
    return text.replaceAll(/(?=.{101})(.{40,100}|.{100}\S*) /gy, "$1\n        ");
  });
  const longest = Math.max(2, ...(wrapped.join("\n").match(/`+/g) ?? []).map(({ length }) => length));
  const fence = "`".repeat(longest + 1);
  return [`${fence}text`, ...wrapped, fence].join("\n");
}
