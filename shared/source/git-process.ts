/**
 * Manages the child process that reads Git packs: starts it, calls it, watches its memory and stops
 * it. This module also downloads the packs for the child.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { AppError } from "../errors.ts";
import { SerialQueue } from "../process/serial-queue.ts";
import {
  branchFolder,
  type Download,
  errorOf,
  type FromChild,
  failureOf,
  type GitCache,
  type GitCall,
  type GitCalls,
  type GitReply,
  type ToChild,
} from "./git-calls.ts";
import { memoryExceeded } from "./git-pack.ts";
import { type GitRemote, GitServer, type GitTransport } from "./git-server.ts";

export interface GitProcessOptions {
  remote: GitRemote & GitCache;
  /** The default is HTTP. */
  transport?: ((remote: GitRemote) => GitTransport) | undefined;
  /** The path of the child's script. */
  child: string;
  /** The child's memory limit, in MiB. An idle child takes 64 MiB. */
  memoryMb: number;
  /** The child is stopped after this many milliseconds without a call. */
  idleMs: number;
  /** The time limit for one call, in milliseconds. */
  deadlineMs: number;
}

/**
 * The kernel counts 560 MiB of data for an idle Node 26, most of which V8 reserves for code and
 * never touches. The kernel's limit therefore only stops sudden growth. The memory that is really
 * in use is checked every `WATCH_MS`.
 */
const IDLE_DATA_MB = 600;
const WATCH_MS = 100;

export class GitProcess {
  readonly #options: GitProcessOptions;
  #knownServer: GitTransport | undefined;
  #running: ChildProcess | undefined;
  #idle: NodeJS.Timeout | undefined;
  readonly #calls = new SerialQueue();
  #closed = false;
  /** The depth of the last fetch of `main`, or null if that fetch brought only a part. */
  #mainDepth: number | null = null;
  /** With this much history of `main`, a child has run out of memory. */
  #fatalDepth: number | null = null;
  /** Aborts the request for the branch heads, if one is running. */
  #abortPoll = (_error: AppError): void => {};

  constructor(options: GitProcessOptions) {
    this.#options = options;
  }

  /**
   * Returns the head commit of each branch with one of these prefixes, without starting a child. It
   * also deletes the caches of all other branches.
   */
  heads(prefixes: readonly string[]): Promise<Map<string, string>> {
    return this.#enqueue(async () => {
      const heads = await this.#poll(prefixes);
      const { dir } = this.#options.remote;
      const kept = new Set([...heads.keys()].map(branchFolder));
      const unused = (await readdir(dir).catch(() => [])).filter((folder) => !kept.has(folder));
      // The child is stopped first, because it remembers which packs it has.
      if (unused.length > 0) await this.#stop();
      for (const folder of unused) await rm(join(dir, folder), { recursive: true, force: true });
      return heads;
    });
  }

  /** Rethrows the child's error, or throws `too-large` if the child exceeds its memory limit. */
  call<C extends keyof GitCalls>(method: C, params: GitCalls[C]["params"]): Promise<GitCalls[C]["result"]> {
    const result = this.#enqueue(() => this.#runAtAnyCommit({ method, ...params } as unknown as GitCall));
    return result as Promise<GitCalls[C]["result"]>;
  }

  /** After this, the current call and all later calls fail with `unreachable`. */
  async close(): Promise<void> {
    this.#closed = true;
    this.#abortPoll(closedError());
    this.#knownServer?.disconnect();
    await this.#stop();
  }

  /** Runs one call at a time, and adds the server's address to errors. */
  #enqueue<T>(work: () => Promise<T>): Promise<T> {
    return this.#calls.run(async () => {
      if (this.#closed) throw closedError();
      try {
        return await work();
      } catch (cause) {
        const { code, message, fix } = failureOf(cause);
        throw new AppError(code, message, { where: this.#options.remote.url, fix, cause });
      }
    });
  }

  /** Throws `config` where a proxy variable is not an address. */
  #server(): GitTransport {
    const { remote, transport } = this.#options;
    this.#knownServer ??= transport?.(remote) ?? new GitServer(remote);
    return this.#knownServer;
  }

  #poll(prefixes: readonly string[]): Promise<Map<string, string>> {
    const server = this.#server();
    const { promise, resolve, reject } = Promise.withResolvers<Map<string, string>>();
    this.#abortPoll = (error) => {
      reject(error);
      server.disconnect();
    };
    const deadline = this.#startDeadline(this.#abortPoll);
    server.heads(prefixes).then(resolve, reject);
    return promise.finally(() => clearTimeout(deadline));
  }

  #startDeadline(abort: (error: AppError) => void): NodeJS.Timeout {
    const { deadlineMs } = this.#options;
    const timeOut = () => abort(new AppError("unreachable", `Git does not finish within ${deadlineMs / 1000} s`));
    return setTimeout(timeOut, deadlineMs);
  }

  async #stop(): Promise<void> {
    clearTimeout(this.#idle);
    const child = this.#running;
    this.#running = undefined;
    if (child === undefined || hasEnded(child)) return;
    child.kill("SIGKILL");
    await once(child, "exit");
  }

  /** If the server refuses an older commit, that commit is fetched with the head's history. */
  async #runAtAnyCommit(call: GitCall): Promise<unknown> {
    try {
      return await this.#run(call);
    } catch (error) {
      if (failureOf(error).code !== "not-found" || !this.#server().mayServeOnlyHeads) throw error;
      const { branch } = call;
      const head = (await this.#poll([branch])).get(branch);
      if (head === undefined || head === call.commit) throw error;
      await this.#run({ method: "log", branch, commit: head });
      return this.#run(call);
    }
  }

  async #run(call: GitCall): Promise<unknown> {
    clearTimeout(this.#idle);
    const child = this.#child();
    try {
      const reply = await this.#exchange(child, call);
      if ("result" in reply) return reply.result;
      throw errorOf(reply);
    } catch (error) {
      if (!(error instanceof ChildMemoryExceeded)) throw error;
      // The cached objects may be what needs so much memory, so the next call starts without them.
      await rm(this.#options.remote.dir, { recursive: true, force: true });
      if (call.branch !== "main" || this.#mainDepth === null || this.#mainDepth === 1) throw memoryExceeded();
      [this.#fatalDepth, this.#mainDepth] = [this.#mainDepth, null];
    } finally {
      if (child.killed || hasEnded(child)) this.#running = undefined;
      else this.#idle = setTimeout(() => void this.#stop(), this.#options.idleMs).unref();
    }
    return this.#run(call);
  }

  /** A child that was killed cannot ask for less history, so its successor is made to do that. */
  async #download({ branch }: GitCall, request: Download, signal: AbortSignal): Promise<void> {
    const { have, isPartial, depth = Number.POSITIVE_INFINITY } = request.wanted;
    if (branch === "main") {
      const isComplete = have === null && !isPartial;
      if (isComplete && this.#fatalDepth !== null && depth >= this.#fatalDepth) throw memoryExceeded();
      this.#mainDepth = isComplete ? depth : null;
    }
    await this.#server().download(request, signal);
  }

  async #exchange(child: ChildProcess, call: GitCall): Promise<GitReply> {
    const { memoryMb, remote } = this.#options;
    const server = this.#server();
    const ended = new AbortController();
    const { promise, resolve, reject } = Promise.withResolvers<GitReply>();
    const abort = (error: Error) => {
      reject(error);
      child.kill("SIGKILL");
    };
    const send = (message: ToChild) => child.send(message, () => {});
    const onMessage = (message: FromChild) => {
      if (!("download" in message)) return resolve(message);
      void this.#download(call, message.download, ended.signal)
        .then(() => null, failureOf)
        .then((downloadFailure) => send({ downloadFailure }));
    };
    const onExit = (code: number | null, signal: string | null) => reject(exitError(code, signal));
    const onError = (cause: Error) => reject(new AppError("internal", `cannot start Git: ${cause.message}`, { cause }));
    const deadline = this.#startDeadline(abort);
    const memoryWatch = setInterval(() => {
      if (residentMb(child.pid) > memoryMb) abort(new ChildMemoryExceeded());
    }, WATCH_MS);
    child.on("message", onMessage).once("exit", onExit).once("error", onError);
    try {
      send({ cache: { dir: remote.dir, maxResponseBytes: remote.maxResponseBytes }, call });
      return await promise;
    } catch (error) {
      // The child has ended, and may have been waiting for a download.
      ended.abort();
      server.disconnect();
      throw error;
    } finally {
      clearTimeout(deadline);
      clearInterval(memoryWatch);
      // Only these listeners are removed, because `#stop` may also be waiting for the exit.
      child.off("message", onMessage).off("exit", onExit).off("error", onError);
    }
  }

  #child(): ChildProcess {
    const { child, memoryMb } = this.#options;
    const dataLimitKib = String((IDLE_DATA_MB + memoryMb) * 1024);
    this.#running ??= spawn(
      "sh",
      ["-c", 'ulimit -d "$1"; shift; exec "$@"', "sh", dataLimitKib, process.execPath, child],
      { stdio: ["ignore", "ignore", "ignore", "ipc"], serialization: "advanced" },
    );
    return this.#running;
  }
}

class ChildMemoryExceeded extends Error {}

function closedError(): AppError {
  return new AppError("unreachable", "Git is not called any longer: this program is stopping");
}

function hasEnded({ exitCode, signalCode }: ChildProcess): boolean {
  return exitCode !== null || signalCode !== null;
}

/**
 * When Node runs out of memory, it ends with SIGTRAP or SIGABRT. `sh` may report that as 128 plus
 * the signal's number.
 */
function exitError(code: number | null, signal: string | null): Error {
  if (signal === "SIGTRAP" || signal === "SIGABRT" || code === 133 || code === 134) return new ChildMemoryExceeded();
  if (signal !== null) return new AppError("unreachable", `the Git process ended with ${signal}`);
  return new AppError("malformed", `Git cannot handle the server's data (exit code ${code})`);
}

/** Returns 0 if the system has no `/proc`. */
function residentMb(pid: number | undefined): number {
  try {
    return Number(/^VmRSS:\s+(\d+) kB$/m.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1] ?? 0) / 1024;
  } catch {
    return 0;
  }
}
