import type { BundleVersionView, FateState } from "../../../shared/contract/api/bundle.ts";

const MAX_TARGETS = 20;

/**
 * People can go back to a version that has completed, that no rollout has reverted, and that a
 * rollout has left for a newer one. `versions` and the result have the newest version first.
 */
export function revertTargets(versions: readonly BundleVersionView[]): string[] {
  const present = versions.findIndex(({ rollouts }) =>
    rollouts?.some(({ state }) => state !== "reverted" && state !== "waiting"),
  );
  if (present === -1) return [];
  return versions
    .slice(present + 1)
    .filter((each) => each.removes === undefined && isIn(each, "stable", "outdated") && !isIn(each, "reverted"))
    .flatMap(({ version }) => version ?? [])
    .slice(0, MAX_TARGETS);
}

function isIn({ rollouts = [] }: BundleVersionView, ...states: FateState[]): boolean {
  return rollouts.some(({ state }) => states.includes(state));
}
