import { ownValue } from "../own-value.ts";
import { type PlanSite } from "./plan.ts";

/**
 * Takes `count` members so that each combination of the labels has its proportional share, to
 * within one site (largest remainder method). If remainders are equal, the combination that comes
 * first in `members` gets the site.
 */
export function stratify(labels: readonly string[], members: readonly PlanSite[], count: number): readonly PlanSite[] {
  if (labels.length === 0 || count >= members.length) return members.slice(0, count);
  const groups = new Map<string, PlanSite[]>();
  for (const member of members) {
    const key = JSON.stringify(labels.map((label) => ownValue(member.labels, label) ?? null));
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [member]);
    else group.push(member);
  }
  const shares = proportionalShares(
    [...groups.values()].map((group) => group.length),
    count,
    members.length,
  );
  const taken = new Set([...groups.values()].flatMap((group, index) => group.slice(0, shares[index])));
  return members.filter((member) => taken.has(member));
}

/** Uses only integers, which is safe because `size * count` stays far below 2^53. */
function proportionalShares(sizes: readonly number[], count: number, total: number): number[] {
  const shares = sizes.map((size) => Math.floor((size * count) / total));
  const missing = count - shares.reduce((sum, share) => sum + share, 0);
  const byRemainder = sizes
    .map((size, index) => ({ index, remainder: (size * count) % total }))
    .toSorted((a, b) => b.remainder - a.remainder);
  for (const { index } of byRemainder.slice(0, missing)) shares[index] = (shares[index] ?? 0) + 1;
  return shares;
}
