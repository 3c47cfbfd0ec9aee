import {
  type ContainerLog,
  type LogQuery,
  MAX_LOGS,
  type SiteLogs,
} from "../../../shared/contract/messages/site-logs.ts";
import { formatRef, type ObjectRef } from "../../../shared/kubernetes/kube-object.ts";
import { listFirst } from "../../../shared/list-first.ts";
import type { FailureCause } from "../../store/store.ts";

const MAX_NAMES = 20;

/**
 * The logs that a bundle has. `refusal` says why they may not leave the site, and is null if they
 * may.
 */
export interface LogSource {
  bundle: string;
  workloads: readonly ObjectRef[];
  refusal: string | null;
  /** The log of the last failed update. */
  failed: KeptLog | null;
  /** The log of the last container that crashed. */
  crashed: KeptLog | null;
}

interface KeptLog {
  version: string;
  cause: FailureCause;
  refusal: string | null;
}

export interface BundleWorkload {
  bundle: string;
  ref: ObjectRef;
}

/**
 * Returns the workload whose Pods must be read, or the complete answer if that needs no request to
 * the cluster.
 */
export function selectLogs(all: readonly LogSource[], query: LogQuery): BundleWorkload | SiteLogs {
  const sources = all.filter(({ bundle }) => query.bundles?.includes(bundle) ?? true);
  const [kept, crashed] = [keptLogs(sources, query, "failed"), keptLogs(sources, query, "crashed")];
  const named = query.workload === undefined ? "" : ` for ${query.workload}`;
  if (query.of === "crashed") return crashed ?? { missing: `the site has kept no log of a crash${named}` };
  if (query.of === "failed") {
    const hint = crashed === null ? "" : "; it has the log of a crash, which --crashed shows";
    return kept ?? { missing: `the site has kept no log of a failed version${named}${hint}` };
  }
  const workloads = sources.flatMap(({ bundle, refusal, workloads }) =>
    workloads.map((ref) => ({ bundle, refusal, ref })),
  );
  const matching = workloads.filter(({ ref }) => matchesWorkload(query, formatRef(ref)));
  const [found] = matching;
  // A rollback deletes the Jobs and new workloads of the failed version, so only their kept logs
  // are left. The same holds for a workload of an operator, which is in no bundle.
  if (found === undefined)
    return kept ?? crashed ?? { missing: `no such workload; the site has ${namesOf(workloads) || "none"}` };
  if (matching.length > 1) return { missing: `name one of these workloads: ${namesOf(matching)}` };
  return found.refusal === null ? found : { missing: found.refusal };
}

/** Returns null if the site has kept no matching log. */
function keptLogs(sources: readonly LogSource[], query: LogQuery, of: "failed" | "crashed"): SiteLogs | null {
  const matching = sources.flatMap(({ bundle, [of]: kept }) =>
    kept !== null && matchesWorkload(query, kept.cause.workload) ? [{ bundle, ...kept }] : [],
  );
  if (matching.length === 0) return null;
  const allowed = matching.filter(({ refusal }) => refusal === null);
  if (allowed.length === 0) return { missing: matching.map(({ refusal }) => refusal).join("; ") };
  const logs = allowed.slice(0, MAX_LOGS).map(({ bundle, version, cause }): ContainerLog => {
    const { workload, pod, container, at, warnings, missing, log } = cause;
    return {
      bundle,
      workload,
      pod,
      container,
      [of]: { version, at },
      notes: [...warnings, ...missing],
      lines: log.slice(-query.lines),
    };
  });
  return { logs, more: allowed.length - logs.length };
}

/** `workload` is a name such as `apps/v1 Deployment shop/till`. */
export function matchesWorkload(query: Pick<LogQuery, "workload" | "namespace">, workload: string): boolean {
  const [kind, namespace, name] = workload.toLowerCase().split(/[ /]/).slice(-3);
  const isNamed = [undefined, name, `${kind}/${name}`].includes(query.workload?.toLowerCase());
  return isNamed && (query.namespace ?? namespace) === namespace;
}

export function namesOf(workloads: readonly BundleWorkload[]): string {
  const names = workloads.map(({ ref }) => `${ref.kind.toLowerCase()}/${ref.name} in ${ref.namespace}`);
  return listFirst(names, MAX_NAMES);
}
