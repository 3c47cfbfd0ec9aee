import { AppError } from "../../shared/errors.ts";
import { shellLine } from "../../shared/shell-line.ts";
import type { CliContext } from "../context.ts";
import { commitFiles } from "../git/commit-files.ts";
import { pushToOrigin } from "../git/push.ts";
import { branchHead, fetchOrigin, objectId, openRepository, type Repository } from "../git/repository.ts";
import { gitText, gitTextOrNull, runGit } from "../git/run-git.ts";
import { refuseLostMain } from "./lost-main.ts";

export const MAIN = "main";
/** A clone of an empty repository has Git's default branch, whatever the server calls its own. */
export const NAMES_OF_MAIN: ReadonlySet<string> = new Set([MAIN, "master"]);
/** Marks the commits that may be replaced on a branch for review. */
export const TRAILER = "Committed-with: skerry";
const OWN_BRANCHES = /^(?:main|trust|sites-[0-9a-f]|(?:bundles|reserved)(?:\/.*)?)$/;

export interface CheckoutOptions {
  /** Names a branch to push to instead of `main`. */
  branch?: string | undefined;
  dryRun?: boolean | undefined;
  /** Each commit's message begins with this text. */
  message?: string | undefined;
  /** Each commit's message has this line among its trailers. */
  trailer?: string;
  /**
   * If this is false, the person pushes later, so the checkout may be on any branch or behind
   * origin.
   */
  push?: boolean | undefined;
  /** If this is false, `skerry apply` publishes the result after the branch is merged. */
  publish?: boolean | undefined;
}

/**
 * Fetches, and checks that the checkout can be pushed. It never pulls, because people must not sign
 * commits that they have not seen.
 */
export async function openCheckout(context: CliContext, options: CheckoutOptions): Promise<Checkout> {
  const { branch, dryRun } = options;
  const pushes = options.push !== false || branch !== undefined;
  const repository = { ...(await openRepository(context.repo())), commitMessage: options.message };
  const { folder } = repository;
  if (branch !== undefined) await requireReviewBranch(folder, branch);
  await context.progress.during("fetching", () => fetchOrigin(repository), { mayPrompt: true });
  const main = await branchHead(repository, MAIN);
  const checkout = new Checkout(context, repository, main, { ...options, push: pushes });
  if (main === null && pushes) await refuseLostMain(folder);
  if (dryRun === true || !pushes) return checkout;
  const current = await gitText(folder, ["branch", "--show-current"]);
  if (branch === undefined && current !== "" && !NAMES_OF_MAIN.has(current)) {
    throw new AppError("usage", `this checkout is on the branch ${current}, and the command pushes to main`, {
      fix: `run \`git switch main\`, or add --branch ${shellLine(current)}`,
    });
  }
  if (main === null || main === repository.commit) return checkout;
  const behind = Number(await gitText(folder, ["rev-list", "--count", `HEAD..${main}`]));
  if (behind === 0) return checkout;
  throw new AppError("busy", `main of origin has ${behind} commit${behind === 1 ? "" : "s"} that this checkout lacks`, {
    fix: "run `git pull --rebase --autostash origin main`, and this command again",
  });
}

export async function requireReviewBranch(folder: string, branch: string): Promise<void> {
  const isValid = (await gitTextOrNull(folder, ["check-ref-format", "--branch", branch])) === branch;
  if (isValid && !OWN_BRANCHES.test(branch)) return;
  throw new AppError("usage", `--branch ${branch} cannot be a branch for review`, {
    fix: "use a name such as release/pos",
  });
}

/** `range` has the commits that the branch would lose. */
export async function requireReplaceable(folder: string, range: string, branch: string): Promise<void> {
  const ofPeople = ["--no-merges", "--invert-grep", `--grep=^${TRAILER}$`];
  if ((await gitText(folder, ["rev-list", ...ofPeople, range])) === "") return;
  throw new AppError("busy", `the branch ${branch} has commits of people, which this checkout lacks`, {
    fix: "merge or delete the branch, or name another one with --branch",
  });
}

/** Commits in the operator's checkout, and pushes to `main` or to a branch for review. */
export class Checkout {
  /** Describes the repository as it was before this command's first commit. */
  readonly repository: Repository;
  /** This is origin's `main` before the first push, or null if origin has none. */
  readonly main: string | null;
  readonly review: string | undefined;
  readonly #context: CliContext;
  readonly #pushes: boolean;
  readonly #publishes: boolean;
  readonly #trailers: readonly string[];
  #holdsPushes = false;
  /** Counts this command's commits that origin lacks. */
  #unpushed = 0;

  constructor(
    context: CliContext,
    repository: Repository,
    main: string | null,
    { branch, push, publish, trailer }: CheckoutOptions,
  ) {
    this.#trailers = trailer === undefined ? [TRAILER] : [trailer, TRAILER];
    this.#pushes = push !== false;
    this.#publishes = publish !== false;
    this.#context = context;
    this.repository = repository;
    this.main = main;
    this.review = branch;
  }

  /** Returns the commands with which another person gets the commits. */
  get pullCommands(): string[] {
    const { review } = this;
    return review === undefined
      ? ["git pull"]
      : ["git fetch", shellLine("git", "switch", "-C", review, `origin/${review}`)];
  }

  /** Returns the commands that another person runs to continue `command`. */
  continuation(command: string): string[] {
    const { review, repository } = this;
    const options = [
      ...(review === undefined ? [] : [shellLine("--branch", review)]),
      ...(this.#publishes ? [] : ["--no-publish"]),
      ...(repository.commitMessage ? [shellLine("--message", repository.commitMessage)] : []),
    ];
    return [...this.pullCommands, [command, ...options].join(" ")];
  }

  /** Returns the files below these paths that differ from the last commit. */
  async changedFiles(paths: readonly string[]): Promise<string[]> {
    const status = ["status", "--porcelain", "-z", "--no-renames", "--untracked-files=all"];
    // Git need not look at the files of all sites, but a path for each site would slow it down.
    const tops = new Set(paths.map((path) => `:(literal)${path.split("/", 1)[0]}`));
    const files = (await runGit(this.repository.folder, [...status, "--", ...tops])).toString().split("\0");
    const wanted = new Set(paths);
    const isWanted = (file: string): boolean =>
      wanted.has(file) || (file.includes("/") && isWanted(file.slice(0, file.lastIndexOf("/"))));
    return files.map((line) => line.slice(3)).filter(isWanted);
  }

  /** Commits the changes below these paths, if there are any. `commitFiles` explains `author`. */
  async commit(
    paths: readonly string[],
    subject: string,
    author?: string,
    trailers: readonly string[] = [],
  ): Promise<void> {
    const files = await this.changedFiles(paths);
    if (files.length === 0) return;
    this.#context.journal("publish.commit", "before");
    await this.#switchToReview();
    const write = () =>
      commitFiles(this.repository, files, [subject, "", ...trailers, ...this.#trailers].join("\n"), author);
    const commit = await this.#context.progress.during("committing", write, { mayPrompt: true });
    this.#context.journal("publish.commit", "after");
    if (commit === null) return;
    this.#unpushed += 1;
    this.#context.print(`committed ${commit}: ${subject}`);
  }

  /**
   * If origin refuses the push, the commits are undone, and their changes stay in the work tree.
   */
  async push(): Promise<void> {
    if (!this.#pushes) return this.#context.print("not pushed: run `git push`, or add --push the next time");
    const { repository, review } = this;
    const { folder } = repository;
    const branch = review ?? MAIN;
    const unpushed = this.#unpushed;
    this.#unpushed = 0;
    if (this.#holdsPushes) return;
    // An interrupted command may have made the commits.
    await this.#switchToReview();
    const remote = await branchHead(repository, branch);
    if (remote !== null && (await this.#isPushed(remote))) return;
    if (review !== undefined && remote !== null)
      await requireReplaceable(folder, `HEAD..${remote}`, `origin/${review}`);
    const lease = review === undefined ? [] : [`--force-with-lease=refs/heads/${review}:${remote ?? ""}`];
    const head = (await objectId(folder, "HEAD")) ?? "HEAD";
    const push = () =>
      pushToOrigin(repository, [...lease, "origin", `HEAD:refs/heads/${branch}`], this.#context.journal, {
        busy: `run \`git pull --rebase --autostash origin ${shellLine(branch)}\`, and this command again`,
        config: `if ${branch} is protected, run this command again with --branch NAME`,
      });
    await this.#context.progress
      .during(`pushing ${branch}`, push, { mayPrompt: true })
      .catch(async (error: unknown) => {
        const isRefused = error instanceof AppError && (error.code === "busy" || error.code === "config");
        if (isRefused && (await this.#hasArrived(head, branch))) return;
        if (isRefused && unpushed > 0) {
          await runGit(folder, ["reset", "--quiet", "--soft", `HEAD~${unpushed}`]);
          this.#context.print("removed the commits; their changes stay in this checkout");
        }
        throw error;
      });
    // A single-branch clone does not update the remote refs of other branches by itself.
    if (review !== undefined || (await branchHead(repository, branch)) === remote)
      await runGit(folder, ["update-ref", `refs/remotes/origin/${branch}`, head]);
    this.#context.print(`pushed ${branch}`);
  }

  /**
   * Pushes all commits of `work` to the branch for review at once. If there are none, the branch is
   * deleted, because merging it would deploy what `main` no longer says.
   */
  async replaceReview(work: () => Promise<void>): Promise<void> {
    const { repository, review } = this;
    if (review === undefined) return await work();
    const { folder, commit } = repository;
    const start = (await gitText(folder, ["branch", "--show-current"])) || commit;
    this.#holdsPushes = true;
    await work();
    this.#holdsPushes = false;
    const remote = await branchHead(repository, review);
    if ((await gitText(folder, ["rev-parse", "HEAD"])) !== commit) {
      await this.push();
      this.#context.print(`merge the branch ${review} to bring these changes to the sites`);
    } else if (remote !== null) {
      await requireReplaceable(folder, `HEAD..${remote}`, `origin/${review}`);
      const ref = `refs/heads/${review}`;
      await pushToOrigin(
        repository,
        [`--force-with-lease=${ref}:${remote}`, "origin", `:${ref}`],
        this.#context.journal,
        {
          busy: "run this command again",
          config: `delete the branch ${review} yourself`,
        },
      );
      this.#context.print(`deleted the branch ${review}, which is no longer needed`);
    }
    await runGit(folder, ["checkout", "--quiet", start, "--"]);
  }

  /** Undoes the commits since the last push, and the changes below these paths except `kept`. */
  async discard(paths: readonly string[], kept: ReadonlySet<string>): Promise<void> {
    const { folder } = this.repository;
    await runGit(folder, ["reset", "--quiet", "--soft", `HEAD~${this.#unpushed}`]);
    this.#unpushed = 0;
    const input = (await this.changedFiles(paths)).filter((file) => !kept.has(file)).join("\0");
    if (input === "") return;
    // Git deletes a new file only if the index has it.
    await runGit(folder, ["update-index", "--add", "--remove", "-z", "--stdin"], { input });
    const restore = ["restore", "--staged", "--worktree", "--pathspec-from-file=-", "--pathspec-file-nul"];
    await runGit(folder, restore, { input, env: { GIT_LITERAL_PATHSPECS: "1" } });
  }

  /**
   * A branch for review is compared by content, because a pipeline makes the same commits again at
   * each run until they are merged.
   */
  async #isPushed(remote: string): Promise<boolean> {
    const part = this.review === undefined ? "" : "^{tree}";
    const { folder } = this.repository;
    return (await objectId(folder, `${remote}${part}`)) === (await objectId(folder, `HEAD${part}`));
  }

  /** Another command in the same clone may have pushed these commits together with its own. */
  async #hasArrived(commit: string, branch: string): Promise<boolean> {
    const { repository } = this;
    await fetchOrigin(repository).catch(() => {});
    const remote = await branchHead(repository, branch);
    return remote !== null && (await gitText(repository.folder, ["rev-list", "-1", `${remote}..${commit}`])) === "";
  }

  async #switchToReview(): Promise<void> {
    const { review } = this;
    const { folder } = this.repository;
    if (review === undefined || (await gitText(folder, ["branch", "--show-current"])) === review) return;
    const local = await gitTextOrNull(folder, ["rev-parse", "--verify", "--quiet", `refs/heads/${review}`]);
    if (local !== null) await requireReplaceable(folder, `HEAD..${local}`, review);
    await runGit(folder, ["checkout", "--quiet", "-B", review]);
  }
}
