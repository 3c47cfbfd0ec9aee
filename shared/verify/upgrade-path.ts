/**
 * A version's `from` names the oldest version that a site may upgrade from. A site that has missed
 * that version gets there in steps. The hub and the agent both find these steps here.
 */
import { compareVersionOrder, type VersionOrder } from "../contract/documents/schema-types.ts";
import { compareVersions, type NumberedVersion } from "../version-order.ts";
import { isUpgradableFrom } from "./requirements.ts";

export interface PathVersion extends NumberedVersion {
  from?: VersionOrder | undefined;
}

export type UpgradePath<Step> =
  /** The site commits these versions in this order, before the target. Most sites need none. */
  | { kind: "steps"; steps: readonly Step[] }
  /** `before` needs the version `missing` first, which is null if its name is not known. */
  | { kind: "missing"; missing: string | null; before: string };

export interface PathChoices<Step> {
  /** These versions may serve as steps. */
  usable: readonly Step[];
  /** These versions give each `from` its name, and include the usable ones. */
  published: readonly NumberedVersion[];
}

/**
 * Finds the way from the version that a site has committed to the target. `committed` is null if
 * the site lacks the bundle. Each step is the version that `from` names, or else the lowest usable
 * version above it.
 */
export function upgradePath<Step extends PathVersion>(
  committed: NumberedVersion | null,
  target: PathVersion,
  { usable, published }: PathChoices<Step>,
): UpgradePath<Step> {
  if (committed === null) return { kind: "steps", steps: [] };
  const ascending = usable.filter((each) => compareVersions(each, committed) > 0).toSorted(compareVersions);
  // Many ways lead through the same version, which is searched only once.
  const known = new Map<PathVersion, UpgradePath<Step>>();
  const pathTo = (goal: PathVersion): UpgradePath<Step> => {
    const { from } = goal;
    const named = from && published.find(({ pair }) => compareVersionOrder(pair, from) === 0);
    if (meetsFrom(committed, from, named)) return { kind: "steps", steps: [] };
    // Without the name, a hotfix for an older version could be mistaken for a step.
    if (named === undefined) return { kind: "missing", missing: null, before: goal.version };
    let deadEnd: UpgradePath<Step> | undefined;
    for (const step of ascending.filter((each) => meetsFrom(each, from, named) && compareVersions(each, goal) < 0)) {
      const path = known.get(step) ?? pathTo(step);
      known.set(step, path);
      if (path.kind === "steps") return { kind: "steps", steps: [...path.steps, step] };
      deadEnd ??= path;
    }
    return deadEnd ?? { kind: "missing", missing: named.version, before: goal.version };
  };
  return pathTo(target);
}

/**
 * Agents check the order of publication. The number must be high enough too, because a hotfix 1.0.1
 * that was published after 1.1.0 lacks the migrations of 1.1.0.
 */
function meetsFrom(
  version: NumberedVersion,
  from: VersionOrder | undefined,
  named: NumberedVersion | undefined,
): boolean {
  return isUpgradableFrom(from, version.pair) && (named === undefined || compareVersions(version, named) >= 0);
}
