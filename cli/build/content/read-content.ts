import { AppError } from "../../../shared/errors.ts";
import { withDetails } from "../../error-details.ts";
import { type BundleFolder, filesAt, missingPath, readTexts } from "../../git/repository.ts";
import type { BundleSource, ContentSource, FolderContent } from "../bundle-source.ts";
import { combineErrors, ErrorList } from "../error-list.ts";
import type { BundleContent, ReadOptions } from "./bundle-content.ts";
import { setDefaultNamespace } from "./default-namespace.ts";
import { renderHelm } from "./helm.ts";
import { convertHooks, unusedSkipHookWarnings } from "./helm-hooks.ts";
import { renderKustomize } from "./kustomize.ts";
import { copyOf, verifyCopies } from "./locked-git.ts";
import { formatYamlWarning, readManifests } from "./manifests.ts";
import { dropNullFields } from "./null-fields.ts";

type Part = BundleContent & { folder: string };

export async function readContent(
  bundle: BundleFolder,
  source: BundleSource,
  options: ReadOptions,
): Promise<BundleContent> {
  const { inputs, withOrigins } = await verifyCopies(bundle, source);
  const errors = new ErrorList();
  const content = await errors.attempt(() => readObjects(bundle, source, options), null);
  const locate = (fault: AppError): AppError => {
    const [message, where] = [withOrigins(fault.message), fault.where && withOrigins(fault.where)];
    return message === fault.message && where === fault.where
      ? fault
      : withDetails(fault, { message, ...(where && { where }) });
  };
  if (content === null) throw combineErrors(errors.sorted().map(locate));
  return {
    ...content,
    files: dropNullFields(content.files).map((file) => ({ ...file, where: (at) => withOrigins(file.where(at)) })),
    faults: content.faults.map(locate),
    inputs: { ...content.inputs, ...inputs },
    warnings: [...content.warnings.map(withOrigins), ...skipHookWarnings(source, content.usedSkipHooks ?? [])],
    harms: (content.harms ?? []).map((harm) => ({ ...harm, where: harm.where && withOrigins(harm.where) })),
  };
}

function skipHookWarnings({ content, skipHooks, where }: BundleSource, used: readonly string[]): string[] {
  const lists = [{ at: "/content", skipHooks }, ...(content.by === "helm" ? content.charts : [])];
  const warnings = lists.flatMap((list) =>
    unusedSkipHookWarnings(list.skipHooks, used, (pointer) => where(list.at + pointer)),
  );
  return [...new Set(warnings)];
}

async function readObjects(bundle: BundleFolder, source: BundleSource, options: ReadOptions): Promise<BundleContent> {
  const { content } = source;
  switch (content.by) {
    case "nothing":
      return { files: [], faults: [], inputs: {}, warnings: [] };
    case "manifests":
    case "kustomize": {
      const read = await readFolder(bundle, content, source);
      if (content.namespace === undefined) return read;
      const placed = setDefaultNamespace(read.files, content.namespace, options.delegatedKinds, source.clusterScoped);
      // SOPS authenticates the metadata too, so an encrypted file must stay as it is.
      return {
        ...read,
        files: read.files.map((file, index) => ("sops" in file.object ? file : (placed[index] ?? file))),
      };
    }
    case "helm":
      return await readCharts(bundle, content, source, options);
  }
}

/** A Helm hook means the same here as in a chart, because manifests are often a rendered chart. */
async function readFolder(bundle: BundleFolder, content: FolderContent, source: BundleSource): Promise<BundleContent> {
  const read = await readFolderAsWritten(bundle, content, source);
  // An encrypted file must stay as it is.
  const converted = read.files.map((file) =>
    "sops" in file.object ? { files: [file], faults: [], usedSkipHooks: [] } : convertHooks([file], source.skipHooks),
  );
  return {
    ...read,
    files: converted.flatMap(({ files }) => files),
    faults: [...read.faults, ...converted.flatMap(({ faults }) => faults)],
    usedSkipHooks: converted.flatMap(({ usedSkipHooks }) => usedSkipHooks),
  };
}

async function readFolderAsWritten(
  bundle: BundleFolder,
  { by, folder, git }: FolderContent,
  source: BundleSource,
): Promise<BundleContent> {
  if (by === "manifests") return await readManifestFolder(bundle, folder, source);
  const where = source.where("/content/kustomize");
  if (git === undefined) return await renderKustomize(bundle, folder, where);
  // A kustomization of another repository must not read the bundle's own files.
  return await renderKustomize(copyOf(bundle, git), git.path, where, { isConfined: true });
}

async function readCharts(
  bundle: BundleFolder,
  { charts, others }: Extract<ContentSource, { by: "helm" }>,
  source: BundleSource,
  options: ReadOptions,
): Promise<BundleContent> {
  const errors = new ErrorList();
  const parts: Part[] = [];
  const add = async (folder: string, read: () => Promise<BundleContent>): Promise<void> => {
    const part = await errors.attempt(read, null);
    if (part !== null) parts.push({ ...part, folder });
  };
  for (const chart of charts) {
    const render = () => renderHelm(bundle, chart, source, options);
    await add(chart.at === "/content" ? "" : `charts/${chart.releaseName}`, render);
  }
  if (others !== undefined) await add(others.by, () => readFolder(bundle, others, source));
  const content = mergeParts(parts);
  // Without the objects of a part, later checks would report errors that do not exist.
  if (errors.sorted().length > 0) throw combineErrors([...errors.sorted(), ...content.faults]);
  return content;
}

/**
 * Merges several charts and manifests into one content. The files of each part go below its
 * `folder`, so that their paths are unique.
 */
function mergeParts(parts: readonly Part[]): BundleContent {
  const all = parts.map(inFolder);
  const variants = all.flatMap((part) => part.variants ?? []);
  const differsBySite = new Set(variants.flatMap(({ of, path }) => [of, path]));
  const seen = new Set<string>();
  // Two charts may contain the same definition, and Helm accepts that.
  const files = all
    .flatMap((part) => part.files)
    .filter(({ path, bytes, release, hook }) => {
      if (release === undefined || hook !== undefined || differsBySite.has(path)) return true;
      const text = Buffer.from(bytes).toString();
      return !seen.has(text) && seen.add(text);
    });
  return {
    files,
    variants,
    faults: all.flatMap(({ faults }) => faults),
    inputs: Object.fromEntries(all.flatMap(({ inputs }) => Object.entries(inputs))),
    warnings: all.flatMap(({ warnings }) => warnings),
    harms: all.flatMap(({ harms = [] }) => harms),
    leftOut: all.flatMap(({ leftOut = [] }) => leftOut),
    usedSkipHooks: all.flatMap(({ usedSkipHooks = [] }) => usedSkipHooks),
  };
}

function inFolder({ folder, ...part }: Part): BundleContent {
  const below = (path: string): string => (folder === "" ? path : `${folder}/${path}`);
  return {
    ...part,
    files: part.files.map((file) => ({ ...file, path: below(file.path) })),
    variants: (part.variants ?? []).map(({ sites, of, path }) => ({ sites, of: below(of), path: path && below(path) })),
  };
}

/**
 * Returns the charts and values files, which may be in the same folder as the manifests. The paths
 * are relative to bundle.yaml.
 */
function filesOfCharts({ content }: BundleSource): string[] {
  return (content.by === "helm" ? content.charts : []).flatMap(({ chart, values, groupValues }) => [
    ...(typeof chart === "string" ? [chart] : []),
    ...[...values, ...groupValues].map(({ file }) => file),
  ]);
}

/** kubectl ignores all other files of a folder, too. */
export const MANIFEST: RegExp = /\.(?:ya?ml|json)$/;

async function readManifestFolder(bundle: BundleFolder, folder: string, source: BundleSource): Promise<BundleContent> {
  const where = source.where("/content/manifests");
  const committed = await filesAt(bundle.folder, bundle.treeish, `${bundle.path}/${folder}/`);
  if (committed.length === 0) throw missingPath(`${bundle.path}/${folder}`, where);
  const others = ["bundle.yaml", "lock.yaml", ...source.overlays.map(({ file }) => file), ...filesOfCharts(source)];
  const isOther = (path: string): boolean => others.some((name) => `${path}/`.startsWith(`${bundle.path}/${name}/`));
  const manifests = committed.filter(({ path }) => MANIFEST.test(path) && !isOther(path));
  const links = manifests.filter(({ mode }) => !mode.startsWith("100"));
  const texts = await readTexts(
    bundle.folder,
    manifests.filter((file) => !links.includes(file)),
  );
  const { files, faults, warnings } = readManifests(texts);
  const linkErrors = links.map(({ path }) => {
    const fix = "replace the link by the manifest, or move it out of the folder";
    return new AppError("unsupported", "symbolic links are not supported", { where: path, fix });
  });
  if (files.length + faults.length + links.length > 0) {
    return { files, faults: [...linkErrors, ...faults], inputs: {}, warnings: warnings.map(formatYamlWarning) };
  }
  throw new AppError("config", `${bundle.path}/${folder} has no Kubernetes object`, {
    where,
    fix: "correct the path, or add a manifest: a file that ends in .yaml, .yml or .json",
  });
}
