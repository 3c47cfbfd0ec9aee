/**
 * A bundle's folder often has files that were never meant for Git, such as `.env` or a decrypted
 * Secret. A push cannot be taken back, so commands commit a new file only if the build reads it.
 */
import { existsSync } from "node:fs";
import { join, posix } from "node:path";
import { AppError } from "../../../shared/errors.ts";
import {
  type BundleFolder,
  type CommittedFile,
  filesBelow,
  type Repository,
  readFiles,
  uncommittedFiles,
} from "../../git/repository.ts";
import { writeWorkTree } from "../../git/write-commit.ts";
import type { BundleSource, FolderContent } from "../bundle-source.ts";
import { ErrorList } from "../error-list.ts";
import { secretFilePattern } from "../secrets/encrypted-files.ts";
import { LOCKED_GIT } from "./git-source.ts";
import { withBase } from "./hotfix-base.ts";
import { boundedInputs } from "./kustomize-inputs.ts";
import { LOCKED_CHARTS } from "./locked-chart.ts";
import { neededChartFiles, partsOfChart } from "./needed-chart-files.ts";
import { MANIFEST } from "./read-content.ts";
import { sourceAt } from "./source-paths.ts";

/** Holds the content of files by their paths from the top of the repository. */
type Files = ReadonlyMap<string, Buffer>;

/** These files decide what Git stores, and so what every clone builds. */
const GIT_SETTINGS: ReadonlySet<string> = new Set([".gitattributes", ".gitignore"]);

/**
 * Returns the files below `paths` that `bundle` has and `commit` lacks, and that no build reads. It
 * returns none if the folder has errors, because the build then refuses it anyway.
 */
export async function unreadNewFiles(
  bundle: BundleFolder,
  paths: readonly string[],
  commit: string,
): Promise<string[]> {
  const files = await filesBelow(bundle, paths);
  const committed = new Set((await filesBelow({ ...bundle, treeish: commit }, paths)).map(({ path }) => path));
  // Links and submodules have no content that could leak, and the build explains what to do.
  const regular = files.filter(({ mode }) => mode.startsWith("100"));
  const added = regular.map(({ path }) => path).filter((path) => !committed.has(path));
  if (added.length === 0) return [];
  const whole = await new ErrorList().attempt<BundleFolder | null>(() => withBase(bundle), null);
  const source = whole && (await sourceAt(whole));
  if (whole === null || source === null) return [];
  const contents = new Map<string, Buffer>();
  const read = whole === bundle ? regular : await filesBelow(whole, paths);
  for (const file of read) contents.set(file.path, await contentOf(bundle.folder, file));
  const named = new Set(await new ErrorList().attempt(() => filesThatBuildReads(bundle.path, source, contents), added));
  const others = added.filter((path) => !named.has(path));
  const needed = await neededChartFiles(whole, source, contents, others);
  return others.filter((path) => !needed.includes(path));
}

/** A file above the limit counts as empty. If the build reads that file, the build refuses it. */
export async function contentOf(folder: string, file: CommittedFile): Promise<Buffer> {
  try {
    const [read] = await readFiles(folder, [file]);
    return read?.bytes ?? Buffer.alloc(0);
  } catch (error) {
    if (error instanceof AppError && error.code === "too-large") return Buffer.alloc(0);
    throw error;
  }
}

/** Returns the new files on disk, below `paths`, that the bundle in `path` does not read. */
export async function unreadInWorkTree(
  repository: Repository,
  path: string,
  paths: readonly string[] = [path],
): Promise<string[]> {
  const { folder, commit } = repository;
  const present = paths.filter((each) => existsSync(join(folder, each)));
  if (present.length === 0) return [];
  return await unreadNewFiles({ folder, path, treeish: await writeWorkTree(repository, ...present) }, paths, commit);
}

/** Throws if a build of the work tree would read other files than a build of the last commit. */
export async function requireCommittedSources(
  repository: Repository,
  path: string,
  paths: readonly string[],
): Promise<void> {
  const changed = await uncommittedFiles(repository, paths);
  if (changed.length === 0) return;
  const unread = await unreadInWorkTree(repository, path, paths);
  const first = changed.find((file) => !unread.includes(file));
  if (first === undefined) return;
  throw new AppError("config", "the bundle has uncommitted changes", {
    where: first,
    fix: "commit them, or put them away with `git stash -u`; a bundle is built from a commit",
  });
}

/** Leaves out what a template reads through `.Files`, because only Helm can tell that. */
export function filesThatBuildReads(bundle: string, source: BundleSource, files: Files): string[] {
  const { content } = source;
  const inBundle = (path: string): string => posix.join(bundle, path);
  const charts = content.by === "helm" ? content.charts : [];
  const folder = content.by === "helm" ? content.others : content;
  const values = charts.flatMap((chart) => [...chart.values, ...chart.groupValues]).map(({ file }) => inBundle(file));
  const named = [
    "bundle.yaml",
    "lock.yaml",
    ...source.overlays.map(({ file }) => file),
    ...source.actions.map(({ file }) => file),
    ...source.cosign.flatMap(({ key }) => key ?? []),
  ];
  const secrets = source.secrets.map((glob) => secretFilePattern(bundle, glob));
  const paths = [...files.keys()];
  return [
    ...named.map(inBundle),
    ...values,
    ...paths.filter((path) => GIT_SETTINGS.has(posix.basename(path))),
    ...paths.filter((path) => secrets.some((matches) => matches(path))),
    ...pathsBelow(inBundle(LOCKED_GIT), files),
    ...pathsBelow(inBundle(LOCKED_CHARTS), files),
    ...(folder === undefined || folder.by === "nothing" ? [] : filesOfFolder(bundle, folder, files)),
    ...charts.flatMap(({ chart }) => (typeof chart === "string" ? partsOfChart(inBundle(chart), files) : [])),
  ];
}

function filesOfFolder(bundle: string, { by, folder }: FolderContent, files: Files): string[] {
  const path = posix.join(bundle, folder);
  if (by === "manifests") return pathsBelow(path, files).filter((file) => MANIFEST.test(file));
  const bytes = (file: string): Buffer => files.get(file) ?? Buffer.alloc(0);
  return [...boundedInputs({ has: (file) => files.has(file), bytes }, path)];
}

function pathsBelow(folder: string, files: Files): string[] {
  return [...files.keys()].filter((path) => path.startsWith(`${folder}/`));
}
