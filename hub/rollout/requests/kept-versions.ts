import type { RevertView } from "../../../shared/contract/api/fleet.ts";
import { versionKey } from "../../fleet/commits.ts";
import type { FleetMember } from "../../fleet/site.ts";
import { type BundleFacts, targetOf } from "../facts/bundle-facts.ts";
import { siteState } from "../facts/evidence.ts";
import type { AnyRun } from "../model/archived-run.ts";
import { isAboutRecords, isRollbackRun } from "../model/purpose.ts";
import type { Run } from "../model/run.ts";
import { completedBefore } from "./revert-target.ts";

/**
 * Says what the sites of a run have now. A run that has moved no site may be a repair that still
 * waits, so its revert would leave them on the bad version.
 */
export function keptVersions(
  run: Run,
  facts: BundleFacts,
  members: readonly FleetMember[],
): NonNullable<RevertView["kept"]> {
  const own = new Set(run.plan.waves.flatMap(({ sites }) => sites));
  const targets = members.flatMap((member) => {
    const { item, sent } = siteState(member, facts.bundle);
    return (own.has(member.id) && item && targetOf(item, sent, facts)) || [];
  });
  const rollout = facts.history.rollouts.get(run.rollout);
  return Array.from(
    Map.groupBy(targets, ({ version }) => version),
    ([version, same]) => {
      const earlier = same[0] && rollout?.versions.get(versionKey(same[0]));
      if (!rollout || !earlier || earlier.id === run.id || !canRevertVersion(earlier))
        return { version, sites: same.length };
      const to = completedBefore(earlier, [rollout])?.version;
      return { version, sites: same.length, ...(to !== undefined && { run: earlier.id, to }) };
    },
  );
}

function canRevertVersion(run: AnyRun): boolean {
  return run.revert === undefined && !isRollbackRun(run) && !isAboutRecords(run);
}
