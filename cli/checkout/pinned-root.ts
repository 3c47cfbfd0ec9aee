import { AppError } from "../../shared/errors.ts";
import { gitTextOrNull, runGit } from "../git/run-git.ts";
import { readRootChain } from "../sign/root-chain.ts";

/** The pin is kept in the clone's Git configuration, which no push can change. */
const SETTING = "skerry.root";

async function firstDigest(folder: string): Promise<string> {
  const { chain, newest } = await readRootChain(folder);
  return (chain[0] ?? newest).digest;
}

export async function pinRoot(folder: string): Promise<void> {
  await runGit(folder, ["config", "--local", SETTING, await firstDigest(folder)]);
}

/**
 * Anyone who can push can replace `root/` with roots of their own. A root or a site record derived
 * from those roots would be valid at the sites once the owner has signed it.
 */
export async function requirePinnedRoot(folder: string, dryRun: boolean): Promise<void> {
  const pinned = await gitTextOrNull(folder, ["config", "--local", SETTING]);
  if (pinned === null) return dryRun ? undefined : pinRoot(folder);
  if (pinned === (await firstDigest(folder))) return;
  throw new AppError("root-chain", `the first root was replaced: this clone knows the digest ${pinned}`, {
    where: "root/1.json",
    fix: `see \`git log root/1.json\`, and restore the file; for a new fleet, run \`git config --unset ${SETTING}\``,
  });
}
