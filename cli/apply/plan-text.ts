/** This file writes a plan for a terminal, and as a comment for a pull request. */

import { plainText } from "../../shared/plain-text.ts";
import { formatCount } from "../../shared/texts/labels.ts";
import { PLAN_MARKER } from "../init/pipeline-steps.ts";
import { type Notice, type Step } from "./comparison.ts";

export interface FleetPlan {
  steps: readonly Step[];
  notices: readonly Notice[];
}

/** GitHub refuses a comment of more than 65,536 characters. */
const MARKDOWN_MAX = 59_000;
const LINES_PER_PART = 40;
const LINE_MAX = 1_000;
const ORDER: readonly Notice["kind"][] = ["error", "waiting", "warning", "not checked"];

export function stepLines({ title, changes = [], effects }: Step, max = Number.POSITIVE_INFINITY): string[] {
  return [title, ...[...firstLines(changes, max), ...effects].map((line) => `  ${line}`)];
}

/** `elsewhere` has what the pull request has not caused. */
export function planLines(own: FleetPlan, elsewhere: FleetPlan): string[] {
  const lines = (plan: FleetPlan): string[] => partsOf(plan, Number.POSITIVE_INFINITY).flatMap((part) => ["", ...part]);
  const rest = lines(elsewhere);
  return [headline(own), ...lines(own), ...(rest.length === 0 ? [] : ["", "Not from this pull request:", ...rest])];
}

/**
 * All text from files is inside code blocks, where a Git host shows no links, images or HTML,
 * notifies nobody, and runs no quick actions.
 */
export function planMarkdown(own: FleetPlan, elsewhere: FleetPlan): string {
  const write = (lines: number, parts: number): string => {
    const blocks = (plan: FleetPlan): string[] => {
      const all = partsOf(plan, lines);
      return [...all.slice(0, parts).map(codeBlock), ...leftOut(all.length - parts)];
    };
    const rest = blocks(elsewhere);
    const folded =
      rest.length === 0 ? [] : ["<details><summary>Not from this pull request</summary>", ...rest, "</details>"];
    const text = `${[`${PLAN_MARKER}\n### ${headline(own)}`, ...blocks(own), ...folded].join("\n\n")}\n`;
    if (Buffer.byteLength(text) <= MARKDOWN_MAX) return text;
    return lines > 1 ? write(Math.floor(lines / 2), parts) : write(lines, Math.floor(parts / 2));
  };
  return write(LINES_PER_PART, 128);
}

/** The line has no text from files. */
function headline({ steps, notices }: FleetPlan): string {
  const count = (kind: Notice["kind"]): number => notices.filter((each) => each.kind === kind).length;
  const counts = [
    steps.length === 0 ? "nothing to apply" : formatCount(steps.length, "change"),
    ...(count("error") > 0 ? [formatCount(count("error"), "error")] : []),
    ...(count("waiting") > 0 ? [`${count("waiting")} waiting for a person`] : []),
  ];
  const rollback = steps.some(({ isRollback }) => isRollback)
    ? " This is a rollback, which skips waves, soaks, windows and freezes."
    : "";
  return `Plan: ${counts.join(", ")}.${rollback}`;
}

function partsOf({ steps, notices }: FleetPlan, max: number): string[][] {
  const needs = steps.flatMap(({ title, keys = [] }) =>
    keys.filter(({ isUsual }) => !isUsual).map(({ name }) => `needs ${name}: ${title}`),
  );
  const top = ORDER.flatMap((kind) => [
    ...firstLines(
      [...new Set(notices.filter((each) => each.kind === kind).map(({ text }) => `${kind}: ${text}`))],
      max,
    ),
    ...(kind === "waiting" ? firstLines(needs, max) : []),
  ]);
  const sorted = steps.toSorted((a, b) => Number(b.isRollback ?? false) - Number(a.isRollback ?? false));
  return [...(top.length === 0 ? [] : [top]), ...sorted.map((step) => stepLines(step, max))];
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
    const text = plainText(line.length > LINE_MAX ? `${line.slice(0, LINE_MAX)}...` : line);
    return text.replaceAll(/(?=.{101})(.{40,100}|.{100}\S*) /gy, "$1\n        ");
  });
  const longest = Math.max(2, ...(wrapped.join("\n").match(/`+/g) ?? []).map(({ length }) => length));
  const fence = "`".repeat(longest + 1);
  return [`${fence}text`, ...wrapped, fence].join("\n");
}
