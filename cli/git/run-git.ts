import { AppError, type ErrorCode } from "../../shared/errors.ts";
import { inOneLine, runProcess } from "../run-process.ts";

export interface GitOptions {
  input?: string | Uint8Array;
  env?: Readonly<Record<string, string>>;
  /** This error code is thrown if git fails. The default is `storage`. */
  failure?: ErrorCode;
}

/**
 * Runs the operator's own git, with its credentials and settings. Only `git replace` is switched
 * off, so that a commit has the same content for everybody. Returns stdout, and quotes stderr in an
 * error.
 */
export async function runGit(folder: string, args: readonly string[], options: GitOptions = {}): Promise<Buffer> {
  const { input = "", failure = "storage" } = options;
  const env = { ...process.env, LC_ALL: "C", GIT_NO_REPLACE_OBJECTS: "1", ...options.env };
  const { error, stdout, stderr } = await runProcess("git", ["-C", folder, ...args], { env, input });
  if (error === null) return stdout;
  if (typeof error.code === "string") {
    throw new AppError("config", "git cannot be started", { fix: "install git 2.30 or later", cause: error });
  }
  // A hook that refuses a push may give its reason on stdout.
  const said = args[0] === "push" ? `${stdout}${stderr}` : stderr;
  const message = `git ${args[0]} failed: ${withoutCredentials(inOneLine(said))}`;
  throw new AppError(failure, message, { where: folder });
}

/** Returns the output without leading and trailing white space. */
export async function gitText(folder: string, args: readonly string[], options: GitOptions = {}): Promise<string> {
  return (await runGit(folder, args, options)).toString().trim();
}

/** Returns null if git fails, for example because a ref does not exist. */
export async function gitTextOrNull(
  folder: string,
  args: readonly string[],
  options: GitOptions = {},
): Promise<string | null> {
  try {
    return await gitText(folder, args, options);
  } catch (error) {
    if (error instanceof AppError && error.code === "storage") return null;
    throw error;
  }
}

export function withoutCredentials(text: string): string {
  return text.replaceAll(/(\w+:\/\/)[^/@\s]+@/g, "$1");
}
