/** This file writes the content that a bundle takes from other Git repositories into a draft. */
import { join, posix } from "node:path";
import { parseJsonPointer } from "../../shared/contract/documents/validate.ts";
import { AppError } from "../../shared/errors.ts";
import { shellLine } from "../../shared/shell-line.ts";
import { gitSourcesOf, readBundleSource } from "../build/bundle-source.ts";
import { type GitSource, gitFolder, LOCKED_GIT } from "../build/content/git-source.ts";
import { type CopiedFiles, commitChanges, inputOf, readCopy } from "../build/content/locked-git.ts";
import { combineErrors, ErrorList } from "../build/error-list.ts";
import { formatLock, type LockedCommit, readLock } from "../build/images/lock-file.ts";
import { type Draft, withEdits, withFile } from "../checkout/draft.ts";
import { editYaml } from "../checkout/edit-yaml.ts";
import type { CliContext } from "../context.ts";
import { withDetails } from "../error-details.ts";
import { type Locking, lockCommit } from "../features/repositories/lock-commit.ts";
import { RemoteRepositories } from "../features/repositories/remote-repositories.ts";
import { filesAt, readCommittedText, repositoryName } from "../git/repository.ts";
import { gitTextOrNull } from "../git/run-git.ts";
import { readTextOrEmpty } from "../sign/signed-files.ts";
import { pullChart } from "./pull-chart.ts";
import type { Refresh } from "./update-charts.ts";

const NOTE = "# Written by `skerry`, so that Git commits the copies in this folder exactly as they are.\n";
const GIT_SETTINGS: CopiedFiles = new Map([
  [".gitattributes", Buffer.from(`${NOTE}* -text -filter -ident !working-tree-encoding\n`)],
  [".gitignore", Buffer.from(`${NOTE}!*\n.DS_Store\n`)],
]);

/** Returns true if Git may ask for a password while the bundle in this folder is locked. */
export async function mayFetch(repository: string, path: string): Promise<boolean> {
  return /\bgit"?:/.test(await readTextOrEmpty(join(repository, path, "bundle.yaml")).catch(() => ""));
}

/** Writes the values of `--ref [REPOSITORY:]VALUE` into bundle.yaml. */
export async function setRefs(draft: Draft, named: readonly string[]): Promise<Draft> {
  if (named.length === 0) return draft;
  const file = `${draft.path}/bundle.yaml`;
  const sources = await readSources(draft);
  const all = [...new Set(sources.map(({ url }) => repositoryName(url)))];
  const text = editYaml((await readCommittedText(draft, file)) ?? "", (document) => {
    for (const each of named) {
      const [, name, value = ""] = /^(?:(.*):)?(.*)$/.exec(each) ?? [];
      const [repository, other] = all.filter((one) => name === undefined || `/${one}`.endsWith(`/${name}`));
      if (repository === undefined || other !== undefined) {
        const choices = all.map((one) => shellLine("--ref", `${posix.basename(one)}:${value}`)).join(" or ");
        const count = repository === undefined ? "none" : "several";
        throw new AppError("usage", `--ref ${each} matches ${count} of the bundle's Git repositories`, {
          where: file,
          fix: `write ${choices || "{ git, tag, path } under `content` first"}`,
        });
      }
      for (const { url, ref, pointer, where } of sources.filter((one) => repositoryName(one.url) === repository)) {
        const [issue] = gitFolder.safeParse({ git: url, [ref.kind]: value }).error?.issues ?? [];
        if (issue !== undefined) {
          throw new AppError("usage", `--ref ${each} sets \`${ref.kind}\`, which ${issue.message}`, { where });
        }
        document.setIn([...parseJsonPointer(pointer), ref.kind], value);
      }
    }
  });
  return withFile(draft, file, text);
}

/** Copies the files into the bundle's folder, and locks their commits. */
export async function lockRepositories(
  start: Draft,
  refresh: Refresh,
  env: CliContext["env"],
): Promise<{ draft: Draft; changes: string[]; warnings: string[] }> {
  const sources = await readSources(start);
  // Without sources, an invalid lock file is left to the build, which reports all errors at once.
  if (sources.length === 0 && (await new ErrorList().attempt(() => readLock(start), null))?.git === undefined)
    return { draft: start, changes: [], warnings: [] };
  const lock = await readLock(start);
  const errors = new ErrorList();
  const warnings = new Set<string>();
  const git: Record<string, LockedCommit> = {};
  const files = new Map(sources.length === 0 ? [] : GIT_SETTINGS);
  const locking: Locking = {
    bundle: start,
    locked: refresh === "all" ? {} : (lock.git ?? {}),
    movesOn: refresh !== "none",
    remotes: new RemoteRepositories(start.folder),
    pull: (chart, where) => pullChart(chart, env, where),
    warn: (text) => warnings.add(text),
  };
  try {
    for (const { where, ...source } of sources) {
      const located = (error: unknown): never => {
        throw error instanceof AppError && error.where === undefined ? withDetails(error, { where }) : error;
      };
      const found = await errors.attempt(() => lockCommit(source, locking).catch(located), null);
      if (found === null) continue;
      git[source.name] = found.entry;
      for (const [path, bytes] of found.files) files.set(`${source.name}/${path}`, bytes);
    }
  } finally {
    await locking.remotes.close();
  }
  if (sources.length > 0) errors.add(await folderErrors(start));
  if (errors.sorted().length > 0) throw combineErrors(errors.sorted());
  const draft = await withFile(await withCopies(start, files), lock.file, formatLock({ ...lock, git }));
  return { draft, changes: commitChanges(inputsOf(lock.git), inputsOf(git)), warnings: [...warnings] };
}

function inputsOf(git: Readonly<Record<string, LockedCommit>> = {}): Record<string, string> {
  return Object.fromEntries(Object.entries(git).map(([name, locked]) => inputOf(name, locked)));
}

/** Deletions come first, because a file may take the place of a folder. */
async function withCopies(draft: Draft, files: CopiedFiles): Promise<Draft> {
  const path = `${draft.path}/${LOCKED_GIT}`;
  const before = await readCopy({ ...draft, path });
  const deleted = [...before.keys()].filter((file) => !files.has(file));
  const changed = [...files].flatMap(([file, bytes]) => (before.get(file)?.equals(bytes) ? [] : [file]));
  return withEdits(
    draft,
    new Map([...deleted, ...changed].map((file) => [`${path}/${file}`, files.get(file) ?? null])),
  );
}

async function readSources(draft: Draft): Promise<(GitSource & { where: string })[]> {
  const file = `${draft.path}/bundle.yaml`;
  const text = await readCommittedText(draft, file);
  if (text === null) return [];
  const source = readBundleSource(text, file);
  return gitSourcesOf(source).map((git) => ({ ...git, where: source.where(git.pointer) }));
}

/**
 * A file must not be written through a link. The .gitignore inside the folder has no effect if the
 * folder itself is ignored.
 */
async function folderErrors({ folder, treeish, path }: Draft): Promise<AppError[]> {
  const where = `${path}/${LOCKED_GIT}`;
  const links = (await filesAt(folder, treeish, where))
    .filter(({ mode }) => !mode.startsWith("100"))
    .map(
      (link) => new AppError("unsupported", "symbolic links are not supported", { where: link.path, fix: "delete it" }),
    );
  if ((await gitTextOrNull(folder, ["check-ignore", "--no-index", "--", `${where}/`])) === null) return links;
  const fix = `add the line \`!${LOCKED_GIT}/\` to .gitignore`;
  return [
    ...links,
    new AppError("config", "Git ignores this folder, but a build needs it in the commit", { where, fix }),
  ];
}
