/** This file finds the Kustomizations and Applications that a person has applied to the cluster. */
import { posix } from "node:path";
import { AppError } from "../../../shared/errors.ts";
import { formatRef, groupKindOf, refOf } from "../../../shared/kubernetes/kube-object.ts";
import type { OldObject } from "../application.ts";
import { attempt, finding } from "../findings.ts";
import { isWithin } from "./files.ts";
import { includedPaths, kustomizationsFrom } from "./kustomize.ts";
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
export async function pathsOf({ files }: OldRepository, folders: () => string[]): Promise<string[]> {
  const withIncluded = (folder: string): string[] => [
    folder,
    ...[...kustomizationsFrom(files, folder)].flatMap((each) => includedPaths(...each)),
  ];
  return (await attempt({ problems: [], notes: [] }, () => folders().flatMap(withIncluded))) ?? [];
}

/** Returns the candidates that no other one installs. `foldersOf` says what a candidate reads. */
export async function uninstalled(
  old: OldRepository,
  candidates: readonly OldObject[],
  foldersOf: (candidate: OldObject) => string[],
): Promise<OldObject[]> {
  const paths = new Map<OldObject, string[]>();
  for (const candidate of candidates) paths.set(candidate, await pathsOf(old, () => foldersOf(candidate)));
  const installs = (parent: OldObject, { file }: OldObject): boolean =>
    paths.get(parent)?.some((path) => isWithin(file, path)) === true;
  return candidates.filter((each) => candidates.every((other) => !installs(other, each) || installs(each, other)));
}

/**
 * Returns the entry points in the user's folder. Throws `usage` if they are of several clusters.
 */
export function ofOneCluster({ entry }: OldRepository, entryPoints: readonly OldObject[]): OldObject[] {
  const chosen = entryPoints.filter(({ file }) => isWithin(file, entry));
  const twins = [...Map.groupBy(chosen, ({ object }) => formatRef(refOf(object))).values()]
    .map(foldersOf)
    .find((each) => each.length > 1);
  if (twins !== undefined) {
    const fix = `import one of them, by naming its folder: ${twins.join(", ")}`;
    throw new AppError("usage", "the repository describes several clusters", { fix });
  }
  return chosen;
}

function foldersOf(objects: readonly OldObject[]): string[] {
  return [...new Set(objects.map(({ file }) => posix.dirname(file).replace(/\/flux-system$/, "")))];
}

export function noteUnreached(
  { entry, notes }: OldRepository,
  written: readonly OldObject[],
  reached: readonly OldObject[],
): void {
  for (const each of written.filter(({ file }) => isWithin(file, entry))) {
    const { kind, metadata } = each.object;
    // A patch has the kind and name of the object that it changes.
    if (
      reached.some(
        ({ file, object }) => file === each.file || (object.kind === kind && object.metadata.name === metadata.name),
      )
    )
      continue;
    const fix =
      "if a cluster runs it, correct any problem of its parent, or add its file to the parent in the checkout";
    notes.push(finding(each, `the ${kind} is left out, because nothing that was imported installs it`, fix));
  }
}
