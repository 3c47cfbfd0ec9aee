import { percentToFraction } from "../../../shared/contract/documents/schema-types.ts";
import type { ErrorCode } from "../../../shared/errors.ts";
import { formatRef, isJob, type LiveView } from "../../../shared/kubernetes/kube-object.ts";
import type { RenderedBundle, RenderedObject } from "../../../shared/render/render.ts";
import type { Kube } from "../../kube/kube.ts";
import type { PlanInput } from "../../plan/apply-plan.ts";
import { lastAppliedOf } from "../../plan/apply-step.ts";
import { immutableRemedy } from "../../plan/committed-objects.ts";
import { isJobDue } from "../../plan/job-reruns.ts";
import { isJobOfVersion } from "../../plan/jobs.ts";
import { type Moves, NO_MOVES, ownedPart } from "../../plan/owner-of-moving-object.ts";
import type { OwnershipByBundle } from "../../plan/ownership.ts";
import { prune } from "../../plan/prune.ts";
import type { BundleContent } from "../../sources/rendered-bundles.ts";
import type { InventoryRow } from "../../store/store.ts";
import { isPrerequisite, isWebhookConfiguration, providedBy } from "./bundle-provides.ts";
import type { ObjectChange } from "./diff.ts";
import {
  type DryRunContext,
  type DryRunOutcome,
  displayed,
  dryRunObject,
  volumeClaimProblem,
} from "./dry-run-object.ts";
import { isUpToDate } from "./inputs-hash.ts";

/** This is fewer than an apply uses, because the running bundles have priority. */
const PARALLEL_DRY_RUNS = 4;

export interface DryRunInput {
  manifest: BundleContent["manifest"];
  desired: RenderedBundle;
  /** The running version, or null if none runs. */
  running: RenderedBundle | null;
  committed: PlanInput["committed"];
  history?: PlanInput["history"];
  live: LiveView;
  inventory: readonly InventoryRow[];
  /** The Job records as they would be at the start of the update. */
  jobs: PlanInput["jobs"];
  others: OwnershipByBundle;
  /** The owners of the version's moving objects, as they would be at the start of the update. */
  moves?: Moves;
  kube: Pick<Kube, "get" | "list" | "apply">;
  isCancelled(): boolean;
}

export interface DryRunResult {
  changes: readonly ObjectChange[];
  /** The first refusal of the cluster. */
  refused: { code: ErrorCode; message: string } | null;
  /** This is set if the result is incomplete, and says why the dry run must be repeated. */
  retryReason: string | null;
}

/** Finds out what an update to `desired` would change in the cluster, without changing it. */
export async function dryRunBundle({ moves = NO_MOVES, ...whole }: DryRunInput): Promise<DryRunResult> {
  const input = { ...whole, moves, desired: ownedPart(whole.desired, moves) };
  const { desired, live, inventory, isCancelled } = input;
  const plan = planInput(input);
  const rows = new Map(inventory.map((row) => [formatRef(row.object), row]));
  const running = new Map((input.running?.objects ?? []).map((object) => [formatRef(object.ref), displayed(object)]));
  const newNamespaces = new Set<string>();
  const context = {
    ...input,
    provided: providedBy(whole.desired.objects.map(({ object }) => object)),
    allow: plan.allow,
    newNamespaces,
    hasNewWebhooks: false,
  };
  const dryRun = async (wanted: RenderedObject): Promise<DryRunOutcome> => {
    const { ref, hash } = wanted;
    const name = formatRef(ref);
    const row = rows.get(name);
    const unchanged = { object: name, action: "unchanged", fields: [], warnings: [] } as const;
    if (isJob(ref) ? !runsJob(wanted, plan) : isUpToDate(wanted, row, live)) return unchanged;
    const remedy = immutableRemedy(wanted, row, input.committed, input.history);
    const result = await dryRunObject(
      { ...wanted, recreate: remedy !== null && remedy !== "keep" },
      running.get(name) ?? null,
      {
        ...context,
        lastApplied: lastAppliedOf(wanted, row, plan),
        allow: remedy === "recreate-keeping-data" ? "nothing" : plan.allow,
      },
    );
    if (!("action" in result)) return result;
    if (result.action === "create" && ref.kind === "Namespace") newNamespaces.add(ref.name);
    if (["create", "change"].includes(result.action) && isWebhookConfiguration(ref)) context.hasNewWebhooks = true;
    // Drift that cannot be healed does not stop an update that leaves the object's content as it
    // is.
    const hasSameContent = row?.desired === hash && row.fields !== null && live.objects.has(name);
    return result.action === "refused" && (hasSameContent || remedy === "keep") ? unchanged : result;
  };
  const results: DryRunOutcome[] = [];
  const isFirst = ({ ref }: RenderedObject) => isPrerequisite(ref) || isWebhookConfiguration(ref);
  for (const queue of [desired.objects.filter(isFirst), desired.objects.filter((object) => !isFirst(object))]) {
    const worker = async () => {
      for (let next = queue.shift(); next !== undefined && !isCancelled(); next = queue.shift())
        results.push(await dryRun(next));
    };
    await Promise.all(Array.from({ length: PARALLEL_DRY_RUNS }, worker));
  }
  return isCancelled()
    ? { changes: [], refused: null, retryReason: "the dry run was cancelled" }
    : summarise([...results, ...(await prunedObjects(plan, context))]);
}

function summarise(results: readonly DryRunOutcome[]): DryRunResult {
  const changes = results.filter((result) => "action" in result);
  const [refused] = changes
    .filter(({ action }) => action === "refused")
    .toSorted((a, b) => (a.object < b.object ? -1 : 1));
  const message = [refused?.object, refused?.message].filter(Boolean).join(": ");
  return {
    changes,
    refused: refused === undefined ? null : { code: "kube", message },
    retryReason: results.find((result) => "again" in result)?.again ?? null,
  };
}

/** Returns the input for planning the update, assuming that nothing fails. */
function planInput(input: DryRunInput & { moves: Moves }): PlanInput {
  const { manifest, desired, live, inventory, committed, jobs, others: ownership, moves } = input;
  const { prune: rules } = manifest;
  return {
    desired,
    live,
    inventory,
    health: [],
    isUpdating: true,
    isSettled: false,
    committed,
    history: input.history,
    earlier: () => input.running,
    phases: [],
    jobs,
    ownership,
    moves,
    backoff: new Map(),
    pruneShare: manifest.remove === true ? 1 : percentToFraction(rules.share),
    toleratedDrift: new Map(),
    allow: rules.allow ?? [],
    removesBundle: manifest.remove === true,
    ownDeployment: null,
    now: 0,
  };
}

function runsJob({ ref }: RenderedObject, { jobs, desired }: PlanInput): boolean {
  const name = formatRef(ref);
  return (
    isJobDue(name, jobs) &&
    !jobs.records.some(({ object, digest }) => digest === desired.digest && formatRef(object) === name)
  );
}

/** Returns the outcomes for objects that are in the cluster, but not in the new version. */
async function prunedObjects(plan: PlanInput, context: DryRunContext): Promise<DryRunOutcome[]> {
  const rows = new Map(plan.inventory.map((row) => [formatRef(row.object), row]));
  for (const wanted of plan.desired.objects)
    if (!isJob(wanted.ref) || isJobOfVersion(wanted, plan)) rows.delete(formatRef(wanted.ref));
  const { steps, waiting, leftOver } = prune(plan, rows, "committed");
  const outcomes = waiting.map(
    ({ reason, object, message }): DryRunOutcome =>
      reason === "breaker"
        ? { object, action: "refused", fields: [], message, warnings: [] }
        : { again: `${object}: ${message}` },
  );
  const deleted = [
    ...steps.flatMap((step) =>
      step.do === "delete" || "servedAs" in step || ("part" in step && step.part === "values") ? [step.ref] : [],
    ),
    ...leftOver.flatMap(({ reason, object }) => (reason === "order" ? (rows.get(object)?.object ?? []) : [])),
  ];
  for (const { ref } of steps.filter((step) => step.do === "restore")) {
    const warnings = ["it gets back the values that it had before the bundle took it over"];
    outcomes.push({ object: formatRef(ref), action: "change", fields: [], warnings });
  }
  for (const ref of deleted) {
    const isNewRelease = steps.some((step) => step.ref === ref && "isNewRelease" in step);
    const problem = isNewRelease ? null : await volumeClaimProblem(ref, context);
    if (problem === null) outcomes.push({ object: formatRef(ref), action: "delete", fields: [], warnings: [] });
    else if ("again" in problem) outcomes.push(problem);
  }
  return outcomes;
}
