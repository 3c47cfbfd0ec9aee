import type { HealthVerdict } from "../../shared/kubernetes/health.ts";
import {
  apiGroupOf,
  formatRef,
  type LiveView,
  type ObjectRef,
  servedInstead,
} from "../../shared/kubernetes/kube-object.ts";
import type { RenderedBundle } from "../../shared/render/render.ts";
import { healthOfObjects } from "../observe/observe-object.ts";

/**
 * An object whose API version has left the cluster, usually with an upgrade of Kubernetes. The
 * agent reads it through another API version. It does not write it, because the same fields may
 * have another meaning there.
 */
export interface UnservedObject {
  verdict: HealthVerdict;
  /** Tells people what to do. */
  message: string;
}

/** The key is the name of the object. */
export type UnservedObjects = ReadonlyMap<string, UnservedObject>;

export const ALL_SERVED: UnservedObjects = new Map();

/** Leaves out the kinds that the bundle defines, because its own CRD brings the version back. */
export function unservedObjects({ objects }: Pick<RenderedBundle, "objects">, live: LiveView): UnservedObjects {
  if (!live.unserved?.size) return ALL_SERVED;
  // The name of a CRD is always `<plural>.<group>`.
  const isDefinedHere = (of: ObjectRef): boolean =>
    objects.some(({ ref }) => ref.kind === "CustomResourceDefinition" && ref.name.endsWith(`.${apiGroupOf(of)}`));
  const found = new Map<string, UnservedObject>();
  for (const wanted of objects) {
    const apiVersion = servedInstead(live, wanted.ref);
    if (apiVersion == null || isDefinedHere(wanted.ref)) continue;
    const served = { ...wanted, ref: { ...wanted.ref, apiVersion } };
    const advice = `the cluster no longer serves this API version; release the object as ${apiVersion}`;
    const name = formatRef(wanted.ref);
    for (const [, verdict] of healthOfObjects({ objects: [served] }, live, new Map(), null)) {
      found.set(name, {
        verdict: verdict.health === "healthy" ? verdict : { ...verdict, reason: `${verdict.reason}, and ${advice}` },
        message: `${name} is not corrected: ${advice}`,
      });
    }
  }
  return found;
}
