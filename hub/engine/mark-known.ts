import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../shared/errors.ts";
import { causeName } from "../../shared/findings/compare-sites.ts";
import { listFirst } from "../../shared/list-first.ts";
import type { KnownCommand } from "../people/commands.ts";
import { notice } from "../store/notice.ts";
import type { Batch } from "../store/store.ts";
import { causeKey } from "../views/findings/faults.ts";
import { activeMarks } from "../views/findings/known-trouble.ts";
import { auditEntries } from "./audit-entries.ts";
import { EngineState } from "./engine-state.ts";

/** People should look at known trouble again at some time. */
const MAX_MS = 366 * 86_400_000;
const MAX_NAMES = 3;

/** Computes the rows for marks of known trouble. Throws `usage` for an end that is not possible. */
export function planMarks(command: KnownCommand, state: EngineState, now: number): { batch: Batch; message: string } {
  const { marks, until, who, reason, origin } = command;
  if (until !== null && (until <= now || until > now + MAX_MS))
    throw new AppError(
      "usage",
      `a mark must end within a year from now, and the hub's clock shows ${formatTimestamp(now)}`,
      {
        fix: "correct its end",
      },
    );
  const result = until === null ? "no longer known" : `known until ${formatTimestamp(until)}`;
  const bySite = [...Map.groupBy(marks, ({ site }) => site)];
  const sites = bySite.map(([id, own]) => {
    const site = state.site(id);
    const known = new Map(activeMarks(site, now).map((mark) => [causeKey(mark), mark]));
    for (const { site: _id, ...mark } of own) {
      const key = causeKey(mark);
      const before = known.get(key);
      const subjects = [...new Set([...(before?.subjects ?? []), ...(mark.subjects ?? [])])];
      if (until === null) known.delete(key);
      else known.set(key, { ...mark, subjects, who, reason, at: before?.at ?? now, until });
    }
    return { ...site, known: known.size === 0 ? undefined : [...known.values()] };
  });
  const audit = bySite.flatMap(([id, own]) => {
    const what = `${result}: ${own.map(causeName).join(", ")}`;
    const audited = { action: "mark-known", target: `site ${id}`, who, reason, origin, result: what };
    return auditEntries({ command: audited, changes: [], decided: [], known: new Map(), now });
  });
  const [causes, ids] = [[...new Set(marks.map(causeName))], sites.map(({ id }) => id)];
  const message = `${result}: ${listFirst(causes, MAX_NAMES)} at ${listFirst(ids, MAX_NAMES)}`;
  const notices = [notice(now, "run", `${who} marked as ${message}; reason: ${reason}`, { who })];
  return { batch: { sites, audit, notices }, message };
}
