/**
 * A hotfix has a lower number than the version that was in its waves. The rollout file lists that
 * version under `keep`, because its Jobs may have migrated data that the hotfix cannot read.
 */

import { keptVersions } from "../../../shared/contract/documents/rollout.ts";
import { compareVersionOrder } from "../../../shared/contract/documents/schema-types.ts";
import type { Run } from "../model/run.ts";
import { type BundleFacts, contentOf } from "./bundle-facts.ts";
import { hasBegun, type SiteState } from "./evidence.ts";

type WithSpec = Pick<Run, "spec">;

/** Returns the name of the version with this digest, if the run's sites keep that version. */
export function keptVersion({ spec }: WithSpec, digest: string | undefined, facts: BundleFacts): string | undefined {
  if (spec.keep === undefined || digest === undefined) return undefined;
  const version = contentOf(digest, facts.hub)?.version;
  return keptVersions(spec).find((each) => each === version);
}

/** Returns true until the site has confirmed that it has not begun a kept version meanwhile. */
export function mayRunKeptVersion(run: Run, { member, item, sent }: SiteState, facts: BundleFacts): boolean {
  if (sent === undefined || sent.run === run.id || keptVersions(run.spec).length === 0) return false;
  if (sent.ended === undefined) return keptVersion(run, sent.digest, facts) !== undefined && !hasBegun(item, sent);
  return compareVersionOrder(member.site.report?.body.assignment ?? [1, 0], sent.ended) < 0;
}

/** Returns the run that has waited for the hotfix of `last`, if the new run takes its place. */
export function interruptedRun(last: Run, next: WithSpec, { runs }: BundleFacts): Run | undefined {
  const kept = keptVersions(last.spec);
  if (kept.length === 0 || keptVersions(next.spec).length > 0) return undefined;
  const own = [...runs.values()].map(({ run }) => run).filter(({ rollout }) => rollout === last.rollout);
  return own.findLast(({ target }) => kept.includes(target.version));
}
