import type { BundleFacts } from "../../rollout/facts/bundle-facts.ts";
import type { Run } from "../../rollout/model/run.ts";
import { sitesByVersion } from "./counting-sites.ts";
import { type CrashEntry, ended, isListed } from "./crash-entry.ts";
import { DAY } from "./rules.ts";

/** Returns the entries that a `resume` of this run's rollout can accept. */
export function entriesToAccept(
  { rollout, target }: Pick<Run, "rollout" | "target">,
  all: ReadonlyMap<string, readonly CrashEntry[]>,
): CrashEntry[] {
  return (all.get(target.bundle) ?? []).filter((entry) => isListed(entry) && entry.rollouts.includes(rollout));
}

/** Ends the entry for a person. From now on, only new crashes count against the version. */
export function acceptEntry(entry: CrashEntry, { bundle, hub, now }: BundleFacts): CrashEntry {
  const counting = sitesByVersion(hub.members.values(), bundle, now).get(entry.version)?.counting ?? [];
  const sites = counting
    .filter(({ total }) => total > 0)
    .map(({ member, total, recent }) => [member.id, [total, recent.crashes, recent.hours]] as const);
  const isLasting = entry.state === "open" && now - entry.since >= DAY * 1000;
  return { ...ended(entry, now), accepted: { at: now, sites: Object.fromEntries(sites), isLasting } };
}
