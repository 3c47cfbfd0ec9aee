import type { RevertView } from "../../../shared/contract/api/fleet.ts";
import { keepsVersions } from "../../rollout/model/purpose.ts";
import type { Run } from "../../rollout/model/run.ts";
import type { HubPort } from "../snapshot.ts";

/**
 * Returns the runs of other rollouts that have given sites the same version, and can be reverted.
 */
export function otherRunsOfVersion(reverted: Run, hub: HubPort): NonNullable<RevertView["others"]> {
  if (keepsVersions(reverted)) return [];
  return hub.read().runs.flatMap(({ run, verbs }) => {
    const { id, rollout, target } = run;
    const isOther = rollout !== reverted.rollout && target.digest === reverted.target.digest && !keepsVersions(run);
    const preview =
      isOther && verbs.some(({ verb, blocker }) => verb === "revert" && blocker === null)
        ? hub.previewRollback(id)
        : null;
    const sites = preview === null ? 0 : preview.sites + preview.left.length;
    return sites === 0 ? [] : { id, rollout, sites };
  });
}
