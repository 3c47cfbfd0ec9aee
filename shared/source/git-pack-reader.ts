/** Reads single objects from a pack that has passed `checkPack`, and applies their deltas. */
import { damaged, type GitObject, SHA1_BYTES } from "./git-object.ts";
import { applyDelta, type PackedObject, readContent, readObjectHeader } from "./git-pack.ts";

export class PackReader {
  readonly #pack: Buffer;
  readonly #offsets: ReadonlyMap<string, number>;
  readonly #recent: RecentObjects;
  /** Identifies this pack in the shared cache, where an offset alone would be ambiguous. */
  readonly #name: string;

  /** `offsets` maps the id of each object in this pack to its offset. */
  constructor(pack: Buffer, offsets: ReadonlyMap<string, number>, recent: RecentObjects) {
    this.#pack = pack;
    this.#offsets = offsets;
    this.#recent = recent;
    this.#name = pack.toString("latin1", pack.length - SHA1_BYTES);
  }

  /** Follows the chain of deltas down to a complete object, and then applies the deltas to it. */
  read(offset: number): GitObject {
    const deltas: (PackedObject & { offset: number })[] = [];
    let at = offset;
    let object = this.#recent.get(this.#key(at));
    while (object === undefined) {
      const packed = readObjectHeader(this.#pack, at);
      if (packed.type === null) {
        deltas.push({ ...packed, offset: at });
        at = this.#offsetOf(packed.base);
        object = this.#recent.get(this.#key(at));
      } else {
        object = { type: packed.type, content: readContent(this.#pack, packed) };
        if (deltas.length > 0) this.#recent.add(this.#key(at), object);
      }
    }
    return deltas.reduceRight((base, delta) => this.apply(delta, base), object);
  }

  apply(delta: PackedObject & { offset: number }, { type, content }: GitObject): GitObject {
    const object = { type, content: applyDelta(readContent(this.#pack, delta), content) };
    this.#recent.add(this.#key(delta.offset), object);
    return object;
  }

  #offsetOf(base: PackedObject["base"]): number {
    const offset = typeof base === "string" ? this.#offsets.get(base) : base;
    if (offset === undefined || offset === null) throw damaged("a delta in it builds on an object that is missing");
    return offset;
  }

  #key(offset: number): string {
    return `${offset} ${this.#name}`;
  }
}

/** An LRU cache for the base objects of deltas, because many deltas have the same base. */
export class RecentObjects {
  readonly #maxBytes: number;
  readonly #objects = new Map<string, GitObject>();
  #bytes = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  get(key: string): GitObject | undefined {
    const object = this.#objects.get(key);
    if (object === undefined) return undefined;
    // Inserting the entry again keeps the map ordered by last use.
    this.#objects.delete(key);
    this.#objects.set(key, object);
    return object;
  }

  add(key: string, object: GitObject): void {
    if (this.#objects.has(key) || object.content.length > this.#maxBytes) return;
    this.#objects.set(key, object);
    this.#bytes += object.content.length;
    for (const [oldest, { content }] of this.#objects) {
      if (this.#bytes <= this.#maxBytes) return;
      this.#objects.delete(oldest);
      this.#bytes -= content.length;
    }
  }
}
