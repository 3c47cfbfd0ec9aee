import { mkdtemp } from "node:fs/promises";
import { join } from "node:path";
import maxSatisfying from "semver/ranges/max-satisfying.js";
import validRange from "semver/ranges/valid.js";
import { AppError } from "../../../../shared/errors.ts";
import { shellLine } from "../../../../shared/shell-line.ts";
import { withDetails } from "../../../error-details.ts";
import { repositoryName } from "../../../git/repository.ts";
import { gitText, gitTextOrNull, withoutCredentials } from "../../../git/run-git.ts";
import { dnsName, formatPlace, type Place, takeName } from "../application.ts";
import { cached } from "../cached.ts";
import { finding, gap } from "../findings.ts";
import { isWithin, type OldFiles, OTHER_REPOSITORIES, pathOf } from "./files.ts";

export interface GitReference {
  url: string;
  /** This is a branch, a tag, a commit or a semver range. */
  revision: string | undefined;
  path: string;
}

/** Finds the files of the Git repositories that Flux or Argo CD reads. */
export class GitSources {
  readonly #files: OldFiles;
  readonly #checkout: string;
  readonly #folders = new Map<string, Promise<string>>();
  readonly #answers = new Map<string, Promise<string | null>>();
  /** Holds the top folders of the other branches of the checkout's own repository. */
  readonly #branches = new Set<string>();
  readonly #names = new Set<string>();
  /** This is the name by which the manifests refer to the checkout's own repository. */
  #own: string | undefined;

  constructor(files: OldFiles, checkout: string, origin: string | null) {
    this.#files = files;
    this.#checkout = checkout;
    const path = /\/(.+)/.exec(nameOf(origin ?? ""))?.[1];
    const escaped = path?.replaceAll(/\W/g, String.raw`\$&`);
    const pattern = new RegExp(String.raw`url"?: *["']?(\S+[/:]${escaped})(?:\.git)?/?(?![\w./-])`, "i");
    const [file] = path === undefined ? [] : files.search(pattern);
    this.#own = file && nameOf(pattern.exec(String(files.bytes(file)))?.[1] ?? "");
  }

  /**
   * The checkout may come from a fork or a mirror. If no manifest names its origin, it stands for
   * the address with the most paths that exist in it.
   */
  recognize(references: readonly GitReference[]): void {
    const present = references.filter(({ path }) => this.#files.below(pathOf(path)).length > 0);
    const byName = Map.groupBy(present, ({ url }) => nameOf(url));
    this.#own ??= [...byName].toSorted(([, a], [, b]) => b.length - a.length)[0]?.[0];
  }

  isOwn(url: string): boolean {
    return nameOf(url) === this.#own;
  }

  /** Returns the top folder of the repository at this revision, which is `.` for the checkout. */
  async topOf(reference: GitReference, place: Place, notes: AppError[]): Promise<string> {
    this.recognize([reference]);
    const revision = reference.revision?.replace(/^refs\/heads\//, "") || "HEAD";
    const isOwn = this.isOwn(reference.url);
    if (isOwn && ["main", "master"].includes(revision)) {
      await this.requireRevision(revision, place, notes);
      return ".";
    }
    const key = `${nameOf(reference.url)} at ${revision}`;
    const found = this.#folders.get(key) ?? (isOwn ? this.#local(revision) : this.#fetch(reference.url, revision));
    this.#folders.set(key, found);
    const folder = await found.catch((error: unknown) => {
      const fix = `check that \`git ls-remote ${shellLine(withoutCredentials(reference.url))}\` works, and has ${revision}`;
      throw withDetails(error, { where: formatPlace(place), fix });
    });
    const fix = "to follow that repository, name it in bundle.yaml, as docs/bundles/repositories.md shows";
    if (this.inCheckout(folder) !== ".") notes.push(finding(place, `the bundle has a copy of files from ${key}`, fix));
    return folder;
  }

  /** Returns the top folder of a revision that the checkout has, unless that is checked out. */
  async otherBranch(revision: string): Promise<string | null> {
    const { branch, commit, isCheckedOut } = await this.#resolve(revision.replace(/^refs\/heads\//, "") || "HEAD");
    if (isCheckedOut || !branch || commit === null) return null;
    return this.#copyOf(revision.replace(/^refs\/heads\//, ""), commit);
  }

  /** Returns the path that a file of another branch has in the checkout. Other paths stay. */
  inCheckout(path: string): string {
    const [first, second, ...rest] = path.split("/");
    return this.#branches.has(`${first}/${second}`) ? pathOf(...rest) : path;
  }

  /** The clusters of a tag or a commit do not follow later changes, so they share no base. */
  #copyOf(revision: string, commit: string): Promise<string> {
    return cached(this.#folders, `${revision} ${commit}`, async () => {
      const top = await this.#fetch(this.#checkout, commit);
      const branches = ["refs/heads", "refs/remotes/origin"].map((folder) => `${folder}/${revision}`);
      if (await gitTextOrNull(this.#checkout, ["for-each-ref", ...branches])) this.#branches.add(top);
      return top;
    });
  }

  /** Throws if the checkout is on another branch than the one that the clusters follow. */
  async requireRevision(given: string, place: Place, notes: AppError[]): Promise<void> {
    const revision = given.replace(/^refs\/heads\//, "") || "HEAD";
    const { branch, commit, isCheckedOut } = await this.#resolve(revision);
    if (isCheckedOut) return;
    const message = `the clusters follow ${revision}, but the checkout is on ${branch || "another commit"}`;
    if (branch && commit !== null) throw finding(place, message, `run \`git checkout ${shellLine(revision)}\` there`);
    notes.push(gap(`the revision ${revision}`, place, message, "check that the checkout has what the clusters run"));
  }

  async #resolve(revision: string): Promise<{ branch: string | null; commit: string | null; isCheckedOut: boolean }> {
    const git = (...args: string[]): Promise<string | null> =>
      cached(this.#answers, args.join(" "), () => gitTextOrNull(this.#checkout, args));
    const branch = revision === "HEAD" ? null : await git("branch", "--show-current");
    if (branch === null || branch === revision) return { branch, commit: null, isCheckedOut: true };
    const commitOf = (name: string) => git("rev-parse", "--verify", "--quiet", "--end-of-options", `${name}^{commit}`);
    const commit = (await commitOf(`origin/${revision}`)) ?? (await commitOf(revision));
    return { branch, commit, isCheckedOut: commit !== null && commit === (await commitOf("HEAD")) };
  }

  async #local(revision: string): Promise<string> {
    const { commit, isCheckedOut } = await this.#resolve(revision);
    return isCheckedOut ? "." : this.#copyOf(revision, commit ?? revision);
  }

  async #fetch(url: string, revision: string): Promise<string> {
    const clone = await mkdtemp(join(this.#files.home, "clone-"));
    const git = (...args: string[]): Promise<string> => gitText(clone, args, { failure: "unreachable" });
    await git("init", "--quiet");
    const tags = validRange(revision) === null ? "" : await git("ls-remote", "--tags", "--refs", "--", url);
    const names: string[] = tags.match(/(?<=refs\/tags\/)\S+/g) ?? [];
    const wanted = names.includes(revision) ? revision : (maxSatisfying(names, revision) ?? revision);
    await git("fetch", "--quiet", "--depth=1", "--", url, wanted);
    await git("-c", "core.autocrlf=false", "checkout", "--quiet", "FETCH_HEAD");
    const folder = pathOf(
      OTHER_REPOSITORIES,
      takeName(dnsName(`${nameOf(url).split("/").at(-1)}-${wanted}`), this.#names),
    );
    await this.#files.copy(clone, folder);
    return folder;
  }
}

function nameOf(url: string): string {
  return repositoryName(url).toLowerCase();
}

export function requireFolder(files: OldFiles, folder: string, place: Place, notes: AppError[]): string {
  for (const path of files.unread.filter((each) => isWithin(each, folder))) {
    const message = `${path} is left out, because it is a submodule, or a link that leads out of the checkout`;
    notes.push(gap(path, place, message, "if it has manifests, copy them into the checkout"));
  }
  if (files.below(folder).length > 0) return folder;
  const fix = "correct the path, or remove this object from the checkout";
  throw new AppError("not-found", `the repository has no folder ${folder}`, { where: formatPlace(place), fix });
}
