import * as z from "zod/mini";
import { filePreview } from "../../../shared/contract/api/file-preview.ts";
import { rolloutList as listSchema, revertView } from "../../../shared/contract/api/fleet.ts";
import {
  rolloutDetails as detailsSchema,
  diffView,
  runChanges,
  runDetails as runSchema,
} from "../../../shared/contract/api/rollout.ts";
import { textPattern } from "../../../shared/contract/documents/schema-types.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { openRolloutFile } from "../../../shared/repository/open-rollout-file.ts";
import { OPEN_PHASES, RUN_PHASES } from "../../../shared/run-verbs.ts";
import type { AnyRun } from "../../rollout/model/archived-run.ts";
import { jobsOfRollbackRun } from "../../rollout/model/purpose.ts";
import type { Run } from "../../rollout/model/run.ts";
import { versionAccounts } from "../../views/bundles/version-accounts.ts";
import { changesBetween, versionBefore } from "../../views/bundles/version-changes.ts";
import { rolloutList, rolloutViews, runViews } from "../../views/fleet/fleet-view.ts";
import { otherRunsOfVersion } from "../../views/runs/other-rollouts.ts";
import { rolloutDetails, runDetails, runsCompleteSince } from "../../views/runs/rollout-details.ts";
import { allRuns, type HubPort, type Snapshot } from "../../views/snapshot.ts";
import { type ApiRoute, positiveNumber, readRoute } from "../api-route.ts";
import { problemResponse } from "../problem-response.ts";

const LIST = readRoute({
  name: "listRollouts",
  path: "/api/v1/rollouts",
  summary:
    "All rollouts and runs. Old runs have counts, and list their sites only if `run` names them. The `phase` `open` selects the runs that are planned, preparing, rolling or paused",
  // The schema is not strict, because scripts may rely on unknown parameters being ignored here.
  query: z.object({
    commit: z.optional(textPattern("must be the id of a commit, at least its first 7 digits", /^[0-9a-f]{7,64}$/)),
    /** Selects only the runs of this rollout. */
    rollout: z.optional(z.string()),
    /** Selects only this run. */
    run: z.optional(z.string()),
    /** Selects only the runs in this phase. `open` stands for all of `OPEN_PHASES`. */
    phase: z.optional(z.enum([...RUN_PHASES, "open"])),
    /** Selects only this many of each rollout's newest runs, and reads no run from the store. */
    last: z.optional(positiveNumber(1000)),
  }),
  answer: listSchema,
  handle: async ({ seen: { hub }, query: { commit, rollout, run: id, phase, last } }) => {
    const isWanted = (run: AnyRun) =>
      (rollout ?? run.rollout) === run.rollout &&
      (id ?? run.id) === run.id &&
      (phase === "open" ? OPEN_PHASES.includes(run.phase.kind) : (phase ?? run.phase.kind) === run.phase.kind);
    const snapshot = last === undefined ? await hub.readWithArchived(isWanted) : hub.read();
    const list = rolloutList(snapshot, { commit, isWanted, last });
    if (commit !== undefined && list.commit?.read === false) hub.pollRepository(commit);
    return list;
  },
});

const DETAILS = readRoute({
  name: "getRollout",
  path: "/api/v1/rollouts/{name}",
  summary: "One rollout with all its runs: what they brought, who started and approved them",
  query: z.strictObject({
    /** Selects only this many of the newest runs. */
    last: z.optional(positiveNumber(1000)),
  }),
  answer: detailsSchema,
  handle: async ({ seen, options, parameters: { name }, query: { last = Number.POSITIVE_INFINITY } }) => {
    // A limited role sees only some runs, so only the whole hub can tell which ones are deleted.
    const all = allRuns(options.hub.read()).filter(({ rollout }) => rollout === name);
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
      versionAccounts(snapshot),
    );
    return { ...details, completeSince: runsCompleteSince(all) };
  },
});

const RUN = readRoute({
  name: "getRun",
  path: "/api/v1/rollouts/{name}/runs/{id}",
  summary: "One run with its waves and sites",
  query: z.strictObject({}),
  answer: runSchema,
  handle: async ({ seen, parameters: { name, id } }) => {
    const found = await findRun(seen.hub, name, id);
    const [view] = found === undefined ? [] : runViews([found.run], found.snapshot);
    if (found === undefined || view === undefined) {
      return problemResponse("not-found", `rollout ${name} has no run ${id}`);
    }
    return runDetails(found.run, view);
  },
});

const CHANGES = readRoute({
  name: "getChanges",
  path: "/api/v1/rollouts/{name}/runs/{id}/changes",
  summary: "The objects and images that the version of a run changes, against the stable version before it",
  query: z.strictObject({}),
  answer: runChanges,
  handle: async ({ seen, parameters: { name, id } }) => {
    const found = await findRun(seen.hub, name, id);
    if (found === undefined) return problemResponse("not-found", `rollout ${name} has no run ${id}`);
    const { target } = found.run;
    const versions = [versionBefore(found.run, found.snapshot), target] as const;
    return changesBetween(target.bundle, versions, found.snapshot, seen.mirrorFor(target.bundle));
  },
});

const PREVIEW = readRoute({
  name: "previewRollout",
  path: "/api/v1/rollouts/{name}/preview",
  summary: "What each site would run at once if the rollout's file had the text `file`",
  query: z.strictObject({ file: z.string() }),
  answer: filePreview,
  handle: async ({ seen: { hub }, parameters: { name }, query: { file } }) => {
    if (hub.read().rollouts.every((each) => each.name !== name))
      return problemResponse("not-found", `there is no rollout ${name}`);
    const bytes = Buffer.from(file);
    return hub.previewFile({ name, sha256: sha256Hex(bytes), ...openRolloutFile(bytes, `rollouts/${name}.yaml`) });
  },
});

const DIFF = readRoute({
  name: "getDiff",
  path: "/api/v1/rollouts/{name}/runs/{id}/diffs/{hash}",
  summary: "What a run would change at the sites that reported this hash",
  answer: diffView,
  handle: async ({ seen: { hub }, parameters: { name, id, hash } }) => {
    // PostgreSQL refuses a string that contains a NUL character.
    const mayExist = !hash.includes("\0") && (await findRun(hub, name, id)) !== undefined;
    const diff = mayExist ? await hub.diff(id, hash) : null;
    if (diff !== null) return diff;
    return problemResponse("not-found", `no diff ${hash.slice(0, 64)} of run ${id} is stored`, {
      fix: "take the hash from the run's `preview`; if it is there, try again when a site has sent the diff",
    });
  },
});

const RETURN = readRoute({
  name: "getReturn",
  path: "/api/v1/rollouts/{name}/runs/{id}/return",
  summary: "What the verb `revert` would do",
  answer: revertView,
  handle: async ({ seen: { hub }, parameters: { name, id } }) => {
    const found = await findRun(hub, name, id);
    if (found === undefined) return problemResponse("not-found", `rollout ${name} has no run ${id}`);
    const nothing = { sites: 0, left: [], jobs: jobsOfRollbackRun(found.run) };
    const { left, jobs, ...counts } = hub.previewRollback(id) ?? nothing;
    const view = { ...counts, left: left.map(({ site, why }) => ({ site, why })), jobs: [...jobs] };
    const others = otherRunsOfVersion(found.run, hub);
    return others.length > 0 ? { ...view, others } : view;
  },
});

export const ROLLOUT_ROUTES: readonly ApiRoute[] = [LIST, DETAILS, PREVIEW, RUN, CHANGES, DIFF, RETURN];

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
