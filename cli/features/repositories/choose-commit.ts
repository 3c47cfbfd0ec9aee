import maxSatisfying from "semver/ranges/max-satisfying.js";
import { AppError } from "../../../shared/errors.ts";
import { listFirst } from "../../../shared/list-first.ts";
import type { GitSource } from "../../build/content/git-source.ts";

/** Maps full names, such as `refs/tags/v1.4.2`, to commits. */
export type RemoteRefs = ReadonlyMap<string, string>;

export interface ChosenCommit {
  tag?: string | undefined;
  commit: string;
}

const NATURAL = new Intl.Collator("en", { numeric: true });

/** Returns the commit of a branch, a tag, or the highest tag in a range. Throws `not-found`. */
export function chooseCommit(refs: RemoteRefs, { url, ref: { kind, value } }: GitSource): ChosenCommit {
  const isBranch = kind === "branch";
  const prefix = isBranch ? "refs/heads/" : "refs/tags/";
  // The order of the server's list must not decide between `1.2.0` and `v1.2.0`.
  const names = [...refs.keys()]
    .flatMap((ref) => (ref.startsWith(prefix) ? [ref.slice(prefix.length)] : []))
    .toSorted((a, b) => NATURAL.compare(b, a));
  const name = (kind === "semver" ? maxSatisfying(names, value) : value) ?? "";
  const commit = refs.get(prefix + name);
  if (commit !== undefined) return isBranch ? { commit } : { tag: name, commit };
  const other = isBranch ? "tag" : "branch";
  const fix = refs.has(`refs/${isBranch ? "tags" : "heads"}/${value}`)
    ? `${value} is a ${other}, so write \`${other}: ${value}\` in bundle.yaml`
    : `its ${isBranch ? "branches" : "tags"} are: ${listFirst(names, 5) || "none"}`;
  throw new AppError("not-found", `${url} has no ${kind === "semver" ? "tag in the range" : kind} ${value}`, { fix });
}
