/** This file turns a kubelet's statistics into the coarse use of memory and processor. */

import { HIGH_LOAD, LOAD_STEPS, type NodeFacts } from "../../shared/contract/messages/facts.ts";
import { numberAt } from "../../shared/health/conditions.ts";
import { type JsonObject, objectAt } from "../../shared/kubernetes/kube-object.ts";

export type NodeLoad = Pick<NodeFacts, "memoryUsed" | "cpuUsed">;

const RESOURCES = ["memoryUsed", "cpuUsed"] as const;
/** Without this margin, a load at the border of two steps would switch between them all day. */
const FALL_MARGIN = 5;

/**
 * Returns the use in percent. That of the processor is the mean since the `earlier` statistics, so
 * that a short peak does not count.
 */
export function measureLoad(node: JsonObject, earlier: JsonObject, cores: number): NodeLoad {
  const [memory, cpu, before] = [objectAt(node, "memory"), objectAt(node, "cpu"), objectAt(earlier, "cpu")];
  const used = numberAt(memory, "workingSetBytes");
  const nanoseconds = 1e6 * (Date.parse(String(cpu["time"])) - Date.parse(String(before["time"])));
  const spent = numberAt(cpu, "usageCoreNanoSeconds") - numberAt(before, "usageCoreNanoSeconds");
  // The counter begins again when the node restarts.
  const busyCores = nanoseconds > 0 && spent > 0 ? spent / nanoseconds : numberAt(cpu, "usageNanoCores") / 1e9;
  return {
    ...(used > 0 &&
      "availableBytes" in memory && { memoryUsed: (100 * used) / (used + numberAt(memory, "availableBytes")) }),
    ...(busyCores > 0 && cores > 0 && { cpuUsed: (100 * busyCores) / cores }),
  };
}

/** `last` has the steps that were last reported. */
export function loadSteps(measured: NodeLoad, last: NodeLoad = {}): NodeLoad {
  const stepOf = (percent: number): number => LOAD_STEPS.findLast((step) => step <= percent) ?? 0;
  const steps = { ...last };
  for (const resource of RESOURCES) {
    const used = measured[resource];
    if (used !== undefined)
      steps[resource] = Math.max(stepOf(used), Math.min(last[resource] ?? 0, stepOf(used + FALL_MARGIN)));
  }
  return steps;
}

/** Returns the last steps with only the changes that cannot wait: a first value, or a high load. */
export function urgentSteps(steps: NodeLoad, last: NodeLoad = {}): NodeLoad {
  const urgent = RESOURCES.filter(
    (resource) => resource in steps && (!(resource in last) || steps[resource] === HIGH_LOAD),
  );
  return { ...last, ...Object.fromEntries(urgent.map((resource) => [resource, steps[resource]])) };
}
