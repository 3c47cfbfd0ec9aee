import { shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import { compareVersions } from "../../../shared/version-order.ts";
import type { FleetMember } from "../../fleet/site.ts";
import { itemOf } from "../../rollout/facts/evidence.ts";
import type { Run } from "../../rollout/model/run.ts";
import { runNumber } from "../../rollout/model/run-id.ts";
import { NEVER_COUNTED } from "../../rollout/model/site-progress.ts";
import { aboutSites, type Sentence } from "../../rollout/status/sentences.ts";
import type { Snapshot } from "../snapshot.ts";

/**
 * Names the sites that a merged rollout file takes down to its version. Nobody has asked for a
 * rollback in that case, so people may not expect one.
 */
export function describeDowngrades(
  { id, inherits, rollout, target, sites, revert }: Run,
  { bundles, members }: Pick<Snapshot, "bundles"> & { members: ReadonlyMap<string, FleetMember> },
): Sentence {
  if (inherits === undefined || runNumber(id) > 1 || revert !== undefined) return null;
  const higher = new Map<string, string>();
  for (const [version, each] of bundles.get(target.bundle) ?? [])
    if (each.kind === "accepted" && compareVersions({ version, pair: each.pair }, target) > 0)
      higher.set(shortenDigest(each.digest), version);
  const lowered = [...(higher.size === 0 ? [] : sites)].flatMap(([site, { outcome }]) => {
    const member = members.get(site);
    const item = member && !NEVER_COUNTED.has(outcome) ? itemOf(member.site, target.bundle) : undefined;
    const hasGone = item?.digest === shortenDigest(target.digest) && item.state === "committed";
    const from = higher.get((hasGone ? item.previous : item?.digest) ?? "");
    return from === undefined ? [] : [{ site, from }];
  });
  const versions = [...new Set(lowered.map(({ from }) => from))].join(" or ");
  return aboutSites(
    lowered.map(({ site }) => site),
    (names) =>
      `This run takes ${names} down from ${versions} to ${target.version}, because rollouts/${rollout}.yaml has replaced a file with a higher version`,
  );
}
