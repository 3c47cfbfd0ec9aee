import { statSync } from "node:fs";
import { join } from "node:path";
import { AppError } from "../../shared/errors.ts";
import { findBlobs } from "../git/repository.ts";
import { readTextOrEmpty } from "../sign/signed-files.ts";
import type { SigningContext } from "./signing-context.ts";

/** Matches a private SSH, TLS or age key, or a join file. */
const SECRET = /PRIVATE KEY-----(?:\s|\\n)+[\w+/]{40}|AGE-SECRET-KEY-1\w{58}|^kind: Join\/v1/m;

/**
 * Prints the files that the command will commit, which are the changed files below `paths` and the
 * `planned` ones. Throws if a change adds a secret, because a push cannot be taken back.
 */
export async function printCommit(
  { context, checkout }: SigningContext,
  paths: readonly string[],
  planned: Iterable<string> = [],
): Promise<void> {
  const { folder } = checkout.repository;
  const changed = await checkout.changedFiles(paths);
  for (const file of changed) {
    const path = join(folder, file);
    if (!statSync(path, { throwIfNoEntry: false })?.isFile() || !SECRET.test(await readTextOrEmpty(path))) continue;
    const [committed] = await findBlobs(folder, [`HEAD:${file}`]);
    if (SECRET.test(String(committed))) continue;
    throw new AppError("usage", "the file has a private key or a join secret, and would be pushed", {
      where: file,
      fix: "move it away, or name it in .gitignore; if anyone may read it, commit it yourself",
    });
  }
  const files = new Set([...changed, ...planned]);
  if (files.size > 0) context.print(`commit ${[...files].toSorted().join(", ")}`);
}
