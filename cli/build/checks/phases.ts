import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { AppError } from "../../../shared/errors.ts";
import { SINCE } from "../../../shared/features.ts";
import { refOf } from "../../../shared/kubernetes/kube-object.ts";
import { matchesObject, phaseOf } from "../../../shared/kubernetes/object-selector.ts";
import type { ObjectFile } from "../content/manifests.ts";

/**
 * A phase without objects has a wrong selector, and the later phases would not wait for anything.
 */
export function phaseErrors(
  { phases = [], overlays = [], actions = {} }: Pick<BundleManifest, "phases" | "overlays" | "actions">,
  files: readonly ObjectFile[],
  where: (pointer: string) => string,
): AppError[] {
  const notApplied = new Set([...overlays.map(({ patch }) => patch), ...Object.values(actions).map(({ job }) => job)]);
  const refs = files.filter(({ path }) => !notApplied.has(path)).map(({ object }) => refOf(object));
  const used = new Set(refs.map((ref) => phaseOf(ref, phases)));
  return phases.flatMap(({ name, objects }, index) => {
    if (used.has(index)) return [];
    const isTaken = refs.some((ref) => matchesObject(objects ?? {}, ref));
    const reason = `: ${objects === undefined ? "other" : "earlier"} phases have them already`;
    const fix =
      isTaken && objects !== undefined ? "move it up, or remove it" : "select objects of this bundle, or remove it";
    const message = `phase ${name} has no objects${isTaken ? reason : ""}`;
    return [new AppError("schema", message, { where: where(`/phases/${index}`), fix })];
  });
}

/** In older agents, a phase without `objects` also takes the objects of all later phases. */
export function minAgentForPhases(phases: BundleManifest["phases"] = []): string | undefined {
  return phases.slice(0, -1).some(({ objects }) => objects === undefined) ? SINCE.earlyDefaultPhase : undefined;
}
