/** This file finds the Kustomizations with which Flux starts in each cluster. */
import { groupKindOf, objectAt } from "../../../../shared/kubernetes/kube-object.ts";
import type { OldObject, Place } from "../application.ts";
import { finding } from "../findings.ts";
import { isUsualFolder, usualFolderOf } from "../fleet/cluster-folders.ts";
import { pathsOf, type Start, startsOf, writtenObjects } from "../old/entry-points.ts";
import { isWithin, pathOf } from "../old/files.ts";
import type { OldRepository } from "../old/repository.ts";
import { FLUX_NAMESPACE } from "./cluster.ts";

export const KUSTOMIZATION = "Kustomization.kustomize.toolkit.fluxcd.io";

export function isKustomization({ object }: OldObject): boolean {
  return groupKindOf(object) === KUSTOMIZATION;
}

/** `written` holds the Kustomizations and HelmReleases of the whole repository. */
export async function fluxStarts(old: OldRepository, written: readonly OldObject[]): Promise<Start[]> {
  const exists = (folder: string): boolean => old.files.below(folder).length > 0;
  const candidates = written.filter((each) => isKustomization(each) && "sourceRef" in objectAt(each.object, "spec"));
  for (const instance of await writtenObjects(old, "FluxInstance.fluxcd.controlplane.io")) {
    const { path } = objectAt(objectAt(instance.object, "spec"), "sync");
    if (typeof path === "string" && isWithin(instance.file, pathOf(path)))
      candidates.push(firstKustomization(path, instance));
  }
  const find = (some: readonly OldObject[]): Promise<Start[]> =>
    startsOf(old, some, {
      isBootstrap,
      // A Kustomization that reads the top of another repository does not install this one.
      foldersOf: (each) => (folderOf(each) === "." && !isBootstrap(each) ? [] : [folderOf(each)]),
      ofOverlay: (objects, folder, isBase) => {
        const first = objects.find(isBootstrap);
        if (isBase && (!isUsualFolder(folder) || (first !== undefined && folderOf(first) !== folder))) return [];
        if (first === undefined) return objects.filter(isKustomization);
        // The path may have variables that only the cluster knows.
        const spec = { ...objectAt(first.object, "spec"), ...(!exists(folderOf(first)) && { path: folder }) };
        return [{ ...first, object: { ...first.object, spec } }];
      },
    });
  const bootstrap = candidates.filter(isBootstrap);
  const folders = new Set([undefined, ...bootstrap.map(({ file }) => usualFolderOf(file))]);
  const withoutBootstrap = candidates.filter(({ file }) => !folders.has(usualFolderOf(file)));
  const starts = bootstrap.length === 0 ? [] : await find([...bootstrap, ...withoutBootstrap]);
  if (starts.length > 0) return (await besideSharedBootstrap(old, starts, candidates, find)) ?? starts;
  if (candidates.length > 0) return find(candidates);
  // The only Kustomization may have been created in the cluster, with `flux create kustomization`.
  const manifests = written.length === 0 ? [] : old.files.search(/^(?:kind|resources):/m);
  const ofClusters = [...new Set(manifests.flatMap((file) => usualFolderOf(file) ?? []))].map((folder) =>
    firstKustomization(folder, { file: `${folder}/kustomization.yaml`, line: 1 }),
  );
  if (ofClusters.length > 1 && ofClusters.some((each) => isWithin(folderOf(each), old.entry))) return find(ofClusters);
  const first = written.find(({ file }) => isWithin(file, old.entry));
  return first === undefined
    ? []
    : [{ cluster: "", entryPoints: [{ ...firstKustomization(old.entry, first), appliedBy: first.file }] }];
}

/**
 * All clusters may share the folder from `flux bootstrap`, and each have its own Kustomizations
 * elsewhere. Returns those clusters, or null if the others are more likely disabled copies.
 */
async function besideSharedBootstrap(
  old: OldRepository,
  starts: readonly Start[],
  candidates: readonly OldObject[],
  find: (some: readonly OldObject[]) => Promise<Start[]>,
): Promise<Start[] | null> {
  const [shared, other] = starts.flatMap(({ entryPoints }) => entryPoints);
  if (shared === undefined || other !== undefined || old.clusterFolders.size > 0) return null;
  if (usualFolderOf(shared.appliedBy) !== undefined || !isWithin(shared.appliedBy, folderOf(shared))) return null;
  const paths = await pathsOf(old, () => [folderOf(shared)]);
  const installed = candidates
    .filter((each) => !isBootstrap(each) && paths.some((path) => isWithin(each.file, path)))
    .map(({ object }) => object.metadata.name);
  const found = await find(candidates);
  const clusters = found.filter(({ cluster }) => cluster !== "");
  const own = clusters.flatMap(({ entryPoints }) => entryPoints.map(({ object }) => object.metadata.name));
  if (clusters.length < 2 || own.length <= installed.length || own.some((name) => installed.includes(name))) {
    old.clusterFolders.clear();
    return null;
  }
  // A folder next to those of the clusters is a cluster itself.
  if (own.includes(FLUX_NAMESPACE)) return found;
  const message = `the Kustomization ${FLUX_NAMESPACE} is in no cluster's folder, so the import gives its objects to all clusters`;
  old.notes.push(finding(shared, message, "if they are for only one cluster, import each folder by itself"));
  return clusters.map(({ cluster, entryPoints }) => ({ cluster, entryPoints: [shared, ...entryPoints] }));
}

function isBootstrap(each: OldObject): boolean {
  return isKustomization(each) && each.object.metadata.name === FLUX_NAMESPACE;
}

function folderOf({ object }: OldObject): string {
  return pathOf(String(objectAt(object, "spec")["path"] ?? ""));
}

function firstKustomization(path: string, from: Place): OldObject {
  const spec = { path, sourceRef: { kind: "GitRepository", name: FLUX_NAMESPACE } };
  const object = {
    apiVersion: "kustomize.toolkit.fluxcd.io/v1",
    kind: "Kustomization",
    metadata: { name: FLUX_NAMESPACE },
    spec,
  };
  return { ...from, object };
}
