import { asksService, type HealthCheck } from "../../shared/contract/documents/health-check.ts";
import type { HealthVerdict } from "../../shared/kubernetes/health.ts";
import { formatRef, type LiveView, type ObjectRef, objectAt } from "../../shared/kubernetes/kube-object.ts";
import type { RenderedBundle, RenderedObject } from "../../shared/render/render.ts";
import { summariseHealth } from "../observe/observe-object.ts";
import type { Suspect } from "../observe/pod-health.ts";
import type { Moves } from "../plan/owner-of-moving-object.ts";
import type { Evaluation } from "./evaluate.ts";

interface CheckContext {
  checks: readonly HealthCheck[];
  verdictOf(check: HealthCheck): HealthVerdict;
  objects: readonly RenderedObject[];
  live: LiveView;
}

/**
 * Returns the checks that the bundle runs now. An HTTP check may ask only the bundle's own Service,
 * so it is left out while a moving Service is with another bundle.
 */
export function ownChecks({ name, health }: Evaluation["manifest"], moves: Moves, live: LiveView): HealthCheck[] {
  return (health.checks ?? []).filter(asksService).filter(({ http, service }) => {
    const owner = http && moves.get(`v1 Service ${service}`);
    return (
      owner === undefined || (owner === name && (live.objects.get(`v1 Service ${service}`)?.bundle ?? name) === name)
    );
  });
}

/**
 * Counts each check as one more object, so that the hub needs no rules of its own for checks. An
 * unhealthy object takes precedence, because it is the likely cause of a failing check.
 */
export function withCheckHealth(evaluation: Evaluation, context: CheckContext): Evaluation {
  const { summary, health, suspects } = evaluation;
  const checks = context.checks.map((check) => ({ check, verdict: context.verdictOf(check) }));
  if (checks.length === 0) return evaluation;
  const own = summariseHealth(checks.map(({ check, verdict }) => [`check ${check.name}`, verdict]));
  const areObjectsHealthy = summary.verdict.health === "healthy";
  const failing = areObjectsHealthy ? checks.filter(({ verdict }) => verdict.health !== "healthy") : [];
  return {
    ...evaluation,
    health: [...health, ...checks.map(({ check, verdict }) => [objectNameOf(check), verdict] as const)],
    summary: {
      ...(areObjectsHealthy ? own : summary),
      total: summary.total + own.total,
      healthy: summary.healthy + own.healthy,
    },
    suspects: [
      ...suspects,
      ...failing.flatMap(({ check, verdict }) =>
        checkedWorkloads(check, context).map((workload) => ({ ...workload, verdict, problem: null })),
      ),
    ],
  };
}

function objectNameOf({ name, service }: HealthCheck): string {
  return `skerry.dev/v1 HealthCheck ${service.split("/")[0]}/${name}`;
}

/**
 * Returns the Pod that an HTTP check must ask instead of its Service. That is necessary while a
 * workload of another version waits to be pruned and could answer.
 */
export function podToAsk(
  check: HealthCheck,
  { bundle, objects }: RenderedBundle,
  live: LiveView,
): ObjectRef | undefined {
  if (check.http === undefined) return undefined;
  const names = new Set(objects.map(({ ref }) => formatRef(ref)));
  const hasLeftover = [...(live.pods ?? [])].some(
    ([name, pods]) =>
      live.objects.get(name)?.bundle === bundle && !names.has(name) && pods.some(({ isReady }) => isReady),
  );
  return hasLeftover ? checkedWorkloads(check, { objects, live })[0]?.pod?.ref : undefined;
}

/**
 * Returns the workloads behind the check's Service, each with a ready Pod. A Prometheus query can
 * be about any workload.
 */
function checkedWorkloads(
  { service, http }: HealthCheck,
  { objects, live }: Pick<CheckContext, "objects" | "live">,
): Pick<Suspect, "name" | "workload" | "pod">[] {
  const asked = http && objects.find(({ ref }) => formatRef(ref) === `v1 Service ${service}`);
  const selector = Object.entries(objectAt(objectAt(asked?.object ?? {}, "spec"), "selector"));
  return objects.flatMap(({ ref, object }) => {
    const name = formatRef(ref);
    const workload = live.objects.get(name);
    const pod = live.pods?.get(name)?.find(({ isReady, deleting }) => isReady && !deleting);
    if (workload === undefined || pod === undefined || (asked && asked.ref.namespace !== ref.namespace)) return [];
    const template = ref.kind === "Pod" ? object : objectAt(objectAt(object, "spec"), "template");
    const labels = objectAt(objectAt(template, "metadata"), "labels");
    return selector.every(([key, value]) => labels[key] === value) ? [{ name, workload, pod }] : [];
  });
}
