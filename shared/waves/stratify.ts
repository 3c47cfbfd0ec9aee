import { type Rollout, writtenWaves } from "../contract/documents/rollout.ts";
import { listFirst } from "../list-first.ts";
import { ownValue } from "../own-value.ts";
import type { Plan, PlanSite } from "./plan.ts";

/**
 * Takes `count` members so that each combination of the labels has its proportional share, to
 * within one site (largest remainder method). If remainders are equal, the combination that comes
 * first in `members` gets the site. A value that is too rare for a share then gets one site.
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
  addMissingValues(
    taken,
    labels,
    [...groups.values()].flatMap((group) => group.slice(0, 1)),
  );
  return members.filter((member) => taken.has(member));
}

/** Each candidate with a missing value replaces the site whose values the wave has most often. */
function addMissingValues(taken: Set<PlanSite>, labels: readonly string[], candidates: readonly PlanSite[]): void {
  const values = new Map([...taken, ...candidates].map((member) => [member, spreadValues(labels, member)]));
  const counts = new Map<string, number>();
  const count = (member: PlanSite, change: number): void => {
    for (const value of values.get(member) ?? []) counts.set(value, (counts.get(value) ?? 0) + change);
  };
  const rarest = (member: PlanSite): number =>
    Math.min(...(values.get(member) ?? []).map((value) => counts.get(value) ?? 0));
  for (const member of taken) count(member, 1);
  for (const candidate of candidates) {
    if (rarest(candidate) > 0) continue;
    count(candidate, 1);
    const spare = [...taken].reduceRight((best, member) => (rarest(member) > rarest(best) ? member : best), candidate);
    count(spare, -1);
    taken.add(candidate).delete(spare);
  }
}

function spreadValues(labels: readonly string[], member: PlanSite): string[] {
  return labels.flatMap((label) => (Object.hasOwn(member.labels, label) ? `${label}=${member.labels[label]}` : []));
}

/** Warns of the values in `spread` that get a version only in the last wave, without any test. */
export function spreadWarnings(
  spec: Pick<Rollout, "waves">,
  { waves }: Pick<Plan, "waves">,
  fleet: readonly PlanSite[],
): string[] {
  const labels = [
    ...new Set(writtenWaves(spec).flatMap(({ name, spread = [] }) => (name === waves.at(-1)?.name ? [] : spread))),
  ];
  const values = new Map(fleet.map((member) => [member.id, spreadValues(labels, member)]));
  const valuesIn = (some: Plan["waves"]) =>
    new Set(some.flatMap(({ sites }) => sites.flatMap((site) => values.get(site) ?? [])));
  const early = valuesIn(waves.slice(0, -1));
  const missing = [...valuesIn(waves.slice(-1))].filter((value) => !early.has(value)).toSorted();
  if (waves.length < 2 || missing.length === 0) return [];
  return [
    `no wave before the last one has a site with ${listFirst(missing, 10)}; let the wave with \`spread\` take more sites`,
  ];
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
