import { readFileSync } from "node:fs";
import { dirname, join, posix } from "node:path";
import { jsonPointer } from "../../../shared/contract/documents/validate.ts";
import { AppError } from "../../../shared/errors.ts";
import { isJsonObject, objectAt, objectsAt } from "../../../shared/kubernetes/kube-object.ts";
import { readYamlAsKubectl } from "../../../shared/yaml/yaml-documents.ts";
import type { YamlDocument } from "../../../shared/yaml/yaml-reader.ts";
import { withDetails } from "../../error-details.ts";
import { remembered } from "../../git/git-session.ts";
import {
  type BundleFolder,
  type CommittedFile,
  filesBelow,
  isOutsideRepository,
  readCommittedText,
} from "../../git/repository.ts";
import type { ErrorList } from "../error-list.ts";
import { copyFilesAbove, type Kustomization } from "./files-above.ts";
import { boundedInputs, KUSTOMIZATION_NAMES } from "./kustomize-inputs.ts";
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

/**
 * Runs `kustomize build`, or `kubectl kustomize`, on a folder of the commit. With `isConfined`, it
 * reads nothing outside the bundle's folder.
 */
export async function renderKustomize(
  bundle: BundleFolder,
  folder: string,
  where: string,
  { isConfined = false } = {},
): Promise<{ files: ObjectFile[]; faults: AppError[]; warnings: string[]; inputs: Record<string, string> }> {
  const read = await readKustomizations(bundle, folder, { isConfined });
  const committed = await filesBelow(bundle, [bundle.path, ...read.shared]);
  // A release reads the same files several times, and kustomize is slow to start.
  const question = ["kustomize", bundle.path, folder, JSON.stringify(committed)];
  const { version, ...output } = await remembered(question, () => runKustomize(bundle, folder, where, read, committed));
  return { ...parseToolOutput(output, where), inputs: { kustomize: version } };
}

async function runKustomize(
  bundle: BundleFolder,
  folder: string,
  where: string,
  { kustomizations, shared }: Kustomizations,
  committed: readonly CommittedFile[],
): Promise<{ documents: { path: string; text: string }[]; warnings: string[]; version: string }> {
  const file = await findKustomize(where);
  const path = folder === "." ? bundle.path : `${bundle.path}/${folder}`;
  return await withWorkspace(bundle, shared, async ({ content, home }) => {
    const version = await remembered(["version of", file], () =>
      isKubectl(file)
        ? versionOf({ file, home, args: ["version", "--client"] }, /^Kustomize Version: (v\S+)$/m)
        : versionOf({ file, home, args: ["version"] }, /(v\d+\.\d+\.\d+[^\s}]*)/),
    );
    const paths = new Set(committed.map((each) => posix.relative(bundle.path, each.path)));
    const bytes = (each: string): Buffer => readFileSync(join(content, posix.relative(bundle.path, each)));
    boundedInputs({ has: (each) => paths.has(posix.relative(bundle.path, each)), bytes }, path);
    for (const kustomization of kustomizations) await copyFilesAbove(content, kustomization, paths);
    const args = [isKubectl(file) ? "kustomize" : "build", join(content, folder)];
    const { stdout, stderr } = await runTool({ file, args, home }).catch((error: unknown) => {
      throw suggestFix(toolError(error, content, bundle.path, where));
    });
    const documents = splitDocuments(stdout).map((text) => ({ path: `kustomize build ${path}`, text }));
    const warnings = stderrLines(stderr, content, bundle.path).map((line) => `${path}: kustomize: ${line}`);
    return { documents, warnings, version };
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

function suggestFix(error: unknown): unknown {
  if (!(error instanceof Error) || !error.message.includes("is not in or below")) return error;
  return withDetails(error, {
    fix: "move the file into the folder of its kustomization; only a kustomization itself can name a file above it",
  });
}

interface Kustomizations {
  kustomizations: Kustomization[];
  shared: string[];
}

/**
 * Returns the kustomizations that `folder` leads to, and the files and folders outside the bundle's
 * folder that they name. It refuses references that leave the repository, because they are not part
 * of the signed commit. With `errors`, it goes on after a kustomization that it cannot read.
 */
export async function readKustomizations(
  bundle: BundleFolder,
  folder: string,
  { isConfined = false, errors }: { isConfined?: boolean; errors?: ErrorList } = {},
): Promise<Kustomizations> {
  const kustomizations: Kustomization[] = [];
  const reached = new Set([posix.join(bundle.path, folder)]);
  const read = async (path: string): Promise<void> => {
    const text = await readCommittedText(bundle, path);
    if (text === null) return;
    for (const each of referencedPaths(text, path, bundle.path, isConfined)) reached.add(each);
    const references = fileReferences(readYamlAsKubectl(text, path).documents[0]?.value, []);
    kustomizations.push({ path: posix.relative(bundle.path, path), text, references });
  };
  for (const target of reached) {
    for (const path of KUSTOMIZATION_NAMES.map((name) => `${target}/${name}`))
      await (errors === undefined ? read(path) : errors.attempt(() => read(path), undefined));
  }
  const parents = [bundle.path, ...reached];
  const shared = [...reached].filter(
    (path) => path !== bundle.path && !parents.some((each) => path.startsWith(`${each}/`)),
  );
  return { kustomizations, shared };
}

/** Returns the paths that a kustomization refers to, relative to the top of the repository. */
function referencedPaths(text: string, path: string, bundle: string, isConfined: boolean): string[] {
  const { documents } = readYamlAsKubectl(text, path);
  for (const document of documents) refuseCharts(document, path, bundle);
  return documents.flatMap(({ value, lineOf }) =>
    fileReferences(value, []).map(({ reference, pointer }) => {
      const refuse = (problem: string, fix: string) =>
        new AppError("unsupported", `${reference} ${problem}`, { where: `${path}:${lineOf(pointer)}`, fix });
      const copy = "copy it into the bundle's folder and commit it";
      if (REMOTE.test(reference)) throw refuse("is on another machine", copy);
      // A generator may name the key for a file, as in `key=../file`.
      const target = posix.join(dirname(path), reference.replace(/^[\w.-]+=(?=\.)/, "")).replace(/\/$/, "");
      if ([bundle, dirname(path)].some((folder) => `${target}/`.startsWith(`${folder}/`))) return target;
      if (isConfined || isOutsideRepository(target)) throw refuse("is outside the repository", copy);
      if (target === "." || bundle.startsWith(`${target}/`))
        throw refuse("contains the bundle's own folder", "move the shared files into a folder of their own");
      // Git would read such a name as a pattern.
      if (/[*?[\\]|^:/.test(target)) throw refuse("has a character that a shared path cannot have", "rename it");
      return target;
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
