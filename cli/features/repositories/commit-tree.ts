import { posix } from "node:path";

export interface TreeEntry {
  /** A `link` is a symbolic link that leads to nothing in the commit. */
  kind: "file" | "folder" | "submodule" | "link";
  /** This path from the top of the repository leads through no symbolic link. */
  path: string;
  oid: string;
  size: number;
}

type ReadBlobs = (ids: readonly string[]) => Promise<(Buffer | null)[]>;

const KINDS: Readonly<Record<string, TreeEntry["kind"]>> = { "040": "folder", "120": "link", "160": "submodule" };
const TOP: TreeEntry = { kind: "folder", path: ".", oid: "", size: 0 };
/** Linux follows as many links in one path. */
const MAX_LINKS = 40;
/** Git refuses to check such paths out, because they could lead out of the work tree. */
const UNSAFE_PATH = /(?:^|[/\\])(?:\.{0,2}|\.git|git~1)(?:[/\\]|$)/i;

/** Gives access to a commit without a checkout, so that no filter runs and no link is created. */
export class CommitTree {
  readonly #entries: ReadonlyMap<string, TreeEntry>;
  readonly #children: ReadonlyMap<string, TreeEntry[]>;
  readonly #targets = new Map<TreeEntry, string>();
  readonly #readBlobs: ReadBlobs;

  /** `listing` is the output of `git ls-tree -r -t -z --long`. */
  static async open(listing: string, readBlobs: ReadBlobs): Promise<CommitTree> {
    const entries = listing.split("\0").flatMap((line): TreeEntry[] => {
      const [, mode = "", oid = "", size, path = ""] = /^(\d{3})\d+ \w+ (\w+) +(\S+)\t(.+)$/s.exec(line) ?? [];
      return UNSAFE_PATH.test(path) ? [] : [{ kind: KINDS[mode] ?? "file", path, oid, size: Number(size) || 0 }];
    });
    const tree = new CommitTree(entries, readBlobs);
    const links = entries.filter(({ kind }) => kind === "link");
    for (const [link, bytes] of await tree.read(new Map(links.map((each) => [each, each]))))
      tree.#targets.set(link, bytes.toString());
    return tree;
  }

  /** Presents files that are already on this machine as a tree. Their sizes count as 0. */
  static ofFiles(paths: readonly string[], read: (path: string) => Buffer): CommitTree {
    const kinds = new Map<string, TreeEntry["kind"]>(paths.map((path) => [path, "file"]));
    // The loop also visits the folders that it adds, and so reaches their parents.
    for (const path of kinds.keys()) if (path.includes("/")) kinds.set(posix.dirname(path), "folder");
    const entries = [...kinds].map(([path, kind]): TreeEntry => ({ kind, path, oid: path, size: 0 }));
    return new CommitTree(entries, async (ids) => ids.map(read));
  }

  private constructor(entries: readonly TreeEntry[], readBlobs: ReadBlobs) {
    this.#entries = new Map([TOP, ...entries].map((entry) => [entry.path, entry]));
    this.#children = Map.groupBy(entries, ({ path }) => posix.dirname(path));
    this.#readBlobs = readBlobs;
  }

  /** Follows symbolic links. A path into a submodule or a broken link gives that entry. */
  find(path: string): TreeEntry | undefined {
    let links = 0;
    const walk = (start: TreeEntry, rest: string): TreeEntry | undefined => {
      let entry: TreeEntry | undefined = start;
      for (const name of rest.split("/")) {
        if (entry?.kind !== "folder") return entry?.kind === "file" ? undefined : entry;
        const next = this.#entries.get(posix.join(entry.path, name));
        const target = next && this.#targets.get(next);
        const follows = target !== undefined && !target.startsWith("/") && ++links <= MAX_LINKS;
        entry = follows ? (walk(entry, target) ?? next) : next;
      }
      return entry;
    };
    return walk(TOP, path);
  }

  namesIn(folder: TreeEntry): string[] {
    return (this.#children.get(folder.path) ?? []).map(({ path }) => posix.basename(path));
  }

  async read<Key>(files: ReadonlyMap<Key, TreeEntry>): Promise<Map<Key, Buffer>> {
    const blobs = await this.#readBlobs([...files.values()].map(({ oid }) => oid));
    return new Map([...files.keys()].map((key, index) => [key, blobs[index] ?? Buffer.alloc(0)]));
  }

  /** Returns an empty text if there is no such file. */
  async text(path: string): Promise<string> {
    const entry = this.find(path);
    return entry?.kind === "file" ? String((await this.#readBlobs([entry.oid]))[0]) : "";
  }
}
