import { keyOfLoss } from "../../../shared/contract/messages/losses.ts";
import { isSameVersion } from "../../fleet/commits.ts";
import type { FleetMember } from "../../fleet/site.ts";
import { itemOf } from "../facts/evidence.ts";
import { keyAtSite } from "../model/losses.ts";
import { isStopped, type Run } from "../model/run.ts";

/**
 * A site reports a loss for as long as it lasts, so a new run must know which ones are old news.
 * These are the losses that a completed run has left, and those that a person has accepted since.
 * `earlier` are the runs whose place the new run takes.
 */
export function withKnownLosses(run: Run, earlier: readonly Run[], fleet: readonly FleetMember[]): Run {
  const items = fleet.flatMap(({ id, site }) => {
    const item = itemOf(site, run.target.bundle);
    return item && run.sites.has(id) ? { id, item, keys: item.losses?.map(keyOfLoss) ?? [] } : [];
  });
  const reportedWith = (target: Run["target"] | null): string[] =>
    items.flatMap(({ item, keys }) => (target === null || isSameVersion(item, target) ? keys : []));
  const inherited = earlier.flatMap((each): readonly string[] => {
    const { knownLosses = [], acceptedLosses = [] } = each;
    // A person who has stopped the version no longer accepts its losses.
    if (isStopped(each)) return knownLosses;
    return each.stage.kind === "completed" ? reportedWith(each.target) : [...knownLosses, ...acceptedLosses];
  });
  // A loss that a version has caused at only some sites would be new at each of the others.
  const narrowed = (key: string): string[] => {
    const having = items.filter(({ keys }) => keys.includes(key));
    const digests = new Set(having.map(({ item }) => item.digest));
    const isSpared = items.some(
      ({ item, keys }) => item.state === "committed" && digests.has(item.digest) && !keys.includes(key),
    );
    return isSpared ? having.map(({ id }) => keyAtSite(key, id)) : [key];
  };
  const accepted = [...new Set(earlier.length === 0 ? reportedWith(null) : inherited)];
  const reported = new Set(reportedWith(null));
  const knownLosses = [...new Set(accepted.flatMap((key) => (reported.has(key) ? narrowed(key) : key)))];
  return knownLosses.length === 0 ? run : { ...run, knownLosses };
}
