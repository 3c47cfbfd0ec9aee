import type { BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import { formatRef } from "../../shared/kubernetes/kube-object.ts";
import { listFirst } from "../../shared/list-first.ts";
import type { RenderedObject } from "../../shared/render/render.ts";
import { type PathVersion, upgradePath } from "../../shared/verify/upgrade-path.ts";
import { compareVersions, type NumberedVersion } from "../../shared/version-order.ts";
import type { WaitingUpdate } from "./status.ts";

const PROGRAMS: ReadonlySet<string> = new Set(["Deployment", "StatefulSet", "DaemonSet", "Pod"]);

type Shown = Pick<RenderedObject, "ref" | "hash">;

export type DescribedVersion = PathVersion & Pick<BundleManifest, "phases" | "remove">;

interface Update {
  committed: NumberedVersion | null;
  target: DescribedVersion;
  /** These versions are on the site's disk, and may serve as steps. */
  others: readonly DescribedVersion[];
  before: readonly Shown[];
  after: readonly Shown[];
}

const CANNOT_UNDO = "stored data in a way that the site cannot undo by itself.";

/** Says what an update would change, in sentences for people who do not know Kubernetes. */
export function describeChanges(update: Update): Pick<WaitingUpdate, "kind" | "changes"> & { hasSteps: boolean } {
  const { committed, target, before, after } = update;
  const order = committed === null ? 1 : compareVersions(target, committed);
  const kind = kindOf(update, order);
  const steps = order > 0 ? describeSteps(update) : [];
  const changes = [
    ...(kind === "removal" ? ["It removes the application from this site."] : []),
    ...describeObjects(before, after),
    ...(order > 0 && isIrreversible(target) ? [`It changes ${CANNOT_UNDO}`] : []),
    ...steps,
  ];
  return { ...(kind && { kind }), changes, hasSteps: steps.length > 0 };
}

function kindOf({ target, before, after }: Update, order: number): WaitingUpdate["kind"] {
  if (target.remove) return "removal";
  if (order !== 0) return order < 0 ? "rollback" : undefined;
  const isNewSecret = ({ ref, hash }: Shown) => ref.kind === "Secret" && before.every((old) => old.hash !== hash);
  return after.some(isNewSecret) ? "secrets" : "settings";
}

function isIrreversible({ phases = [] }: DescribedVersion): boolean {
  return phases.some(({ noReturn }) => noReturn);
}

/** An approval covers the steps, so the owner must know what they do. */
function describeSteps({ committed, target, others }: Update): string[] {
  const path = upgradePath(committed, target, { usable: others, published: others });
  if (path.kind === "missing")
    return [
      "The site first installs versions in between, which it has not downloaded yet.",
      `They may change ${CANNOT_UNDO}`,
    ];
  if (path.steps.length === 0) return [];
  return [
    `The site first installs ${path.steps.map(({ version }) => version).join(", then ")}.`,
    ...path.steps.filter(isIrreversible).map(({ version }) => `Version ${version} changes ${CANNOT_UNDO}`),
  ];
}

function describeObjects(before: readonly Shown[], after: readonly Shown[]): string[] {
  const hashes = (objects: readonly Shown[]) => new Map(objects.map(({ ref, hash }) => [formatRef(ref), hash]));
  const [old, next] = [hashes(before), hashes(after)];
  const added = after.filter(({ ref }) => !old.has(formatRef(ref)));
  const changed = after.filter(({ ref, hash }) => (old.get(formatRef(ref)) ?? hash) !== hash);
  const removed = before.filter(({ ref }) => !next.has(formatRef(ref)));
  const isProgram = ({ ref }: Shown) => PROGRAMS.has(ref.kind);
  const isTask = ({ ref }: Shown) => ref.kind === "Job";
  const others = (objects: readonly Shown[]) => objects.filter((object) => !isProgram(object) && !isTask(object));
  const groups: [label: string, objects: Shown[]][] = [
    ["Programs that change, and may restart", changed.filter(isProgram)],
    ["New programs", added.filter(isProgram)],
    ["Programs that are removed", removed.filter(isProgram)],
    ["Tasks that run once", [...added, ...changed].filter(isTask)],
    ["Settings and other parts that change", others([...added, ...changed])],
    ["Settings and other parts that are removed", others(removed)],
  ];
  const lines = groups.flatMap(([label, objects]) => {
    const names = new Set(objects.map(({ ref }) => ref.name));
    return names.size === 0 ? [] : [`${label}: ${listFirst([...names], 8)}.`];
  });
  return lines.length === 0 ? ["No program and no setting changes."] : lines;
}
