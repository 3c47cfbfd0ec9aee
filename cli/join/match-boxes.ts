import type { JoinStatement } from "../../shared/contract/messages/join.ts";
import type { ListedSite } from "./site-list.ts";

/** Describes a machine that asks to join, and whose statement is verified. */
export interface JoiningBox {
  statement: JoinStatement;
  firstSeen: string;
}

export interface MatchedBoxes {
  /** Each of these rows has exactly one machine. */
  matched: readonly { row: ListedSite; box: JoiningBox }[];
  /**
   * These rows have several machines, or share one key with other rows. None of them is accepted.
   */
  contested: readonly { row: ListedSite; boxes: readonly JoiningBox[]; reason: string }[];
  /** These machines match none of the listed sites. */
  unmatched: readonly { box: JoiningBox; reason: string }[];
  /** No machine has asked to be the site of these rows. */
  missing: readonly ListedSite[];
}

/** Decides by the operator's own list which machine is which site. */
export function matchBoxes(rows: readonly ListedSite[], boxes: readonly JoiningBox[]): MatchedBoxes {
  const byRow = new Map<ListedSite, JoiningBox[]>();
  const rowsOfKey = new Map<string, Set<string>>();
  const unmatched: MatchedBoxes["unmatched"][number][] = [];
  const rowsOfName = new Map<string, ListedSite[]>();
  for (const row of rows) {
    for (const name of namesOf(row)) rowsOfName.set(name, [...(rowsOfName.get(name) ?? []), row]);
  }
  for (const box of boxes) {
    const [row, ...others] = new Set(namesOf(box.statement).flatMap((name) => rowsOfName.get(name) ?? []));
    if (row === undefined) {
      unmatched.push({ box, reason: "no row of the list has its site, serial number or hostname" });
      continue;
    }
    const sites = [row, ...others].map(({ site }) => site).toSorted();
    const difference = others.length > 0 ? `it fits the rows of ${sites.join(" and ")}` : mismatch(row, box.statement);
    if (difference !== null) {
      unmatched.push({ box, reason: difference });
      continue;
    }
    byRow.set(row, [...(byRow.get(row) ?? []), box]);
    const { reportKey } = box.statement;
    rowsOfKey.set(reportKey, (rowsOfKey.get(reportKey) ?? new Set()).add(row.site));
  }
  const matched: MatchedBoxes["matched"][number][] = [];
  const contested: MatchedBoxes["contested"][number][] = [];
  for (const [row, applicants] of byRow) {
    const { site } = row;
    // A machine whose hostname changed has asked twice, with the same keys.
    const machines = new Map(applicants.map((box) => [`${box.statement.reportKey} ${box.statement.box}`, box]));
    const [box] = machines.values();
    const sites = [...(rowsOfKey.get(box?.statement.reportKey ?? "") ?? [])];
    if (machines.size > 1) {
      contested.push({ row, boxes: applicants, reason: `${machines.size} machines ask to be ${site}` });
    } else if (sites.length > 1) {
      contested.push({ row, boxes: applicants, reason: `one key asks to be ${sites.join(" and ")}` });
    } else if (box !== undefined) matched.push({ row, box });
  }
  return { matched, contested, unmatched, missing: rows.filter((row) => !byRow.has(row)) };
}

/** A machine fits a row if they have one of these names in common. */
function namesOf({ site, serial, hostname }: Pick<JoinStatement, "site" | "serial"> & { hostname?: string }): string[] {
  const names = { site, serial: serial?.toLowerCase(), hostname: hostname?.toLowerCase() };
  return Object.entries(names).flatMap(([kind, name]) => (name === undefined ? [] : [`${kind} ${name}`]));
}

/**
 * Describes the first difference between a machine and its row, or returns null if there is none.
 */
function mismatch(row: ListedSite, { site, serial, hostname }: JoinStatement): string | null {
  if (site !== undefined && site !== row.site) return `it asks to be ${site}, but the list has it as ${row.site}`;
  if (row.serial !== undefined && !equalNames(row.serial, serial)) {
    return `${row.site} has the serial number ${row.serial} in the list, this machine has ${serial ?? "none"}`;
  }
  if (row.hostname !== undefined && !equalNames(row.hostname, hostname)) {
    return `${row.site} has the hostname ${row.hostname} in the list, this machine has ${hostname}`;
  }
  return null;
}

function equalNames(listed: string, reported: string | undefined): boolean {
  return listed.toLowerCase() === reported?.toLowerCase();
}
