/** This file defines how bundle.yaml names a folder in another Git repository. */
import { posix } from "node:path";
import validRange from "semver/ranges/valid.js";
import * as z from "zod/mini";
import { textPattern } from "../../../shared/contract/documents/schema-types.ts";

/** This folder is relative to bundle.yaml. It has the files that were copied from repositories. */
export const LOCKED_GIT = "locked-git";

const REF_KINDS = ["tag", "branch", "semver", "commit"] as const;

const ADDRESSES = [
  /https:\/\/[^\s/@?#]+\//,
  /http:\/\/(?:localhost|127\.0\.0\.1|\[::1\])(?::\d+)?\//,
  /ssh:\/\/(?:\w[\w.-]*@)?[\w[][^\s/@]*\//,
  /(?:\w[\w.-]*@)?\w[\w.-]*:(?!:|-|\/\/|[^/]*@)/,
  /file:\/\/\//,
];

const refName = textPattern("must be a name in Git, such as v1.4.2 or main", /^[^\s~^:?*[\\]+$/);
export const commitId = textPattern("must be the full id of a commit", /^[0-9a-f]{40}(?:[0-9a-f]{24})?$/);

export const gitFolder = z
  .strictObject({
    git: textPattern(
      "must be an HTTPS or SSH address without a password or token, and for HTTPS without a user: Git uses its own logins",
      new RegExp(`^(?:${ADDRESSES.map(({ source }) => source).join("|")})[^\\s?#]+$`),
    ),
    tag: z.optional(refName),
    branch: z.optional(refName),
    semver: z.optional(
      z.string().check(z.refine((text) => text !== "" && validRange(text) !== null, "must be a range such as 1.x")),
    ),
    commit: z.optional(commitId),
    path: z.optional(
      textPattern("must be a folder inside the repository, such as deploy", /^(?!\/|(?:.*\/)?\.\.(?:\/|$)).+$/),
    ),
  })
  .check(
    z.refine(
      (keys) => REF_KINDS.filter((kind) => keys[kind] !== undefined).length === 1,
      "must have exactly one of tag, branch, semver and commit",
    ),
  );

export type GitFolder = z.infer<typeof gitFolder>;

export interface GitSource {
  by: "manifests" | "kustomize" | "helm";
  /** This is the key in lock.yaml, and the name of the copy in `LOCKED_GIT`. */
  name: string;
  url: string;
  ref: { kind: (typeof REF_KINDS)[number]; value: string };
  /** The path is relative to the top of the other repository, which is `.`. */
  path: string;
  /** This is the JSON pointer to the source in bundle.yaml. */
  pointer: string;
}

export function gitSource(keys: GitFolder, place: Pick<GitSource, "by" | "name" | "pointer">): GitSource {
  const kind = REF_KINDS.find((each) => keys[each] !== undefined) ?? "tag";
  return { ...place, url: keys.git, ref: { kind, value: keys[kind] ?? "" }, path: posix.join(keys.path ?? "", ".") };
}

/** Returns the folder that a build reads, relative to bundle.yaml. */
export function copiedFolder({ name, path }: GitSource): string {
  return posix.join(LOCKED_GIT, name, path);
}

export function formatGitRef({ ref }: GitSource): string {
  return `${ref.kind} ${ref.value}`;
}
