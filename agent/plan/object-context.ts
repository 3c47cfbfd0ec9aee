import type { HealthVerdict } from "../../shared/kubernetes/health.ts";
import type { ObservedObject } from "../../shared/kubernetes/kube-object.ts";
import type { RenderedBundle } from "../../shared/render/render.ts";
import type { InventoryRow } from "../store/store.ts";
import type { PlanInput } from "./apply-plan.ts";

/**
 * A desired object with everything that is known about it. It is looked up only once, because
 * lookups by name dominate the time that planning takes.
 */
export interface ObjectContext {
  wanted: RenderedBundle["objects"][number];
  name: string;
  row: InventoryRow | undefined;
  observed: ObservedObject | undefined;
  verdict: HealthVerdict;
}

/** The result is in the order of the bundle's objects. */
export function objectContexts(
  { desired, live, health }: PlanInput,
  rows: ReadonlyMap<string, InventoryRow>,
): ObjectContext[] {
  return desired.objects.map((wanted, index) => {
    const [name, verdict] = health[index] as PlanInput["health"][number];
    return { wanted, name, row: rows.get(name), observed: live.objects.get(name), verdict };
  });
}
