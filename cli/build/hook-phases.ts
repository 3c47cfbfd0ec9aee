import type { BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import { refOf } from "../../shared/kubernetes/kube-object.ts";
import { matchesObject } from "../../shared/kubernetes/object-selector.ts";
import { isPassive } from "./content/helm-hooks.ts";
import type { Hook, ObjectFile } from "./content/manifests.ts";

type Phase = NonNullable<BundleManifest["phases"]>[number];

/**
 * Returns the phases of bundle.yaml, plus one phase for each hook that they do not select, because
 * Helm runs hooks one by one. Returns undefined if the bundle has no hooks.
 */
export function phasesWithHooks(
  { phases: own = [], overlays = [] }: Pick<BundleManifest, "phases" | "overlays">,
  files: readonly ObjectFile[],
): Phase[] | undefined {
  const objects = files.filter(({ path }) => overlays.every(({ patch }) => patch !== path));
  const [pre, post] = [hooksInOrder(objects, "pre"), hooksInOrder(objects, "post")];
  if (pre.length + post.length === 0) return undefined;
  // These objects go before the hooks, because with Helm a Secret that the values name exists
  // before the chart is installed.
  const inputs = objects.filter(
    ({ release, hook, object }) =>
      release === undefined && hook === undefined && (isPassive(object) || object.kind === "PersistentVolumeClaim"),
  );
  const needsRest = post.length > 0 && own.every((phase) => phase.objects !== undefined);
  const phases = needsRest ? [...own, { name: freeName("rest", own) }] : [...own];
  const indexOf = ({ object }: ObjectFile): number =>
    phases.findIndex((phase) => phase.objects !== undefined && matchesObject(phase.objects, refOf(object)));
  // The hooks are inserted from last to first, so that each can be put before those that follow it.
  const rest = phases.findIndex((phase) => phase.objects === undefined);
  let next = rest === -1 ? phases.length : rest;
  for (const file of pre.length === 0 ? [] : [...inputs, ...pre].toReversed()) {
    const selected = indexOf(file);
    if (selected === -1) phases.splice(next, 0, phaseFor(file, phases));
    else if (file.hook !== undefined) next = Math.min(next, selected);
  }
  for (const file of post) if (indexOf(file) === -1) phases.push(phaseFor(file, phases));
  return phases;
}

/** Sorts the hooks of each chart as Helm does: by weight, then by name, then in rendering order. */
function hooksInOrder(files: readonly ObjectFile[], when: Hook["when"]): ObjectFile[] {
  const hooks = files.filter(({ hook }) => hook?.when === when);
  const compare = (a: ObjectFile, b: ObjectFile): number => {
    const [first, second] = [a.object.metadata.name, b.object.metadata.name];
    return (a.hook?.weight ?? 0) - (b.hook?.weight ?? 0) || Number(first > second) - Number(first < second);
  };
  return [...Map.groupBy(hooks, ({ release }) => release).values()].flatMap((ofChart) => ofChart.toSorted(compare));
}

function phaseFor({ object }: ObjectFile, others: readonly Phase[]): Phase {
  const { namespace, ...ref } = refOf(object);
  const title = `${ref.kind}-${ref.name}`.toLowerCase().replaceAll(/[^a-z0-9]+/g, "-");
  const name = freeName(title.slice(0, 58).replace(/-$/, ""), others);
  return { name, objects: { ...ref, ...(namespace !== "" && { namespace }) } };
}

function freeName(title: string, phases: readonly Phase[]): string {
  let name = title;
  for (let number = 2; phases.some((phase) => phase.name === name); number += 1) name = `${title}-${number}`;
  return name;
}
