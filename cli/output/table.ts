import { styleText } from "node:util";
import displayWidth from "fast-string-width";
import { plainText } from "../../shared/plain-text.ts";

/** Describes the terminal that standard output is connected to. */
export interface Terminal {
  columns: number;
  hasColour: boolean;
}

export type Tone = "good" | "bad" | "warn" | "moving" | "quiet";
/** A cell with a tone is coloured in a terminal. */
export type Cell = string | { text: string; tone: Tone };

const GAP = 2;
/** A column is not made narrower than this. */
const MIN_WIDTH = 8;
const COLOURS = { good: "green", bad: "red", warn: "yellow", moving: "cyan", quiet: "gray" } as const;

/**
 * Formats rows as lines, with each column as wide as its widest cell. In a terminal, the widest
 * columns are truncated until a row fits on a line. The first column names the row, so it is never
 * truncated.
 */
export function formatTable(rows: readonly (readonly Cell[])[], terminal?: Terminal): string[] {
  const texts = rows.map((row) => row.map((cell) => plainText(textOf(cell))));
  const natural = (rows[0] ?? []).map((_, column) =>
    texts.reduce((widest, row) => Math.max(widest, displayWidth(row[column] ?? "")), 0),
  );
  const widths = terminal === undefined ? natural : fit(natural, terminal.columns);
  return texts.map((row, index) => {
    const cells = row.map((text, column) => {
      const width = widths[column] ?? 0;
      const cut = cutTo(text, width);
      const padding = column === row.length - 1 ? "" : " ".repeat(Math.max(0, width - displayWidth(cut)));
      return colour(cut, rows[index]?.[column], terminal) + padding;
    });
    return cells.join(" ".repeat(GAP)).trimEnd();
  });
}

/**
 * Formats a table whose last column has sentences, or `-`. If the terminal is too narrow for them,
 * each sentence gets lines of its own below its row, so that none is cut.
 */
export function formatTableWithNotes(rows: readonly (readonly Cell[])[], terminal?: Terminal): string[] {
  if (terminal === undefined || formatTable(rows).every((line) => displayWidth(line) <= terminal.columns))
    return formatTable(rows, terminal);
  return formatTable(
    rows.map((row) => row.slice(0, -1)),
    terminal,
  ).flatMap((line, index) => {
    const note = rows[index]?.at(-1) ?? "-";
    return index === 0 || note === "-" ? line : [line, ...formatParagraph("  ", note, terminal)];
  });
}

/** Formats names with their texts. In a terminal, long texts continue below their first line. */
export function formatDetails(rows: readonly (readonly Cell[])[], terminal?: Terminal): string[] {
  const names = rows.map(([name = ""]) => plainText(textOf(name)));
  const indent = Math.max(0, ...names.map((name) => displayWidth(name))) + GAP;
  const availableWidth = Math.max(MIN_WIDTH, (terminal?.columns ?? Number.POSITIVE_INFINITY) - indent);
  return rows.flatMap(([name, value = ""], row) =>
    wrap(plainText(textOf(value)), availableWidth).map((line, index) => {
      const first = index === 0 ? (names[row] ?? "") : "";
      const padding = " ".repeat(indent - displayWidth(first));
      return `${colour(first, name, terminal)}${padding}${colour(line, value, terminal)}`.trimEnd();
    }),
  );
}

/** Formats a text behind a prefix. In a terminal, a long text continues below with an indent. */
export function formatParagraph(prefix: string, cell: Cell, terminal?: Terminal): string[] {
  const indent = prefix === "" ? "" : " ".repeat(displayWidth(prefix) + GAP);
  const availableWidth = Math.max(MIN_WIDTH, (terminal?.columns ?? Number.POSITIVE_INFINITY) - indent.length);
  return wrap(plainText(textOf(cell)), availableWidth).map((line, index) =>
    colour(`${index === 0 ? prefix : indent}${line}`, cell, terminal),
  );
}

function fit(natural: readonly number[], columns: number): number[] {
  const widths = [...natural];
  const availableWidth = columns - GAP * (widths.length - 1);
  for (let excess = widths.reduce((sum, width) => sum + width, 0) - availableWidth; excess > 0; excess -= 1) {
    const widest = Math.max(...widths.slice(1));
    if (widest <= MIN_WIDTH) break;
    widths[widths.lastIndexOf(widest)] = widest - 1;
  }
  return widths;
}

function cutTo(text: string, width: number): string {
  if (displayWidth(text) <= width) return text;
  const chars = [...text];
  while (displayWidth(chars.join("")) > width - 1) chars.pop();
  return `${chars.join("").trimEnd()}…`;
}

function wrap(text: string, width: number): string[] {
  const lines = [""];
  // A command between backticks stays on one line if it fits, so that it can be copied.
  const words = text.split(/ (?=(?:[^`]*`[^`]*`)*[^`]*$)/);
  for (const word of words.flatMap((each) => (displayWidth(each) > width ? each.split(" ") : each))) {
    const line = lines.at(-1) ?? "";
    const longer = line === "" ? word : `${line} ${word}`;
    if (line === "" || displayWidth(longer) <= width) lines[lines.length - 1] = longer;
    else lines.push(word);
  }
  return lines;
}

function textOf(cell: Cell): string {
  return typeof cell === "string" ? cell : cell.text;
}

function colour(text: string, cell: Cell | undefined, terminal: Terminal | undefined): string {
  if (typeof cell !== "object" || terminal?.hasColour !== true || text === "") return text;
  return styleText(COLOURS[cell.tone], text, { validateStream: false });
}
