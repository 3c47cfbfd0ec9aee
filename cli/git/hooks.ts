import { existsSync, readFileSync } from "node:fs";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { AppError } from "../../shared/errors.ts";
import { type GitOptions, runGit } from "./run-git.ts";

/** Git goes on after any other hook has failed, such as `post-commit`. */
const REFUSING_HOOKS: ReadonlySet<string> = new Set(["pre-commit", "prepare-commit-msg", "commit-msg", "pre-push"]);

/**
 * Runs `git commit` or `git push`, and throws `config` if a hook of this clone refuses. Git's exit
 * code and messages do not tell that from other failures, but its trace does.
 */
export async function runWithHooks(folder: string, args: readonly string[], options: GitOptions): Promise<void> {
  const scratch = await mkdtemp(join(tmpdir(), "skerry-hooks-"));
  const trace = join(scratch, "trace");
  try {
    const isBusy = (): boolean => existsSync(trace) && isHookRunning(readFileSync(trace, "utf8"));
    await runGit(folder, args, { ...options, isBusy, env: { ...options.env, GIT_TRACE2_EVENT: trace } });
  } catch (cause) {
    const hook = failedHook(await readFile(trace, "utf8").catch(() => ""));
    if (hook === undefined || !(cause instanceof AppError)) throw cause;
    const said = cause.message.replace(/^git \w+ failed: /, "") || "it gives no reason";
    throw new AppError("config", `the Git hook ${hook} on this machine refused the ${args[0]}: ${said}`, {
      where: folder,
      fix: "do what the hook asks, and run this command again; --message sets the commit message",
      cause,
    });
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

/** See https://git-scm.com/docs/api-trace2#_event_format */
function failedHook(trace: string): string | undefined {
  const lines = trace.split("\n");
  const failed = new Set(lines.filter((line) => /"event":"child_exit".*"code":(?!0\b)/.test(line)).map(childOf));
  return lines
    .filter((line) => failed.has(childOf(line)))
    .map((line) => /"hook_name":"([^"]+)"/.exec(line)?.[1] ?? "")
    .find((hook) => REFUSING_HOOKS.has(hook));
}

function isHookRunning(trace: string): boolean {
  const lines = trace.split("\n");
  const ended = new Set(lines.filter((line) => line.includes('"event":"child_exit"')).map(childOf));
  return lines.some((line) => line.includes('"hook_name":') && !ended.has(childOf(line)));
}

/** A child's id is unique only within the Git process that `sid` names. */
function childOf(line: string): string {
  return `${/"sid":"[^"]*"/.exec(line)} ${/"child_id":\d+/.exec(line)}`;
}
