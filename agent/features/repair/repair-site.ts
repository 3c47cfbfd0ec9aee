import { durationMs } from "../../../shared/contract/documents/schema-types.ts";
import {
  forbiddenRepairs,
  mayHubEnd,
  type Repair,
  repairRefusal,
} from "../../../shared/contract/messages/repair-refusal.ts";
import type { OperationResult, RepairRequest } from "../../../shared/contract/messages/site-operation.ts";
import { formatRef } from "../../../shared/kubernetes/kube-object.ts";
import type { Clock } from "../../../shared/ports.ts";
import { type Kube, KubeError } from "../../kube/kube.ts";
import { matchesWorkload, namesOf } from "../logs/select-logs.ts";
import type { OperableBundle } from "../operations/operable-bundle.ts";
import { activeSuspensions, restartLimit, type Suspension, suspendLimit } from "../operations/operation-history.ts";
import type { OperationTracker } from "../operations/operation-tracker.ts";
import { healthAfterRestart, restartWorkload, whyNoRestart } from "./restart-workload.ts";

export interface RepairDeps {
  sources(): readonly OperableBundle[];
  tracker: OperationTracker;
  kube: Pick<Kube, "get" | "apply">;
  clock: Clock;
}

type Request<Verb> = Extract<RepairRequest, { do: Verb }>;

/** Carries out what the hub asks for, if the bundle allows it and the limits are kept. */
export async function repairSite(request: RepairRequest, deps: RepairDeps): Promise<OperationResult> {
  if (request.do === "resume") return resume(request, deps);
  const all = deps.sources();
  const sources = all.filter(({ bundle }) => request.bundles?.includes(bundle) ?? true);
  if (sources.length === 0) return { refused: `the site does not run ${request.bundles?.join(", ") ?? "any bundle"}` };
  if (request.do === "suspend") return suspend(request, sources, deps);
  try {
    return await restart(request, sources, deps);
  } catch (error) {
    if (!(error instanceof KubeError)) throw error;
    return { refused: `the API server did not confirm the restart: ${error.message}` };
  }
}

async function restart(
  request: Request<"restart">,
  sources: readonly OperableBundle[],
  deps: RepairDeps,
): Promise<OperationResult> {
  const { kube, tracker } = deps;
  const workloads = sources.flatMap((source) => source.workloads.map((ref) => ({ ...source, ref })));
  const matching = workloads.filter(({ ref }) => matchesWorkload(request, formatRef(ref)));
  const [found] = matching;
  if (found === undefined) return { refused: `no such workload; the site can restart ${namesOf(workloads) || "none"}` };
  if (matching.length > 1) return { refused: `name one of these workloads: ${namesOf(matching)}` };
  const refused = refusalOf("restart", found);
  if (refused !== null) return { refused };
  const { bundle, ref } = found;
  const { kind, namespace, name } = ref;
  const title = `${kind} ${namespace}/${name}`;
  const live = await kube.get(ref);
  if (live === null) return { refused: `${title} does not exist in the cluster` };
  // There must be no `await` between the check and the count, so that two requests cannot both
  // pass.
  const obstacle = whyNoRestart(live) ?? restartLimit(tracker.update(), formatRef(ref));
  if (obstacle !== null) return { refused: `${title} is not restarted: ${obstacle}` };
  tracker.countRestart(bundle, formatRef(ref));
  await restartWorkload(live, ref, kube);
  const verdict = await healthAfterRestart(ref, deps);
  const state = verdict.health === "healthy" ? "and is ready again" : `and is not ready yet: ${verdict.reason}`;
  const restarted = { bundle, kind, namespace, name, ready: verdict.health === "healthy" };
  return { words: `${title} was restarted, ${state}`, restarted };
}

function suspend(
  request: Request<"suspend">,
  sources: readonly OperableBundle[],
  { tracker }: RepairDeps,
): OperationResult {
  const results = sources.map((source) => {
    const { bundle, allowed } = source;
    const allowedMs = durationMs(allowed?.suspendAtMost ?? "0");
    const wanted = { bundle, by: "hub", note: request.note, forMs: durationMs(request.for), allowedMs } as const;
    const refusal = refusalOf("suspend", source) ?? suspendLimit(tracker.update(), wanted);
    if (refusal === null) tracker.suspend(wanted);
    return { isDone: refusal === null, message: refusal ?? tracker.message(bundle) ?? "" };
  });
  if (!results.some(({ isDone }) => isDone)) return { refused: results.map(({ message }) => message).join("; ") };
  return { words: results.map(({ isDone, message }) => (isDone ? message : `not suspended: ${message}`)).join("; ") };
}

function resume({ bundles }: Request<"resume">, { tracker }: RepairDeps): OperationResult {
  const isMeant = (each: Suspension) => mayHubEnd(each) && (bundles?.includes(each.bundle ?? "") ?? true);
  const ended = activeSuspensions(tracker.update()).filter(isMeant);
  if (ended.length > 0) tracker.resume(isMeant);
  const left = tracker.message();
  const still = left === null ? "" : `; ${left}`;
  if (ended.length === 0) return { refused: `the hub has not suspended ${bundles?.join(", ") ?? "anything"}${still}` };
  return { words: `the hub's suspension of ${ended.map(({ bundle }) => bundle).join(", ")} has ended${still}` };
}

function refusalOf(repair: Repair, source: OperableBundle): string | null {
  return repairRefusal(repair, { ...source, forbidden: forbiddenRepairs(source.allowed) });
}
