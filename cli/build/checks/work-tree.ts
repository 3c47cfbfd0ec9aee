/**
 * A version is built from what Git stores, which depends on the settings and the file system of the
 * machine. These warnings say where that differs from what a person sees in the folder.
 */

import { readdir } from "node:fs/promises";
import { join, posix } from "node:path";
import { shellLine } from "../../../shared/shell-line.ts";
import { type BundleFolder, filesAt, findBlobs, treeAt } from "../../git/repository.ts";
import { LOCKED_GIT } from "../content/git-source.ts";

/** `skerry init` writes this rule into `.gitattributes`. */
export const LINE_ENDING_RULE = "* text=auto eol=lf";

const MAX_NAMES = 5;

export async function workTreeWarnings(bundle: BundleFolder): Promise<string[]> {
  const inGit = (await filesAt(bundle.folder, bundle.treeish, `${bundle.path}/`)).map(({ path }) => path);
  const folders = [...new Set(inGit.flatMap(withParents).map((path) => posix.dirname(path)))];
  const onDisk = await Promise.all(
    folders.map(async (folder) =>
      (await readdir(join(bundle.folder, folder)).catch(() => [])).map((name) => posix.join(folder, name)),
    ),
  );
  return caseWarnings(inGit, onDisk.flat());
}

/** macOS and Windows treat names as the same if they differ only in upper and lower case. */
export function caseWarnings(inGit: readonly string[], onDisk: readonly string[]): string[] {
  const fold = (path: string): string => path.normalize().toLowerCase();
  const spellings = Map.groupBy(onDisk, fold);
  return [...Map.groupBy(new Set(inGit.flatMap(withParents)), fold)].flatMap(([folded, names]) => {
    const [name = ""] = names;
    const ownNames = new Set(names.map((each) => posix.basename(each)));
    if (ownNames.size > 1) {
      return [`${names.join(" and ")} differ only in case, so macOS and Windows keep only one of them; rename one`];
    }
    const seen = spellings.get(folded)?.map((each) => each.normalize()) ?? [];
    if (seen.length === 0 || seen.includes(name.normalize())) return [];
    return [`${seen[0]} is called ${name} in Git, and the version uses that name; rename it with \`git mv\``];
  });
}

/** Names the files that have CRLF, and did not in the commit `before`, if there is one. */
export async function lineEndingWarnings(bundle: BundleFolder, before: string | undefined): Promise<string[]> {
  const { folder, path } = bundle;
  // After a squash merge, a clone may lack the commit of the previous version.
  const base = before === undefined || (await treeAt({ ...bundle, treeish: before })) !== null ? before : "HEAD";
  const former = new Map((base ? await filesAt(folder, base, `${path}/`) : []).map((file) => [file.path, file.oid]));
  // Copies from other repositories keep their bytes, whatever this machine's settings are.
  const changed = (await filesAt(folder, bundle.treeish, `${path}/`)).filter(
    (file) => former.get(file.path) !== file.oid && !file.path.startsWith(`${path}/${LOCKED_GIT}/`),
  );
  const blobs = await findBlobs(
    folder,
    changed.flatMap((file) => [former.get(file.path) ?? "0".repeat(40), file.oid]),
  );
  const hasCrlf = blobs.map((bytes) => bytes !== null && !bytes.includes(0) && bytes.includes("\r\n"));
  const toCrlf = changed.filter((_, at) => !hasCrlf[2 * at] && hasCrlf[2 * at + 1]).map((file) => file.path);
  if (toCrlf.length === 0) return [];
  const advice = `to keep LF, make \`${LINE_ENDING_RULE}\` the first line of .gitattributes, run \`git add --renormalize ${shellLine(path)}\`, and commit`;
  return [
    `${listOf(toCrlf)}: the lines now end with CRLF, and a script with CRLF does not run in a container; ${advice}`,
  ];
}

function withParents(path: string): string[] {
  return path.split("/").map((_, index, parts) => parts.slice(0, index + 1).join("/"));
}

function listOf(names: readonly string[]): string {
  const more = names.length > MAX_NAMES ? ` and ${names.length - MAX_NAMES} more` : "";
  return `${names.slice(0, MAX_NAMES).join(", ")}${more}`;
}
