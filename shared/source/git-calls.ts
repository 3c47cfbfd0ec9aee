import { AppError, type ErrorCode } from "../errors.ts";
import { RetryAfter, requestedWaitMs } from "../http/retry-after.ts";
import type { SignedDocument } from "../ports.ts";
import { memoryExceeded } from "./git-pack.ts";
import type { Wanted } from "./git-protocol.ts";

/**
 * The calls to the child process that reads packs. Heads and version ids are Git's commit ids here.
 */

export interface GitCache {
  dir: string;
  /** Limit on one response of the server. */
  maxResponseBytes: number;
}

/** A pack that the child needs, and where its parent is to store it. */
export interface Download {
  wanted: Wanted;
  file: string;
}

/** The child asks for a commit that it does not have yet. */
export interface BranchCommit {
  branch: string;
  commit: string;
}

/** The author as the commit names them: Git does not verify that. */
export interface GitCommit {
  commit: string;
  name: string;
  email: string;
  /** When it was committed, by its own account, ms. Only `changed` gives it. */
  at?: number;
}

export interface GitCalls {
  /** Signed JSON documents in a folder, by file name without `.json`. */
  documents: { params: BranchCommit & { folder: string; names: string[] | "all" }; result: [string, SignedDocument][] };
  /** Commits with their subjects, newest first. */
  log: { params: BranchCommit; result: (GitCommit & { subject: string })[] };
  /** The first `maxBytes` bytes of a file; null where there is none. */
  read: { params: BranchCommit & { path: string; maxBytes: number }; result: Uint8Array | null };
  /** The commit that last changed each file; files without a known last change are left out. */
  changed: { params: BranchCommit & { paths: readonly string[] }; result: [string, GitCommit][] };
  /**
   * Files below a folder, sorted by path, without the first `skip` of them: at least one, and no
   * more than some megabytes. `total` is how many there are.
   */
  files: {
    params: BranchCommit & { folder: string; skip: number; maxBytes: number };
    result: { total: number; files: { path: string; bytes: Uint8Array }[] };
  };
}

export type GitCall = { [C in keyof GitCalls]: { method: C } & GitCalls[C]["params"] }[keyof GitCalls];

export interface GitFailure {
  code: ErrorCode;
  message: string;
  fix: string | undefined;
  waitMs: number;
}

/** A call, or the end of a download: null where the file is whole. */
export type ToChild = { cache: GitCache; call: GitCall } | { downloadFailure: GitFailure | null };

export type GitReply = { result: GitCalls[keyof GitCalls]["result"] } | GitFailure;

export type FromChild = GitReply | { download: Download };

/** An error as it goes to the other process. */
export function failureOf(cause: unknown): GitFailure {
  const { code, message, fix } = cause instanceof AppError ? cause : gitError(cause);
  return { code, message, fix, waitMs: requestedWaitMs(cause) };
}

export function errorOf({ code, message, fix, waitMs }: GitFailure): AppError {
  return new AppError(code, message, { fix, cause: new RetryAfter(waitMs) });
}

function gitError(cause: unknown): AppError {
  const { code, syscall, message = String(cause) } = cause as NodeJS.ErrnoException;
  if (code === "ERR_MEMORY_ALLOCATION_FAILED" || message.includes("allocation failed")) return memoryExceeded();
  if (syscall !== undefined) return new AppError("storage", message, { cause });
  return new AppError("malformed", `the data from the Git server is damaged or incomplete: ${message}`, { cause });
}

/** In the cache. Branch names of a fleet have at most one `/`, and no `+`. */
export function branchFolder(branch: string): string {
  return branch.replace("/", "+");
}
