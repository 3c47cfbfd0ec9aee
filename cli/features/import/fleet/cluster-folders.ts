/** This file decides from the paths of the entry points which clusters a repository has. */

import { posix } from "node:path";
import { stringifySorted } from "../../../../shared/contract/documents/canonical-json.ts";
import { formatRef, type KubeObject, refOf } from "../../../../shared/kubernetes/kube-object.ts";
import { dnsName, takeName } from "../application.ts";
import { withParents } from "../old/files.ts";

const SHARED =
  /(?:^|\/)(?:_[^/]*|apps|infra(?:structure)?|bases?|common|components|lib|shared|templates?|flux-system)(?:\.\w+)?$/;

/**
 * Returns the folder of a file if it is named like that of a cluster, such as `clusters/store-1`.
 */
export function usualFolderOf(file: string): string | undefined {
  const folder = /^(?:.*\/)?(?:clusters|stores)\/[^/]+(?=\/)/.exec(file)?.[0];
  return folder === undefined || SHARED.test(folder) ? undefined : folder;
}

export function isUsualFolder(folder: string): boolean {
  return usualFolderOf(`${folder}/`) === folder;
}

/**
 * Maps the folder or file of each cluster to the cluster's name. A cluster cannot have two objects
 * with the same id, so such entry points belong to different clusters, and so do their neighbours.
 */
export function clusterFolders(entryPoints: readonly { id: string; file: string }[]): Map<string, string> {
  const files = [...new Set(entryPoints.map(({ file }) => file))];
  const twins = [...Map.groupBy(entryPoints, ({ id }) => id).values()]
    .map((same) => [...new Set(same.map(({ file }) => file))])
    .filter((same) => same.length > 1)
    .toSorted((a, b) => b.length - a.length)
    .map((same) => {
      const folders = same.map((file) => posix.dirname(file).replace(/\/flux-system$/, ""));
      if (new Set(folders).size > 1) return withoutCommonEnd([...new Set(folders)]);
      // A few equal objects among many files are more likely forgotten copies than clusters.
      return same.length * 2 > files.length ? same : [];
    });
  const names = new Map<string, string>();
  const covered = new Set<string>();
  const isNew = (path: string): boolean => !covered.has(path) && !withParents(path).some((each) => names.has(each));
  for (const group of [...twins, files.flatMap((file) => usualFolderOf(file) ?? [])]) {
    const found = group.filter(isNew);
    if (found.length === 0) continue;
    const parents = new Set(found.map((path) => posix.dirname(path)).filter((path) => path !== "."));
    for (const path of found.flatMap(withParents)) covered.add(path);
    const areFiles = files.includes(found[0] ?? "");
    const neighbours = files
      .flatMap((file) => (areFiles ? [file] : withParents(file).slice(1)))
      .filter((path) => parents.has(posix.dirname(path)) && isNew(path) && !SHARED.test(path));
    for (const [path, name] of shortNames([...found, ...neighbours])) names.set(path, name);
  }
  return names;
}

/** The entry point in this file installs the object, directly or through others. */
export interface Applied {
  file: string;
  object: KubeObject;
}

/**
 * Like `clusterFolders`, for entry points that install the same objects with different content.
 * Applications of one cluster often repeat a Namespace or a source, and may have a few conflicts.
 */
export function foldersInConflict(files: readonly string[], applied: readonly Applied[]): Map<string, string> {
  const content = applied.filter(({ object }) => !/^(?:Namespace|\w+Repository)$/.test(object.kind));
  const byId = Map.groupBy(content, ({ object }) => formatRef(refOf(object)));
  const repeated = new Set([...byId.values()].filter((same) => same.some(({ file }) => file !== same[0]?.file)).flat());
  const isMostlyRepeated = (own: readonly Applied[]): boolean =>
    own.filter((each) => repeated.has(each)).length * 2 > own.length;
  if (![...Map.groupBy(content, ({ file }) => file).values()].some(isMostlyRepeated)) return new Map();
  const conflicts = [...byId].flatMap(([id, same]) => {
    const byFile = new Map(same.map(({ file, object }) => [file, stringifySorted(object)]));
    return new Set(byFile.values()).size > 1 ? [...byFile.keys()].map((file) => ({ id, file })) : [];
  });
  const folders = clusterFolders(conflicts);
  const inside = files.filter((file) => withParents(file).some((path) => folders.has(path)));
  if (inside.length * 2 <= files.length) return new Map();
  return clusterFolders([...conflicts, ...files.map((file) => ({ id: file, file }))]);
}

function withoutCommonEnd(paths: readonly string[]): readonly string[] {
  const isCommon = paths.every((path) => path.includes("/") && posix.basename(path) === posix.basename(paths[0] ?? ""));
  return isCommon ? withoutCommonEnd(paths.map((path) => posix.dirname(path))) : paths;
}

/** Names each path by as many of its last parts as tell it apart. The names are valid site ids. */
export function shortNames(paths: readonly string[]): Map<string, string> {
  const names = new Map<string, string>();
  const taken = new Set(["all"]);
  for (let depth = 1, open = [...new Set(paths)]; open.length > 0; depth += 1) {
    const endOf = (path: string): string => path.split("/").slice(-depth).join("/");
    for (const [end, [path = "", other]] of Map.groupBy(open, endOf)) {
      if (other === undefined) names.set(path, takeName(dnsName(end.replace(/\.ya?ml$/, "")) || "cluster", taken));
    }
    open = open.filter((path) => !names.has(path));
  }
  return names;
}

export const compareClusters: (a: string, b: string) => number = new Intl.Collator("en", { numeric: true }).compare;
