import type { AuthoredCommit } from "../../../shared/contract/api/commits.ts";
import { compareVersionOrder } from "../../../shared/contract/documents/schema-types.ts";
import { listFirst } from "../../../shared/list-first.ts";
import type { MainCommit } from "../../repository/repository-state.ts";
import type { AnyRun } from "../../rollout/model/archived-run.ts";
import type { Snapshot } from "../snapshot.ts";

const NAMED_IMAGES = 2;

type Facts = Pick<Snapshot, "bundles" | "runs" | "archive" | "mainCommits">;

/**
 * Returns the newest commit with which a person has changed the bundle for this version. `skerry`
 * builds from a commit of its own, and names that person's commit when it changes the rollout file.
 */
export function authoredCommitOf(
  { bundles, runs, archive, mainCommits }: Facts,
  bundle: string,
  version: string,
): AuthoredCommit | undefined {
  const published = bundles.get(bundle)?.get(version);
  if (published?.kind !== "accepted") return undefined;
  const indexOf = (id: string): number => mainCommits.findIndex((commit) => commit.id === id);
  const source = indexOf(published.publication.source.commit);
  if (source === -1) return undefined;
  const isOfVersion = ({ target }: AnyRun): boolean => target.digest === published.digest;
  const causes = [...archive.filter(isOfVersion), ...runs.map(({ run }) => run).filter(isOfVersion)]
    .flatMap(({ commit, rollout }) => causesIn(mainCommits[indexOf(commit)], rollout))
    .map(indexOf)
    // A newer commit has only brought the version back.
    .filter((index) => index >= source)
    // The commit that takes a reverted change out of `main` does not say what this version brings.
    .filter((index) => !mainCommits[index]?.version?.startsWith('Revert "'));
  return authored(mainCommits[causes.length === 0 ? source : Math.min(...causes)] as MainCommit);
}

/**
 * Says what a version brings, such as `Print the VAT (till:1.5.0)`, because its number means little
 * to a developer. It names the images that the version before it from the same folder lacks.
 */
export function changeOf(facts: Facts, bundle: string, version: string): string | undefined {
  const versions = [...(facts.bundles.get(bundle)?.values() ?? [])].filter((each) => each.kind === "accepted");
  const own = facts.bundles.get(bundle)?.get(version);
  if (own?.kind !== "accepted") return undefined;
  const earlier = versions
    .filter(({ pair }) => compareVersionOrder(pair, own.pair) < 0)
    .toSorted((a, b) => compareVersionOrder(a.pair, b.pair));
  const before =
    earlier.findLast(({ publication }) => publication.source.path === own.publication.source.path) ?? earlier.at(-1);
  const all = own.images ?? [];
  const changed = all.filter((image) => before?.images?.includes(image) !== true);
  // The only image of a bundle is what its developers call the version.
  const tags = (all.length === 1 ? all : changed).map((image) => image.replace(/@.*/, "").replace(/.*\//, ""));
  const images = tags.length === 0 ? undefined : listFirst(tags, NAMED_IMAGES);
  const subject = authoredCommitOf(facts, bundle, version)?.subject || undefined;
  if (subject === undefined || images === undefined) return subject ?? images;
  return `${subject} (${images})`;
}

export function causesIn(commit: MainCommit | undefined, rollout: string): string[] {
  return commit?.links?.causes.flatMap(([name, cause]) => (name === rollout ? cause : [])) ?? [];
}

export function authored({ id, version = "", author, links }: MainCommit): AuthoredCommit {
  return { id, subject: links?.title ?? version, author: author?.name ?? "an unknown author" };
}
