import { AppError } from "../../shared/errors.ts";
import type { Journal } from "../../shared/ports.ts";
import type { StagedBundle } from "../build/staged-bundle.ts";
import { pushToOrigin } from "../git/push.ts";
import { fetchOrigin, type Repository } from "../git/repository.ts";
import type { BranchUpdate } from "../git/write-commit.ts";
import type { RootChain } from "../sign/root-chain.ts";
import { prepareBundleBranch } from "./bundle-branch.ts";
import { prepareTrustBranches } from "./trust-branches.ts";
import type { LeftOut } from "./trust-documents.ts";
import { type DocumentFilter } from "./trust-documents.ts";

export interface PublishResult {
  /** Lists the branches that changed. */
  branches: string[];
  leftOut: LeftOut;
  warnings?: string[];
}

/** Pushes the signed documents, and the version if there is one. Local branches are not changed. */
export async function publishToGit(
  repository: Repository,
  roots: RootChain,
  staged: StagedBundle | null,
  journal: Journal,
  includes?: DocumentFilter,
  checksAll = false,
): Promise<PublishResult> {
  const publish = async (mayRestart: boolean): Promise<PublishResult> => {
    await fetchOrigin(repository);
    journal("publish.commit", "before");
    const { updates, leftOut } = await prepareTrustBranches(repository, roots, { includes, checksAll });
    const bundle = staged === null ? null : await prepareBundleBranch(repository, staged, roots.chain, mayRestart);
    if (bundle !== null) updates.push(bundle);
    journal("publish.commit", "after");
    try {
      if (updates.length > 0) await push(repository, updates, journal);
    } catch (error) {
      if (bundle?.restarts !== true || !(error instanceof AppError) || error.code !== "config") throw error;
      const warning = `origin refuses a force push to ${bundle.branch}, so the branch keeps all versions, and a new site on Git downloads them all`;
      return { ...(await publish(false)), warnings: [warning] };
    }
    return { branches: updates.map(({ branch }) => branch), leftOut };
  };
  return await publish(true);
}

/** Some servers, such as Azure DevOps, do not support an atomic push. */
export async function push(repository: Repository, updates: readonly BranchUpdate[], journal: Journal): Promise<void> {
  try {
    await pushOnce(repository, updates, ["--atomic"], journal);
  } catch (cause) {
    if (!(cause instanceof AppError) || !cause.message.includes("does not support --atomic push")) throw cause;
    for (const update of updates) await pushOnce(repository, [update], [], journal);
  }
}

async function pushOnce(
  repository: Repository,
  updates: readonly BranchUpdate[],
  options: readonly string[],
  journal: Journal,
): Promise<void> {
  const leases = updates.map(({ branch, expected }) => `--force-with-lease=refs/heads/${branch}:${expected ?? ""}`);
  const refspecs = updates.map(({ branch, commit }) => `${commit}:refs/heads/${branch}`);
  await pushToOrigin(repository, [...options, "--no-verify", ...leases, "origin", ...refspecs], journal, {
    busy: "run this command again",
    config: `at the Git server, allow pushes to ${updates.map(({ branch }) => branch).join(", ")}`,
  });
}
