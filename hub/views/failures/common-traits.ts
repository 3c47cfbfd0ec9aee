/** This module finds what the failed sites of a run have in common, and the other sites lack. */
import { logFisherTail } from "../../fleet/chances.ts";

/** For example: `["kernel", "5.15"]`. */
export type Trait = readonly [kind: string, value: string];

export interface SiteResult {
  hasFailed: boolean;
  /** Each trait may appear only once. If two traits of one kind fit equally, the first is named. */
  traits: readonly Trait[];
}

export interface CommonTrait {
  kind: string;
  value: string;
  /** `failed` and `others` count the failed sites and the other sites that have the trait. */
  failed: number;
  others: number;
}

/** If sites fail at random, a common trait is reported in at most this share of the cases. */
const FALSE_ALARMS = 0.03;
const MAX_TRAITS = 3;

/**
 * Returns the trait that explains the failures best, and any that fit equally well. Usually there
 * is none. Each trait is checked with Fisher's exact test, with the Bonferroni correction for the
 * number of traits.
 */
export function commonTraits(sites: readonly SiteResult[]): CommonTrait[] {
  const failed = sites.filter(({ hasFailed }) => hasFailed).length;
  // A trait that only one site has, such as its position, explains nothing.
  const traits = countTraits(sites).filter((trait) => trait.failed + trait.others > 1);
  const ranked = traits
    .filter((trait) => trait.failed > 1 && 2 * trait.failed >= failed)
    .map((trait) => ({ trait, chance: logFisherTail(trait.failed, failed, trait.others, sites.length - failed) }))
    .toSorted((a, b) => a.chance - b.chance);
  const [best] = ranked;
  if (best === undefined || best.chance > Math.log(FALSE_ALARMS / traits.length)) return [];
  const equal = ranked.flatMap(({ trait, chance }) => (chance === best.chance ? [trait] : []));
  return equal.filter((trait) => trait === equal.find(({ kind }) => kind === trait.kind)).slice(0, MAX_TRAITS);
}

function countTraits(sites: readonly SiteResult[]): CommonTrait[] {
  const byKind = new Map<string, Map<string, CommonTrait>>();
  for (const { hasFailed, traits } of sites) {
    for (const [kind, value] of traits) {
      const byValue = byKind.get(kind) ?? new Map<string, CommonTrait>();
      const counts = byValue.get(value) ?? { kind, value, failed: 0, others: 0 };
      counts[hasFailed ? "failed" : "others"] += 1;
      byKind.set(kind, byValue.set(value, counts));
    }
  }
  return [...byKind.values()].flatMap((byValue) => [...byValue.values()]);
}
