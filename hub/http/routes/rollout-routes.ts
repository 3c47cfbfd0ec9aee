import type { Hono } from "hono";
import * as z from "zod/mini";
import { filePreview } from "../../../shared/api/file-preview.ts";
import { rolloutList as listSchema } from "../../../shared/api/fleet.ts";
import { rolloutDetails as detailsSchema, runChanges, runDetails as runSchema } from "../../../shared/api/rollout.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { textPattern } from "../../../shared/documents/schema-types.ts";
import { AppError } from "../../../shared/errors.ts";
import { MirrorFolder } from "../../../shared/mirror/mirror-folder.ts";
import { readVersion } from "../../../shared/mirror/mirror-version.ts";
import { noJournal } from "../../../shared/ports.ts";
import { openRolloutFile } from "../../../shared/repository/open-rollout-file.ts";
import { RUN_PHASES } from "../../../shared/run-verbs.ts";
import type { AnyRun } from "../../rollout/model/archived-run.ts";
import type { Run } from "../../rollout/model/run.ts";
import { rolloutList, rolloutViews, runViews } from "../../views/fleet/fleet-view.ts";
import { rolloutDetails, runDetails, runsCompleteSince } from "../../views/runs/rollout-details.ts";
import { contentChanges, imageChanges, type NamedVersion, versionBefore } from "../../views/runs/run-changes.ts";
import { allRuns, type HubPort, type Snapshot } from "../../views/snapshot.ts";
import { addReadRoute, positiveNumber, type ReadRoute } from "../api-route.ts";
import { problemResponse } from "../problem-response.ts";

const LIST = {
  name: "listRollouts",
  path: "/api/v1/rollouts",
  summary: "All rollouts and runs. Old runs have counts, and list their sites only if `run` names them",
  // The schema is not strict, because scripts may rely on unknown parameters being ignored here.
  query: z.object({
    commit: z.optional(textPattern("must be the id of a commit, at least its first 7 digits", /^[0-9a-f]{7,64}$/)),
    /** Selects only the runs of this rollout. */
    rollout: z.optional(z.string()),
    /** Selects only this run. */
    run: z.optional(z.string()),
    /** Selects only the runs in this phase. */
    phase: z.optional(z.enum(RUN_PHASES)),
    /** Selects only this many of each rollout's newest runs, and reads no run from the store. */
    last: z.optional(positiveNumber(1000)),
  }),
  answer: listSchema,
} satisfies ReadRoute;

const DETAILS = {
  name: "getRollout",
  path: "/api/v1/rollouts/{name}",
  summary: "One rollout with all its runs: what they brought, who started and approved them",
  query: z.strictObject({
    /** Selects only this many of the newest runs. */
    last: z.optional(positiveNumber(1000)),
  }),
  answer: detailsSchema,
} satisfies ReadRoute;

const RUN = {
  name: "getRun",
  path: "/api/v1/rollouts/{name}/runs/{id}",
  summary: "One run with its waves and sites",
  query: z.strictObject({}),
  answer: runSchema,
} satisfies ReadRoute;

const CHANGES = {
  name: "getChanges",
  path: "/api/v1/rollouts/{name}/runs/{id}/changes",
  summary: "The objects and images that the version of a run changes, against the version before",
  query: z.strictObject({}),
  answer: runChanges,
} satisfies ReadRoute;

const PREVIEW = {
  name: "previewRollout",
  path: "/api/v1/rollouts/{name}/preview",
  summary: "What each site would run at once if the rollout's file had the text `file`",
  query: z.strictObject({ file: z.string() }),
  answer: filePreview,
} satisfies ReadRoute;

export const ROLLOUT_ROUTES: readonly ReadRoute[] = [LIST, DETAILS, PREVIEW, RUN, CHANGES];

/** A limited role sees only some runs, so only the `whole` hub can tell which ones are deleted. */
export function addRolloutRoutes(app: Hono, whole: HubPort): void {
  addReadRoute(app, LIST, async ({ seen: { hub }, query: { commit, rollout, run: id, phase, last } }) => {
    const isWanted = (run: AnyRun) =>
      (rollout ?? run.rollout) === run.rollout &&
      (id ?? run.id) === run.id &&
      (phase ?? run.phase.kind) === run.phase.kind;
    const snapshot = last === undefined ? await hub.readWithArchived(isWanted) : hub.read();
    return rolloutList(snapshot, { commit, isWanted, last });
  });
  addReadRoute(
    app,
    DETAILS,
    async ({ seen, parameters: { name = "" }, query: { last = Number.POSITIVE_INFINITY } }) => {
      const all = allRuns(whole.read()).filter(({ rollout }) => rollout === name);
      const older = new Set(all.slice(0, -last).map(({ id }) => id));
      const isWanted = (run: AnyRun) => run.rollout === name && !older.has(run.id);
      // Archived runs are read in full, because people who see only some sites get no summaries.
      const snapshot = await seen.hub.readWithArchived(isWanted);
      const rollout = rolloutViews(snapshot).find((view) => view.name === name);
      if (rollout === undefined) return problemResponse("not-found", `there is no rollout ${name}`);
      const runs = allRuns(snapshot).filter(isWanted);
      const views = runViews(runs, snapshot);
      const details = rolloutDetails(
        rollout,
        runs.flatMap((run, index) => (views[index] === undefined ? [] : [[run, views[index]]])),
      );
      return { ...details, completeSince: runsCompleteSince(all) };
    },
  );
  addReadRoute(app, PREVIEW, async ({ seen: { hub }, parameters: { name = "" }, query: { file } }) => {
    if (hub.read().rollouts.every((each) => each.name !== name))
      return problemResponse("not-found", `there is no rollout ${name}`);
    const bytes = Buffer.from(file);
    return hub.previewFile({ name, sha256: sha256Hex(bytes), ...openRolloutFile(bytes, `rollouts/${name}.yaml`) });
  });
  addReadRoute(app, RUN, async ({ seen, parameters: { name = "", id = "" } }) => {
    const found = await findRun(seen.hub, name, id);
    const [view] = found === undefined ? [] : runViews([found.run], found.snapshot);
    if (found === undefined || view === undefined) {
      return problemResponse("not-found", `rollout ${name} has no run ${id}`);
    }
    return runDetails(found.run, view);
  });
  addReadRoute(app, CHANGES, async ({ seen, parameters: { name = "", id = "" } }) => {
    const found = await findRun(seen.hub, name, id);
    if (found === undefined) return problemResponse("not-found", `rollout ${name} has no run ${id}`);
    const { target } = found.run;
    const before = versionBefore(found.run, found.snapshot);
    const known = { from: before?.version ?? null, images: imageChanges(before, target, found.snapshot) };
    const folder = seen.mirrorFor(target.bundle);
    if (folder === null) return { ...known, content: null, missing: "they need a role for all sites" };
    const read = (version: NamedVersion) => readVersion(new MirrorFolder(folder, noJournal), target.bundle, version);
    try {
      return { ...known, content: contentChanges(before && (await read(before)), await read(target)), missing: null };
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      return { ...known, content: null, missing: "the hub's mirror has no complete copy of the versions" };
    }
  });
}

/** Returns the run with its sites, even if the run is archived. */
export async function findRun(
  hub: HubPort,
  rollout: string,
  id: string,
): Promise<{ run: Run; snapshot: Snapshot } | undefined> {
  const isWanted = (run: AnyRun) => run.id === id && run.rollout === rollout;
  const snapshot = await hub.readWithArchived(isWanted);
  const found = snapshot.runs.find(({ run }) => isWanted(run));
  return found && { run: found.run, snapshot };
}
