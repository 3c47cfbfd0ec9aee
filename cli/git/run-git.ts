import { spawn } from "node:child_process";
import type { Writable } from "node:stream";
import { AppError, type ErrorCode } from "../../shared/errors.ts";
import { inOneLine, type ProcessResult, runProcess } from "../run-process.ts";
import { watchForSilence } from "./silence-watch.ts";

/** This leaves a person the time to enter a password, during which Git is silent too. */
const SILENCE_MS = 120_000;
const TRANSFERS: ReadonlySet<string> = new Set(["fetch", "ls-remote", "push"]);
/** In a partial clone, other commands download files too. Git can limit that only for HTTP. */
const HTTP_LIMIT = { GIT_HTTP_LOW_SPEED_LIMIT: "1", GIT_HTTP_LOW_SPEED_TIME: String(SILENCE_MS / 1000) };
const PROGRESS =
  /^(?:remote: )?(?:[A-Z][a-z]+ (?:objects|deltas|connectivity): +\d|Delta compression |Total \d).*[\r\n]+/gm;

export interface GitOptions {
  input?: string | Uint8Array;
  env?: Readonly<Record<string, string>>;
  /** This error code is thrown if git fails. The default is `storage`. */
  failure?: ErrorCode;
  /** A transfer ends with `unreachable` if the server is silent for this long. */
  silenceMs?: number;
  /** Returns true while Git waits for something on this machine, and not for the server. */
  isBusy?(): boolean;
}

/**
 * Runs the operator's own git, with its credentials and settings. Only `git replace` is switched
 * off, so that a commit has the same content for everybody. Returns stdout, and quotes stderr in an
 * error.
 */
export async function runGit(folder: string, args: readonly string[], options: GitOptions = {}): Promise<Buffer> {
  if (TRANSFERS.has(args[0] ?? "")) return await transfer(folder, args, options);
  const { input = "" } = options;
  const result = await runProcess("git", ["-C", folder, ...args], { env: { ...HTTP_LIMIT, ...envOf(options) }, input });
  return outputOf(result, folder, args, options);
}

async function transfer(folder: string, args: readonly string[], options: GitOptions): Promise<Buffer> {
  const { input = "", silenceMs = SILENCE_MS, isBusy } = options;
  const [command = "", ...rest] = args;
  // Git does not trace what it uploads, so only the progress shows that a push goes on.
  const shown = command === "push" ? [command, "--progress", ...rest] : args;
  const watch = watchForSilence(silenceMs, isBusy);
  const result = await runProcess("git", ["-C", folder, ...shown], {
    env: { ...envOf(options), ...watch.env },
    input,
    signal: watch.signal,
    onStderr: watch.noteActivity,
  }).finally(watch.end);
  if (result.error?.name === "AbortError") {
    const message = `git ${command} was stopped, because the Git server has been silent for ${silenceMs / 1000} s`;
    throw new AppError("unreachable", message, {
      where: folder,
      fix: "check the network and the server with `git ls-remote`, and run this command again",
    });
  }
  return outputOf({ ...result, stderr: result.stderr.replaceAll(PROGRESS, "") }, folder, args, options);
}

export interface RunningGit {
  input: Writable;
  /** At its end, this throws the same errors as `runGit`. */
  output: AsyncGenerator<Buffer, void>;
}

/** Starts git for a dialogue, or for output that may not fit into memory. */
export function startGit(folder: string, args: readonly string[], options: GitOptions = {}): RunningGit {
  const child = spawn("git", ["-C", folder, ...args], { env: { ...HTTP_LIMIT, ...envOf(options) } });
  let stderr = "";
  child.stderr.on("data", (chunk: Buffer) => void (stderr += chunk.toString()));
  // If git exits before it has read its input, its own message says why.
  child.stdin.on("error", () => {});
  const ended = new Promise<Error | null>((resolve) => {
    child.on("error", resolve).on("close", (code) => resolve(code === 0 ? null : new Error(`exit code ${code}`)));
  });
  async function* output(): AsyncGenerator<Buffer, void> {
    if (child.pid !== undefined) yield* child.stdout;
    const error = await ended;
    outputOf({ error, stdout: Buffer.alloc(0), stderr }, folder, args, options);
  }
  return { input: child.stdin, output: output() };
}

function envOf({ env }: GitOptions): NodeJS.ProcessEnv {
  return { ...process.env, LC_ALL: "C", GIT_NO_REPLACE_OBJECTS: "1", ...env };
}

function outputOf(
  { error, stdout, stderr }: ProcessResult,
  folder: string,
  args: readonly string[],
  { failure = "storage" }: GitOptions,
): Buffer {
  if (error === null) return stdout;
  if (typeof error.code === "string") {
    throw new AppError("config", "git cannot be started", { fix: "install git 2.30 or later", cause: error });
  }
  // A hook that refuses a push may give its reason on stdout.
  const said = args[0] === "push" ? `${stdout}${stderr}` : stderr;
  const message = `git ${args[args[0] === "-c" ? 2 : 0]} failed: ${withoutCredentials(inOneLine(said))}`;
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
  return gitText(folder, args, options).catch(nullIfGitFailed);
}

export function nullIfGitFailed(error: unknown): null {
  if (error instanceof AppError && error.code === "storage") return null;
  throw error;
}

export function withoutCredentials(text: string): string {
  return text.replaceAll(/(\w+:\/\/)[^/@\s]+@/g, "$1");
}
