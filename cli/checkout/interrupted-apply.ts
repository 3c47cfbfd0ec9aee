/**
 * `skerry apply` needs a clone that equals `main`, and writes files and commits into it. While it
 * works, a note in Git's folder says so, and the next run removes what a killed one has left.
 */
import { rm } from "node:fs/promises";
import { resolve } from "node:path";
import * as z from "zod/mini";
import { AppError } from "../../shared/errors.ts";
import { noJournal } from "../../shared/ports.ts";
import { processIdentity } from "../../shared/process/process-identity.ts";
import { APPLY_TRAILER } from "../../shared/source/cause-trailer.ts";
import type { CliContext } from "../context.ts";
import { fetchOrigin, openRepository, type Repository, uncommittedFiles } from "../git/repository.ts";
import { gitText, gitTextOrNull, runGit } from "../git/run-git.ts";
import { missingUser } from "../git/write-commit.ts";
import { readTextOrEmpty, writeJournaled } from "../sign/signed-files.ts";
import type { Checkout } from "./checkout.ts";

const noteSchema = z.object({
  boot: z.string(),
  process: z.string(),
  /** This is the branch on which the command began, or its commit if it was on no branch. */
  start: z.string(),
  review: z.optional(z.string()),
  paths: z.array(z.string()),
  /** These files were uncommitted before, so they belong to a person. */
  kept: z.array(z.string()),
});

type Note = z.infer<typeof noteSchema>;

/** `work` may change the files below `paths`, of which only those in `kept` are uncommitted. */
export async function whileApplying<T>(
  { repository: { folder, commit }, review }: Checkout,
  { paths, kept }: { paths: readonly string[]; kept: Iterable<string> },
  work: () => Promise<T>,
): Promise<T> {
  const file = await noteFile(folder);
  const start = (await gitText(folder, ["branch", "--show-current"])) || commit;
  const { boot, self } = processIdentity;
  const note: Note = { boot, process: self, start, review, paths: [...paths], kept: [...kept] };
  await writeJournaled(file, JSON.stringify(note), noJournal);
  // After an error the note stays, because the clone may be in any state then, too.
  const result = await work();
  await rm(file, { force: true });
  return result;
}

/** Call this before the checkout is opened. It does nothing if the last run has ended in order. */
export async function mendInterruptedApply(context: CliContext): Promise<void> {
  const repository = await openRepository(context.repo());
  const { folder } = repository;
  const file = await noteFile(folder);
  const text = await readTextOrEmpty(file);
  if (text === "") return;
  const note = noteSchema.parse(JSON.parse(text));
  if (isRunning(note)) {
    throw new AppError("busy", "another `skerry apply` is at work in this clone", {
      where: folder,
      fix: "wait until it has ended, and run this command again",
    });
  }
  // A push may have arrived although the command has not heard of that.
  await context.progress.during("fetching", () => fetchOrigin(repository), { mayPrompt: true });
  const done = [await stashFiles(repository, note), await leaveReview(folder, note), await removeCommits(folder, note)];
  await rm(file);
  const mended = done.filter((each) => each !== null);
  if (mended.length > 0)
    context.print(`an earlier \`skerry apply\` was interrupted in this clone: ${mended.join("; ")}`);
}

async function noteFile(folder: string): Promise<string> {
  return resolve(folder, await gitText(folder, ["rev-parse", "--git-path", "skerry-apply.json"]));
}

/** A process in another container cannot be seen, but the jobs of a pipeline take turns. */
function isRunning({ boot, process }: Note): boolean {
  const { self } = processIdentity;
  const namespaceOf = (name: string): string | undefined => name.split("@")[2];
  const canBeSeen = boot !== "" && boot === processIdentity.boot && namespaceOf(process) === namespaceOf(self);
  return canBeSeen && process !== self && !processIdentity.isGone(process);
}

/** A person may have edited the files since, so they are put aside, and not deleted. */
async function stashFiles(repository: Repository, { paths, kept }: Note): Promise<string | null> {
  const { folder } = repository;
  const files = (await uncommittedFiles(repository, paths)).filter((file) => !kept.includes(file));
  if (files.length === 0) return null;
  const input = files.join("\0");
  const fromInput = ["--pathspec-from-file=-", "--pathspec-file-nul"];
  const env = { ...(await missingUser(folder)), GIT_LITERAL_PATHSPECS: "1" };
  // Git cannot stash a file by its name if its deletion is staged.
  await runGit(folder, ["reset", "--quiet", ...fromInput], { input, env });
  const stash = ["stash", "push", "--quiet", "--include-untracked", "--message=left by an interrupted skerry apply"];
  await runGit(folder, [...stash, ...fromInput], { input, env });
  return "the uncommitted changes are now in `git stash`";
}

/** With `--branch`, the command commits on the branch for review. */
async function leaveReview(folder: string, { start, review }: Note): Promise<string | null> {
  const current = await gitText(folder, ["branch", "--show-current"]);
  if (current !== review || current === start || (await lastCommitOfMain(folder)) === null) return null;
  await runGit(folder, ["checkout", "--quiet", start, "--"]);
  return `the clone is back on ${start}`;
}

async function removeCommits(folder: string, { start }: Note): Promise<string | null> {
  const current = await gitText(folder, ["branch", "--show-current"]);
  const base = current === start || current === "" ? await lastCommitOfMain(folder) : null;
  if (base === null || base === (await gitText(folder, ["rev-parse", "HEAD"]))) return null;
  await runGit(folder, ["reset", "--quiet", "--keep", base]);
  return "its commits that were not pushed are removed";
}

/** Returns null if a person has committed something since, which must stay. */
async function lastCommitOfMain(folder: string): Promise<string | null> {
  const base = await gitTextOrNull(folder, ["merge-base", "HEAD", "refs/remotes/origin/main"]);
  if (base === null) return null;
  const ofPeople = await gitText(folder, ["rev-list", "--invert-grep", `--grep=^${APPLY_TRAILER}$`, `${base}..HEAD`]);
  return ofPeople === "" ? base : null;
}
