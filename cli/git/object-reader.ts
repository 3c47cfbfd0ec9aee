import { AppError } from "../../shared/errors.ts";
import { requireFileSize } from "../../shared/files/file-size.ts";
import { SerialQueue } from "../../shared/process/serial-queue.ts";
import { type GitOptions, type RunningGit, startGit } from "./run-git.ts";

export interface StoredObject {
  oid: string;
  type: string;
  bytes: Buffer;
}

/** Reads objects through one `git cat-file --batch`, which also sees later commits and fetches. */
export class ObjectReader {
  readonly #start: () => RunningGit;
  readonly #requests = new SerialQueue();
  /** The first request starts Git, and so does the first one after a failure. */
  #git: RunningGit | null = null;
  #unread: Buffer = Buffer.alloc(0);

  constructor(folder: string, options?: GitOptions) {
    this.#start = () => startGit(folder, ["cat-file", "--batch"], options);
  }

  /** Throws `too-large`, with the path or else the id, before it reads a file above the limit. */
  read(names: readonly string[]): Promise<(StoredObject | null)[]> {
    return this.#requests.run(async () => {
      this.#git ??= this.#start();
      const git = this.#git;
      // A name with a line break would get two answers, and each later name a wrong one.
      git.input.write(names.map((name) => `${name.includes("\n") ? "" : name}\n`).join(""));
      try {
        const objects: (StoredObject | null)[] = [];
        for (const name of names) objects.push(await this.#nextObject(git, name));
        return objects;
      } catch (error) {
        this.#git = null;
        this.#unread = Buffer.alloc(0);
        // Git ends when nobody reads its output any more.
        git.input.destroy();
        await git.output.return();
        throw error;
      }
    });
  }

  close(): Promise<void> {
    return this.#requests.run(async () => {
      this.#git?.input.end();
      await this.#git?.output.next().catch(() => null);
    });
  }

  async #nextObject(git: RunningGit, name: string): Promise<StoredObject | null> {
    while (!this.#unread.includes("\n")) await this.#fill(git, this.#unread.length + 1);
    const header = this.#takeLine(this.#unread.indexOf("\n")).toString();
    const [, oid = "", type = "", size] = /^([0-9a-f]+) (\w+) (\d+)$/.exec(header) ?? [];
    if (size === undefined) return null;
    requireFileSize(Number(size), name.slice(name.indexOf(":") + 1));
    await this.#fill(git, Number(size) + 1);
    return { oid, type, bytes: this.#takeLine(Number(size)) };
  }

  #takeLine(length: number): Buffer {
    const line = this.#unread.subarray(0, length);
    this.#unread = this.#unread.subarray(length + 1);
    return line;
  }

  async #fill(git: RunningGit, length: number): Promise<void> {
    const chunks = [this.#unread];
    for (let size = this.#unread.length; size < length;) {
      const { done, value } = await git.output.next();
      if (done) throw new AppError("storage", "git cat-file ended before it had answered");
      chunks.push(value);
      size += value.length;
    }
    if (chunks.length > 1) this.#unread = Buffer.concat(chunks);
  }
}
