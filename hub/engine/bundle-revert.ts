import type { RevertCommand } from "../people/commands.ts";
import { factsOfBundle } from "../rollout/facts/bundle-facts.ts";
import { type BundleRevertPreview, previewBundleRevert } from "../rollout/requests/preview-bundle-revert.ts";
import { revertBundle } from "../rollout/requests/revert-bundle.ts";
import { fingerprintOf, outdatedError } from "../rollout/requests/seen-state.ts";
import { notice } from "../store/notice.ts";
import type { DecisionInput } from "./decide.ts";
import type { EngineState } from "./engine-state.ts";

/**
 * Plans the revert of a bundle. `input` is null if the command changes nothing. Throws `usage` if
 * the revert is no longer the one that the person has seen.
 */
export function planBundleRevert(
  command: RevertCommand,
  state: EngineState,
  now: number,
): { input: DecisionInput | null; preview: BundleRevertPreview } {
  const { bundle, who, reason, origin, sites, seen } = command;
  const facts = factsOfBundle(bundle, state.hubFacts(), now);
  const revert = revertBundle(command, facts);
  const members = [...state.members.values()].filter(({ id }) => sites?.has(id) ?? true);
  const effects = previewBundleRevert(revert, facts, members, state.versionObjects());
  const preview = { ...effects, stateId: fingerprintOf([effects.to, effects.versions]) };
  const { runs } = revert;
  if (runs.length === 0) return { input: null, preview };
  if (seen !== undefined && seen !== preview.stateId) {
    const news = `The revert would now cover ${preview.versions.join(", ")}`;
    throw outdatedError(`the versions of ${bundle} have changed`, news);
  }
  const ids = runs.map(({ id }) => id).join(", ");
  const result = `${preview.versions.join(", ")} reverted${preview.to === null ? "" : ` to ${preview.to}`} in ${ids}`;
  const notices = [notice(now, "run", `${bundle} ${result} by ${who}: ${reason}`, { who })];
  const audited = { action: "revert", target: `bundle ${bundle}`, who, reason, origin, result };
  return { input: { runs, notices, command: audited }, preview };
}
