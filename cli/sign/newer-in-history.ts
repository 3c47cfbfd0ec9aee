/**
 * Anyone who can push can delete a signed document, or bring back an older one whose signatures are
 * still valid. The Git history keeps the newer document, so commands search it before they sign.
 */
import { resolve } from "node:path";
import * as z from "zod/mini";
import { textPattern } from "../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../shared/errors.ts";
import type { SignedDocument } from "../../shared/ports.ts";
import { shellLine } from "../../shared/shell-line.ts";
import type { TrustedRoot } from "../../shared/verify/root.ts";
import {
  changesByCommit,
  commitsOf,
  type DocumentChange,
  documentsAt,
  unverifiedNumber,
  writtenContents,
} from "../git/document-history.ts";
import { gitTextOrNull } from "../git/run-git.ts";
import { readTextOrEmpty, writeWhole } from "./signed-files.ts";

/**
 * Git compares every file with every path that it is given. Above this number of paths, the whole
 * folder is searched instead.
 */
const NAMED_PATHS = 50;

export const CHECKOUT_AND_MAIN: readonly string[] = ["HEAD", "refs/remotes/origin/main"];
export const TRUST_BRANCH = "refs/remotes/origin/trust";

export interface DocumentKind {
  /** This is the path of the document, or the folder of the documents with a trailing slash. */
  prefix: string;
  /**
   * The history of these branches is searched. If two groups have the same document, the result
   * names the first group's commit.
   */
  branches: readonly (readonly string[])[];
  /** Throws an `AppError` unless the document has the signatures that it needs. */
  verify(document: SignedDocument, path: string): unknown;
}

export interface NewerDocument {
  path: string;
  number: number;
  commit: string;
  document: SignedDocument;
}

/**
 * Records that, under this root, the history of `commits` has no signed document above these
 * numbers.
 */
const searchedHistory = z.object({
  root: z.string(),
  commits: z.array(textPattern("must be the id of a commit", /^[0-9a-f]+$/)),
  numbers: z.record(z.string(), z.number()),
});

/**
 * Returns, by path, the newest signed document in the history if its number is higher than the one
 * in `present`. With the scope "all", a path that `present` lacks counts as deleted, and the clone
 * notes how far it has searched so that the next search reads only new commits. The result never
 * depends on that note.
 */
export async function newerInHistory(
  folder: string,
  root: TrustedRoot,
  kind: DocumentKind,
  present: ReadonlyMap<string, number>,
  scope: "all" | "these",
): Promise<Map<string, NewerDocument>> {
  const name = `skerry/searched-${kind.prefix.replace(/\W.*/, "")}.json`;
  const facts = ["rev-parse", "--show-prefix", "--is-shallow-repository", "--git-path", name];
  // The individual signing commands also work in a folder that is not a clone yet, and has no
  // history.
  const [isShallow, file] = (await gitTextOrNull(folder, facts))?.split("\n") ?? [];
  if (file === undefined || (isShallow !== "true" && isShallow !== "false")) return new Map();
  const searched = await readSearched(resolve(folder, file), root);
  const isInScope = (path: string): boolean => scope === "all" || present.has(path);
  const tips = await Promise.all(kind.branches.map((branches) => commitsOf(folder, branches)));
  const lowered = Object.entries(searched.numbers).flatMap(([path, number]) =>
    isInScope(path) && number > (present.get(path) ?? 0) ? path : [],
  );
  const newer = new Map<string, NewerDocument>();
  const search = async (paths: readonly string[] | null, excluded: readonly string[]): Promise<void> => {
    if (paths?.length === 0) return;
    const prefixes = paths === null || paths.length > NAMED_PATHS ? [kind.prefix] : paths;
    const wanted = paths && new Set(paths);
    for (const group of tips) {
      for await (const all of changesByCommit(folder, group, prefixes, excluded)) {
        await addNewer(
          folder,
          kind,
          all.filter(({ path }) => wanted?.has(path) ?? true),
          present,
          newer,
        );
      }
    }
  };
  await search(lowered, []);
  await search(scope === "all" ? null : [...present.keys()], searched.commits);
  const commits = [...new Set(tips.flat())];
  const isNews = lowered.length > 0 || commits.join() !== searched.commits.join();
  // A shallow clone keeps no note, because it may get older commits later.
  if (scope === "all" && isShallow === "false" && isNews) {
    const numbers = Object.fromEntries([...present, ...[...newer].map(([path, { number }]) => [path, number])]);
    // If the note cannot be written, as in a read-only clone, the next search only takes longer.
    await writeWhole(resolve(folder, file), JSON.stringify({ root: root.digest, commits, numbers })).catch(() => null);
  }
  return newer;
}

/** Returns the highest of `present` and the signed numbers of a single document in the history. */
export async function highestNumber(
  folder: string,
  root: TrustedRoot,
  present: number,
  kind: DocumentKind,
): Promise<number> {
  const newer = await newerInHistory(folder, root, kind, new Map([[kind.prefix, present]]), "these");
  return newer.get(kind.prefix)?.number ?? present;
}

async function readSearched(file: string, { digest }: TrustedRoot): Promise<z.infer<typeof searchedHistory>> {
  const searched = await readTextOrEmpty(file)
    .then((text) => searchedHistory.parse(JSON.parse(text)))
    .catch(() => null);
  return searched?.root === digest ? searched : { root: digest, commits: [], numbers: {} };
}

/** Signatures are checked last, so that an untampered history needs no verification. */
async function addNewer(
  folder: string,
  kind: DocumentKind,
  changes: readonly DocumentChange[],
  present: ReadonlyMap<string, number>,
  newer: Map<string, NewerDocument>,
): Promise<void> {
  const highest = (path: string): number => newer.get(path)?.number ?? present.get(path) ?? 0;
  const unverifiedNumbers = new Map<DocumentChange, number>();
  for await (const [change, body] of writtenContents(folder, changes))
    unverifiedNumbers.set(change, unverifiedNumber(body));
  for (const [commit, ofCommit] of Map.groupBy(changes, (change) => change.commit)) {
    const paths = ofCommit.flatMap((change) =>
      (unverifiedNumbers.get(change) ?? Number.POSITIVE_INFINITY) > highest(change.path) ? change.path : [],
    );
    for (const [path, document] of paths.length === 0 ? [] : await documentsAt(folder, commit, paths)) {
      const number = unverifiedNumber(document.body);
      if (number <= highest(path) || !isValid(() => kind.verify(document, path))) continue;
      newer.set(path, { path, number, commit, document });
    }
  }
}

/** Returns false if `verify` throws an `AppError`. */
export function isValid(verify: () => unknown): boolean {
  try {
    verify();
    return true;
  } catch (error) {
    if (error instanceof AppError) return false;
    throw error;
  }
}

/** Tells the user what to do about a document that the checkout lacks. */
export function howToRestore({ path, commit }: NewerDocument): string {
  const files = path.replace(/\.json$/, ".*");
  const restore = `git checkout ${commit.slice(0, 12)} -- ${shellLine(files)}`;
  return `run \`git pull\`. If the error stays, see who changed the file with \`git log -- ${shellLine(path)}\`. Revert that commit, or run \`${restore}\` and commit. Then run \`skerry publish\``;
}
