/** This file names the old tool's objects that are in the repository, but were not imported. */
import { posix } from "node:path";
import type { AppError } from "../../../../shared/errors.ts";
import { isJsonObject, objectsAt } from "../../../../shared/kubernetes/kube-object.ts";
import type { OldObject } from "../application.ts";
import { finding } from "../findings.ts";
import { isWithin, type OldFiles, pathOf } from "./files.ts";
import { listAt } from "./kustomize.ts";
import type { OldRepository } from "./repository.ts";

export const UNREACHED_FIX =
  "if a cluster runs it, correct any problem of its parent, or add its file to the parent in the checkout";

const INSTALLER = /^kind: *["']?(Kustomization|HelmRelease|Application(?:Set)?)\b/m;
const OLD_TOOL = /^apiVersion: *["']?(?:argoproj\.io|\w+\.toolkit\.fluxcd\.io)\//m;

/**
 * Notes each Kustomization, HelmRelease, Application or ApplicationSet that is not among `reached`.
 * Neither another object of its file nor one with its name in another cluster stands for it.
 */
export function noteUnreached(
  { entry, notes, files, sources }: OldRepository,
  written: readonly OldObject[],
  reached: readonly OldObject[],
): void {
  const keysOf = ({ file, line, object: { kind, metadata } }: OldObject): string[] => {
    // A symbolic link gives a file a second path, and kustomize can give an object another name.
    const own = sources.inCheckout(file);
    const source = `${files.has(own) ? files.original(own) : own} ${kind}`;
    return [`${source} in line ${line}`, `${source} named ${metadata.name}`];
  };
  const known = new Set(reached.flatMap(keysOf));
  const names = new Set(reached.map(titleOf));
  const patches = patchFiles(files);
  for (const each of written.filter(({ file }) => isWithin(file, entry) && !patches.has(file))) {
    if (keysOf(each).some((key) => known.has(key))) continue;
    const reason = names.has(titleOf(each))
      ? "the import has used another one with this name"
      : "nothing that was imported installs it";
    notes.push(finding(each, `the ${titleOf(each)} is left out, because ${reason}`, UNREACHED_FIX));
  }
}

function titleOf({ object }: OldObject): string {
  return `${object.kind} ${object.metadata.name}`;
}

/** A patch has the kind of the object that it changes, but is no object of its own. */
function patchFiles(files: OldFiles): Set<string> {
  const kustomizations = files.below(".").filter((file) => files.kustomizationIn(posix.dirname(file)) === file);
  return new Set(
    kustomizations.flatMap((file) =>
      files.documentsOrNone(file).flatMap(({ value }) => {
        const settings = isJsonObject(value) ? value : {};
        const paths = [
          ...objectsAt(settings, "patches").map(({ path }) => path),
          ...listAt(settings, "patches"),
          ...listAt(settings, "patchesStrategicMerge"),
        ];
        return paths.flatMap((path) => (typeof path === "string" ? pathOf(posix.dirname(file), path) : []));
      }),
    ),
  );
}

/** Names the templates of such objects in the charts that the import has not rendered. */
export function notesOnTemplates({ files, charts, entry }: OldRepository): AppError[] {
  return files.search(INSTALLER).flatMap((file) => {
    const chart = pathOf(file.replace(/(?<=^|\/)templates\/.*/, ""));
    const text = String(files.bytes(file));
    if (!isWithin(file, entry) || !files.has(pathOf(chart, "Chart.yaml")) || !OLD_TOOL.test(text)) return [];
    if ([...charts.usedFolders].some((folder) => isWithin(chart, folder))) return [];
    const message = `the template of the kind ${INSTALLER.exec(text)?.[1]} is left out, because nothing that was imported installs its chart`;
    const fix = "if a person installs the chart, save the output of `helm template` in the checkout, for each cluster";
    return finding({ file, line: 1 }, message, fix);
  });
}
