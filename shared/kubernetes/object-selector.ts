import type { ObjectRef } from "./kube-object.ts";

/** Selects objects by identity. A field that is left out matches every object. */
export interface ObjectSelector {
  apiVersion?: string | undefined;
  kind?: string | undefined;
  namespace?: string | undefined;
  name?: string | undefined;
}

export function matchesObject({ apiVersion, kind, namespace, name }: ObjectSelector, ref: ObjectRef): boolean {
  return (
    (apiVersion === undefined || apiVersion === ref.apiVersion) &&
    (kind === undefined || kind === ref.kind) &&
    (namespace === undefined || namespace === ref.namespace) &&
    (name === undefined || name === ref.name)
  );
}

/**
 * Returns the index of the first phase that selects the object. Other objects belong to the phase
 * without `objects`, or come after all phases if there is no such phase.
 */
export function phaseOf(ref: ObjectRef, phases: readonly { objects?: ObjectSelector | undefined }[]): number {
  const selecting = phases.findIndex(({ objects }) => objects !== undefined && matchesObject(objects, ref));
  const index = selecting === -1 ? phases.findIndex(({ objects }) => objects === undefined) : selecting;
  return index === -1 ? phases.length : index;
}
