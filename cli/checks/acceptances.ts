/**
 * A name under `accept` covers the difference for which it was written. The name of a harm between
 * two versions does not tell one such difference from the next, so it is used up once a version has
 * been released with it. The same harm then gets the name with `:2`, then with `:3`, and so on.
 */

import type { BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import { type Acceptance, type Harm, nameOfHarm } from "../build/harms.ts";
import type { BundleVersion } from "../inspect/diff-bundles.ts";
import type { VersionToCheck } from "./version-to-check.ts";

/** These harms end with the update. The others last for as long as their cause is in the bundle. */
const OF_ONE_UPDATE: ReadonlySet<Harm["kind"]> = new Set([
  "carried-change",
  "immutable-field",
  "loss",
  "missing-value",
  "removal",
  "reverted",
  "skipped-migration",
  "takeover",
  "unseen-change",
]);

export interface OpenHarm extends Harm {
  /** This name would accept the harm. */
  name: string;
}

/** Describes the last version that was released for the rollouts. */
export interface Released {
  /** Its sources, or those of a later version that was stopped, had these names under `accept`. */
  accepted: readonly string[];
  /** Returns what it does to the sites that still lack it. */
  harms(): readonly Harm[];
}

/** Returns the harms that nobody has accepted, each name once. */
export function openHarms(harms: readonly Harm[], { names }: Acceptance, released: Released): OpenHarm[] {
  const open = harms.flatMap((harm): OpenHarm[] => {
    const first = nameOfHarm(harm);
    if (!OF_ONE_UPDATE.has(harm.kind)) return names.includes(first) ? [] : [{ ...harm, name: first }];
    const written = names.filter((name) => name === first || name.replace(/:\d{1,3}$/, "") === first);
    if (written.some((name) => !released.accepted.includes(name))) return [];
    // The sites are still on their way to the version for which the name was written.
    if (written.length > 0 && released.harms().some((known) => covers(known, harm))) return [];
    return [{ ...harm, name: unusedName(first, released.accepted) }];
  });
  return open.filter(({ name }, index) => open.findIndex((each) => each.name === name) === index);
}

function covers(known: Harm, harm: Harm): boolean {
  return nameOfHarm(known) === nameOfHarm(harm) && (harm.parts ?? []).every((part) => known.parts?.includes(part));
}

/** Returns the first of `NAME`, `NAME:2`, `NAME:3` and so on that is not used up. */
export function unusedName(first: string, used: readonly string[]): string {
  let name = first;
  for (let round = 2; used.includes(name); round += 1) name = `${first}:${round}`;
  return name;
}

/**
 * Returns the versions whose names under `accept` are used up. A rollback leaves the names of the
 * stopped versions in bundle.yaml, although the version in the rollout file did not have them. What
 * people have accepted for another rollout before that rollback does not overrule it either.
 */
export function versionsWithUsedNames(version: VersionToCheck): BundleManifest[] {
  const { after, baseline } = version;
  const released = lastReleased(version);
  if (released === null) return [];
  const isBetween = ({ seq }: BundleManifest): boolean => released.manifest.seq < seq && seq < after.manifest.seq;
  const stopped = [...baseline.stops.map((each) => each.stopped.manifest), ...baseline.earlierStops].filter(isBetween);
  if (stopped.length === 0) return [released.manifest];
  const others = baseline.others.map(({ content }) => content.manifest).filter(isBetween);
  return [released.manifest, ...stopped, ...others];
}

/** Returns the version before this one, or null if there is none. */
export function lastReleased({ after, baseline, rollouts }: VersionToCheck): BundleVersion | null {
  // A hotfix has a bundle.yaml of its own, which does not say what the bundle's folder has used.
  const fix = rollouts.find((each) => each.fix?.hotfix === baseline.named)?.fix;
  const named =
    fix !== undefined && fix.hotfix.manifest.source.path !== after.manifest.source.path ? fix.base : baseline.named;
  const coming = baseline.others.flatMap(({ standing, content }) =>
    standing === "unfinished" || standing === "waiting" ? content : [],
  );
  const last =
    [named ?? [], coming.filter((each) => each !== baseline.named || each === named)]
      .flat()
      .toSorted((a, b) => a.manifest.seq - b.manifest.seq)
      .at(-1) ?? null;
  return last?.manifest.version === after.manifest.version ? null : last;
}
