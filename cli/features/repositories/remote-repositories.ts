/** This file reads other repositories with the user's Git, which has their logins and SSH keys. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { AppError } from "../../../shared/errors.ts";
import { shellLine } from "../../../shared/shell-line.ts";
import { findBlobs } from "../../git/repository.ts";
import { gitText, gitTextOrNull } from "../../git/run-git.ts";
import type { RemoteRefs } from "./choose-commit.ts";
import { CommitTree } from "./commit-tree.ts";

type Env = Record<string, string>;

const CONNECTION_SETTINGS = "^(credential|url|http|ssh|protocol)\\.|^core\\.(sshcommand|askpass)$";
const FETCH = ["fetch", "--quiet", "--no-tags", "--no-recurse-submodules", "--no-auto-gc"];

/**
 * Fetches into temporary repositories, so that the fleet's clone gets none of an application's
 * history. Each repository is listed once, so that all its folders come from the same commit.
 */
export class RemoteRepositories {
  readonly #fleet: string;
  readonly #folders: string[] = [];
  readonly #refs = new Map<string, Promise<RemoteRefs>>();
  readonly #trees = new Map<string, Promise<CommitTree | null>>();

  /** `fleet` is the work tree whose Git settings apply. */
  constructor(fleet: string) {
    this.#fleet = fleet;
  }

  refs(url: string): Promise<RemoteRefs> {
    const refs = this.#refs.get(url) ?? this.#list(url);
    this.#refs.set(url, refs);
    return refs;
  }

  /** Returns null if the repository does not have the commit. */
  tree(url: string, commit: string): Promise<CommitTree | null> {
    const tree = this.#trees.get(`${url} ${commit}`) ?? this.#fetch(url, commit);
    this.#trees.set(`${url} ${commit}`, tree);
    return tree;
  }

  async close(): Promise<void> {
    for (const folder of this.#folders) await rm(folder, { recursive: true, force: true });
  }

  async #list(url: string): Promise<RemoteRefs> {
    const { folder, env } = await this.#create("sha1");
    const text = await gitText(folder, ["ls-remote", "--heads", "--tags", "--", url], { env }).catch(unreadable(url));
    // An annotated tag has a second line, which ends in ^{} and names the commit.
    return new Map([...text.matchAll(/^([0-9a-f]+)\t([^\s^]+)/gm)].map(([, id = "", ref = ""]) => [ref, id]));
  }

  async #fetch(url: string, commit: string): Promise<CommitTree | null> {
    const { folder, env } = await this.#create(commit.length === 40 ? "sha1" : "sha256");
    if ((await gitTextOrNull(folder, [...FETCH, "--depth=1", "--", url, commit], { env })) === null) {
      // Some servers send only whole branches and tags.
      const all = ["+refs/heads/*:refs/heads/*", "+refs/tags/*:refs/tags/*"];
      await gitText(folder, [...FETCH, "--", url, ...all], { env }).catch(unreadable(url));
    }
    if ((await gitTextOrNull(folder, ["cat-file", "-t", commit], { env })) !== "commit") return null;
    const listing = await gitText(folder, ["ls-tree", "-r", "-t", "-z", "--long", commit], { env });
    return await CommitTree.open(listing, (ids) => findBlobs(folder, ids, { env }));
  }

  async #create(format: "sha1" | "sha256"): Promise<{ folder: string; env: Env }> {
    const folder = await mkdtemp(join(tmpdir(), "skerry-git-"));
    this.#folders.push(folder);
    const env = { ...(await connectionSettings(this.#fleet)), GIT_DIR: folder };
    await gitText(folder, ["init", "--quiet", "--bare", "--template=", `--object-format=${format}`], { env });
    return { folder, env };
  }
}

/**
 * Returns variables that give Git the logins and proxies of the fleet's clone. The clone's extra
 * headers are left out, because pipelines put a token there that opens only the fleet repository.
 */
async function connectionSettings(fleet: string): Promise<Env> {
  const listed = (await gitTextOrNull(fleet, ["config", "-z", "--get-regexp", CONNECTION_SETTINGS])) ?? "";
  const kept = listed.split("\0").filter((entry) => entry !== "" && !/^.*\.extraheader\n/.test(entry));
  const env: Env = {};
  let count = Number(process.env["GIT_CONFIG_COUNT"] ?? 0);
  // The empty helper clears Git's list, which would otherwise have each global helper twice.
  for (const entry of ["credential.helper\n", ...kept]) {
    const [, key = "", value = "true"] = /^([^\n]*)(?:\n(.*))?$/s.exec(entry) ?? [];
    env[`GIT_CONFIG_KEY_${count}`] = key;
    env[`GIT_CONFIG_VALUE_${count}`] = value;
    count += 1;
  }
  return { ...env, GIT_CONFIG_COUNT: String(count) };
}

function unreadable(url: string): (cause: unknown) => never {
  return (cause) => {
    if (!(cause instanceof AppError) || cause.code !== "storage") throw cause;
    throw new AppError("unreachable", `cannot read ${url}: ${cause.message}`, {
      fix: `check the address and your login with \`git ls-remote ${shellLine(url)}\``,
      cause,
    });
  };
}
