import { existsSync, linkSync, mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { AppError, formatError } from "../../../shared/errors.ts";
import { digestOfFile } from "../../../shared/images/file-digest.ts";
import { COPY_FOLDER } from "../../../shared/kubernetes/agent-failover.ts";
import type { Log } from "../../../shared/ports.ts";
import { imageStoreIn } from "../images/image-store.ts";
import { download, type Peer } from "./copy-transfer.ts";

export interface ContentCopyDeps {
  dataDir: string;
  log: Log;
  /** Returns the addresses of the copies on the other nodes. */
  peers(): Promise<Peer[]>;
  /** Reads a file of a version from the database of an agent that runs or ran on this node. */
  storedFile(hash: string): Uint8Array | null;
  hasFreeSpace(bytes: number): boolean;
}

/**
 * Keeps the files of all stored versions and images in one folder, named by their SHA-256. Peers
 * need not be trusted, because the hashes come from the state in the cluster. This class changes
 * nothing outside of its folder.
 */
export class ContentCopy {
  readonly folder: string;
  private readonly deps: ContentCopyDeps;
  private readonly draft: string;

  constructor(deps: ContentCopyDeps) {
    this.deps = deps;
    this.folder = join(deps.dataDir, COPY_FOLDER);
    this.draft = join(this.folder, "draft");
    mkdirSync(this.folder, { recursive: true });
  }

  /** Deletes damaged files. It must not run during `sync`. */
  async verify(): Promise<void> {
    for (const name of readdirSync(this.folder))
      if (!(await hasHash(join(this.folder, name), name))) rmSync(join(this.folder, name), { force: true });
  }

  /**
   * Makes one pass over the files. Returns why the copy is incomplete, or null if it is complete.
   */
  async sync(hashes: readonly string[]): Promise<string | null> {
    const wanted = new Set(hashes);
    for (const name of readdirSync(this.folder)) if (!wanted.has(name)) rmSync(join(this.folder, name));
    const elsewhere: string[] = [];
    for (const hash of wanted)
      if (!existsSync(join(this.folder, hash)) && !(await this.takeLocal(hash))) elsewhere.push(hash);
    if (elsewhere.length === 0) return null;
    const peers = new Set(await this.deps.peers());
    let missing = 0;
    for (const hash of elsewhere) if (!(await this.fetch(hash, peers))) missing += 1;
    return missing === 0 ? null : `no other node gives ${missing} of ${wanted.size} files`;
  }

  /**
   * Takes the file from this node. The file of an image is hard-linked, so it needs no disk space.
   */
  private async takeLocal(hash: string): Promise<boolean> {
    const { dataDir, storedFile, log } = this.deps;
    try {
      const ofImage = imageStoreIn(dataDir).blobFile(`sha256:${hash}`);
      if (existsSync(ofImage)) linkSync(ofImage, this.draft);
      else {
        const bytes = storedFile(hash);
        if (bytes === null) return false;
        writeFileSync(this.draft, bytes, { flush: true });
      }
      return await this.keepDraft(hash);
    } catch (error) {
      log.debug({ words: formatError(error) }, "cannot copy a file of this node");
      return false;
    } finally {
      rmSync(this.draft, { force: true });
    }
  }

  /**
   * A peer that fails is removed from `peers`, so that a dead node costs only one timeout per pass.
   */
  private async fetch(hash: string, peers: Set<Peer>): Promise<boolean> {
    const { hasFreeSpace, log } = this.deps;
    for (const peer of peers) {
      try {
        if ((await download(peer, hash, this.draft, hasFreeSpace)) && (await this.keepDraft(hash))) return true;
      } catch (error) {
        if (error instanceof AppError) throw error;
        log.debug({ peer: peer.host, words: formatError(error) }, "cannot copy from another node");
        peers.delete(peer);
      } finally {
        rmSync(this.draft, { force: true });
      }
    }
    return false;
  }

  private async keepDraft(hash: string): Promise<boolean> {
    if (!(await hasHash(this.draft, hash))) return false;
    renameSync(this.draft, join(this.folder, hash));
    return true;
  }
}

async function hasHash(file: string, hash: string): Promise<boolean> {
  return (await digestOfFile(file).catch(() => null)) === `sha256:${hash}`;
}
