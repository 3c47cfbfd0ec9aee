/** This file finds the Kustomizations and Applications that a person has applied to clusters. */

import { posix } from "node:path";
import { AppError } from "../../../../shared/errors.ts";
import { groupKindOf, objectsAt, refOf } from "../../../../shared/kubernetes/kube-object.ts";
import type { OldObject } from "../application.ts";
import { cached } from "../cached.ts";
import { attempt } from "../findings.ts";
import { type Applied, clusterFolders, foldersInConflict } from "../fleet/cluster-folders.ts";
import { isWithin, pathOf, withParents } from "./files.ts";
import { includedPaths, kustomizationOf, kustomizationsFrom, kustomize } from "./kustomize.ts";
import type { OldRepository } from "./repository.ts";

/** Returns the objects of these kinds as the files have them. A kind includes its API group. */
export async function writtenObjects({ files, notes }: OldRepository, ...kinds: string[]): Promise<OldObject[]> {
  const found: OldObject[] = [];
  const pattern = new RegExp(`kind"?: *["']?(?:${kinds.map((kind) => kind.split(".")[0]).join("|")})\\b`);
  const isTemplate = (file: string): boolean =>
    files.has(file.replace(/(?<=^|\/)templates\/.*/, "Chart.yaml")) && file.includes("templates/");
  for (const file of files.search(pattern).filter((each) => !isTemplate(each))) {
    const documents = await attempt({ problems: notes, notes }, () => files.documents(file));
    found.push(...files.objects(file, documents ?? []).filter(({ object }) => kinds.includes(groupKindOf(object))));
  }
  return found;
}

/** Returns these folders and all that their kustomizations include. Rendering reports any error. */
export async function pathsOf(
  { files }: OldRepository,
  folders: () => string[] | Promise<string[]>,
): Promise<string[]> {
  const withIncluded = (folder: string): string[] => [
    folder,
    ...[...kustomizationsFrom(files, folder)].flatMap((each) => includedPaths(...each)),
  ];
  return (await attempt({ problems: [], notes: [] }, async () => (await folders()).flatMap(withIncluded))) ?? [];
}

export interface EntryPoint extends OldObject {
  /** This is the kustomization that has taken the object from a base, or else the object's file. */
  appliedBy: string;
}

/** Holds the entry points of one installation of Flux or Argo CD. */
export interface Start {
  /** This is empty for the entry points that are in no cluster's folder. */
  cluster: string;
  entryPoints: EntryPoint[];
}

interface Tool {
  /** Such an object is an entry point even if another cluster takes its folder as a base. */
  isBootstrap?(candidate: OldObject): boolean;
  /** Returns the files and folders that an object installs. */
  foldersOf(candidate: EntryPoint): string[] | Promise<string[]>;
  /** Chooses the entry points among the objects of an overlay, which others may use as a base. */
  ofOverlay(objects: readonly OldObject[], folder: string, isBase: boolean): OldObject[];
}

/** Returns the entry points in the user's folder, and adds all clusters to `old.clusterFolders`. */
export async function startsOf(old: OldRepository, candidates: readonly OldObject[], tool: Tool): Promise<Start[]> {
  const first = await uninstalled(
    old,
    candidates.map((each) => ({ ...each, appliedBy: each.file })),
    tool,
  );
  const all = withoutTemplates(old, await uninstalled(old, await withOverlays(old, first, tool), tool));
  return inFolders(old, all, clusterFolders(all.map((each) => ({ id: idOf(each), file: each.appliedBy }))));
}

/**
 * Entry points with different names may still belong to different clusters, which shows when they
 * give one object different content. Returns those clusters, or null if nothing shows that.
 */
export function hiddenStarts(
  old: OldRepository,
  starts: readonly Start[],
  applied: readonly Applied[],
): Start[] | null {
  if (starts.some(({ cluster }) => cluster !== "")) return null;
  const all = starts.flatMap(({ entryPoints }) => entryPoints);
  const resolved = applied.map(({ file, object }) => ({ file, object: old.variables.resolve(object) }));
  const files = all.map(({ appliedBy }) => appliedBy);
  const found = inFolders(old, all, foldersInConflict(files, resolved));
  return found.length > 1 ? found : null;
}

/** Each cluster has one file from `flux bootstrap`, even if people have renamed its objects. */
function idOf({ object, appliedBy }: EntryPoint): string {
  if (posix.basename(appliedBy) === "gotk-sync.yaml") return "Kustomization flux-system/flux-system";
  return `${object.kind} ${refOf(object).namespace}/${object.metadata.name}`;
}

/** People keep a copy of a cluster's entry point, from which they start new clusters. */
function withoutTemplates({ entry }: OldRepository, all: readonly EntryPoint[]): EntryPoint[] {
  const isTemplate = ({ appliedBy }: EntryPoint): boolean =>
    /(?:^|[/_.-])templates?\//.test(posix.relative(entry, appliedBy));
  const real = new Set(all.filter((each) => !isTemplate(each)).map(idOf));
  return all.filter((each) => !isTemplate(each) || !real.has(idOf(each)));
}

function inFolders(old: OldRepository, all: readonly EntryPoint[], folders: Map<string, string>): Start[] {
  if (new Set(folders.values()).size < 2) folders.clear();
  const chosen = all.filter(({ appliedBy }) => isWithin(appliedBy, old.entry));
  const starts = Map.groupBy(
    chosen,
    ({ appliedBy }) => withParents(appliedBy).flatMap((path) => folders.get(path) ?? [])[0] ?? "",
  );
  if ([...starts.keys()].some(Boolean)) for (const each of folders) old.clusterFolders.set(...each);
  old.filesByCluster.clear();
  return [...starts].map(([cluster, entryPoints]) => ({ cluster, entryPoints }));
}

/** Returns the candidates that no other one installs. */
async function uninstalled(old: OldRepository, candidates: readonly EntryPoint[], tool: Tool): Promise<EntryPoint[]> {
  const readers = new Map<string, Set<EntryPoint>>();
  for (const candidate of candidates) {
    for (const path of await pathsOf(old, () => tool.foldersOf(candidate)))
      cached(readers, path, () => new Set()).add(candidate);
  }
  // A person applies a whole file. One of its objects may read the folder of that file, and still
  // not install the others, because the kustomization there does not list the file.
  const parentsOf = ({ appliedBy }: EntryPoint): EntryPoint[] =>
    withParents(appliedBy).flatMap((path) => {
      const isUnlisted = ![undefined, appliedBy].includes(old.files.kustomizationIn(path));
      return [...(readers.get(path) ?? [])].filter((reader) => !isUnlisted || reader.appliedBy !== appliedBy);
    });
  return candidates.filter(
    (each) => tool.isBootstrap?.(each) || parentsOf(each).every((parent) => parentsOf(parent).includes(each)),
  );
}

/** Replaces the candidates in a base by what each overlay of that base makes of them. */
async function withOverlays(old: OldRepository, candidates: readonly EntryPoint[], tool: Tool): Promise<EntryPoint[]> {
  const { files, entry } = old;
  const byFile = Map.groupBy(candidates, ({ file }) => file);
  const overlays = new Map<string, string[]>();
  for (const file of candidates.length === 0 ? [] : files.below(".")) {
    const folder = posix.dirname(file);
    const paths = files.kustomizationIn(folder) === file ? (await pathsOf(old, () => [folder])).slice(1) : [];
    const hasBase = paths.some((path) => byFile.has(path) && !isWithin(path, folder));
    if (hasBase && kustomizationOf(files, folder)["kind"] !== "Component") overlays.set(file, paths);
  }
  const included = new Set([...overlays.values()].flat());
  const replaced = new Set(included);
  const found: EntryPoint[] = [];
  for (const [file, paths] of overlays) {
    const folder = posix.dirname(file);
    for (const { path } of objectsAt(kustomizationOf(files, folder), "patches"))
      replaced.add(pathOf(folder, String(path)));
    const problems: AppError[] = [];
    const build = () => kustomize(old, folder, (own) => own, { file, line: 1 });
    // Of the clusters outside the user's folder, only the names are needed.
    const built = isWithin(file, entry) ? await attempt({ problems, notes: [] }, build) : null;
    const objects = built?.objects ?? paths.flatMap((path) => byFile.get(path) ?? []);
    const chosen = tool.ofOverlay(objects, folder, included.has(folder) && folder !== entry);
    found.push(...chosen.map((each) => ({ ...each, problems, appliedBy: file })));
  }
  // A base can also be a cluster itself, and the user may have named a base.
  const isNamed = found.every(({ appliedBy }) => !isWithin(appliedBy, entry));
  const isKept = (each: EntryPoint): boolean =>
    !replaced.has(each.file) ||
    (isNamed && isWithin(each.file, entry)) ||
    withParents(each.file).some(
      (folder) =>
        included.has(folder) &&
        !overlays.has(files.kustomizationIn(folder) ?? "") &&
        tool.ofOverlay([each], folder, true).length > 0,
    );
  return [...candidates.filter(isKept), ...found];
}
