/**
 * This file shows a reviewer how two JSON values differ. It leaves nothing of the new value out, so
 * two different edits of one value never give the same lines.
 */

import { diffArrays } from "diff";
import { stringify } from "yaml";
import { equalJson, stringifySorted } from "../../shared/contract/documents/canonical-json.ts";
import { jsonPointer } from "../../shared/contract/documents/validate.ts";
import type { Difference } from "../../shared/kubernetes/json-differences.ts";
import { isJsonObject, type Json, type JsonObject } from "../../shared/kubernetes/kube-object.ts";
import { ownValue } from "../../shared/own-value.ts";
import { plainJson, plainText } from "../../shared/plain-text.ts";

export interface ChangeLine {
  text: string;
  /**
   * A comment that is too long loses its fields first, then its objects, and its vital lines last.
   * It never has the lines for the log.
   */
  weight: "vital" | "object" | "field" | "log";
}

export function weighted(weight: ChangeLine["weight"], texts: readonly string[]): ChangeLine[] {
  return texts.map((text) => ({ text, weight }));
}

/** A person still reads this many added or removed lines in a row. */
const LONG_VALUE = 64;

/** Replaces each long addition or removal by one line with its size. `shownBy` has all of it. */
export function foldLongValues(lines: readonly ChangeLine[], shownBy: string): ChangeLine[] {
  const runs: { sign: string | undefined; lines: ChangeLine[] }[] = [];
  for (const line of lines) {
    const [last, sign] = [runs.at(-1), line.weight === "field" ? /^ +[+-] /.exec(line.text)?.[0] : undefined];
    if (sign !== undefined && last?.sign === sign) last.lines.push(line);
    else runs.push({ sign, lines: [line] });
  }
  return runs.flatMap(({ sign, lines: same }) =>
    same.length > LONG_VALUE ? weighted("field", [`${sign}(${same.length} lines, which ${shownBy} shows)`]) : same,
  );
}

export interface FieldChange extends Difference {
  /** For a new entry of a list with keys, this is its place in the list. */
  index?: number;
}

/** The first of these fields that tells all entries of a list apart is the key of that list. */
const LIST_KEYS = ["name", "mountPath", "containerPort", "port", "key", "pattern", "path", "host"];
const INLINE_MAX = 100;
const CONTEXT = 20;
/** The search for the shortest diff takes quadratic time, so a larger edit replaces everything. */
const EDITS_MAX = 2_000;

/** A path names the entry of a list by its key, as in `name=till`, or else by its index. */
export function fieldChanges(before: unknown, after: unknown, path: readonly PropertyKey[] = []): FieldChange[] {
  if (equalJson(before, after)) return [];
  if (Array.isArray(before) && Array.isArray(after)) return listChanges(before, after, path);
  if (!isJsonObject(before) || !isJsonObject(after)) return [{ path, before, after } as FieldChange];
  return Object.keys({ ...before, ...after })
    .toSorted()
    .flatMap((key) => fieldChanges(ownValue(before, key), ownValue(after, key), [...path, key]));
}

function listChanges(before: Json[], after: Json[], path: readonly PropertyKey[]): FieldChange[] {
  const key = LIST_KEYS.find((each) => isKeyOf(before, each) && isKeyOf(after, each));
  const idOf = (entry: Json | undefined): string =>
    key === undefined ? stringifySorted(entry) : `${key}=${String((entry as JsonObject)[key])}`;
  return align(before.map(idOf), after.map(idOf)).flatMap(({ old, next, isSame }): FieldChange[] => {
    const compare = (from = -1, to = -1): FieldChange[] => {
      const name = key === undefined ? (to === -1 ? from : to) : idOf(after[to] ?? before[from]);
      return fieldChanges(before[from], after[to], [...path, name]);
    };
    if (isSame || key === undefined)
      return range(0, Math.max(old.length, next.length)).flatMap((at) => compare(old[at], next[at]));
    return [
      ...old.flatMap((from) => compare(from)),
      ...next.flatMap((index) => compare(undefined, index).map((change) => ({ ...change, index }))),
    ];
  });
}

function isKeyOf(list: readonly Json[], key: string): boolean {
  const values = list.map((entry) => (isJsonObject(entry) ? entry[key] : undefined));
  return new Set(values.filter((each) => typeof (each ?? null) !== "object").map(String)).size === list.length;
}

/** Holds the indexes of neighbouring entries that are equal, or that replace each other. */
interface Stretch {
  old: number[];
  next: number[];
  isSame: boolean;
  /** The stretch begins at this index of the new list. */
  start: number;
}

function align(before: string[], after: string[]): Stretch[] {
  const parts = diffArrays(before, after, { maxEditLength: EDITS_MAX });
  if (parts === undefined) return [{ old: [...before.keys()], next: [...after.keys()], isSame: false, start: 0 }];
  const stretches: Stretch[] = [];
  let [from, start] = [0, 0];
  for (const { added, removed, count } of parts) {
    const [old, next] = [range(from, added ? 0 : count), range(start, removed ? 0 : count)];
    const last = stretches.at(-1);
    if (added && last?.isSame === false) last.next.push(...next);
    else stretches.push({ old, next, isSame: !added && !removed, start });
    from += old.length;
    start += next.length;
  }
  return stretches;
}

function range(start: number, length: number): number[] {
  return Array.from({ length }, (_, index) => start + index);
}

export function formatChange({ path, before, after, index }: FieldChange): string[] {
  const name = `${visible(jsonPointer(path))}${index === undefined ? "" : `, as entry ${index + 1}`}`;
  if (typeof before === "string" && typeof after === "string") {
    if (`${before}${after}`.includes("\n")) return changedLines(name, before.split("\n"), after.split("\n"));
    return [changedText(name, before, after)];
  }
  if ([before, after].every((value) => inline(value).length <= INLINE_MAX))
    return [`${name}: ${inline(before)} -> ${inline(after)}`];
  return [`${name}:`, ...yamlLines("-", before), ...yamlLines("+", after)];
}

function changedLines(name: string, before: string[], after: string[]): string[] {
  return align(before, after)
    .filter(({ isSame }) => !isSame)
    .flatMap(({ old, next, start }) => [
      `${name}, line ${start + 1}:`,
      ...old.map((at) => `- ${visible(before[at] ?? "")}`),
      ...next.map((at) => `+ ${visible(after[at] ?? "")}`),
    ]);
}

/** Of a long text, such as minified JSON, only the part that differs is shown. */
function changedText(name: string, before: string, after: string): string {
  const shortest = Math.min(before.length, after.length);
  if (shortest <= 2 * INLINE_MAX) return `${name}: ${inline(before)} -> ${inline(after)}`;
  let [head, tail] = [0, 0];
  while (before[head] === after[head]) head += 1;
  while (head + tail < shortest && before.at(-1 - tail) === after.at(-1 - tail)) tail += 1;
  const start = Math.max(0, head - CONTEXT);
  const [from, to] = [before, after].map((text) => inline(text.slice(start, text.length - tail + CONTEXT)));
  return `${name}, from character ${start + 1}: ${from} -> ${to}`;
}

export function yamlLines(sign: "+" | "-", value: unknown): string[] {
  if (value === undefined) return [];
  const lines = stringify(value, { lineWidth: 0, aliasDuplicateObjects: false }).split("\n");
  return lines.slice(0, -1).map((line) => `${sign} ${visible(line)}`);
}

function inline(value: Json | undefined): string {
  return value === undefined ? "(none)" : plainJson(JSON.stringify(value));
}

/** Quotes a text if a reviewer could not see all of its characters, such as a carriage return. */
function visible(text: string): string {
  return plainText(text) === text && !/^"|\s$/.test(text) ? text : inline(text);
}
