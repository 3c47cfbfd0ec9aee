/** This migration writes the rows of all hubs before 0.13.0 in the model that decisions read. */
import { read, type Statements, write } from "../../../shared/database/statements.ts";
import type { Assigned, Site } from "../../fleet/site.ts";
import type { AnyRun } from "../../rollout/model/archived-run.ts";
import type { SeenRollout } from "../../rollout/model/seen-rollout.ts";
import type { SiteAssignment } from "../store.ts";
import { type FlatRun, type RunFacts, runFromFlat } from "./flat-runs.ts";
import { type OldAlertState, withPresentAlerts } from "./old-alerts.ts";
import {
  type OldTroubleTimes,
  withAllOutages,
  withBlockCodes,
  withRealSilences,
  withRestartsInRecord,
} from "./old-sites.ts";
import { missingHints } from "./revert-hints.ts";
import { parseUnlessDamaged, readBodies, rewriteRows, visitRows, writeRow } from "./rewrite-rows.ts";
import {
  askedOf,
  convertAssigned,
  convertProgress,
  convertRuns,
  hasOnlyEffects,
  knownTargets,
  type OldMeta,
  withKeptRefusal,
  withReach,
  withSummary,
} from "./runs-as-facts.ts";

const RUNS = { table: "runs", key: "id", column: "body" };
const ARCHIVE = { table: "archive", key: "id", column: "body" };
const ASSIGNED = { table: "assignments", key: "site", column: "assigned" };
const SITES = { table: "sites", key: "id", column: "body" };
const ROLLOUTS = { table: "rollouts", key: "name", column: "body" };

type AssignedByBundle = SiteAssignment["assigned"];

export function* toPresentModel(): Statements {
  const meta = yield* readMeta();
  const archived = yield* readRuns("SELECT body FROM archive");
  const live = yield* readRuns("SELECT body FROM runs WHERE id NOT IN (SELECT id FROM archive)");
  const stored = [...archived, ...live];
  const runs = presentRuns(stored, meta);

  // A quote inside a JSON string is escaped, so this text can only be a key.
  yield* write(
    `UPDATE run_sites SET body = replace(body, '"returnTo":', '"rollbackTo":') WHERE body LIKE '%"returnTo":%'`,
  );
  yield* rewriteRuns(runs, new Set(archived.map(({ id }) => id)));
  yield* rewriteRows(ASSIGNED, withRollbackKind);
  if (stored.some(hasOnlyEffects)) yield* convertAssignments(stored, meta);
  if (meta.isBefore060) yield* rewriteRows<SeenRollout>(ROLLOUTS, withKeptRefusal);
  yield* rewriteRows<Site>(SITES, (site) => withAllOutages(withRestartsInRecord(withBlockCodes(site))));
  for (const times of yield* readBodies<OldTroubleTimes>("SELECT body FROM trouble"))
    yield* write("UPDATE trouble SET body = ?", JSON.stringify(withRealSilences(times)));
  for (const alerts of yield* readBodies<OldAlertState>("SELECT body FROM alerts"))
    yield* write("UPDATE alerts SET body = ?", JSON.stringify(withPresentAlerts(alerts)));
}

function* readMeta(): Statements<OldMeta> {
  type Row = { term: number; restored: string | null; unconverted: number };
  const [row] = yield* read<Row>("SELECT term, restored, unconverted FROM meta");
  const [paused] = yield* readBodies<{ by: OldMeta["pauses"] }>(
    "SELECT paused AS body FROM meta WHERE paused IS NOT NULL",
  );
  return {
    term: row?.term ?? 1,
    isRestored: row?.restored != null,
    pauses: paused?.by ?? [],
    isBefore060: row?.unconverted === 1,
  };
}

function* readRuns(sql: string): Statements<RunFacts[]> {
  return (yield* readBodies<FlatRun>(sql)).map(runFromFlat);
}

/** Returns the live runs and the summaries of the archived ones, by their ids. */
function presentRuns(stored: readonly RunFacts[], meta: OldMeta): Map<string, RunFacts> {
  let runs = stored.some(hasOnlyEffects) ? convertRuns(stored, meta) : stored;
  if (meta.isBefore060) runs = runs.map(withReach);
  // No hint depends on a run's plan or sites.
  const hints = missingHints(runs as readonly AnyRun[]);
  return new Map(runs.map((run) => [run.id, { ...run, ...hints.get(run.id) }]));
}

function* rewriteRuns(runs: ReadonlyMap<string, RunFacts>, archived: ReadonlySet<string>): Statements {
  for (const id of archived) yield* writeRow(ARCHIVE, id, runs.get(id));
  yield* visitRows<FlatRun>(RUNS, function* (flat, id) {
    const stored = runFromFlat(flat);
    const present = runs.get(id) as RunFacts;
    yield* writeRow(RUNS, id, archived.has(id) ? withSummary(stored, present) : present);
    // The upgrade to 0.5.0 or later converted the summary of an archived run, but not its rows.
    if (hasOnlyEffects(stored)) yield* convertSitesOf(stored);
  });
}

function* convertSitesOf(run: RunFacts): Statements {
  const rows = yield* read<{ site: string; body: string }>("SELECT site, body FROM run_sites WHERE run = ?", run.id);
  for (const { site, body } of rows) {
    const old = parseUnlessDamaged(body);
    if (old === undefined) continue;
    const converted = JSON.stringify(convertProgress(old, run));
    yield* write("UPDATE run_sites SET body = ? WHERE run = ? AND site = ?", converted, run.id, site);
  }
}

/** The rows said `return` where the model says `rollback`. */
function withRollbackKind(assigned: AssignedByBundle): AssignedByBundle {
  const isReturn = ({ kind }: Assigned): boolean => String(kind) === "return";
  if (!Object.values(assigned).some(isReturn)) return assigned;
  const entries = Object.entries(assigned).map(([bundle, each]): [string, Assigned] => [
    bundle,
    isReturn(each) ? { ...each, kind: "rollback" } : each,
  ]);
  return Object.fromEntries(entries);
}

function* convertAssignments(stored: readonly RunFacts[], meta: OldMeta): Statements {
  const targets = knownTargets(stored);
  const runs = new Map(stored.map((run) => [run.id, run]));
  const asked = new Map<string, Pick<Site, "asked">>();
  yield* visitRows<AssignedByBundle>(ASSIGNED, function* (assigned, site) {
    const [set] = yield* readBodies<SiteAssignment["set"]>("SELECT body FROM assignments WHERE site = ?", site);
    asked.set(site, askedOf(assigned, targets, meta));
    yield* writeRow(ASSIGNED, site, convertAssigned(assigned, { items: set?.items ?? [], targets, runs }));
  });
  yield* rewriteRows<Site>(SITES, (site) => ({ ...site, ...asked.get(site.id) }));
}
