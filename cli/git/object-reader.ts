import { AppError } from "../../shared/errors.ts";
import { SerialQueue } from "../../shared/process/serial-queue.ts";
import { type GitOptions, type RunningGit, startGit } from "./run-git.ts";

export interface StoredObject {
  oid: string;
  type: string;
  bytes: Buffer;
}

/** Reads objects through one `git cat-file --batch`, which also sees later commits and fetches. */
export class ObjectReader {
  isRunning = true;
  readonly #git: RunningGit;
  readonly #requests = new SerialQueue();
  #unread: Buffer = Buffer.alloc(0);

  constructor(folder: string, options?: GitOptions) {
    this.#git = startGit(folder, ["cat-file", "--batch"], options);
  }

  read(names: readonly string[]): Promise<(StoredObject | null)[]> {
    return this.#requests.run(async () => {
      // A name with a line break would get two answers, and each later name a wrong one.
      this.#git.input.write(names.map((name) => `${name.includes("\n") ? "" : name}\n`).join(""));
      const objects: (StoredObject | null)[] = [];
      while (objects.length < names.length) objects.push(await this.#nextObject());
      return objects;
    });
  }

  close(): Promise<void> {
    return this.#requests.run(async () => {
      this.#git.input.end();
      await this.#git.output.next().catch(() => null);
    });
  }

  async #nextObject(): Promise<StoredObject | null> {
    while (!this.#unread.includes("\n")) await this.#fill(this.#unread.length + 1);
    const header = this.#takeLine(this.#unread.indexOf("\n")).toString();
    const [, oid = "", type = "", size] = /^([0-9a-f]+) (\w+) (\d+)$/.exec(header) ?? [];
    if (size === undefined) return null;
    await this.#fill(Number(size) + 1);
    return { oid, type, bytes: this.#takeLine(Number(size)) };
  }

  #takeLine(length: number): Buffer {
    const line = this.#unread.subarray(0, length);
    this.#unread = this.#unread.subarray(length + 1);
    return line;
  }

  async #fill(length: number): Promise<void> {
    const chunks = [this.#unread];
    try {
      for (let size = this.#unread.length; size < length;) {
        const { done, value } = await this.#git.output.next();
        if (done) throw new AppError("storage", "git cat-file ended before it had answered");
        chunks.push(value);
        size += value.length;
      }
    } catch (error) {
      this.isRunning = false;
      throw error;
    }
    if (chunks.length > 1) this.#unread = Buffer.concat(chunks);
  }
}
