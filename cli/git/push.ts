import { AppError } from "../../shared/errors.ts";
import type { Journal } from "../../shared/ports.ts";
import { runWithHooks } from "./hooks.ts";
import type { WorkTree } from "./repository.ts";

const LOST_RACE = /\[rejected\]|cannot lock ref|incorrect old value/;

/**
 * Throws `busy` if another push came first, `config` if a hook or a rule of the server refuses the
 * push, and `unreachable` otherwise. Only after `unreachable` may the server have the commits.
 */
export async function pushToOrigin(
  { folder, origin }: WorkTree,
  args: readonly string[],
  journal: Journal,
  fixes: Readonly<Record<"busy" | "config", string>>,
): Promise<void> {
  journal("publish.push", "before");
  try {
    await runWithHooks(folder, ["push", "--quiet", ...args], { failure: "unreachable" });
  } catch (cause) {
    if (!(cause instanceof AppError) || cause.code !== "unreachable") throw cause;
    const error = (code: AppError["code"], message: string, fix: string) =>
      new AppError(code, message, { where: origin, fix, cause });
    if (LOST_RACE.test(cause.message)) throw error("busy", "another publisher pushed at the same time", fixes.busy);
    if (cause.message.includes("[remote rejected]")) throw error("config", cause.message, fixes.config);
    throw error("unreachable", cause.message, "run this command again");
  }
  journal("publish.push", "after");
}
