/**
 * Reads the packs of a branch from disk, each with its index. Reads are synchronous, because the
 * Git child process answers only one call at a time.
 */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { damaged, type GitObject, type GitObjectType, SHA1_BYTES } from "./git-object.ts";
import { requireChecksum } from "./git-pack.ts";
import { parseIndex } from "./git-pack-index.ts";
import { PackReader, type RecentObjects } from "./git-pack-reader.ts";

interface StoredPack {
  offsets: ReadonlyMap<string, number>;
  /** The first call loads the whole pack, which then stays in memory. */
  read(offset: number): GitObject;
}

export class PackFolder {
  readonly #folder: string;
  readonly #recent: RecentObjects;
  #packs: Map<string, StoredPack> | null = null;

  constructor(folder: string, recent: RecentObjects) {
    this.#folder = folder;
    this.#recent = recent;
  }

  has(id: string): boolean {
    return [...this.#open().values()].some(({ offsets }) => offsets.has(id));
  }

  /** Returns null if no pack contains the object. */
  find(id: string): GitObject | null {
    for (const { offsets, read } of this.#open().values()) {
      const offset = offsets.get(id);
      if (offset !== undefined) return read(offset);
    }
    return null;
  }

  /** Throws `malformed` if the object is missing or has another type. */
  read(id: string, type: GitObjectType): Buffer {
    const object = this.find(id);
    if (object?.type === type) return object.content;
    throw damaged(`the ${type} ${id} is missing`);
  }

  /** Loads `<name>.pack` and its index, which the caller has just put into the folder. */
  add(name: string): void {
    this.#open().set(name, this.#load(name));
  }

  #open(): Map<string, StoredPack> {
    this.#packs ??= new Map(indexNames(this.#folder).map((name) => [name, this.#load(name)]));
    return this.#packs;
  }

  #load(name: string): StoredPack {
    const { offsets, checksum } = parseIndex(readFileSync(join(this.#folder, `${name}.idx`)));
    const open = () => {
      const pack = readFileSync(join(this.#folder, `${name}.pack`));
      requireChecksum(pack);
      if (!pack.subarray(-SHA1_BYTES).equals(checksum)) throw damaged("its index is of another pack");
      return new PackReader(pack, offsets, this.#recent);
    };
    let reader: PackReader | undefined;
    return { offsets, read: (offset) => (reader ??= open()).read(offset) };
  }
}

/** Only packs with an index are listed, because a pack without an index is incomplete. */
function indexNames(folder: string): string[] {
  const names = existsSync(folder) ? readdirSync(folder) : [];
  return names.filter((name) => name.endsWith(".idx")).map((name) => name.slice(0, -".idx".length));
}
