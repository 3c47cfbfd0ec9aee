import { statSync } from "node:fs";
import { join } from "node:path";
import { AppError } from "../../shared/errors.ts";
import { LOCKED_GIT } from "../build/content/git-source.ts";
import { findBlobs } from "../git/repository.ts";
import { readTextOrEmpty } from "../sign/signed-files.ts";
import type { Draft } from "./draft.ts";
import type { SigningContext } from "./signing-context.ts";

/** Matches a private SSH, TLS or age key, or a join file. */
const SECRET = /PRIVATE KEY-----(?:\s|\\n)+[\w+/]{40}|AGE-SECRET-KEY-1\w{58}|^kind: Join\/v1/m;
/** Captures the folder of a file that was copied from another repository. */
const COPIED = new RegExp(`^(.*?/${LOCKED_GIT}/)`);

/**
 * Prints the files that the command will commit, which are the changed files below `paths` and the
 * `planned` ones. Throws if a change adds a secret, because a push cannot be taken back.
 */
export async function printCommit(
  { context, checkout }: SigningContext,
  paths: readonly string[],
  planned: Draft["edits"] = new Map(),
): Promise<void> {
  const { folder } = checkout.repository;
  const changed = [...new Set([...(await checkout.changedFiles(paths)), ...planned.keys()])];
  await refuseNewSecrets(folder, changed, planned);
  const files = new Set(changed.map((file) => COPIED.exec(file)?.[1] ?? file));
  if (files.size > 0) context.print(`commit ${[...files].toSorted().join(", ")}`);
}

export async function refuseNewSecrets(
  folder: string,
  changed: readonly string[],
  planned: Draft["edits"],
): Promise<void> {
  const textOf = async (file: string): Promise<string> => {
    if (planned.has(file)) return Buffer.from(planned.get(file) ?? "").toString();
    const path = join(folder, file);
    return statSync(path, { throwIfNoEntry: false })?.isFile() ? await readTextOrEmpty(path) : "";
  };
  for (const file of changed) {
    if (!SECRET.test(await textOf(file))) continue;
    const [committed] = await findBlobs(folder, [`HEAD:${file}`]);
    if (SECRET.test(String(committed))) continue;
    throw new AppError("usage", "the file has a private key or a join secret, and would be pushed", {
      where: file,
      fix: COPIED.test(file)
        ? "remove it from its own repository; if anyone may read it, run `skerry bundle lock` and commit it yourself"
        : "move it away, or name it in .gitignore; if anyone may read it, commit it yourself",
    });
  }
}
