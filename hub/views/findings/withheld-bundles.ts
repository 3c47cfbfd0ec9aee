import { shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import type { Finding } from "../../../shared/findings/causes.ts";
import { isAllowedByRecord } from "../../../shared/waves/eligibility.ts";
import { commitsOf } from "../../fleet/commits.ts";
import type { FleetMember } from "../../fleet/site.ts";
import { isPausedByRestore } from "../../rollout/model/run.ts";
import type { KnownVersions } from "../bundles/known-versions.ts";
import { assignedBundles } from "../sites/behind.ts";
import { scopeCheck } from "../sites/left-behind.ts";
import type { Snapshot } from "../snapshot.ts";

export type WithheldBundles = (member: FleetMember) => Finding[];

/**
 * A restored hub gives an empty machine its bundles back only after `resume`. The machine lacks
 * them even if it is behind in no rollout, for example because none selects its site any more.
 * Returns null if the hub waits for no such `resume`.
 */
export function withheldAfterRestore(snapshot: Snapshot, known: KnownVersions): WithheldBundles | null {
  const hasPausedRuns = snapshot.runs.some(({ run }) => isPausedByRestore(run));
  if (snapshot.restored === undefined && !hasPausedRuns) return null;
  const isMeantFor = scopeCheck(snapshot);
  return (member) => {
    const given = assignedBundles(member);
    return Object.entries(member.assigned).flatMap(([bundle, assigned]): Finding[] => {
      const digest = shortenDigest(assigned.digest);
      if (given.includes(bundle) || commitsOf(member.site, bundle).length === 0 || known.removals.has(digest))
        return [];
      if (!isAllowedByRecord(member, bundle) || !isMeantFor(member, digest)) return [];
      const wanted = known.versions.get(digest) ?? null;
      const facts = { reason: "restore", runs: null, wanted, candidate: "", opensAt: null } as const;
      return [{ cause: "missing", bundle, facts }];
    });
  };
}
