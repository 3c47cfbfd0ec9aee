import { posix } from "node:path";
import { AppError } from "../../../shared/errors.ts";
import { LFS_POINTER } from "../../build/checks/files-outside-git.ts";
import type { CopiedFiles } from "../../build/content/locked-git.ts";
import { combineErrors, ErrorList } from "../../build/error-list.ts";
import type { CommitTree, TreeEntry } from "./commit-tree.ts";

const MAX_ENTRIES = 20_000;
const MAX_MIB = 256;
/** These files would change what Git commits in the fleet repository, or are ignored there. */
const LEFT_OUT = /(?:^|\/)\.(?:gitignore|gitattributes|gitmodules|DS_Store)$/i;

/** `path` is relative to the folder that is added. */
export type Filter = (path: string, isFolder: boolean) => boolean;

/** Collects the files of a commit that a build needs, and the reasons why some cannot be copied. */
export class Selection {
  readonly tree: CommitTree;
  readonly errors: ErrorList = new ErrorList();
  readonly #origin: string;
  readonly #files = new Map<string, TreeEntry>();
  #count = 0;
  #bytes = 0;

  constructor(tree: CommitTree, origin: string) {
    this.tree = tree;
    this.#origin = origin;
  }

  where(path: string): string {
    return `${this.#origin}/${path}`;
  }

  refuse(path: string, message: string, fix: string): void {
    this.errors.add([new AppError("unsupported", message, { where: this.where(path), fix })]);
  }

  /** Adds a file, or the wanted files of a folder, as `to`. A link is replaced by its target. */
  add(from: string, isWanted: Filter = () => true, to: string = from): void {
    const visit = (below: string, parents: readonly TreeEntry[]): void => {
      const [path, target] = [posix.join(from, below), posix.join(to, below)];
      const entry = this.tree.find(path);
      if (entry === undefined || LEFT_OUT.test(target) || this.#files.has(target)) return;
      if (below !== "." && !isWanted(below, entry.kind === "folder" || entry.kind === "submodule")) return;
      this.#requireRoom(entry);
      if (entry.kind === "file") this.#files.set(target, entry);
      else if (entry.kind === "submodule") {
        const fix = "name the submodule's own repository in bundle.yaml, or commit its files";
        this.refuse(entry.path, "this folder is a Git submodule, so the commit does not have its files", fix);
      } else if (entry.kind === "link" || parents.includes(entry)) {
        const message = "this symbolic link leads out of the repository, to a missing file, or in a circle";
        this.refuse(path, message, "commit the file itself");
      } else for (const name of this.tree.namesIn(entry)) visit(posix.join(below, name), [...parents, entry]);
    };
    visit(".", []);
  }

  /** Returns the files so far, or throws all errors. */
  async read(): Promise<CopiedFiles> {
    const files = await this.tree.read(this.#files);
    for (const [path, bytes] of files) {
      if (!LFS_POINTER.test(bytes.toString("latin1", 0, 1024))) continue;
      const fix = "take the file out of LFS in that repository; if a chart does not need it, list it in .helmignore";
      this.refuse(path, "the file is in Git LFS, so the commit has only a pointer to it", fix);
    }
    if (this.errors.sorted().length > 0) throw combineErrors(this.errors.sorted());
    return files;
  }

  #requireRoom({ size }: TreeEntry): void {
    this.#count += 1;
    this.#bytes += size;
    if (this.#count <= MAX_ENTRIES && this.#bytes <= MAX_MIB * 2 ** 20) return;
    throw new AppError("too-large", `the copy would have more than ${MAX_ENTRIES} files or ${MAX_MIB} MiB`, {
      fix: "set `path` to a folder that has only what is deployed",
    });
  }
}
