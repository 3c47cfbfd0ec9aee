import { AppError } from "../errors.ts";

/**
 * Limits how many characters all aliases in a file expand to. It is far more than any hand-written
 * file needs.
 */
export const MAX_EXPANSION: number = 4 * 1024 * 1024;
export const YAML_MAX_DEPTH = 64;

interface Anchor {
  value: unknown;
  /** The approximate length of the value as JSON. */
  size: number;
  depth: number;
}

/**
 * The anchors of a YAML document. The total size of all aliases is limited, so that a small file
 * cannot fill the memory.
 */
export class Anchors {
  /** An entry is null while the anchor's own value is still being read. */
  readonly #anchors = new Map<string, Anchor | null>();
  #left = MAX_EXPANSION;

  /** Anchors are local to a document, but the size limit applies to the whole file. */
  nextDocument(): void {
    this.#anchors.clear();
  }

  begin(name: string): void {
    this.#anchors.set(name, null);
  }

  end(name: string, value: unknown): void {
    this.#anchors.set(name, { value, ...measure(value) });
  }

  /**
   * Returns a copy of the anchor's value for an alias at this depth. Throws `malformed` or
   * `too-large`.
   */
  copy(name: string, aliasDepth: number, where: string): unknown {
    const anchor = this.#anchors.get(name);
    if (anchor === undefined)
      throw new AppError("malformed", `the alias *${name} has no anchor &${name}`, { where, subcode: "quotes-input" });
    if (anchor === null) throw new AppError("malformed", `the anchor &${name} contains its own alias`, { where });
    if (aliasDepth + anchor.depth > YAML_MAX_DEPTH) {
      throw new AppError("too-large", `*${name} nests deeper than ${YAML_MAX_DEPTH} levels`, { where });
    }
    this.#left -= anchor.size;
    if (this.#left >= 0) return structuredClone(anchor.value);
    throw expansionError(where);
  }
}

export function expansionError(where: string): AppError {
  const message = `the aliases of this file expand to more than ${MAX_EXPANSION} characters`;
  return new AppError("too-large", message, { where, fix: "write the values out, in several files" });
}

function measure(value: unknown): { size: number; depth: number } {
  if (typeof value === "string") return { size: value.length + 4, depth: 0 };
  if (typeof value !== "object" || value === null) return { size: 8, depth: 0 };
  let size = 4;
  let depth = 0;
  for (const [key, item] of Object.entries(value)) {
    const inner = measure(item);
    size += key.length + 4 + inner.size;
    depth = Math.max(depth, inner.depth);
  }
  return { size, depth: depth + 1 };
}
