import { posix } from "node:path";
import { groupKindOf, refOf } from "../../../../shared/kubernetes/kube-object.ts";
import { podTemplatesOf } from "../../../../shared/render/pod-template.ts";
import type { OldObject } from "../application.ts";
import { isWithin } from "../old/files.ts";

export const HELM_RELEASE = "HelmRelease.helm.toolkit.fluxcd.io";

/** Folders with these names hold a part of the application that their parent folder names. */
const PART = /(?:\/(?:app|base|chart|crds|manifests|overlays\/[^/]+))+$/;

export function isHelmRelease({ object }: OldObject): boolean {
  return groupKindOf(object) === HELM_RELEASE;
}

function folderOf({ file }: OldObject): string {
  return posix.dirname(file).replace(PART, "");
}

/** In a fleet, a Kustomization such as `apps` lists the applications that one cluster has. */
export function isCollection(name: string, objects: readonly OldObject[]): boolean {
  const main = objects.filter((each) => isHelmRelease(each) || podTemplatesOf(each.object).length > 0);
  return /\b(?:apps|applications|workloads|infra|infrastructure)\b/.test(name) && main.length > 0;
}

/**
 * Divides the objects of a Kustomization into applications, and names them. A Kustomization is one
 * application, unless it installs other Kustomizations, or HelmReleases from several folders. Then
 * each folder with a HelmRelease or a workload is one, and the rest is divided by namespace.
 */
export function splitApplications(
  name: string,
  objects: readonly OldObject[],
  isParent: boolean,
): [name: string, objects: OldObject[]][] {
  const withReleases = new Set(objects.filter(isHelmRelease).map(folderOf));
  if (withReleases.size <= 1 && !isParent) return objects.length === 0 ? [] : [[name, [...objects]]];
  const withWorkloads = objects.filter(({ object }) => podTemplatesOf(object).length > 0).map(folderOf);
  const folders = [withReleases, withWorkloads].flatMap((some) => [...some].toSorted((a, b) => b.length - a.length));
  const groups = Map.groupBy(objects, (each) => {
    const { kind, name: own, namespace } = refOf(each.object);
    const shared = kind === "Namespace" ? own : namespace;
    return (
      folders.find((folder) => isWithin(each.file, folder)) ?? (shared === "" ? folderOf(each) : `${shared}-shared`)
    );
  });
  return [...groups].map(([folder, members]) => [folder === "." ? name : posix.basename(folder), members]);
}
