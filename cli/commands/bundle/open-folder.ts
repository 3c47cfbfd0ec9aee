import { realpath } from "node:fs/promises";
import { isAbsolute } from "node:path";
import { AppError } from "../../../shared/errors.ts";
import type { TrustedRoot } from "../../../shared/verify/root.ts";
import type { CliContext } from "../../context.ts";
import { readSignedHistory, type SignedHistory } from "../../git/bundle-history.ts";
import type { Repository } from "../../git/repository.ts";
import { relativePath } from "../../relative-path.ts";

/** Reads the published versions of a bundle once, and prints those without valid signatures. */
export function historyReader(
  context: CliContext,
  repository: Repository,
  chain: readonly TrustedRoot[],
): (name: string) => Promise<SignedHistory> {
  const known = new Map<string, Promise<SignedHistory>>();
  const read = async (name: string): Promise<SignedHistory> => {
    const { signed, leftOut } = await readSignedHistory(repository, name, chain);
    context.printNotes("left out", leftOut);
    return signed;
  };
  return (name) => known.getOrInsertComputed(name, read);
}

export async function pathInRepository(repository: string, folder: string): Promise<string> {
  const fix = "name the folder of a bundle, such as bundles/pos";
  const realFolder = await realpath(folder).catch((cause: unknown) => {
    throw new AppError("config", "the folder does not exist", { where: folder, fix, cause });
  });
  const path = relativePath(await realpath(repository), realFolder);
  if (path !== "" && !path.startsWith("..") && !isAbsolute(path)) return path;
  throw new AppError("usage", "the folder is not inside the fleet repository", { where: folder, fix });
}
