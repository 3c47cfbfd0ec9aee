/** This file reads the folder of the policies from Git. */
import { existsSync } from "node:fs";
import { stat } from "node:fs/promises";
import { join } from "node:path";
import { AppError } from "../../../shared/errors.ts";
import { decodeText } from "../../../shared/files/decode-text.ts";
import { MANIFEST_MAX_BYTES, requireFileSize } from "../../../shared/files/file-size.ts";
import { ErrorList } from "../../build/error-list.ts";
import { type CommittedFile, objectId, type Repository, readFiles } from "../../git/repository.ts";
import { runGit } from "../../git/run-git.ts";
import { writeWorkTree } from "../../git/write-commit.ts";
import { readBytes } from "../../sign/signed-files.ts";
import { mayStopRelease } from "./enforcing-rules.ts";
import {
  DEFAULT_FOLDER,
  type PolicySettings,
  type PolicySource,
  SETTINGS_FILE,
  uncommittedPolicies,
} from "./policy-settings.ts";
import type { PolicyFile } from "./policy-tool.ts";

const READABLE = /\.(?:rego|ya?ml|json)$/;
const TEST_DEFINITION = /\/(?:kyverno|chainsaw)-test\.ya?ml$/;

export interface PolicyFiles {
  files: PolicyFile[];
  /** These files define tests of Kyverno policies. They may be in hidden folders. */
  tests: PolicyFile[];
  /** Lists the paths that hold neither rules nor data. A hidden folder is one entry. */
  others: string[];
  /** Each error names a file that could not be used. */
  faults: AppError[];
  /**
   * This is false if nothing in the folder could stop a release. Such a folder may belong to
   * another tool, so its faults must not stop a release either.
   */
  isEnforcing: boolean;
}

/** Returns null if the fleet has no policies. */
export async function readPolicyFiles(
  repository: Repository,
  { folder, isStrict }: PolicySettings,
  from: PolicySource,
): Promise<PolicyFiles | null> {
  const hiddenPart = (path: string): string | undefined => /^.*?\/\.[^/]*\/?/.exec(path.slice(folder.length))?.[0];
  const isPolicyFile = (path: string): boolean =>
    READABLE.test(path) && !hiddenPart(path) && !path.endsWith("_test.rego") && !TEST_DEFINITION.test(path);
  const { entries, changed, ignored } = await listFiles(repository, folder, from);
  if (entries.length + changed.length + ignored.length === 0) {
    // Git keeps no empty folders, so a new fleet names a folder that does not exist yet.
    if (folder === DEFAULT_FOLDER) return null;
    const fix = "correct `folder`, or set it to null";
    throw new AppError("config", `there are no policies in ${folder}/`, { where: SETTINGS_FILE, fix });
  }
  const errors = new ErrorList();
  const wanted: CommittedFile[] = [];
  const others = new Set<string>();
  for (const entry of entries) {
    const { path, mode, size } = entry;
    const [isRegular, hidden] = [mode.startsWith("100"), hiddenPart(path)];
    if (!isPolicyFile(path) && (isRegular || hidden || (await sizeOnDisk(repository, path)) !== null)) {
      others.add(hidden === undefined ? path : folder + hidden);
      if (isRegular && TEST_DEFINITION.test(path) && size <= MANIFEST_MAX_BYTES) wanted.push(entry);
    } else if (!isRegular) errors.add([linkError(path)]);
    else if (size > MANIFEST_MAX_BYTES) await errors.attempt(() => requireFileSize(size, path), undefined);
    else wanted.push(entry);
  }
  const texts: PolicyFile[] = [];
  // Nobody knows whether a link or a file that is too large holds rules.
  let isEnforcing = isStrict && errors.sorted().length > 0;
  for (const { path, bytes } of await readFiles(repository.folder, wanted)) {
    const text = await errors.attempt(() => decodeText(bytes, path), null);
    if (text !== null) texts.push({ path, text });
    // Without its zero bytes, a policy that an editor has saved as UTF-16 is recognised, too.
    isEnforcing ||= isPolicyFile(path) && mayStopRelease({ path, text: text ?? bytes.toString().replaceAll("\0", "") });
  }
  for (const path of [...changed, ...ignored].filter(isPolicyFile)) {
    const size = await sizeOnDisk(repository, path);
    if (size === null || size > MANIFEST_MAX_BYTES) continue;
    isEnforcing ||= mayStopRelease({ path, text: (await readBytes(join(repository.folder, path))).toString() });
  }
  const [firstIgnored, firstChanged] = [ignored.find(isPolicyFile), changed.find(isPolicyFile)];
  if (firstIgnored !== undefined)
    errors.add([new AppError("config", "Git ignores this policy", { where: firstIgnored, fix: "correct .gitignore" })]);
  if (firstChanged !== undefined) errors.add([uncommittedPolicies(firstChanged)]);
  const { files = [], tests = [] } = Object.groupBy(texts, ({ path }) => (isPolicyFile(path) ? "files" : "tests"));
  return { files, tests, others: [...others], faults: errors.sorted(), isEnforcing };
}

/** `changed` and `ignored` name the files on the disk whose content is not among the entries. */
async function listFiles(
  repository: Repository,
  folder: string,
  from: PolicySource,
): Promise<{ entries: (CommittedFile & { size: number })[]; changed: string[]; ignored: string[] }> {
  const list = async (...args: string[]): Promise<string[]> =>
    (await runGit(repository.folder, [...args, "--", folder])).toString().split("\0").filter(Boolean);
  const exists =
    existsSync(join(repository.folder, folder)) ||
    (await objectId(repository.folder, `${repository.commit}:${folder}`)) !== null;
  if (!exists) return { entries: [], changed: [], ignored: [] };
  const status = await list("status", "--porcelain", "-z", "--no-renames", "--untracked-files=all", "--ignored");
  const ignored = status.flatMap((line) => (line.startsWith("!!") ? line.slice(3) : []));
  const changed = status.flatMap((line) => (line.startsWith("!!") ? [] : line.slice(3)));
  const tree = from === "work tree" && changed.length > 0 ? await writeWorkTree(repository, folder) : repository.commit;
  const entries = (await list("ls-tree", "-r", "-z", "--long", tree)).map((line) => {
    const [mode = "", , oid = "", size] = line.split(/\s+/);
    return { mode, oid, size: Number(size), path: line.slice(line.indexOf("\t") + 1) };
  });
  return { entries, changed: from === "commit" ? changed : [], ignored };
}

/** Follows links, and returns null for anything but a file. */
async function sizeOnDisk({ folder }: Repository, path: string): Promise<number | null> {
  const found = await stat(join(folder, path)).catch(() => null);
  return found?.isFile() ? found.size : null;
}

function linkError(where: string): AppError {
  const fix = "commit the files themselves, for example with `git subtree`";
  return new AppError("unsupported", "policies cannot be in a submodule or behind a symbolic link", { where, fix });
}
