/** A pipeline would ask for a second signature at each merge while `main` has a first one. */

import { signaturesPath } from "../checkout/half-signed.ts";
import type { FleetState } from "./fleet-state.ts";
import type { Plan, Step } from "./plan.ts";

/**
 * Adds a step for each half-signed version whose content has left `main`. `stored` has the files in
 * `signatures/`, by bundle.
 */
export function withStaleSignatures(
  plan: Plan,
  { folders }: Pick<FleetState, "folders">,
  stored: ReadonlyMap<string, readonly string[]>,
): Plan {
  const steps = [...stored].flatMap(([bundle, files]): Step[] => {
    const own = folders.filter(({ source }) => source.name === bundle);
    const paths = own.map(({ path }) => path);
    const isReleased = plan.steps.some(({ action }) => action?.kind === "release" && action.build.name === bundle);
    // Only `skerry release` publishes a folder without rollouts, so people sign it by hand.
    const isByHand = own.some(({ rollouts }) => rollouts === null || rollouts.length === 0);
    // A folder that cannot be read may be of this bundle.
    const isUndecided = plan.notices.some(
      (notice) =>
        notice.kind === "error" || (notice.kind === "waiting" && notice.paths.some((path) => paths.includes(path))),
    );
    if (isReleased || isByHand || isUndecided) return [];
    const edits = new Map(files.map((file) => [file, null]));
    return [
      {
        title: `delete ${signaturesPath(bundle)}, because main no longer has the version that waits there`,
        effects: [],
        paths: [signaturesPath(bundle), ...paths],
        action: { kind: "commit", subject: `Drop the signatures of ${bundle}`, edits, rollouts: [], trailers: [] },
      },
    ];
  });
  return { ...plan, steps: [...plan.steps, ...steps] };
}
