import { readFileSync, statSync } from "node:fs";
import { dirname, join, posix } from "node:path";
import { jsonPointer } from "../../../shared/documents/validate.ts";
import { AppError } from "../../../shared/errors.ts";
import { requireFileSize } from "../../../shared/files/file-size.ts";
import { isJsonObject, objectAt, objectsAt } from "../../../shared/kubernetes/kube-object.ts";
import { readYamlAsKubectl } from "../../../shared/yaml/yaml-documents.ts";
import type { YamlDocument } from "../../../shared/yaml/yaml-reader.ts";
import { withDetails } from "../../error-details.ts";
import { type BundleFolder, type CommittedFile, filesAt, readTexts } from "../../git/repository.ts";
import { copyFilesAbove, type Kustomization } from "./files-above.ts";
import { boundedInputs } from "./kustomize-inputs.ts";
import type { ObjectFile } from "./manifests.ts";
import { findTool, isKubectl, runTool, versionOf } from "./run-tool.ts";
import { parseToolOutput, splitDocuments, stderrLines, toolError } from "./tool-output.ts";
import { withWorkspace } from "./workspace.ts";

/** These fields of a kustomization have paths or URLs as values. */
const FILE_KEYS = new Set([
  "resources",
  "bases",
  "components",
  "crds",
  "configurations",
  "transformers",
  "generators",
  "validators",
  "patchesStrategicMerge",
  "path",
  "files",
  "envs",
]);
export const REMOTE: RegExp = /:\/\/|^git@|^git::|[?&]ref=|^(?:www\.)?(?:github|gitlab|bitbucket)\.(?:com|org)[/:]/i;

/** Runs `kustomize build`, or `kubectl kustomize`, on a folder of the commit. */
export async function renderKustomize(
  bundle: BundleFolder,
  folder: string,
  where: string,
): Promise<{ files: ObjectFile[]; faults: AppError[]; warnings: string[]; inputs: Record<string, string> }> {
  const committed = await filesAt(bundle.folder, bundle.treeish, `${bundle.path}/`);
  const kustomizations = await readKustomizations(bundle, committed, folder);
  const file = await findKustomize(where);
  const path = folder === "." ? bundle.path : `${bundle.path}/${folder}`;
  return await withWorkspace(bundle, async ({ content, home }) => {
    const version = isKubectl(file)
      ? await versionOf({ file, home, args: ["version", "--client"] }, /^Kustomize Version: (v\S+)$/m)
      : await versionOf({ file, home, args: ["version"] }, /(v\d+\.\d+\.\d+[^\s}]*)/);
    const paths = new Set(committed.map((each) => posix.relative(bundle.path, each.path)));
    const bytes = (each: string): Buffer => {
      const copy = join(content, posix.relative(bundle.path, each));
      requireFileSize(statSync(copy).size, each);
      return readFileSync(copy);
    };
    boundedInputs({ has: (each) => paths.has(posix.relative(bundle.path, each)), bytes }, path);
    for (const kustomization of kustomizations) await copyFilesAbove(content, kustomization, paths);
    const args = [isKubectl(file) ? "kustomize" : "build", join(content, folder)];
    const { stdout, stderr } = await runTool({ file, args, home }).catch((error: unknown) => {
      throw suggestFix(toolError(error, content, bundle.path, where), bundle.path);
    });
    const documents = splitDocuments(stdout).map((text) => ({ path: `kustomize build ${path}`, text }));
    const warnings = stderrLines(stderr, content, bundle.path).map((line) => `${path}: kustomize: ${line}`);
    return { ...parseToolOutput({ documents, warnings }, where), inputs: { kustomize: version } };
  });
}

export async function findKustomize(where: string): Promise<string> {
  const file = await findTool(["kustomize", "kubectl"]);
  if (file !== null) return file;
  throw new AppError("config", "neither kustomize nor kubectl is on the PATH", {
    where,
    fix: "install kustomize (https://kubectl.docs.kubernetes.io/installation/kustomize) or kubectl",
  });
}

function suggestFix(error: unknown, bundle: string): unknown {
  if (!(error instanceof Error) || !error.message.includes("is not in or below")) return error;
  return withDetails(error, {
    fix: `move the file into the folder of its kustomization; only a kustomization itself can name a file above it, and only inside ${bundle}/`,
  });
}

/**
 * Returns the kustomizations that `folder` leads to. It refuses references to files outside the
 * bundle's folder or on other machines, because they are not part of the signed commit.
 */
async function readKustomizations(
  bundle: BundleFolder,
  committed: readonly CommittedFile[],
  folder: string,
): Promise<Kustomization[]> {
  const kustomizations = committed.filter(({ path }) => /\/(?:kustomization\.ya?ml|Kustomization)$/.test(path));
  const unvisited = new Map(kustomizations.map((file) => [dirname(file.path), file]));
  const found: Kustomization[] = [];
  let next = [posix.join(bundle.path, folder)];
  while (next.length > 0) {
    const files = [...new Set(next)].flatMap((path) => unvisited.get(path) ?? []);
    for (const { path } of files) unvisited.delete(dirname(path));
    const texts = await readTexts(bundle.folder, files);
    next = texts.flatMap(({ path, text }) => referencedPaths(text, path, bundle.path));
    for (const { path, text } of texts) {
      const references = fileReferences(readYamlAsKubectl(text, path).documents[0]?.value, []);
      found.push({ path: posix.relative(bundle.path, path), text, references });
    }
  }
  return found;
}

/** Returns the paths that a kustomization refers to, relative to the top of the repository. */
function referencedPaths(text: string, path: string, bundle: string): string[] {
  const { documents } = readYamlAsKubectl(text, path);
  for (const document of documents) refuseCharts(document, path, bundle);
  return documents.flatMap(({ value, lineOf }) =>
    fileReferences(value, []).map(({ reference, pointer }) => {
      const isRemote = REMOTE.test(reference);
      const target = posix.join(dirname(path), reference).replace(/\/$/, "");
      if (!isRemote && `${target}/`.startsWith(`${bundle}/`)) return target;
      const location = isRemote ? "on another machine" : "outside the bundle's folder";
      throw new AppError("unsupported", `${reference} is ${location}`, {
        where: `${path}:${lineOf(pointer)}`,
        fix: "copy it into the bundle's folder and commit it",
      });
    }),
  );
}

/** Kustomize would run Helm without Skerry's checks of hooks, generated values and variables. */
function refuseCharts({ value, lineOf }: YamlDocument, path: string, bundle: string): void {
  if (!isJsonObject(value)) return;
  const [chart] = objectsAt(value, "helmCharts");
  if (chart === undefined) return;
  const inBundle = (...parts: unknown[]) => posix.relative(bundle, posix.join(dirname(path), ...parts.map(String)));
  const { name, releaseName, namespace = value["namespace"] ?? "NAMESPACE", valuesFile } = chart;
  const keys = [
    `helm: ${inBundle(objectAt(value, "helmGlobals")["chartHome"] ?? "charts", name)}`,
    ...(releaseName === undefined ? [] : [`releaseName: ${String(releaseName)}`]),
    `namespace: ${String(namespace)}`,
    ...(valuesFile === undefined ? [] : [`values: ${inBundle(valuesFile)}`]),
  ];
  throw new AppError("unsupported", "helmCharts of kustomize is not supported", {
    where: `${path}:${lineOf("/helmCharts")}`,
    fix: `make one bundle for each chart, with \`content: { ${keys.join(", ")} }\`; move valuesInline into a values file, and patches to overlays with \`sites: {}\``,
  });
}

export function fileReferences(value: unknown, path: readonly PropertyKey[]): { reference: string; pointer: string }[] {
  if (typeof value === "string") {
    const isReference = path.some((part) => typeof part === "string" && FILE_KEYS.has(part)) && !value.includes("\n");
    return isReference ? [{ reference: value, pointer: jsonPointer(path) }] : [];
  }
  if (typeof value !== "object" || value === null) return [];
  return Object.entries(value).flatMap(([key, item]) =>
    fileReferences(item, [...path, Array.isArray(value) ? Number(key) : key]),
  );
}
