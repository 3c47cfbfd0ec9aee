/**
 * A version is built from what Git stores, which depends on the settings and the file system of the
 * machine. These warnings say where that differs from what a person sees in the folder.
 */

import { readdir } from "node:fs/promises";
import { join, posix } from "node:path";
import { shellLine } from "../../../shared/shell-line.ts";
import { type BundleFolder, filesAt, findBlobs, treeAt } from "../../git/repository.ts";
import { gitTextOrNull, runGit } from "../../git/run-git.ts";
import { LOCKED_GIT } from "../content/git-source.ts";

/** `skerry init` writes this rule into `.gitattributes`. */
export const LINE_ENDING_RULE = "* text=auto eol=lf";

/** Editors and file managers leave these files behind. */
const LITTER =
  /(?:^|\/)(?:\.DS_Store|\._[^/]*|Thumbs\.db|desktop\.ini|\.idea\/|\.vscode\/)$|(?:~|\.sw[op]|\.unfinished)$/i;
const MAX_NAMES = 5;

export async function workTreeWarnings(bundle: BundleFolder): Promise<string[]> {
  const inGit = (await filesAt(bundle.folder, bundle.treeish, `${bundle.path}/`)).map(({ path }) => path);
  const folders = [...new Set(inGit.flatMap(withParents).map((path) => posix.dirname(path)))];
  const onDisk = await Promise.all(
    folders.map(async (folder) =>
      (await readdir(join(bundle.folder, folder)).catch(() => [])).map((name) => posix.join(folder, name)),
    ),
  );
  return [...(await ignoredFileWarnings(bundle)), ...caseWarnings(inGit, onDisk.flat())];
}

/** A `.gitignore` in the bundle's own folder shows that its authors want a file left out. */
async function ignoredFileWarnings({ folder, path }: BundleFolder): Promise<string[]> {
  const list = ["ls-files", "-z", "--others", "--ignored", "--exclude-standard", "--directory", "--", path];
  const ignored = (await runGit(folder, list)).toString().split("\0");
  const input = ignored.filter((file) => file !== "" && !LITTER.test(file)).join("\0");
  if (input === "") return [];
  const answer = await gitTextOrNull(folder, ["check-ignore", "-z", "--verbose", "--stdin"], { input });
  const found = [...`${answer}`.matchAll(/([^\0]*)\0(\d+)\0[^\0]*\0([^\0]*)\0/g)]
    .map(([, rules = "", line, file = ""]) => ({ rule: `${rules}:${line}`, file }))
    .filter(({ rule }) => !rule.startsWith(`${path}/`));
  return [...Map.groupBy(found, ({ rule }) => rule)].map(
    ([rule, files]) =>
      `Git ignores ${listOf(files.map(({ file }) => file))} because of ${rule}, so the version leaves that out; ` +
      `commit it with \`git add --force\`, or name it in ${path}/.gitignore`,
  );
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

/** Names the files whose line endings differ from those in the commit `before`, if there is one. */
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
  const changedTo = (crlf: boolean): string[] =>
    changed.flatMap((file, at) => (hasCrlf[2 * at] !== crlf && hasCrlf[2 * at + 1] === crlf ? [file.path] : []));
  const [toCrlf, toLf] = [changedTo(true), changedTo(false)];
  const advice = `to keep LF, make \`${LINE_ENDING_RULE}\` the first line of .gitattributes, run \`git add --renormalize ${shellLine(path)}\`, and commit`;
  return [
    ...(toCrlf.length === 0
      ? []
      : [
          `${listOf(toCrlf)}: the lines now end with CRLF, and a script with CRLF does not run in a container; ${advice}`,
        ]),
    ...(toLf.length === 0 ? [] : [`${listOf(toLf)}: the line endings change from CRLF to LF`]),
  ];
}

function withParents(path: string): string[] {
  return path.split("/").map((_, index, parts) => parts.slice(0, index + 1).join("/"));
}

function listOf(names: readonly string[]): string {
  const more = names.length > MAX_NAMES ? ` and ${names.length - MAX_NAMES} more` : "";
  return `${names.slice(0, MAX_NAMES).join(", ")}${more}`;
}
