/**
 * This file finds submodules, files in Git LFS and links to folders. A commit contains only a
 * reference to each of them.
 */
import { AppError, allErrorsIn } from "../../../shared/errors.ts";
import { shellLine } from "../../../shared/shell-line.ts";
import { remembered } from "../../git/git-session.ts";
import { type BundleFolder, readFiles, readTree } from "../../git/repository.ts";
import { gitText, runGit } from "../../git/run-git.ts";
import type { BundleSource } from "../bundle-source.ts";
import type { BundleContent } from "../content/bundle-content.ts";
import { sourcePaths } from "../content/source-paths.ts";

/** See https://github.com/git-lfs/git-lfs/blob/main/docs/spec.md */
export const LFS_POINTER: RegExp =
  /^version https:\/\/git-lfs\.github\.com\/spec\/v1\r?\n(?:ext-.*\r?\n)*oid sha256:([0-9a-f]{64})\r?\n/;
const POINTER_BYTES = { min: 120, max: 1024 };
/** An LFS pointer in place of such a file causes parse errors that do not mention Git LFS. */
const PARSED_FILE = /\.(?:ya?ml|json|tpl|tgz|env)$/;
const DOCUMENT = /\.(?:png|jpe?g|gif|svg|webp|pdf|mp4)$/i;

interface Pointer {
  path: string;
  bytes: Buffer;
  hash: string;
}

/**
 * Runs `read`, and adds an error for each reference that makes its result wrong. Other references,
 * such as an image in a README, do no harm.
 */
export async function withFilesOutsideGit(
  bundle: BundleFolder,
  source: BundleSource,
  read: () => Promise<BundleContent>,
): Promise<BundleContent> {
  const { submodules, pointers, links } = await findReferences(bundle);
  if (submodules.length + pointers.length + links.length === 0) return await read();
  const causes = [
    ...submodules.map(submoduleError),
    ...pointers.filter(({ path }) => PARSED_FILE.test(path)).map(pointerError),
  ];
  const content = await read().catch((error: unknown) => {
    throw causes.length === 0 ? error : new AggregateError([...causes, ...allErrorsIn(error)]);
  });
  const folders = wholeFolders(source).map((folder) =>
    folder === "." ? `${bundle.path}/` : `${bundle.path}/${folder}/`,
  );
  const counts = (path: string): boolean => folders.some((folder) => `${path}/`.startsWith(folder));
  const missing = [
    ...submodules.filter(counts).map(submoduleError),
    ...(await linksToFolders(bundle, links.filter(counts))).map(linkError),
  ];
  const texts = content.files.map(({ bytes }) => Buffer.from(bytes).toString());
  const isCopied = ({ bytes, hash }: Pointer): boolean =>
    // Kustomize breaks long base64 into lines.
    texts.some((text) => text.includes(hash) || text.replaceAll("\\n", "").includes(bytes.toString("base64")));
  const hasFault = ({ path }: Pointer): boolean => content.faults.some(({ where }) => where?.startsWith(path));
  const used = pointers.filter((pointer) => isCopied(pointer) || hasFault(pointer));
  const others = content.faults.filter(({ where }) => !used.some(({ path }) => where?.startsWith(path)));
  // A template or a generator may have computed something from the pointer.
  const warnings = pointers
    .filter((pointer) => source.content.by !== "manifests" && !used.includes(pointer) && !DOCUMENT.test(pointer.path))
    .map(
      ({ path }) =>
        `${path}: the file is in Git LFS, so a build sees only a pointer to it; if an object depends on the file, take it out of LFS`,
    );
  return {
    ...content,
    faults: [...missing, ...used.map(pointerError), ...others],
    warnings: [...content.warnings, ...warnings],
  };
}

/**
 * Returns the folders in which every file matters. Kustomize is left out, because it names its
 * files and fails if one is missing.
 */
function wholeFolders({ content }: BundleSource): string[] {
  if (content.by !== "helm") return content.by === "manifests" ? [content.folder] : [];
  const charts = content.charts.flatMap(({ chart }) => (typeof chart === "string" ? [chart] : []));
  return content.others?.by === "manifests" ? [...charts, content.others.folder] : charts;
}

/** Throws `unsupported` if the bundle's folder is itself a submodule. */
export async function refuseSubmodule(bundle: BundleFolder): Promise<void> {
  if ((await findReferences(bundle)).submodules.includes(bundle.path)) throw submoduleError(bundle.path);
}

async function findReferences(
  bundle: BundleFolder,
): Promise<{ submodules: string[]; pointers: Pointer[]; links: string[] }> {
  const { folder, treeish } = bundle;
  const { oid: tree } = await readTree(folder, treeish);
  const args = ["ls-tree", "-r", "-z", "--long", "--full-tree", tree, "--", ...(await sourcePaths(bundle))];
  const listing = await remembered([folder, ...args], () => runGit(folder, args));
  const entries = listing
    .toString()
    .split("\0")
    .map((line) => {
      const [, mode = "", oid = "", size, path = ""] = /^(\d+) \w+ (\w+) +(\S+)\t(.+)$/s.exec(line) ?? [];
      return { mode, oid, size: Number(size), path };
    });
  const small = entries.filter(({ size }) => size >= POINTER_BYTES.min && size <= POINTER_BYTES.max);
  const pointers = (await readFiles(folder, small)).flatMap(({ path, bytes }) => {
    const hash = LFS_POINTER.exec(bytes.toString())?.[1];
    return hash === undefined ? [] : [{ path, bytes, hash }];
  });
  const pathsOf = (mode: string): string[] => entries.filter((entry) => entry.mode === mode).map(({ path }) => path);
  return { submodules: pathsOf("160000"), pointers, links: pathsOf("120000") };
}

async function linksToFolders({ folder, treeish }: BundleFolder, links: readonly string[]): Promise<string[]> {
  const found: string[] = [];
  for (const link of links) {
    const args = ["cat-file", "--batch-check=%(objecttype)", "--follow-symlinks"];
    if ((await gitText(folder, args, { input: `${treeish}:${link}\n` })) === "tree") found.push(link);
  }
  return found;
}

function linkError(where: string): AppError {
  const fix = "replace the link by a copy of the folder";
  return new AppError("unsupported", "symbolic links are not supported", { where, fix });
}

function submoduleError(where: string): AppError {
  return new AppError("unsupported", "this folder is a Git submodule, so the commit does not have its files", {
    where,
    fix: "replace it by a copy of its files without `.git`, or use `git subtree`",
  });
}

function pointerError({ path }: Pointer): AppError {
  return new AppError("unsupported", "the file is in Git LFS, so the commit has only a pointer to it", {
    where: path,
    fix: `run \`git lfs pull\`, take the file out of LFS in .gitattributes, and run \`git add --renormalize ${shellLine(path)}\``,
  });
}
