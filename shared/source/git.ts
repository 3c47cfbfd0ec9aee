import { AppError } from "../errors.ts";
import type { Connector } from "../http/connect.ts";
import type { TransferRate } from "../http/http-client.ts";
import type { ProxyEnv } from "../http/proxy.ts";
import { authorizationHeader, type HttpAuth, splitCredentials } from "../http/source-address.ts";
import type { BranchCommit, GitCommit } from "./git-calls.ts";
import { GitProcess } from "./git-process.ts";
import { BRANCHES } from "./git-protocol.ts";
import type { GitRemote, GitTransport } from "./git-server.ts";
import type { BlobChunk, Source, VersionRef } from "./source.ts";

/** Reads files from the fleet repository's branch `main`, for the hub. */
export interface FleetFiles {
  /** Returns the files below a folder, sorted by path. */
  files(head: string, folder: string): Promise<{ path: string; bytes: Uint8Array }[]>;
  /**
   * Returns the commit that last changed each file, by path. Files without a known last change are
   * left out.
   */
  lastCommits(head: string, paths: readonly string[]): Promise<ReadonlyMap<string, GitCommit>>;
  /**
   * Maps the names in a folder to their ids, at a commit in the history of `main` that was read
   * last. Returns null if there is no such commit or folder.
   */
  entries(commit: string, folder: string): Promise<ReadonlyMap<string, string> | null>;
  /** Reads a file at such a commit, or returns null if the commit has no such file. */
  fileAt(commit: string, path: string): Promise<Uint8Array | null>;
  /** Says whether a commit is in the head's history, or returns null if that cannot be known. */
  contains(head: string, commit: string): Promise<boolean | null>;
}

export interface GitSourceOptions {
  /** An address such as `https://host/path`. Credentials in it are sent, but never displayed. */
  url: string;
  /** Replaces HTTP. The caller passes it in, so that the agent contains no code for SSH. */
  transport?(remote: GitRemote): GitTransport;
  /** Used if `url` has no credentials. */
  auth?: HttpAuth;
  /** The trusted certificate authorities, as PEM. The default is those that Node trusts. */
  ca?: string;
  /** Environment variables such as `HTTPS_PROXY` and `NO_PROXY`. By default, no proxy is used. */
  proxy?: ProxyEnv;
  /** Opens the connections, in place of `proxy`. */
  connector?: Connector;
  /** The cache folder for fetched objects. It may be deleted at any time. */
  dir: string;
  /** The path of the child process's script. */
  child: string;
  /** The memory limit of the child process, in MiB. The default is 256. */
  memoryMb?: number;
  /** A connection counts as lost after this many ms without data. The default is 30 s. */
  idleTimeoutMs?: number;
  minimumRate?: TransferRate;
  /**
   * The time limit for one call, in ms. The default is 1 h, because Git cannot resume a fetch, and
   * 300 KB take about that long at 100 B/s.
   */
  deadlineMs?: number;
  /** The child process is stopped after this many ms without a call. The default is 10 s. */
  idleMs?: number;
}

const MiB = 1024 * 1024;
const CHUNK_BYTES = 64 * 1024;
const FLEET_FILE_MAX_BYTES = MiB;

/**
 * A `Source` that reads from a Git server. A head is `<branch>@<commit>`, and a version's id is its
 * commit. Throws `config` for an invalid address, without quoting the address.
 */
export function gitSource(options: GitSourceOptions): Source & FleetFiles {
  const { url, auth = options.auth } = options.transport === undefined ? splitCredentials(options.url) : options;
  const memoryMb = options.memoryMb ?? 256;
  const git = new GitProcess({
    remote: {
      url,
      ...(auth !== undefined && { authorization: authorizationHeader(auth) }),
      ...(options.ca !== undefined && { ca: options.ca }),
      ...(options.proxy !== undefined && { proxy: options.proxy }),
      ...(options.minimumRate !== undefined && { minimumRate: options.minimumRate }),
      connector: options.connector,
      dir: options.dir,
      idleTimeoutMs: options.idleTimeoutMs ?? 30_000,
      // Several copies of a response are in memory while it is unpacked.
      maxResponseBytes: (memoryMb * MiB) / 4,
    },
    transport: options.transport,
    child: options.child,
    memoryMb,
    idleMs: options.idleMs ?? 10_000,
    deadlineMs: options.deadlineMs ?? 3_600_000,
  });
  return {
    address: url,
    heads: async (only) => {
      const commits = await git.heads(only ?? BRANCHES);
      return new Map([...commits].map(([branch, commit]) => [branch, `${branch}@${commit}`]));
    },
    roots: async (head, after) => {
      const documents = await git.call("documents", { ...parseHead(head), folder: "root", names: "all" });
      return documents
        .map(([name, document]) => ({ number: /^[1-9]\d{0,8}$/.test(name) ? Number(name) : 0, document }))
        .filter(({ number }) => number > after)
        .toSorted((a, b) => a.number - b.number)
        .map(({ document }) => document);
    },
    fleetHead: async (head) => {
      const [document] = await git.call("documents", { ...parseHead(head), folder: "", names: ["head"] });
      return document?.[1] ?? null;
    },
    record: async (head, site) => {
      const [record] = await git.call("documents", { ...parseHead(head), folder: "sites", names: [site] });
      return record?.[1] ?? null;
    },
    versions: async (head) => {
      const { branch, commit } = parseHead(head);
      const commits = await git.call("log", { branch, commit });
      return commits.map(({ commit: id, subject, name, email, links }) => ({
        branch,
        id,
        version: subject,
        author: { name, email },
        ...(links && { links }),
      }));
    },
    manifest: async (ref) => {
      const [manifest] = await git.call("documents", { ...commitOf(ref), folder: "", names: ["bundle"] });
      if (manifest !== undefined) return manifest[1];
      throw new AppError("not-found", "the version has no bundle.json", { where: `${ref.branch} ${ref.version}` });
    },
    blobs: (ref, wanted) => readBlobs(git, ref, wanted),
    // Git needs no bundle deltas, because its packs already contain deltas.
    delta: async () => null,
    files: async (head, folder) => {
      const request = { ...parseHead(head), folder, maxBytes: FLEET_FILE_MAX_BYTES + 1 };
      const files: { path: string; bytes: Uint8Array }[] = [];
      for (let total = 1; files.length < total;) {
        const read = await git.call("files", { ...request, skip: files.length });
        total = read.total;
        for (const file of read.files) {
          if (file.bytes.length < request.maxBytes) files.push(file);
          else throw new AppError("too-large", `more than ${FLEET_FILE_MAX_BYTES} bytes`, { where: file.path });
        }
      }
      return files;
    },
    lastCommits: async (head, paths) => new Map(await git.call("changed", { ...parseHead(head), paths })),
    entries: async (commit, folder) => {
      const entries = await git.call("entries", { branch: "main", commit, folder });
      return entries && new Map(entries);
    },
    fileAt: (commit, path) => git.call("read", { branch: "main", commit, path, maxBytes: FLEET_FILE_MAX_BYTES }),
    contains: (head, ancestor) => git.call("contains", { ...parseHead(head), ancestor }),
    close: () => git.close(),
  };
}

async function* readBlobs(git: GitProcess, ref: VersionRef, wanted: readonly { path: string; size: number }[]) {
  for (const { path, size } of wanted) {
    // One surplus byte is enough for the caller to see that the file is too long.
    const bytes = await git.call("read", { ...commitOf(ref), path: `files/${path}`, maxBytes: size + 1 });
    if (bytes === null) throw new AppError("not-found", `the version has no file ${path}`, { where: ref.branch });
    yield* chunksOf(path, bytes);
  }
}

function* chunksOf(path: string, bytes: Uint8Array): Iterable<BlobChunk> {
  let start = 0;
  do {
    const end = start + CHUNK_BYTES;
    yield { path, bytes: bytes.subarray(start, end), last: end >= bytes.length };
    start = end;
  } while (start < bytes.length);
}

function commitOf({ branch, id }: VersionRef): BranchCommit {
  return { branch, commit: id };
}

function parseHead(head: string): BranchCommit {
  const [branch = "", commit = ""] = head.split("@");
  return { branch, commit };
}
