import { cpSync, existsSync, mkdirSync, readFileSync, realpathSync, statSync, writeFileSync } from "node:fs";
import { join, posix, sep } from "node:path";
import { sha256Hex } from "../../../../shared/crypto/sha256.ts";
import { AppError } from "../../../../shared/errors.ts";
import { decodeText } from "../../../../shared/files/decode-text.ts";
import { MANIFEST_MAX_BYTES, requireFileSize } from "../../../../shared/files/file-size.ts";
import { isJsonObject, type KubeObject, objectAt, objectsAt } from "../../../../shared/kubernetes/kube-object.ts";
import { readYamlAsKubectl } from "../../../../shared/yaml/yaml-documents.ts";
import type { YamlDocument } from "../../../../shared/yaml/yaml-reader.ts";
import { KUSTOMIZATION_NAMES } from "../../../build/content/kustomize-inputs.ts";
import { MANIFEST } from "../../../build/content/read-content.ts";
import { splitDocuments } from "../../../build/content/tool-output.ts";
import { runGit } from "../../../git/run-git.ts";
import { relativePath } from "../../../relative-path.ts";
import { formatPlace, type OldObject, type Place } from "../application.ts";
import { cached } from "../cached.ts";

/** Other repositories that the old one refers to are copied into this folder. */
export const OTHER_REPOSITORIES = ".repositories";

/**
 * Holds a temporary copy of the old repository, which the import may change. Files that Git ignores
 * are left out, because they may be decrypted secrets.
 */
export class OldFiles {
  /** Tools run in this temporary folder. */
  readonly home: string;
  readonly top: string;
  /** Lists the submodules, and the symbolic links that were not followed. */
  readonly unread: string[] = [];
  /** Maps each path to the file that it was copied from. */
  readonly #originals = new Map<string, string>();
  /** Holds the sizes of the files that are too large. Only an application that needs one fails. */
  readonly #oversized = new Map<string, number>();
  readonly #documents = new Map<string, YamlDocument[]>();
  readonly #byContent = new Map<string, YamlDocument[]>();
  readonly #below = new Map<string, string[]>();
  readonly #searches = new Map<string, string[]>();
  readonly #lists = new Map<string, Promise<Set<string>>>();

  constructor(home: string) {
    this.home = home;
    this.top = join(home, "old");
  }

  /**
   * A symbolic link is followed only inside `folder`, so that no private file gets into a bundle.
   */
  async copy(folder: string, to: string): Promise<void> {
    const listed = existsSync(join(folder, ".git"))
      ? (await runGit(folder, ["ls-files", "-z", "--cached", "--others", "--exclude-standard"])).toString().split("\0")
      : await this.list(folder, ["--exclude-per-directory=.gitignore"]);
    const top = realpathSync(folder);
    const add = (name: string, as: string, depth: number): void => {
      const file = existsSync(join(folder, name)) ? realpathSync(join(folder, name)) : "";
      const target = relativePath(top, file);
      if (!file.startsWith(`${top}${sep}`) || (statSync(file).isDirectory() && target === pathOf(name))) {
        if (file !== "") this.unread.push(pathOf(as));
        return;
      }
      if (statSync(file).isFile()) {
        this.#copyFile(file, as);
        this.#originals.set(as, file);
        for (const path of withParents(as)) cached(this.#below, path, () => []).push(as);
        return;
      }
      for (const below of depth < 2 ? listed.filter((each) => each.startsWith(`${target}/`)) : []) {
        add(below, as + below.slice(target.length), depth + 1);
      }
    };
    for (const name of listed.filter(Boolean).toSorted()) add(name, posix.join(to, name), 0);
  }

  /** In place of a file that is too large, the copy has a short text that is not valid YAML. */
  #copyFile(file: string, as: string): void {
    const { size } = statSync(file);
    if (size <= MANIFEST_MAX_BYTES) return cpSync(file, join(this.top, as));
    this.#oversized.set(as, size);
    mkdirSync(join(this.top, posix.dirname(as)), { recursive: true });
    writeFileSync(join(this.top, as), "@too-large");
  }

  /** Lists the files in any folder. The arguments are the exclusions of `git ls-files`. */
  async list(folder: string, exclusions: readonly string[]): Promise<string[]> {
    const env = { GIT_DIR: join(this.home, "empty.git"), GIT_WORK_TREE: folder };
    if (!existsSync(env.GIT_DIR)) await runGit(this.home, ["init", "--quiet", "--bare", env.GIT_DIR]);
    return (await runGit(folder, ["ls-files", "-z", "--others", ...exclusions], { env })).toString().split("\0");
  }

  /** Returns the files of a repository in the copy that these exclusions leave. */
  visible(top: string, exclusions: readonly string[]): Promise<ReadonlySet<string>> {
    const list = async () =>
      new Set((await this.list(join(this.top, top), exclusions)).map((file) => pathOf(top, file)));
    return cached(this.#lists, JSON.stringify([top, exclusions]), list);
  }

  has(file: string): boolean {
    return this.#originals.has(file);
  }

  isReadable(file: string): boolean {
    return this.has(file) && !this.#oversized.has(file);
  }

  below(folder: string): string[] {
    return this.#below.get(folder) ?? [];
  }

  /** Returns the path of the file outside the copy, which the import never changes. */
  original(file: string, from: Place = { file, line: 1 }): string {
    const found = this.#originals.get(file);
    if (found !== undefined) return found;
    const fix = "correct the path, or add the file";
    throw new AppError("not-found", `the checkout has no file ${file}`, { where: formatPlace(from), fix });
  }

  bytes(file: string, from?: Place): Buffer {
    requireFileSize(this.#oversized.get(file) ?? 0, file);
    return readFileSync(this.original(file, from));
  }

  documents(file: string, from?: Place): YamlDocument[] {
    return cached(this.#documents, file, () => this.#parse(decodeText(this.bytes(file, from), file), file));
  }

  /** Returns the objects in a tool's output. Callers share them, and must not change them. */
  printed(output: string, where: string): KubeObject[] {
    return splitDocuments(output).flatMap((text) => this.#parse(text, where).flatMap(({ value }) => objectsIn(value)));
  }

  /** Returns the documents of a patch, or none if only kustomize can read it. */
  values(text: string): unknown[] {
    return attemptParse(() => this.#parse(text, "a patch")).map(({ value }) => value);
  }

  /** Each cluster has its own copy of large files, such as Flux's CRDs. */
  #parse(text: string, where: string): YamlDocument[] {
    return cached(this.#byContent, sha256Hex(text), () => readYamlAsKubectl(text, where).documents);
  }

  /** A repository also has templates and other files that are not valid YAML. */
  documentsOrNone(file: string): YamlDocument[] {
    return attemptParse(() => this.documents(file));
  }

  objects(file: string, documents = this.documentsOrNone(file)): OldObject[] {
    return documents.flatMap(({ value, lineOf }) =>
      objectsIn(value).map((object) => ({ object, file, line: lineOf("") })),
    );
  }

  /** Returns the YAML and JSON files of the old repository that match. */
  search(pattern: RegExp): string[] {
    return cached(this.#searches, String(pattern), () =>
      this.below(".").filter(
        (file) => MANIFEST.test(file) && this.isReadable(file) && pattern.test(String(this.bytes(file))),
      ),
    );
  }

  /** Returns the first line at or after `place` that has the text, or else `place`. */
  lineWith({ file, line }: Place, text: string): Place {
    const lines = this.isReadable(file) ? String(this.bytes(file)).split("\n") : [];
    const index = lines.findIndex((each, at) => at >= line - 1 && each.includes(text) && !/^\s*#/.test(each));
    return { file, line: index === -1 ? line : index + 1 };
  }

  kustomizationIn(folder: string): string | undefined {
    return KUSTOMIZATION_NAMES.map((name) => posix.join(folder, name)).find((file) => this.has(file));
  }
}

function attemptParse(parse: () => YamlDocument[]): YamlDocument[] {
  try {
    return parse();
  } catch (error) {
    if (error instanceof AppError) return [];
    throw error;
  }
}

export function isWithin(path: string, folder: string): boolean {
  return folder === "." ? !isWithin(path, OTHER_REPOSITORIES) : `${path}/`.startsWith(`${folder}/`);
}

/** Returns a path, and then each folder that it is within. */
export function withParents(path: string): string[] {
  return [".", "/", OTHER_REPOSITORIES].includes(path) ? [path] : [path, ...withParents(posix.dirname(path))];
}

/** Joins the parts of a path, and leaves no `/` at its end. */
export function pathOf(...parts: string[]): string {
  return posix.join(".", ...parts, ".");
}

/** A hook of Argo CD may have only `generateName`, whereas a bundle needs a fixed name. */
export function objectsIn(value: unknown): KubeObject[] {
  if (!isJsonObject(value) || typeof value["kind"] !== "string" || typeof value["apiVersion"] !== "string") return [];
  if (value["kind"].endsWith("List") && "items" in value) return objectsAt(value, "items").flatMap(objectsIn);
  const { generateName, ...metadata } = objectAt(value, "metadata");
  const name = String(metadata["name"] ?? String(generateName ?? "").replace(/-$/, ""));
  return [{ ...value, apiVersion: value["apiVersion"], kind: value["kind"], metadata: { ...metadata, name } }];
}

export function parseObjects(text: string, where: string): KubeObject[] {
  return readYamlAsKubectl(text, where).documents.flatMap(({ value }) => objectsIn(value));
}
