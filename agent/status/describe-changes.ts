import { formatRef } from "../../shared/kubernetes/kube-object.ts";
import { listFirst } from "../../shared/list-first.ts";
import type { RenderedObject } from "../../shared/render/render.ts";

const PROGRAMS: ReadonlySet<string> = new Set(["Deployment", "StatefulSet", "DaemonSet", "Pod"]);

type Shown = Pick<RenderedObject, "ref" | "hash">;

/** Says what an update would change, in sentences for people who do not know Kubernetes. */
export function describeChanges(before: readonly Shown[], after: readonly Shown[]): string[] {
  const hashes = (objects: readonly Shown[]) => new Map(objects.map(({ ref, hash }) => [formatRef(ref), hash]));
  const [old, next] = [hashes(before), hashes(after)];
  const added = after.filter(({ ref }) => !old.has(formatRef(ref)));
  const changed = after.filter(({ ref, hash }) => (old.get(formatRef(ref)) ?? hash) !== hash);
  const removed = before.filter(({ ref }) => !next.has(formatRef(ref)));
  const isProgram = ({ ref }: Shown) => PROGRAMS.has(ref.kind);
  const isTask = ({ ref }: Shown) => ref.kind === "Job";
  const others = [...added, ...changed, ...removed].filter((object) => !isProgram(object) && !isTask(object));
  const groups: [label: string, objects: Shown[]][] = [
    ["Programs that change, and may restart", changed.filter(isProgram)],
    ["New programs", added.filter(isProgram)],
    ["Programs that are removed", removed.filter(isProgram)],
    ["Tasks that run once", [...added, ...changed].filter(isTask)],
    ["Settings and other parts that change", others],
  ];
  const lines = groups.flatMap(([label, objects]) => {
    const names = new Set(objects.map(({ ref }) => ref.name));
    return names.size === 0 ? [] : [`${label}: ${listFirst([...names], 8)}.`];
  });
  return lines.length === 0 ? ["No program and no setting changes."] : lines;
}
