import { type AppError, formatError } from "../../shared/errors.ts";
import type { AcceptedRecord } from "./repository-state.ts";

/** Says what a poll that reached the Git server could not use. Each text names the cause. */
export interface PollResult {
  /** Says why the hub has no root, or refuses a root or the signed head, or is null. */
  trust: string | null;
  /** Says why the hub cannot read the rollout files, or is null. */
  main: string | null;
  /** Has a text for each other branch that cannot be read. */
  branches: readonly string[];
  /** Has a text for each published site record that has no effect. */
  records: readonly string[];
}

export const NO_ROOT = "the fleet repository has no root in a branch trust; publish it with `skerry publish`";
const NO_MAIN_BRANCH = "the fleet repository has no branch main, so no rollout starts; push the rollout files to main";

/**
 * `refusals` are named by their branch, followed by a site or a version if only that is refused. A
 * refused version is no fault of the repository, because its rollout shows the refusal.
 */
export function pollResult(
  heads: ReadonlyMap<string, string>,
  refusals: ReadonlyMap<string, AppError>,
  accepted: ReadonlyMap<string, AcceptedRecord>,
  hasFetchedRoots: boolean,
): PollResult {
  const isPublishing = [...heads.keys()].some((branch) => branch.startsWith("bundles/"));
  let trust = heads.has("trust") ? null : NO_ROOT;
  let main = heads.has("main") || !isPublishing ? null : NO_MAIN_BRANCH;
  const [branches, records]: [string[], string[]] = [[], []];
  for (const [what, error] of refusals) {
    const [branch = "", part] = what.split(" ");
    if (!heads.has(branch)) continue;
    if (branch === "trust" && hasFetchedRoots) trust = formatError(error);
    else if (branch === "main") main = unreadableBranch(branch, error);
    // The branch of a bundle may stay when the root no longer delegates that bundle.
    else if (part === undefined && error.code !== "undelegated") branches.push(unreadableBranch(branch, error));
    // A site whose last record the root rejects is shown as blocked.
    else if (part !== undefined && branch.startsWith("sites-") && accepted.get(part)?.rejected == null)
      records.push(`the hub refuses the site record of ${part}: ${formatError(error)}`);
  }
  return { trust, main, branches, records };
}

export function unreadableBranch(branch: string, error: unknown): string {
  return `the hub cannot read the branch ${branch}: ${formatError(error)}`;
}
