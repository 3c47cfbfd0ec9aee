import { AppError, type ErrorCode, type ErrorSubcode } from "../errors.ts";
import { RetryAfter, requestedWaitMs } from "../http/retry-after.ts";
import type { SignedDocument } from "../ports.ts";
import { memoryExceeded } from "./git-pack.ts";
import type { Wanted } from "./git-protocol.ts";
import type { CommitLinks } from "./source.ts";

/**
 * Defines the calls to the child process that reads Git packs. Here, heads and version ids are Git
 * commit ids.
 */

export interface GitCache {
  dir: string;
  /** The size limit for one response from the server. */
  maxResponseBytes: number;
}

/** A pack that the child process needs, and the file in which the parent process must store it. */
export interface Download {
  wanted: Wanted;
  file: string;
}

/** Names a commit to read. If the child process does not have it yet, it asks for a download. */
export interface BranchCommit {
  branch: string;
  commit: string;
}

/** A commit with its author. Git does not verify the author's name and email. */
export interface GitCommit {
  commit: string;
  name: string;
  email: string;
  /** The commit time that the commit itself states, in ms since 1970. Only `changed` sets it. */
  at?: number;
  /** The merges that the commit names as the cause of this change. Only `changed` sets them. */
  causes?: string[];
  /** Is set if the commit has the trailer of `skerry apply`. */
  isOfApply?: true;
  /** Only `log` sets them. */
  links?: CommitLinks;
}

export interface GitCalls {
  /** Reads the signed JSON documents in a folder, keyed by file name without `.json`. */
  documents: { params: BranchCommit & { folder: string; names: string[] | "all" }; result: [string, SignedDocument][] };
  /** Lists commits with their subjects, newest first. */
  log: { params: BranchCommit; result: (GitCommit & { subject: string })[] };
  /** Says whether `ancestor` is in the commit's history, or gives null if that history is cut. */
  contains: { params: BranchCommit & { ancestor: string }; result: boolean | null };
  /**
   * Lists the names and ids of what a folder contains directly. The result is null if the folder
   * does not exist, or if the commit has not been fetched.
   */
  entries: { params: BranchCommit & { folder: string }; result: [name: string, id: string][] | null };
  /** Reads the first `maxBytes` bytes of a file. The result is null if the file does not exist. */
  read: { params: BranchCommit & { path: string; maxBytes: number }; result: Uint8Array | null };
  /**
   * Finds the commit that last changed each file. Files without a known last change are left out.
   */
  changed: { params: BranchCommit & { paths: readonly string[] }; result: [string, GitCommit][] };
  /**
   * Reads the files below a folder, sorted by path, skipping the first `skip`. One call returns at
   * least one file, and at most a few megabytes. `total` counts all files below the folder.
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
  subcode: ErrorSubcode | undefined;
  waitMs: number;
}

/** Either a call or the end of a download. `downloadFailure` is null if the file is complete. */
export type ToChild = { cache: GitCache; call: GitCall } | { downloadFailure: GitFailure | null };

export type GitReply = { result: GitCalls[keyof GitCalls]["result"] } | GitFailure;

export type FromChild = GitReply | { download: Download };

/** Converts an error to plain data that can be sent to the other process. */
export function failureOf(cause: unknown): GitFailure {
  const { code, message, fix, subcode } = cause instanceof AppError ? cause : gitError(cause);
  return { code, message, fix, subcode, waitMs: requestedWaitMs(cause) };
}

export function errorOf({ code, message, fix, subcode, waitMs }: GitFailure): AppError {
  return new AppError(code, message, { fix, subcode, cause: new RetryAfter(waitMs) });
}

function gitError(cause: unknown): AppError {
  const { code, syscall, message = String(cause) } = cause as NodeJS.ErrnoException;
  if (code === "ERR_MEMORY_ALLOCATION_FAILED" || message.includes("allocation failed")) return memoryExceeded();
  if (syscall !== undefined) return new AppError("storage", message, { cause });
  return new AppError("malformed", `the data from the Git server is damaged or incomplete: ${message}`, { cause });
}

/**
 * Returns the name of a branch's cache folder. A fleet's branch names have at most one `/`, and no
 * `+`.
 */
export function branchFolder(branch: string): string {
  return branch.replace("/", "+");
}
