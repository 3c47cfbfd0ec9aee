/**
 * Hubs before 0.7.0 let a deleted rollout file serve for ever, gave its history to no other
 * rollout, and took a removal for a high version. This file applies the present rules to what they
 * stored.
 */

import { ownerOf } from "../rollout/desired/membership.ts";
import { type BundleFacts, bundleFacts, type HubFacts } from "../rollout/facts/bundle-facts.ts";
import { siteState } from "../rollout/facts/evidence.ts";
import type { Run } from "../rollout/model/run.ts";
import { needsDeletedFile, withEndOfRollout } from "../rollout/requests/deleted-files.ts";
import { earlierSuccessors } from "../rollout/requests/succession.ts";

/**
 * Returns the runs of the bundle that change, because they inherit or because their rollout ends.
 */
export function runsAfterDeletions(stored: BundleFacts, hub: HubFacts): Run[] {
  const members = [...hub.members.values()];
  // A run that waits behind the run of a deleted file would begin if it inherited from that run.
  const heirs = earlierSuccessors(stored, members).filter(({ id }) =>
    stored.runs.get(id)?.blockers.every(({ kind }) => kind !== "queued"),
  );
  const runs = [...stored.runs.values()].map(({ run }) => heirs.find(({ id }) => id === run.id) ?? run);
  const facts = bundleFacts(stored.bundle, runs, hub, stored.now);
  const needed = new Set(
    members.flatMap((member) => {
      const site = siteState(member, facts.bundle);
      const owner = ownerOf(site, facts);
      return owner !== undefined && needsDeletedFile(site, owner, facts) ? owner.run.rollout : [];
    }),
  );
  const idle = facts.current.filter(({ rollout }) => rollout.isDeleted && !needed.has(rollout.name));
  return [...heirs, ...idle.map(({ run }) => withEndOfRollout(run, facts.now))];
}
