import { shortenDigest } from "../../shared/documents/schema-types.ts";
import { ownValue } from "../../shared/own-value.ts";
import type { Target } from "../common/waves/plan.ts";
import { commitsOf, versionKey } from "../fleet/commits.ts";
import type { FleetMember } from "../fleet/site.ts";
import type { AnyRun } from "./archived-run.ts";
import { itemOf } from "./sites/evidence.ts";

const RECENT_TARGETS = 20;

/**
 * Other targets of the bundle, to which a new run may send its sites back: the recent ones, and all
 * that a site runs, has committed or is assigned. The run stores them with each of its steps.
 */
export function earlierTargets(
  current: Target,
  runs: readonly AnyRun[],
  published: readonly Target[],
  members: Iterable<FleetMember>,
): Target[] {
  const { bundle } = current;
  const targets = runs.map(({ target }) => target).filter((target) => target.bundle === bundle);
  const wanted = new Map<string, { digest: string; values: string }>();
  const want = (version: { digest: string; values: string } | undefined) => {
    if (version !== undefined) wanted.set(versionKey(version), version);
  };
  for (const target of targets.slice(-RECENT_TARGETS)) want(target);
  for (const { site, assigned } of members) {
    for (const version of [itemOf(site, bundle), ownValue(assigned, bundle), ...commitsOf(site, bundle)]) want(version);
  }
  wanted.delete(versionKey(current));
  const assignedBefore = targets.filter((target) => wanted.delete(versionKey(target)));
  // A version from a stick keeps the values that the site had.
  const adopted = [...wanted.values()].flatMap(({ digest, values }) => {
    const content = published.find((version) => shortenDigest(version.digest) === shortenDigest(digest));
    const given = values === "" ? {} : [current, ...targets].find((target) => target.values === values)?.given;
    return content === undefined || given === undefined ? [] : [{ ...content, given, values }];
  });
  // Hubs before 0.4.0 stored targets without `noReturn`.
  const isIrreversible = ({ digest }: Target) => published.some((each) => each.digest === digest && each.noReturn);
  return [...assignedBefore, ...adopted].map((target) =>
    isIrreversible(target) ? { ...target, noReturn: true } : target,
  );
}
